package import ClusterMap
internal import Daemon
internal import ContainerServer
internal import DeviceLog
internal import ObjectServer
internal import StorageWire
internal import Synchronization

extension NodeHandler {
    /// Whether this node has done its part of a `PartialSettling`. It walks the rings.
    ///
    /// - Parameter node: its id.
    package func hasCaughtUp(with settling: PartialSettling, as node: String) -> Bool {
        // An operator who has paused a replicator wants no partition to move.
        guard let replicators = replicators.withLock({ $0 }), !replicators.objects.control.settings.isPaused,
            !replicators.tables.control.settings.isPaused, status().ringsVersion == settling.map.version
        else { return false }
        let logs = Dictionary(uniqueKeysWithValues: served.map { (Int($0.id), $0.log) })
        return settling.hasCaughtUp(node) { device, ring, hash in
            guard let log = logs[device], !log.lostRecords.mayLackObjects, !log.mayLackRows else { return false }
            let space: PartitionSpace = ring == 0 ? .accounts : ring == 1 ? .containers : .objects(UInt8(ring - 2))
            return log.standing(space, hash) == .full
        }
    }
}
