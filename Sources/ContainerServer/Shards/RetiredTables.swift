import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Empties the tables of a device that shards have replaced, and closed tables above their ranges. It forwards each row
/// before it drops it, because the split read only a majority, and this replica may have rows of failed writes whose
/// objects exist.
struct RetiredTables: Sendable {
    let server: ContainerServer
    let control: WorkerControl
    let eventLoop: any EventLoop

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

    /// Returns whether no fenced table has rows left, which could undo a deletion in a shard. Never fails.
    func run(_ device: UInt16, _ log: DeviceLog, pause: @escaping @Sendable () -> TimeAmount?)
        -> EventLoopFuture<Bool>
    {
        log.workers.run(on: eventLoop) { try Self.fencedWithRows.first(Self.maxTables, in: log) }.flatMap { tables in
            guard !tables.isEmpty else { return eventLoop.makeSucceededFuture(true) }
            let retired = tables.filter { $0.head.sharding?.stage(before: []) == .retired }
            return BoundedTasks.run(retired.count, width: 4, on: eventLoop, pause: pause) {
                let (hash, head) = retired[$0]
                let table = TableAddress(device: device, kind: .container, hash: hash)
                let kept = head.sharding.map { $0.stage == .retired ? [] : $0.range.through } ?? []
                return drain(table, head, log, after: kept).recover {
                    control.note(error: "the rows of a replaced shard could not be forwarded: \($0)")
                }
            }.flatMap {
                log.workers.run(on: eventLoop) { try Self.fencedWithRows.first(Self.maxTables, in: log).isEmpty }
            }
        }.recover { _ in false }
    }

    private func drain(
        _ table: TableAddress, _ head: TableHead, _ log: DeviceLog, after marker: [UInt8]
    ) -> EventLoopFuture<Void> {
        let query = ListTable(table: table, limit: ShardRequest.maxRows, marker: marker, includesDeleted: true)
        let page = log.workers.run(on: eventLoop) {
            var page = ListingPage(query)
            try page.fill(from: log)
            return try TableFetch.rows(page.entries, count: page.count)
        }
        return page.flatMap { rows in
            guard let last = rows.last, server.devices[table.device] === log else {
                return eventLoop.makeSucceededVoidFuture()
            }
            let forwarded = ForwardedRows(
                table: table.hash, head: head, rows: rows, isPatient: true, reserveAccess: .limited,
                sender: table.device)
            let evictions = rows.map { Write.evictRow(table.key, name: $0.name, timestamp: $0.timestamp.rawValue) }
            return server.forward(forwarded, on: eventLoop)
                .flatMap { server.perform(evictions, on: log, eventLoop) }
                .flatMap { _ in drain(table, head, log, after: last.name) }
        }
    }
}
