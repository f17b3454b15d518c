import ClusterMap
import Daemon
import Diagnostics
import LocalNode
import Logging
import Membership
import Monitoring
import RemoteCalls
import Storage
import StorageWire
import Synchronization

/// Keeps this node's `SpaceHistory` in `DIR/space.json`, and responds with a `SpaceReport`. It never waits for a device.
final class SpaceWatch: Sendable {
    private static let version = 1
    /// A week of samples of 4,096 devices.
    private static let maxBytes = 32 << 20

    private let file: JSONFile
    private let map: MapService
    private let storage: StorageAssembly
    private let clock: WallClock
    private let history: Mutex<SpaceHistory>

    private init(_ member: MemberContext, storage: StorageAssembly, clock: WallClock) {
        file = JSONFile(member.directory.file("space.json"), version: Self.version)
        map = member.map
        self.storage = storage
        self.clock = clock
        // A damaged file costs only the forecast, for an hour.
        history = Mutex((try? file.read(SpaceHistory.self, limit: Self.maxBytes)) ?? SpaceHistory())
    }

    /// The task owns the watch.
    static func start(_ member: MemberContext, storage: StorageAssembly, clock: WallClock, logger: Logger) throws
        -> PeriodicTask
    {
        let watch = SpaceWatch(member, storage: storage, clock: clock)
        member.calls.own.serve(SpaceReport.call) { [weak watch] _ in
            guard let watch else { throw StorageFailure(.closing) }
            return watch.report
        }
        return try PeriodicTask("space-history", everySeconds: 60, logger: logger) { _ in
            try logger.toleratingFullDisk(watch.sample)
        }
    }

    private var layout: String? { map.map.flatMap(SpaceHistory.layout) }

    private var freeBytes: [Int: Int64] {
        let devices = storage.handler.status().devices.filter { $0.totalBytes > 0 }
        return Dictionary(uniqueKeysWithValues: devices.map { (Int($0.device), $0.freeBytes) })
    }

    private var report: SpaceReport {
        let (now, layout, known) = (clock.seconds, layout, history.withLock { $0 })
        let devices = freeBytes.map { id, free in
            SpaceReport.Device(
                id: id, fileSystem: storage.fileSystem(of: UInt16(id)),
                growth: known.growth(of: id, free: free, layout: layout, now: now))
        }
        return SpaceReport(time: now, devices: devices)
    }

    private func sample() throws {
        let before = history.withLock { $0 }
        var after = before
        after.record(freeBytes, layout: layout, now: clock.seconds)
        guard after != before else { return }
        history.withLock { [after] in $0 = after }
        try AtomicFile.update(file.encode(after), at: file.path, usesReserve: false)
    }
}
