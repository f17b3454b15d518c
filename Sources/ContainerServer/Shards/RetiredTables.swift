import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Empties the tables of a device that shards have replaced, and closed tables above their ranges. It forwards each row
/// before it drops it, because the split read only a majority, and this replica may have rows of failed writes whose
/// objects exist.
///
/// While clients write, it keeps to a `DrainPace`, and goes on beside the replicator's passes.
/// Unchecked: bound to its event loop.
final class RetiredTables: @unchecked Sendable {
    /// The work on one device.
    private struct Run {
        let device: UInt16
        let log: DeviceLog
        let deadline: NIODeadline
        /// Succeeds with the result, or with `false` at the first rest.
        let release: EventLoopPromise<Bool>
    }

    private let server: ContainerServer
    private let control: WorkerControl
    private let eventLoop: any EventLoop
    private let pacedTime: TimeAmount
    private var running: [ObjectIdentifier: EventLoopFuture<Bool>] = [:]
    /// When the pace ends on each device that has retired rows. Further splits do not extend it, because no deleted row
    /// is purged meanwhile.
    private var deadlines: [UInt16: NIODeadline] = [:]

    private static let maxPacedTime = TimeAmount.minutes(30)
    /// In one pass.
    private static let maxTables = 1_024
    private static let fencedWithRows = HeadSelection("fenced, with rows") { info, stats in
        stats.digest != 0 && ShardState.stage(of: info, before: []) != .open ? try? TableHead(decoding: info) : nil
    } confirm: { log, table, head in
        guard let state = head.sharding, state.stage == .open else { return true }
        var hasRow = false
        for kind in [RowKind.live, .deleted] {
            try log.scan(table, kind: kind, from: .after(state.range.through)) { _, _ in
                hasRow = true
                return .stop
            }
        }
        return hasRow
    }

    init(_ server: ContainerServer, _ control: WorkerControl, reclaimAfter: TimeAmount, on eventLoop: any EventLoop) {
        self.server = server
        self.control = control
        self.eventLoop = eventLoop
        pacedTime = min(.nanoseconds(reclaimAfter.nanoseconds / 2), Self.maxPacedTime)
    }

    /// Returns whether no fenced table has rows left, which could undo a deletion in a shard. Never fails.
    func run(_ device: UInt16, _ log: DeviceLog, pause: @escaping @Sendable () -> TimeAmount?)
        -> EventLoopFuture<Bool>
    {
        let id = ObjectIdentifier(log)
        if let earlier = running[id] {
            guard control.isAwaited else { return eventLoop.makeSucceededFuture(false) }
            return earlier.flatMap { [self] _ in self.run(device, log, pause: pause) }
        }
        let run = Run(
            device: device, log: log, deadline: deadlines[device] ?? eventLoop.now + pacedTime,
            release: eventLoop.makePromise())
        let result = drainAll(run, pause: pause)
        running[id] = result
        result.whenSuccess { [self] isDrained in
            running[id] = nil
            if isDrained { deadlines[device] = nil }
            run.release.succeed(isDrained)
        }
        return run.release.futureResult
    }

    private func drainAll(_ run: Run, pause: @escaping @Sendable () -> TimeAmount?) -> EventLoopFuture<Bool> {
        let log = run.log
        let found = log.workers.run(on: eventLoop) { try Self.fencedWithRows.first(Self.maxTables, in: log) }
        return found.flatMap { [self] tables in
            guard !tables.isEmpty else { return eventLoop.makeSucceededFuture(true) }
            let retired = tables.filter { $0.head.sharding?.stage(before: []) == .retired }
            if !retired.isEmpty { deadlines[run.device] = run.deadline }
            return BoundedTasks.run(retired.count, width: 4, on: eventLoop, pause: pause) { [self] in
                let (hash, head) = retired[$0]
                let table = TableAddress(device: run.device, kind: .container, hash: hash)
                let kept = head.sharding.map { $0.stage == .retired ? [] : $0.range.through } ?? []
                return drain(table, head, run, after: kept).recover { [control] in
                    control.note(error: "the rows of a replaced shard could not be forwarded: \($0)")
                }
            }.flatMap { [self] in
                guard !isStopped else { return eventLoop.makeSucceededFuture(false) }
                return log.workers.run(on: eventLoop) { try Self.fencedWithRows.first(Self.maxTables, in: log).isEmpty }
            }
        }.recover { _ in false }
    }

    private var isStopped: Bool { control.step(0) == .stop }

    private func drain(
        _ table: TableAddress, _ head: TableHead, _ run: Run, after marker: [UInt8]
    ) -> EventLoopFuture<Void> {
        guard !isStopped else { return eventLoop.makeSucceededVoidFuture() }
        let log = run.log
        let limit = rest(run, rows: 0) == nil ? ShardRequest.maxRows : DrainPace.pageRows
        let query = ListTable(table: table, limit: limit, marker: marker, includesDeleted: true)
        let page = log.workers.run(on: eventLoop) { () -> ([TableRow], Int64) in
            var page = ListingPage(query)
            try page.fill(from: log)
            return (try TableFetch.rows(page.entries, count: page.count), try log.tableInfo(table.key).stats.total.rows)
        }
        return page.flatMap { [self] rows, rowsLeft in
            guard let last = rows.last, server.devices[table.device] === log else {
                return eventLoop.makeSucceededVoidFuture()
            }
            let forwarded = ForwardedRows(
                table: table.hash, head: head, rows: rows, isPatient: true, reserveAccess: .limited,
                sender: table.device)
            let evictions = rows.map { Write.evictRow(table.key, name: $0.name, timestamp: $0.timestamp.rawValue) }
            return server.forward(forwarded, on: eventLoop)
                .flatMap { [self] in server.perform(evictions, on: log, eventLoop) }
                .flatMap { [self] _ -> EventLoopFuture<Void> in
                    guard rows.count == limit, let time = rest(run, rows: rowsLeft) else {
                        return eventLoop.makeSucceededVoidFuture()
                    }
                    run.release.succeed(false)
                    return eventLoop.scheduleTask(in: time) {}.futureResult
                }.flatMap { [self] in drain(table, head, run, after: last.name) }
        }
    }

    private func rest(_ run: Run, rows: Int64) -> TimeAmount? {
        let pace = DrainPace(
            clientRate: server.writeRates.total, devices: server.devices.count, rows: rows,
            timeLeft: run.deadline - eventLoop.now)
        return control.isAwaited ? nil : pace.rest
    }
}
