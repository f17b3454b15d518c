import PlatformKit

/// What writes lock on PostgreSQL. A write holds the lock of every resource that it reads whole or changes, so a rule
/// that counts the users of a resource is safe as long as each new user reads that resource.
enum Lock {
    /// The numbers of tunnels and VLANs.
    static let segments = "segments"
    /// What hosts report about their HAProxy processes.
    static let traffic = "traffic"

    /// A network with its subnets, ports and addresses, whoever owns them.
    static func network(_ id: String) -> String { "network \(id)" }

    /// A project's quotas, and all its other resources.
    static func project(_ id: String) -> String { "project \(id)" }

    /// `nil` for what all projects depend on. That changes only while the whole service is locked.
    static func of(_ entity: Entity) -> String? {
        switch entity.kind.table {
        case Agents.kind.table, DefaultSecurityGroupRules.kind.table: nil
        case Networks.kind.table: network(entity.id)
        case Subnets.kind.table, Ports.kind.table: network(entity.text("network_id"))
        default: project(entity.project)
        }
    }
}

extension Transaction {
    /// For a resource that the write depends on, but has no other reason to read.
    func lock(_ type: any Resource.Type, _ id: String) throws { _ = try find(type, id) }

    func lockForChange(_ entity: Entity) throws {
        guard let name = Lock.of(entity) else { return try locks.requireWholeService() }
        try locks.require(name)
    }
}
