import Daemon
package import Ring
package import StorageWire

/// Settles a ring change for the partitions that absent devices have no part in, so that those can move again.
///
/// A partition that an absent device holds, or held in the previous rings, keeps resting: that device may come back with
/// old rings. See Documentation/design/consistency.md. No I/O.
package struct PartialSettling: Sendable {
    package let map: ClusterMap
    /// The ids of the devices that are unreachable or do not work, in order.
    package let absent: [Int]

    /// With fewer replicas, a move makes a partition unavailable, so it is no time to start further ones.
    private static let minReplicas = 3.0

    package init(_ map: ClusterMap, without absent: [Int]) {
        self.map = map
        self.absent = absent
    }

    /// `nil` unless a node or a device is absent, and some partition could settle without it.
    ///
    /// - Parameter statuses: of the nodes that have responded, by their ids.
    package init?(_ map: ClusterMap, statuses: [String: NodeStatus]) {
        let absent = map.devices.filter { device in
            statuses[device.node]?.devices.first { Int($0.device) == device.id }?.isWorking != true
        }
        guard !absent.isEmpty || map.nodes.contains(where: { statuses[$0.id] == nil }),
            statuses.values.allSatisfy({ $0.ringsVersion == map.version })
        else { return nil }
        self.init(map, without: absent.map(\.id))
        guard partitions.contains(where: { !$0.isEmpty }) else { return nil }
    }

    /// To be made once every node that has responded `hasCaughtUp`.
    package var change: MapChange { .settleWithout(devices: absent, version: map.version) }

    /// Whether a node's devices are in sync in all partitions that are to settle.
    ///
    /// - Parameter isInSync: is given a device's id, a ring's index in `PerRing.all`, and a hash in the partition.
    package func hasCaughtUp(_ node: String, isInSync: (_ device: Int, _ ring: Int, PathHash) -> Bool) -> Bool {
        let own = Set(map.devices(of: node).map(\.id))
        let (rings, partitions) = (map.rings.all, partitions)
        return partitions.indices.allSatisfy { index in
            partitions[index].allSatisfy { partition in
                let hash = PathHash(high: UInt64(partition) << UInt64(64 - rings[index].partPower), low: 0)
                return rings[index].primaries(of: partition).allSatisfy {
                    !own.contains($0) || isInSync($0, index, hash)
                }
            }
        }
    }

    /// The partitions that have moved and are to settle, for each ring in the order of `PerRing.all`.
    var partitions: [[Int]] {
        guard map.formats >= .release1Point1, let previous = map.previous?.all else { return [] }
        let rings = Array(zip(map.rings.all, previous))
        // An absent proxy may count another number of replicas. So a `ReplicaStep` waits for every node.
        guard rings.allSatisfy({ $0.0.replicaCount == $0.1.replicaCount }) else { return [] }
        let present = Set(map.devices.map(\.id)).subtracting(absent)
        let policies = [nil, nil] + map.policies
        return zip(rings, policies).map { pair, policy in
            let (ring, former) = pair
            // Any device accepts fragments and eventually consistent writes, also from a proxy with older rings.
            guard policy?.erasure == nil, policy?.isEventual != true, ring.replicaCount >= Self.minReplicas,
                ring.partPower == former.partPower
            else { return [] }
            return (0..<ring.partitionCount).filter { partition in
                let (new, old) = (ring.primaries(of: partition), former.primaries(of: partition))
                return !new.elementsEqual(old) && new.allSatisfy(present.contains) && old.allSatisfy(present.contains)
            }
        }
    }

    /// The map in which those partitions neither rest nor have an earlier place.
    ///
    /// - Parameter version: of the map for which the nodes have caught up.
    func settled(at version: UInt64) throws(MapRefusal) -> ClusterMap {
        guard version == map.version else { throw .ringsChanged }
        var (builders, previous) = (map.builders.all, map.previous?.all ?? [])
        for (index, settled) in partitions.enumerated() {
            previous[index] = builders[index].settle(Set(settled), since: previous[index])
        }
        var next = map
        next.builders = PerRing(all: builders) ?? map.builders
        next.previous = PerRing(all: previous)
        return next
    }
}
