import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Gives the tables that a device has and should not have to the devices that they belong to, and then gives up their rows. The heads stay: they
/// are small, and nothing of them is ever lost by merging them once more.
///
/// Unchecked: bound to its event loop.
final class MisplacedTables: @unchecked Sendable {
    /// What is left of one kind on a device.
    struct Remainder {
        /// Tables that not all their primaries have.
        var tables: Int64 = 0
        /// Whether there are rows that could be given once more.
        var hasRows = false
        /// Whether everything was looked at.
        var isComplete = true
    }

    private struct Place: Hashable {
        var table: TableAddress
        var primary: UInt16
    }

    private let server: ContainerServer
    private let nodes: any NodeDirectory
    private let control: WorkerControl
    private let eventLoop: any EventLoop
    /// State of a misplaced table when a primary had last taken it.
    private var given: [Place: TableSummary] = [:]
    /// By device, the foreign partitions that have nothing left to give, as long as their digests and the ring stay.
    private var finished: [UInt16: [StorageWire.TableKind: (ring: Ring, digests: [UInt32: UInt64])]] = [:]

    private static let timeout = TimeAmount.seconds(30)
    private static let width = 4
    /// Rows that are given up at once.
    private static let page = 1_000

    init(_ server: ContainerServer, _ nodes: any NodeDirectory, _ control: WorkerControl, on eventLoop: any EventLoop) {
        self.server = server
        self.nodes = nodes
        self.control = control
        self.eventLoop = eventLoop
    }

    /// On the event loop; never fails.
    func run(
        _ device: UInt16, _ log: DeviceLog, _ kind: StorageWire.TableKind, _ digests: TableDigests.Snapshot,
        pause: @escaping @Sendable () -> TimeAmount?
    ) -> EventLoopFuture<Remainder> {
        var remainder = Remainder()
        let ring = digests.ring
        let known = finished[device]?[kind].flatMap { $0.ring === ring ? $0.digests : nil } ?? [:]
        let partitions = digests.foreign.filter { known[$0.key] != $0.value }.keys.sorted()
        guard !partitions.isEmpty else { return eventLoop.makeSucceededFuture(remainder) }
        var done = digests.foreign
        let found = log.workers.run(on: eventLoop) {
            try HashRange.of(partitions, partPower: ring.partPower, from: HashRange.all.first).flatMap {
                try log.summaries(TableQuery(device: device, kind: kind, range: $0, limit: .max)).tables
            }
        }
        return found.assumeIsolated().flatMap { [self] tables in
            BoundedTasks.run(tables.count, width: Self.width, on: eventLoop, pause: pause) {
                [self] index in
                let summary = tables[index]
                let table = TableAddress(device: device, kind: kind, hash: summary.hash)
                let primaries = ring.primaries(of: summary.hash).deviceIDs
                return give(summary, table, to: primaries).flatMap { [self] isGiven in
                    guard isGiven else { return eventLoop.makeSucceededFuture((false, summary.rows != 0)) }
                    return giveUp(summary, table, log, primaries).map { (true, !$0) }
                }.assumeIsolated().map { isGiven, hasRows in
                    if !isGiven { remainder.tables += 1 }
                    if hasRows { remainder.hasRows = true }
                    if !isGiven || summary.rows != 0 { done[UInt32(ring.partition(of: summary.hash))] = nil }
                }.nonisolated()
            }.assumeIsolated().map { [self] in
                finished[device, default: [:]][kind] = (ring, done)
                return remainder
            }.nonisolated()
        }.flatMapErrorThrowing { _ in Remainder(isComplete: false) }.nonisolated()
    }

    // MARK: Giving

    /// Whether all primaries have the table as it is here.
    private func give(
        _ summary: TableSummary, _ table: TableAddress, to primaries: [UInt16]
    ) -> EventLoopFuture<Bool> {
        let outcomes = primaries.map { give(summary, table, to: $0) }
        return EventLoopFuture.whenAllSucceed(outcomes, on: eventLoop).map { $0.allSatisfy { $0 } }
    }

    private func give(_ summary: TableSummary, _ table: TableAddress, to primary: UInt16) -> EventLoopFuture<Bool> {
        let place = Place(table: table, primary: primary)
        guard given[place] != summary else { return eventLoop.makeSucceededFuture(true) }
        guard let node = nodes.node(ofDevice: primary) else { return eventLoop.makeSucceededFuture(false) }
        let fetch = FetchTables(device: primary, source: table.device, kind: table.kind, hashes: [table.hash])
        return node.ask(.replication(.fetchTables(fetch)), within: Self.timeout, on: eventLoop).map { [self] reply in
            guard case .replication(.fetched([true])) = reply else { return false }
            given[place] = summary
            return true
        }
    }

    // MARK: Giving up

    /// Whether no row is left here.
    private func giveUp(
        _ summary: TableSummary, _ table: TableAddress, _ log: DeviceLog, _ primaries: [UInt16]
    ) -> EventLoopFuture<Bool> {
        guard summary.rows != 0 else { return eventLoop.makeSucceededFuture(true) }
        return isUnchanged(summary, table, log).flatMap { [self] isUnchanged in
            isUnchanged ? giveUp(.live, of: table, log, after: nil) : eventLoop.makeSucceededFuture(false)
        }.flatMap { [self] isWhole in
            isWhole ? giveUp(.deleted, of: table, log, after: nil) : eventLoop.makeSucceededFuture(false)
        }.map { [self] isWhole in
            guard isWhole else { return false }
            var empty = summary
            empty.rows = 0
            for primary in primaries { given[Place(table: table, primary: primary)] = empty }
            return true
        }.flatMapErrorThrowing { _ in false }
    }

    /// Whether the table is still as it was given: a row that was let in before the ring changed may have waited for the disk until now.
    private func isUnchanged(
        _ summary: TableSummary, _ table: TableAddress, _ log: DeviceLog
    ) -> EventLoopFuture<Bool> {
        guard log.standing(table.kind.space, table.hash) == .foreign else {
            return eventLoop.makeSucceededFuture(false)
        }
        // Nothing more is let in, and this ends behind all that was.
        let end = Write.barrier(table.key)
        return server.perform([end], on: log, eventLoop).flatMap { [self] _ in
            log.workers.run(on: eventLoop) {
                let range = HashRange(first: table.hash, last: table.hash)
                return try log.summaries(TableQuery(device: table.device, kind: table.kind, range: range)).tables
                    == [summary]
            }
        }
    }

    private func giveUp(
        _ kind: RowKind, of table: TableAddress, _ log: DeviceLog, after name: [UInt8]?
    ) -> EventLoopFuture<Bool> {
        // A change of the ring may have made the table the device's own meanwhile.
        guard log.standing(table.kind.space, table.hash) == .foreign else {
            return eventLoop.makeSucceededFuture(false)
        }
        return log.workers.run(on: eventLoop) {
            try log.rows(table, kind, after: name, limit: Self.page)
        }.flatMap { [self] rows in
            _ = control.step(Int64(rows.count))
            let writes = rows.map { Write.evictRow(table.key, name: $0.name, timestamp: $0.timestamp.rawValue) }
            return server.perform(writes, on: log, eventLoop).flatMap { [self] _ in
                guard rows.count == Self.page else { return eventLoop.makeSucceededFuture(true) }
                return giveUp(kind, of: table, log, after: rows.last?.name)
            }
        }
    }
}

extension DeviceLog {
    /// Names and times of some rows. Blocks.
    ///
    /// - Parameter before: none that is as new is wanted.
    func rows(
        _ table: TableAddress, _ kind: RowKind, after name: [UInt8]?, limit: Int, before: Timestamp? = nil
    ) throws(DeviceLogError) -> [DeletedRows.Row] {
        var found: [DeletedRows.Row] = []
        try scan(table.key, kind: kind, from: name.map { .after($0) } ?? .first) { name, row in
            let timestamp = Timestamp(rawValue: row.timestamp)
            if before.map({ timestamp < $0 }) ?? true {
                found.append(DeletedRows.Row(name: Array(name), timestamp: timestamp))
            }
            return found.count < limit ? .next : .stop
        }
        return found
    }
}
