import PlatformKit
import ServiceAPI

/// What writes lock on PostgreSQL. A write holds the lock of every resource that it reads whole or changes, so a rule
/// that counts the users of a resource is safe as long as each new user reads that resource.
enum Lock {
    /// The numbers of tunnels and VLANs.
    static let segments = "segments"
    /// What hosts report about their HAProxy processes.
    static let traffic = "traffic"

    /// A network with its subnets, ports and addresses, whoever owns them.
    static func network(_ id: NetworkID) -> String { "network \(id)" }

    /// A project's quotas, and all its other resources.
    static func project(_ id: String) -> String { "project \(id)" }
}

extension Transaction {
    /// For a resource that the write depends on, but has no other reason to read.
    func lock<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID) throws { _ = try find(type, id) }

    func lockForChange<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item) throws {
        guard let name = type.lockName(of: item) else { return try locks.requireWholeService() }
        try locks.require(name)
    }
}
