package import ContainerServer
internal import Daemon
package import DeviceLog
package import ObjectServer
package import StorageWire
internal import Synchronization

/// What moves data between the nodes.
package struct Replicators: Sendable {
    package var objects: ObjectReplicator
    package var tables: TableReplicator

    private var isPaused: Bool { objects.control.settings.isPaused || tables.control.settings.isPaused }

    /// The version of the rings for which both have left nothing to do for a device. What an operator holds settles nothing: he wants no partition to
    /// move.
    func settledVersion(_ device: UInt16) -> UInt64? {
        guard !isPaused, let objects = objects.remainder(of: device).settledVersion,
            let tables = tables.remainder(of: device).settledVersion
        else { return nil }
        return min(objects, tables)
    }
}

/// Hands each request to the server that it is for.
package final class NodeHandler: StorageHandler {
    /// Answers what is asked of the process and not of its devices.
    package typealias ProcessRequests = @Sendable (StorageRequest, ServerCall) -> Void

    /// Kept up to date by the `DeviceWatcher`.
    package let slowDevices: SlowDevices? = SlowDevices()
    /// Set once they are there.
    let replicators = Mutex<Replicators?>(nil)
    private let proxyRings = SharedFunction<@Sendable () -> UInt64>()
    private let ringsVersion: @Sendable () -> UInt64
    /// Of the rings by which rows are forwarded. No further step may come while they are older.
    private let sharderVersion: @Sendable () -> UInt64
    private let clock: WallClock
    private let processor: ProcessorShare?
    private let objects: ObjectServer
    private let containers: ContainerServer
    private let process: ProcessRequests
    private let devices: Mutex<(logs: [UInt16: DeviceLog], names: [UInt16: String])>

    init(
        objects: ObjectServer, containers: ContainerServer, process: @escaping ProcessRequests,
        logs: [UInt16: DeviceLog], names: [UInt16: String], clock: WallClock, processor: ProcessorShare?,
        ringsVersion: @escaping @Sendable () -> UInt64, sharderVersion: @escaping @Sendable () -> UInt64
    ) {
        self.clock = clock
        self.processor = processor
        self.ringsVersion = ringsVersion
        self.sharderVersion = sharderVersion
        self.objects = objects
        self.containers = containers
        self.process = process
        devices = Mutex((logs, names))
        OverwriteGuard.protectLockedVersions(on: logs, clock: clock)
    }

    /// - Parameter oldest: the version of the oldest rings that an operation of this node's proxy uses.
    package func usesProxy(oldest: @escaping @Sendable () -> UInt64) { proxyRings.value = oldest }

    /// Serves other devices from now on.
    package func use(_ logs: [UInt16: DeviceLog], names: [UInt16: String]) {
        OverwriteGuard.protectLockedVersions(on: logs, clock: clock)
        devices.withLock { $0 = (logs, names) }
        objects.use(devices: logs)
        containers.use(devices: logs)
    }

    package func handle(_ request: StorageRequest, call: ServerCall) {
        processor?.note(request, on: call.eventLoop)
        switch request {
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .deleteObject, .updateObject,
            .readRange, .linkObject,
            .reserveObject,
            .verifyObject:
            objects.handle(request, call: call)
        case .replication(.digests), .replication(.versions), .replication(.fetch),
            .replication(.objects), .replication(.range), .replication(.passes), .replication(.reclaim),
            .replication(.walk), .replication(.journal), .replication(.fence):
            objects.handle(request, call: call)
        case .putRow, .updateTable, .restoreTable, .deleteTable, .deleteAccount, .readTable, .listTable,
            .replication(.tables), .replication(.compareTables),
            .replication(.rows), .replication(.fetchTables), .replication(.head), .replication(.list),
            .replication(.tablePasses), .replication(.deletedRows), .replication(.reclaimRows), .replication(.shard):
            containers.handle(request, call: call)
        case .status:
            call.reply(.status(status()))
        case .savings:
            let ids = devices.withLock { $0.logs.keys.sorted() }
            call.reply(.savings(ids.map { DeviceSavings(device: $0, bytes: bytesSavedByCompression(on: $0)) }))
        case .program, .identity, .workers, .setWorker, .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart, .changeMap,
            .users, .clock, .nodeCall:
            process(request, call)
        }
    }

    /// In the order of their ids.
    var served: [(id: UInt16, name: String, log: DeviceLog)] {
        devices.withLock { devices in devices.logs.sorted { $0.key < $1.key }.map { ($0, devices.names[$0] ?? "", $1) } }
    }

    package func ended(_ call: ServerCall) { objects.ended(call) }

    package func status() -> NodeStatus {
        let rings = ringsVersion()
        let proxy = proxyRings.value
        return NodeStatus(
            ringsVersion: min(rings, sharderVersion(), proxy?() ?? rings),
            devices: devices.withLock { $0.logs.keys.sorted() }.map { deviceStatus($0) })
    }

    /// Whether the replicators have left nothing to do for any device, with the newest rings.
    var isSettled: Bool {
        let version = Int64(clamping: ringsVersion())
        return status().devices.allSatisfy { $0.settledVersion == version && $0.behindPartitions == 0 }
    }

    package func bytesSavedByCompression(on device: UInt16) -> Int64 {
        devices.withLock { $0.logs[device] }?.bytesSavedByCompression ?? 0
    }

    package func deviceStatus(_ id: UInt16) -> DeviceStatus {
        let (log, name) = devices.withLock { ($0.logs[id], $0.names[id]) }
        let statistics = log?.recentStatistics ?? DeviceStatistics()
        let replicators = replicators.withLock { $0 }
        let left = replicators?.objects.remainder(of: id)
        return DeviceStatus(
            device: id, name: name ?? "",
            state: log.map { state(of: $0, statistics) } ?? "ok",
            totalBytes: statistics.totalBytes, freeBytes: statistics.freeBytes, objects: statistics.objects,
            tombstones: statistics.tombstones, rows: statistics.rows, liveBytes: statistics.liveBytes,
            garbageBytes: statistics.garbageBytes, queueDepth: Int64(statistics.queuedWrites),
            pendingUpdates: Int64(statistics.pendingUpdates),
            quarantined: statistics.quarantined, commits: Int64(clamping: statistics.commits),
            committedRecords: Int64(clamping: statistics.committedRecords),
            behindPartitions: Int64(log?.behindCount ?? 0), misplacedObjects: left?.misplacedObjects ?? 0,
            misplacedBytes: left?.misplacedBytes ?? 0,
            misplacedTables: replicators?.tables.remainder(of: id).misplacedTables ?? 0,
            settledVersion: log?.isAvoided == true ? -1 : replicators?.settledVersion(id).map { Int64(clamping: $0) } ?? -1)
    }

    private func state(of log: DeviceLog, _ statistics: DeviceStatistics) -> String {
        let condition = log.health.condition
        if statistics.isReadOnly, condition != .hung { return "read-only" }
        if condition != .healthy { return condition.rawValue }
        if statistics.isIndexDamaged { return "index damaged" }
        if statistics.isFull { return "full" }
        if log.reservationFile.isUnsaved { return "reservations unsaved" }
        if log.lostRecords.condition == .unaccepted { return "records lost" }
        if log.isBehind { return "behind" }
        if log.lostRecords.condition == .repairing { return "repairing" }
        if log.auditCheckpoint.map({ clock.seconds - $0.since > Auditor.period }) == true { return "audit overdue" }
        return log.indexHome.isMisplaced ? "index misplaced" : "ok"
    }
}
