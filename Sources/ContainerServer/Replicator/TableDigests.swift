import DeviceLog
import Ring
import StorageWire
import Synchronization

/// Digests of a device's accounts or containers, by partition and by peer. They follow the device's journal, so a
/// partition whose tables are unchanged is not read.
final class TableDigests: Sendable {
    /// Stands for the partitions that the device shares with one peer.
    struct Shared: Sendable {
        /// Of their numbers.
        var placement: UInt64 = 0
        /// Of their tables.
        var digest: UInt64 = 0
    }

    /// The digests at one moment, by one ring.
    struct Snapshot: Sendable {
        let ring: Ring
        let partitions: [UInt16: [UInt32]]
        var peers: [UInt16: Shared]
        /// Of the partitions that have tables: the device's own, and the others.
        var own: [UInt32: UInt64] = [:]
        var foreign: [UInt32: UInt64] = [:]
        /// Since all were last read, those included.
        var tablesRead = 0
    }

    private struct State {
        var cursor = TableCursor()
        var snapshot: Snapshot?
    }

    private let device: UInt16
    private let kind: StorageWire.TableKind
    private let state = Mutex(State())

    /// After more changes, one walk over all tables is cheaper than one for each partition.
    private static let maxChanges = 1_024

    init(of device: UInt16, _ kind: StorageWire.TableKind) {
        self.device = device
        self.kind = kind
    }

    /// Shows everything that was committed before the call. Blocks.
    func current(in log: DeviceLog, _ ring: Ring) throws -> Snapshot {
        try state.withLock { state in
            let changed = state.cursor.advance(in: log, kind: kind == .container ? .container : .account)
            // After an error there is none, and the next call starts over.
            let known = state.snapshot.take()
            var snapshot: Snapshot
            if let known, known.ring === ring, let changed, changed.count <= Self.maxChanges {
                snapshot = known
                let partitions = Set(changed.map { UInt32(ring.partition(of: $0)) }).sorted()
                for partition in partitions { set(partition, to: 0, in: &snapshot) }
                for range in HashRange.of(partitions, partPower: ring.partPower, from: HashRange.all.first) {
                    try add(range, of: log, to: &snapshot)
                }
            } else {
                snapshot = empty(ring)
                try add(.all, of: log, to: &snapshot)
            }
            state.snapshot = snapshot
            return snapshot
        }
    }

    private func empty(_ ring: Ring) -> Snapshot {
        let partitions = ring.sharedPartitions(of: device)
        let peers = partitions.mapValues { shared in
            var placement = Digest64()
            placement.add(UInt64(ring.partPower))
            for partition in shared { placement.add(UInt64(partition)) }
            return Shared(placement: placement.value)
        }
        return Snapshot(ring: ring, partitions: partitions, peers: peers)
    }

    /// - Parameter range: consists of whole partitions.
    private func add(_ range: HashRange, of log: DeviceLog, to snapshot: inout Snapshot) throws {
        var digests: [UInt32: UInt64] = [:]
        var count = 0
        let ring = snapshot.ring
        try log.forEachSummary(TableQuery(device: device, kind: kind, range: range)) { table in
            count += 1
            // A table without rows and without a head is the same as none.
            guard table.rows != 0 || table.head != 0 else { return true }
            var digest = Digest64()
            for number in [table.hash.high, table.hash.low, table.rows, table.head] { digest.add(number) }
            digests[UInt32(ring.partition(of: table.hash)), default: 0] ^= digest.value
            return true
        }
        snapshot.tablesRead += count
        for (partition, digest) in digests { set(partition, to: digest, in: &snapshot) }
    }

    private func set(_ partition: UInt32, to digest: UInt64, in snapshot: inout Snapshot) {
        let primaries = Set(snapshot.ring.primaries(of: Int(partition)).deviceIDs)
        guard primaries.contains(device) else {
            snapshot.foreign[partition] = digest == 0 ? nil : digest
            return
        }
        let change = (snapshot.own[partition] ?? 0) ^ digest
        snapshot.own[partition] = digest == 0 ? nil : digest
        for peer in primaries { snapshot.peers[peer]?.digest ^= change }
    }
}

/// The `TableDigests` of a node's devices.
final class NodeTableDigests: Sendable {
    private let devices = Mutex<[UInt16: [StorageWire.TableKind: TableDigests]]>([:])

    subscript(device: UInt16, kind: StorageWire.TableKind) -> TableDigests {
        devices.withLock { devices in
            if let known = devices[device]?[kind] { return known }
            let digests = TableDigests(of: device, kind)
            devices[device, default: [:]][kind] = digests
            return digests
        }
    }

    func forget(except kept: [UInt16: DeviceLog]) { devices.withLock { $0 = $0.filter { kept[$0.key] != nil } } }
}

extension TableDigests.Snapshot {
    func reply(to query: TableComparison.PartitionQuery) -> StorageReply {
        guard let shared = peers[query.peer], shared.placement == query.placement else {
            return .failed(StorageFailure(.busy, "the devices go by different rings"))
        }
        let candidates = shared.digest == query.digest ? [] : partitions[query.peer] ?? []
        let digests = candidates.compactMap { partition in
            own[partition].map { TableComparison.PartitionDigest(partition: partition, digest: $0) }
        }
        guard digests.count <= TableComparison.PartitionQuery.maxPartitions else {
            return .failed(StorageFailure(.busy, "the devices share too many partitions for one reply"))
        }
        return .replication(.comparedTables(.partitions(digests)))
    }
}
