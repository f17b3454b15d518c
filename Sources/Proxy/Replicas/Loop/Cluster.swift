package import Daemon
package import Ring
package import StorageWire

/// Where things are: the rings, and the nodes that have their devices. It never changes: when rings do, there is another.
package final class Cluster: Sendable {
    package final class Lifetime: Sendable {}

    /// For weak references. One to the cluster itself would slow down every retain and release of it.
    package let lifetime = Lifetime()
    package let hasher: PathHasher
    package let accounts: Ring
    package let containers: Ring
    /// One ring per storage policy, by its index.
    package let objects: [UInt8: Ring]
    /// For the policies with erasure coding. Their ring in `objects` places records and small objects.
    package let fragments: [UInt8: FragmentPlacement]
    package let policies: [StoragePolicy]
    package let nodes: any NodeDirectory
    /// Whether others may remember for a while what is changed here.
    package let hasOtherProxies: Bool
    /// Whether there may be proxies that no request to all devices reaches.
    let hasProxiesWithoutDevices: Bool
    /// The formats that may be written.
    package let formats: FormatLevel
    /// Of the cluster map; 0 for ring files.
    let version: UInt64

    package init(
        hasher: PathHasher, accounts: Ring, containers: Ring, objects: [UInt8: Ring], policies: [StoragePolicy],
        fragments: [UInt8: FragmentPlacement] = [:], nodes: any NodeDirectory, hasOtherProxies: Bool = true,
        hasProxiesWithoutDevices: Bool = false, formats: FormatLevel, version: UInt64 = 0
    ) {
        self.version = version
        self.hasher = hasher
        self.accounts = accounts
        self.containers = containers
        self.objects = objects
        self.fragments = fragments
        self.policies = policies
        self.nodes = nodes
        self.hasOtherProxies = hasOtherProxies
        self.hasProxiesWithoutDevices = hasProxiesWithoutDevices
        self.formats = formats
    }

    package var defaultPolicy: StoragePolicy { policies.first { $0.isDefault } ?? policies[0] }

    package func policyName(_ index: UInt8) -> String {
        policies.first { $0.index == index }?.name ?? defaultPolicy.name
    }

    /// What a minority of a container's replicas says will do when its storage policy is such. `nil`: there is no such policy.
    package var acceptsMinority: ((TableState) -> Bool)? {
        guard policies.contains(where: \.isEventual) else { return nil }
        return { [self] state in state.head.map { isEventual($0.policy) } ?? false }
    }

    func isEventual(_ index: UInt8) -> Bool { policies.first { $0.index == index }?.isEventual ?? false }

    /// Whether a policy is there, and `policy delete` has not hidden it.
    package func takesObjects(_ index: UInt8) -> Bool {
        policies.contains { $0.index == index && !($0.isDeprecated && $0.name.hasPrefix("removing-")) }
    }

    /// The policy that a client named, in any case.
    package func policy(named name: [UInt8]) -> StoragePolicy? {
        policies.first { policy in
            ([policy.name] + policy.aliases).contains { Array($0.utf8).equalsIgnoringCase(name) }
        }
    }

    // MARK: Storage classes

    /// What the S3 API calls the place that an object began in, whatever the policy of its bucket.
    static let standardClass = Array("STANDARD".utf8)

    /// What the S3 API calls a policy: its name in capitals, with `_` for `-`. `nil`: that of the bucket.
    package func storageClass(_ index: UInt8?) -> [UInt8] {
        index.map { Array(policyName($0).uppercased().replacing("-", with: "_").utf8) } ?? Self.standardClass
    }

    /// The policy that a storage class is; also by its aliases, so that `STANDARD_IA` may be one.
    package func policy(ofClass name: [UInt8]) -> StoragePolicy? {
        guard name != Self.standardClass else { return nil }
        return policy(named: name.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 })
    }
}

/// How the objects of a container are kept.
package struct StoragePolicy: Equatable, Sendable {
    package var index: UInt8
    package var name: String
    package var aliases: [String]
    package var isDefault: Bool
    /// No new container gets it.
    package var isDeprecated: Bool
    /// Reads and writes go on where no majority of the replicas can be reached: handoffs count as primaries do.
    package var isEventual: Bool
    /// Whether it is limited to a class of devices.
    package var hasClass = false
    /// Whether it keeps replicas on SSDs, with strong consistency.
    package var suitsGuests = false
    package var compresses = false

    package init(
        index: UInt8, name: String, aliases: [String] = [], isDefault: Bool = false, isDeprecated: Bool = false,
        isEventual: Bool = false
    ) {
        self.index = index
        self.name = name
        self.aliases = aliases
        self.isDefault = isDefault
        self.isDeprecated = isDeprecated
        self.isEventual = isEventual
    }
}

extension [UInt8] {
    fileprivate func equalsIgnoringCase(_ other: [UInt8]) -> Bool {
        count == other.count && zip(self, other).allSatisfy { ASCII.lower($0) == ASCII.lower($1) }
    }
}
