import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// Gives up deleted rows, on all replicas of a table together, when nothing is left that they could hide: every replica has the deletion, and
/// every device has, since some time after it, given away the tables that did not belong on it and told the rows that its objects had to tell.
///
/// The first primary of a table sees to it. Unchecked: bound to its event loop.
final class RowReclaim: @unchecked Sendable {
    private let server: ContainerServer
    private let nodes: any NodeDirectory
    private let eventLoop: any EventLoop
    private let now: @Sendable () -> Timestamp
    /// From a deletion until no write that is older can still be on its way; more than clocks are apart.
    private let settling: TimeAmount
    private var lastRuns: [Place: NIODeadline] = [:]
    /// The tables in which the last run found no deletion old enough. They are not read again until that can differ.
    private var waiting: [Place: [PathHash: Waiting]] = [:]
    /// On all replicas, since the start.
    private(set) var reclaimed: Int64 = 0

    private static let timeout = TimeAmount.seconds(30)
    /// Tables that are looked at in one go.
    private static let page = 1_024
    /// For each device.
    private static let maxWaiting = 65_536

    private struct Place: Hashable {
        var device: UInt16
        var kind: StorageWire.TableKind
    }

    fileprivate struct Waiting {
        var digest: UInt64
        var oldestDeletion: Timestamp
    }

    /// The work on one device.
    fileprivate struct Run {
        var device: UInt16
        var kind: StorageWire.TableKind
        var log: DeviceLog
        var ring: Ring
        /// Deletions that are as new stay.
        var before: Timestamp
        /// As the run before has left it.
        var waiting: [PathHash: Waiting]
    }

    init(
        _ server: ContainerServer, _ nodes: any NodeDirectory, settling: TimeAmount,
        now: @escaping @Sendable () -> Timestamp, on eventLoop: any EventLoop
    ) {
        self.server = server
        self.nodes = nodes
        self.settling = settling
        self.now = now
        self.eventLoop = eventLoop
    }

    /// On the event loop; does nothing when it is not time yet, and never fails.
    ///
    /// - Parameter devices: all that may have something to say about rows.
    func run(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ ring: Ring, devices: Set<UInt16>,
        ringsVersion: UInt64
    ) -> EventLoopFuture<Void> {
        let place = Place(device: device, kind: kind)
        if let last = lastRuns[place], eventLoop.now - last < .nanoseconds(settling.nanoseconds / 6) {
            return eventLoop.makeSucceededVoidFuture()
        }
        lastRuns[place] = eventLoop.now
        let oldest = nodes.oldestPass(
            of: devices, .tablePasses, ringsVersion: ringsVersion, within: Self.timeout, on: eventLoop)
        return oldest.flatMap { [self] age in
            guard let age else { return eventLoop.makeSucceededVoidFuture() }
            let ticks = UInt64((settling + age).nanoseconds / 10_000)
            let before = Timestamp(ticks: now().ticks - min(now().ticks, ticks))
            let known = waiting.removeValue(forKey: place) ?? [:]
            let run = Run(device: device, kind: kind, log: log, ring: ring, before: before, waiting: known)
            return reclaim(run, from: HashRange.all.first).flatMapError { [self] _ in
                eventLoop.makeSucceededVoidFuture()
            }
        }
    }

    private func reclaim(_ run: Run, from first: PathHash) -> EventLoopFuture<Void> {
        run.log.workers.run(on: eventLoop) { try run.log.tables(run, from: first, limit: Self.page) }
            .flatMap { [self] page in
                let place = Place(device: run.device, kind: run.kind)
                if waiting[place]?.count ?? 0 < Self.maxWaiting {
                    waiting[place, default: [:]].merge(page.waiting) { $1 }
                }
                return BoundedTasks.run(page.tables.count, width: 1, on: eventLoop) { [self] in
                    var own = run
                    if let limit = page.tables[$0].before { own.before = min(own.before, limit) }
                    return reclaim(own, page.tables[$0].hash, after: nil)
                }.flatMap { [self] in
                    guard let next = page.next else { return eventLoop.makeSucceededVoidFuture() }
                    return reclaim(run, from: next)
                }
            }
    }

    private func reclaim(_ run: Run, _ table: PathHash, after name: [UInt8]?) -> EventLoopFuture<Void> {
        let own = TableAddress(device: run.device, kind: run.kind, hash: table)
        let limit = DeletedRows.maximumRows
        return run.log.workers.run(on: eventLoop) {
            try run.log.rows(own, .deleted, after: name, limit: limit, before: run.before)
        }.flatMap { [self] rows in
            guard !rows.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
            return reclaim(rows, of: table, run).flatMap { [self] in
                guard rows.count == limit else { return eventLoop.makeSucceededVoidFuture() }
                return reclaim(run, table, after: rows.last?.name)
            }
        }.flatMapError { [self] _ in eventLoop.makeSucceededVoidFuture() }
    }

    /// One that misses this has its rows fetched by the others again, and they are given up with a later pass.
    private func reclaim(_ rows: [DeletedRows.Row], of table: PathHash, _ run: Run) -> EventLoopFuture<Void> {
        return EventLoopFuture.whenAllSucceed(ask(run, table, rows) { .deletedRows($0) }, on: eventLoop).flatMap {
            [self] replies in
            var agreed = rows
            for reply in replies {
                guard case .replication(.fetched(let flags)) = reply, flags.count == rows.count else {
                    return eventLoop.makeSucceededVoidFuture()
                }
                let denied = Set(zip(rows, flags).filter { !$0.1 }.map(\.0.name))
                if !denied.isEmpty { agreed.removeAll { denied.contains($0.name) } }
            }
            guard !agreed.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
            let gone = ask(run, table, agreed) { .reclaimRows($0) }
            return EventLoopFuture.whenAllSucceed(gone, on: eventLoop).map { [self] replies in
                for case .replication(.reclaimed(let count)) in replies { reclaimed += Int64(count) }
            }
        }
    }

    /// Asks all primaries of a table about rows of it.
    private func ask(
        _ run: Run, _ table: PathHash, _ rows: [DeletedRows.Row], _ question: (DeletedRows) -> ReplicationRequest
    ) -> [EventLoopFuture<StorageReply>] {
        run.ring.primaries(of: table).deviceIDs.map { primary in
            guard let node = nodes.node(ofDevice: primary) else {
                return eventLoop.makeSucceededFuture(.failed(StorageFailure(.unreachable)))
            }
            let rows = DeletedRows(table: TableAddress(device: primary, kind: run.kind, hash: table), rows: rows)
            return node.ask(.replication(question(rows)), within: Self.timeout, on: eventLoop)
        }
    }
}

extension DeviceLog {
    fileprivate struct ReclaimPage {
        /// Each with the time after which its deletions are still to be sent to another store.
        var tables: [(hash: PathHash, before: Timestamp?)] = []
        var waiting: [PathHash: RowReclaim.Waiting] = [:]
        /// `nil` after the last page.
        var next: PathHash?
    }

    /// The tables with deleted rows of which the device is the first primary. Blocks.
    fileprivate func tables(_ run: RowReclaim.Run, from first: PathHash, limit: Int) throws -> ReclaimPage {
        let kind = TableAddress(device: run.device, kind: run.kind, hash: first).key.kind
        let withDeletedRows = IndexSelection<UInt64>("with deleted rows", tables: kind) { log, table, _, stats in
            var hasRow = false
            try log.scan(table, kind: .deleted, from: .first) { _, _ in
                hasRow = true
                return .stop
            }
            return hasRow ? stats.digest : nil
        }
        let page = try withDeletedRows.page(of: self, from: first, limit: limit)
        var found = ReclaimPage(next: page.next)
        for (hash, digest) in page.entries where run.ring.primaries(of: hash).deviceIDs.first == run.device {
            let table = TableKey(kind: kind, hash: hash)
            var before: Timestamp?
            if let info = try tableInfo(table).info, ShardState.isIn(info) || TableHead.mayBeSynced(info),
                let head = try? TableHead(decoding: info)
            {
                before = head.unsentDeletions
                // A copy from the tables that it has replaced may still be on its way.
                if let activated = head.sharding?.activated, activated >= run.before { continue }
            }
            let bound = min(run.before, before ?? run.before)
            let known = run.waiting[hash].flatMap { $0.digest == digest ? $0.oldestDeletion : nil }
            // An unreadable table must not hold up the others.
            guard let oldest = known ?? (try? oldestDeletion(in: table, unlessBefore: bound)) else { continue }
            if oldest < bound {
                found.tables.append((hash, before))
            } else {
                found.waiting[hash] = RowReclaim.Waiting(digest: digest, oldestDeletion: oldest)
            }
        }
        return found
    }

    /// Stops at the first deletion that is before `bound`.
    private func oldestDeletion(in table: TableKey, unlessBefore bound: Timestamp) throws(DeviceLogError) -> Timestamp {
        var oldest = UInt64.max
        try scan(table, kind: .deleted, from: .first) { _, row in
            oldest = min(oldest, row.timestamp)
            return oldest < bound.rawValue ? .stop : .next
        }
        return Timestamp(rawValue: oldest)
    }

    /// Which of the rows are here, deleted at that time. Blocks.
    fileprivate func has(_ asked: DeletedRows) throws(DeviceLogError) -> [Bool] {
        // Who is behind has no say.
        let sharding = try tableInfo(asked.table.key).info.flatMap { try? TableHead(decoding: $0) }?.sharding
        let isChanging = sharding.map { $0.isShard ? !$0.isActive : $0.stage != .open } ?? false
        guard standing(asked.table.kind.space, asked.table.hash) == .full, !isChanging else {
            return asked.rows.map { _ in false }
        }
        var flags: [Bool] = []
        flags.reserveCapacity(asked.rows.count)
        for row in asked.rows {
            let own = try self.row(asked.table.key, name: row.name)
            let isFenced = sharding.map { $0.stage(before: row.name + [0]) != .open } ?? false
            flags.append(!isFenced && own?.deleted == true && own?.timestamp == row.timestamp.rawValue)
        }
        return flags
    }
}

extension ContainerServer {
    func tablePasses(_ call: ServerCall) {
        guard let replicator = replicator.withLock({ $0 }) else {
            return call.reply(.failed(StorageFailure(.closing, "no replicator is running")))
        }
        call.reply(.replication(.passes(Array(replicator.settledPasses().prefix(SettledPass.maximumDevices)))))
    }

    func deletedRows(_ asked: DeletedRows, call: ServerCall) {
        guard let log = device(asked.table, call: call) else { return }
        log.reply(to: call, inBackground: true) { .replication(.fetched(try log.has(asked))) }
    }

    func reclaimRows(_ asked: DeletedRows, call: ServerCall) {
        guard let log = device(asked.table, call: call) else { return }
        let eventLoop = call.eventLoop
        log.workers.run(on: eventLoop) { try log.has(asked) }.flatMap { [self] flags in
            let rows = zip(asked.rows, flags).filter(\.1).map(\.0)
            return perform(
                rows.map { .evictRow(asked.table.key, name: $0.name, timestamp: $0.timestamp.rawValue) }, on: log,
                eventLoop)
        }.whenComplete { result in
            switch result {
            case .success(let outcomes):
                call.reply(.replication(.reclaimed(outcomes.count { if case .stored = $0 { true } else { false } })))
            case .failure(let error):
                call.reply(.failed((error as? DeviceLogError).map { Self.failure($0) } ?? StorageFailure(.closing)))
            }
        }
    }

    /// Has a device make some writes for which no client waits. On the event loop; fails when one of them does, after all have ended.
    func perform(
        _ writes: [Write], on log: DeviceLog, _ eventLoop: any EventLoop, isPatient: Bool = true,
        reserveAccess: ReserveAccess = .none
    ) -> EventLoopFuture<[WriteOutcome]> {
        let outcomes = writes.map { write in
            let promise = eventLoop.makePromise(of: WriteOutcome.self)
            log.submit(write, isPatient: isPatient, reserveAccess: reserveAccess, completion: PromisedWrite(promise, sinks.sink(for: eventLoop)))
            return promise.futureResult
        }
        return EventLoopFuture.whenAllComplete(outcomes, on: eventLoop).flatMapThrowing { try $0.map { try $0.get() } }
    }
}

private final class PromisedWrite: WriteCompletion {
    let sink: any CompletionSink
    private let promise: EventLoopPromise<WriteOutcome>

    init(_ promise: EventLoopPromise<WriteOutcome>, _ sink: EventLoopSink) {
        self.promise = promise
        self.sink = sink
    }

    func completed(_ outcome: WriteOutcome) {
        if case .failed(let error) = outcome { promise.fail(error) } else { promise.succeed(outcome) }
    }
}
