package import ClusterMap
package import Daemon
internal import ErasureCoding
package import ObjectServer
package import Proxy
package import Ring
package import StorageWire
internal import Synchronization

/// The rings of a cluster, and what follows from them for a node's own workers.
package struct ClusterRings: Sendable {
    /// Of the cluster map that they are from; 0 for files.
    package var version: UInt64 = 0
    package var hasher: PathHasher
    package var account: Ring
    package var container: Ring
    /// By the indices of the storage policies.
    package let placements: [PolicyPlacement]
    /// The rings that place whole objects, by the same indices.
    package let objects: [Ring]
    /// The rings before the last change.
    package let previous: PerRing<Ring>?
    package let policies: [MapPolicy]
    /// Those of the cluster map; `nil` for files. A ring can still name a device that has been removed.
    let devices: Set<Int>?
    /// Whether clients may come by other nodes too. Files don't tell.
    package var hasOtherProxies: Bool
    private var hasProxiesWithoutDevices = false
    /// The formats that may be written.
    package var formats: FormatLevel

    package init(
        version: UInt64 = 0, hasher: PathHasher, account: Ring, container: Ring, objects: [Ring],
        previous: PerRing<Ring>? = nil, policies: [MapPolicy] = [.first], devices: Set<Int>? = nil,
        hasOtherProxies: Bool = true, formats: FormatLevel = .current
    ) {
        self.version = version
        self.hasher = hasher
        self.account = account
        self.container = container
        placements = objects.enumerated().map { index, ring in
            PolicyPlacement(
                ring: ring, previous: previous?.objects.dropFirst(index).first,
                erasure: policies.dropFirst(index).first?.erasure, devices: devices)
        }
        self.objects = placements.map(\.replicas)
        self.previous = previous
        self.policies = policies
        self.devices = devices
        self.hasOtherProxies = hasOtherProxies
        self.formats = formats
    }

    /// Rings that were read from files.
    package init(_ files: PerRing<Ring>, hasher: PathHasher, policies: [MapPolicy] = [.first], formats: FormatLevel) {
        self.init(
            hasher: hasher, account: files.account, container: files.container, objects: files.objects,
            policies: policies, formats: formats)
        hasProxiesWithoutDevices = true
    }

    package init(map: ClusterMap, hasher: PathHasher) {
        let rings = map.rings
        self.init(
            version: map.version, hasher: hasher, account: rings.account, container: rings.container,
            objects: rings.objects, previous: map.previous, policies: map.policies, devices: Set(map.devices.map(\.id)),
            hasOtherProxies: map.nodes.count(where: \.role.hasAPI) > 1, formats: map.formats)
        hasProxiesWithoutDevices = map.nodes.contains { !$0.role.hasDevices }
    }

    /// The rings before the last change.
    package var before: ClusterRings? {
        previous.map {
            ClusterRings(
                hasher: hasher, account: $0.account, container: $0.container, objects: $0.objects, policies: policies,
                formats: formats)
        }
    }

    /// Whether a storage policy acknowledges writes that are on handoffs alone.
    func isEventual(_ policy: UInt8) -> Bool { Int(policy) < policies.count && policies[Int(policy)].isEventual }

    package var objectRings: [UInt8: Ring] {
        Dictionary(uniqueKeysWithValues: objects.indices.filter { !isRemoved($0) }.map { (UInt8($0), objects[$0]) })
    }

    func isRemoved(_ policy: Int) -> Bool { policy < policies.count && policies[policy].isRemoved }

    /// Of the storage policies with erasure coding.
    package var fragments: [UInt8: FragmentPlacement] {
        var found: [UInt8: FragmentPlacement] = [:]
        for (index, placement) in placements.enumerated() { found[UInt8(index)] = placement.fragments }
        return found
    }

    /// The rings of objects and of fragments, by their key spaces on a device.
    var ringsBySpace: [UInt8: Ring] {
        objectRings.merging(fragments.map { (Fragment.space(of: $0), $1.ring) }) { first, _ in first }
    }

    /// The rings as the proxy wants them.
    package func cluster(_ nodes: any NodeDirectory) -> Cluster {
        Cluster(
            hasher: hasher, accounts: account, containers: container, objects: objectRings,
            policies: policies.enumerated().filter { !$1.isRemoved }.map { StoragePolicy($1, index: UInt8($0)) }, fragments: fragments,
            nodes: nodes, hasOtherProxies: hasOtherProxies, hasProxiesWithoutDevices: hasProxiesWithoutDevices,
            formats: formats, version: version)
    }

    /// The container replica that the object replica on a device tells of its writes.
    package func rowTarget(of head: ObjectHead, policy: UInt8, onDevice device: UInt16) -> RowTarget? {
        let hash = hasher.hash(account: head.account, container: head.container, object: head.object)
        let containerHash = hasher.hash(account: head.account, container: head.container)
        // Links have no names.
        guard objects.indices.contains(Int(policy)), !head.account.isEmpty else { return nil }
        let objects = objects[Int(policy)].devices(of: hash)
        return container.primaries(of: containerHash).partner(of: objects.firstIndex(of: device) ?? 0, in: objects, nodes: container.nodes).map
        {
            RowTarget(device: $0, container: containerHash)
        }
    }

    /// The replicas of an object, each with the container replica that it tells.
    package func replicas(of hash: PathHash, policy: UInt8, container containerHash: PathHash) -> [ObjectReplica] {
        let containers = container.primaries(of: containerHash)
        guard objects.indices.contains(Int(policy)) else { return [] }
        let objects = objects[Int(policy)].devices(of: hash)
        return objects.enumerated().compactMap { index, device in
            containers.partner(of: index, in: objects, nodes: container.nodes).map { ObjectReplica(device: device, container: $0) }
        }
    }

    /// The account replica that the container replica on a device reports to: the one of the same index.
    package func accountTarget(of head: TableHead, table: TableAddress) -> TableAddress? {
        let hash = hasher.hash(account: head.account)
        let accounts = account.devices(of: hash)
        guard !accounts.isEmpty else { return nil }
        let index = container.devices(of: table.hash).firstIndex(of: table.device) ?? 0
        return TableAddress(device: accounts[index % accounts.count], kind: .account, hash: hash)
    }
}

extension StoragePolicy {
    fileprivate init(_ policy: MapPolicy, index: UInt8) {
        self.init(
            index: index, name: policy.name, aliases: policy.aliases, isDefault: policy.isDefault,
            isDeprecated: policy.isDeprecated, isEventual: policy.isEventual)
        suitsGuests = policy.deviceClass == .ssd && policy.erasure == nil && !policy.isEventual
        hasClass = policy.deviceClass != nil
        compresses = policy.compression != nil
    }
}

/// The rings as they are now, for workers that outlive them.
package final class CurrentRings: Sendable {
    private let rings: Mutex<ClusterRings>

    package init(_ rings: ClusterRings) { self.rings = Mutex(rings) }

    package var now: ClusterRings { rings.withLock { $0 } }

    package func set(_ new: ClusterRings) { rings.withLock { $0 = new } }

    /// Does nothing if newer rings have come meanwhile.
    func advance(to new: ClusterRings) { rings.withLock { if new.version >= $0.version { $0 = new } } }
}
