import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Merges a table of another device into the one of this node's: its head, and the rows that are newer there.
///
/// It looks among the recently changed rows first. If the others differ too, it compares all rows in chunks.
///
/// Unchecked: bound to its event loop.
final class TableFetch: @unchecked Sendable {
    private let own: TableAddress
    private let other: TableAddress
    private let log: DeviceLog
    private let node: any StorageNode
    private let server: ContainerServer
    private let eventLoop: any EventLoop
    private(set) var rows = 0
    /// Rows of the other device that were compared; a chunk counts as full.
    private(set) var comparedRows = 0
    /// Whether the other device knows `TableComparison`.
    var comparesRecentRows = false
    /// Set if rows are compared with their objects first.
    var check: RowCheck?
    private var head: TableHead?
    /// Of a closed shard, whose replicas each drop their rows above it.
    private var keptRange = KeyRange()
    private var otherDigest: UInt64 = 0
    /// Whether the check has left rows for a later pass.
    private var hasLeftRows = false

    private static let timeout = TimeAmount.seconds(30)
    /// Differing chunks whose rows are asked for at once.
    private static let width = 4
    /// The recently changed rows that each side names, round by round.
    private static let windows = [4, 4, 64, 64, 1_024, 1_024]

    private struct Failure: Error {
        var failure: StorageFailure
    }

    init(
        own: TableAddress, other: UInt16, log: DeviceLog, node: any StorageNode, server: ContainerServer,
        on eventLoop: any EventLoop
    ) {
        self.own = own
        var address = own
        address.device = other
        self.other = address
        self.log = log
        self.node = node
        self.server = server
        self.eventLoop = eventLoop
    }

    /// On the event loop; whether everything the other had is here now. Never fails.
    ///
    /// - Parameters:
    ///   - isGiven: the other device then drops its rows. Otherwise those of a retired table are left to it.
    ///   - needsRows: a head without rows only updates one that is here.
    func run(isGiven: Bool, needsRows: Bool = false) -> EventLoopFuture<Bool> {
        mergeHead(needsRows: needsRows).flatMap { [self] in
            log.workers.run(on: eventLoop) { [log, own] in try log.tableInfo(own.key) }
        }.flatMap { [self] info, stats in
            if !isGiven, ShardState.stage(of: info, before: []) == .retired {
                guard let state = info.flatMap({ try? TableHead(decoding: $0) })?.sharding, state.stage != .retired
                else { return eventLoop.makeSucceededVoidFuture() }
                keptRange = state.range
            }
            guard stats.digest != otherDigest else { return eventLoop.makeSucceededVoidFuture() }
            guard comparesRecentRows, stats.digest != 0, otherDigest != 0 else { return compareAll() }
            return compareRecent(round: 0, difference: stats.digest ^ otherDigest)
        }.map { [self] in
            // Its account hears of it.
            if own.kind == .container { server.changes.insert(own) }
            return !hasLeftRows
        }.flatMapErrorThrowing { _ in false }
    }

    // MARK: Head

    private func mergeHead(needsRows: Bool) -> EventLoopFuture<Void> {
        node.ask(.replication(.head(other)), within: Self.timeout, on: eventLoop).flatMapThrowing {
            reply -> TableReply in
            guard case .table(let table) = reply else { throw Self.failure(reply) }
            return table
        }.flatMap { [self] table in
            otherDigest = table.digest
            guard let head = table.head, let theirs = try? TableHead(decoding: head) else {
                return eventLoop.makeSucceededVoidFuture()
            }
            self.head = theirs
            let mayCreate = !needsRows || table.digest != 0
            let write = Write.tableInfo(own.key) { info, _ in
                info != nil || mayCreate ? TableDecision(merging: theirs, into: info) : .refuse(code: 0)
            }
            return submit([write])
        }
    }

    // MARK: Rows

    /// Both sides name rows that changed lately. If the digests of all other rows are equal, those are the only
    /// differences. If not, the next round looks for a change that explains what is left, or names more rows.
    private func compareRecent(round: Int, difference: UInt64) -> EventLoopFuture<Void> {
        guard round < Self.windows.count else { return compareAll() }
        let limit = Self.windows[round]
        return log.workers.run(on: eventLoop) { [log, own] in
            let recent = try RecentRows(of: own.key, in: log)
            return (recent, recent.names(limit: limit, explaining: difference))
        }.flatMap { [self] recent, names in
            let query = TableComparison.RecentRowsQuery(table: other, names: names, limit: limit, difference: difference)
            return node.ask(.replication(.compareTables(.recentRows(query))), within: Self.timeout, on: eventLoop)
                .flatMap { [self] reply in
                    guard case .replication(.comparedTables(.recentRows(let added, let theirs, let rest))) = reply
                    else { return compareAll() }
                    let all = names + added
                    comparedRows += all.count
                    return log.workers.run(on: eventLoop) { [log] in try recent.split(at: all, in: log)?.rest }
                        .flatMap { [self] ownRest in
                            guard let ownRest else { return compareAll() }
                            guard ownRest != rest else {
                                return store(theirs.sorted { $0.name.lexicographicallyPrecedes($1.name) })
                            }
                            // Neither journal has more.
                            guard all.count >= limit else { return compareAll() }
                            return compareRecent(round: round + 1, difference: ownRest ^ rest)
                        }
                }
        }
    }

    private func compareAll() -> EventLoopFuture<Void> {
        compare(deleted: false, after: []).flatMap { [self] in
            // Not beside the first: a row that is live on one side and deleted on the other would travel twice.
            compare(deleted: true, after: [])
        }
    }

    private func compare(deleted: Bool, after: [UInt8]) -> EventLoopFuture<Void> {
        let query = RowDigestQuery(table: other, deleted: deleted, after: after)
        return node.ask(.replication(.rows(query)), within: Self.timeout, on: eventLoop).flatMapThrowing { reply in
            guard case .replication(.rows(let page)) = reply else { throw Self.failure(reply) }
            return page
        }.flatMap { [self] page in
            comparedRows += page.chunks.count * ContainerServer.rowsPerChunk
            return log.workers.run(on: eventLoop) { [log, own] in
                try log.rowDigests(own, deleted: deleted, after: after, chunks: page.chunks)
            }.flatMap { [self] digests in
                fetch(page.chunks, after: after, where: zip(page.chunks, digests).map { $0.0.digest != $0.1 })
            }.flatMap { [self] in
                guard !page.isWhole, let last = page.chunks.last?.last else {
                    return eventLoop.makeSucceededVoidFuture()
                }
                return compare(deleted: deleted, after: last)
            }
        }
    }

    private func fetch(_ chunks: [RowChunk], after: [UInt8], where differs: [Bool]) -> EventLoopFuture<Void> {
        let wanted = chunks.indices.filter { differs[$0] }
        let promise = eventLoop.makePromise(of: Void.self)
        var firstFailure: (any Error)?
        BoundedTasks.run(wanted.count, width: Self.width, on: eventLoop, pause: { [log] in log.scheduler.delay(.repair) }) {
            [self] index in
            let place = wanted[index]
            let first = place == 0 ? after : chunks[place - 1].last
            let fetched = fetch(after: first, through: chunks[place].last)
            fetched.assumeIsolated().whenFailure { firstFailure = firstFailure ?? $0 }
            return fetched
        }.assumeIsolated().whenComplete { _ in
            if let firstFailure { promise.fail(firstFailure) } else { promise.succeed() }
        }
        return promise.futureResult
    }

    /// Rows of both kinds: what is live on one side may be deleted on the other.
    private func fetch(after: [UInt8], through last: [UInt8]) -> EventLoopFuture<Void> {
        // The least name behind `last`.
        let list = ListTable(
            table: other, limit: ListTable.maximumLimit, marker: after, endMarker: last + [0], includesDeleted: true)
        return node.ask(.replication(.list(list)), within: Self.timeout, on: eventLoop).flatMapThrowing {
            reply -> [TableRow] in
            guard case .listing(let listing) = reply else { throw Self.failure(reply) }
            return try Self.rows(listing.entries, count: listing.count)
        }.flatMap { [self] theirs in
            store(theirs).flatMap { [self] in
                guard theirs.count == ListTable.maximumLimit, let end = theirs.last?.name, end != last else {
                    return eventLoop.makeSucceededVoidFuture()
                }
                return fetch(after: end, through: last)
            }
        }
    }

    /// Stores those of some sorted rows that are newer than the ones here.
    private func store(_ theirs: [TableRow]) -> EventLoopFuture<Void> {
        let kept = theirs.filter { keptRange.through.isEmpty || !keptRange.through.lexicographicallyPrecedes($0.name) }
        return log.workers.run(on: eventLoop) { [log, own] in try log.missing(kept, in: own) }.flatMap { [self] newer in
            guard let check, let head else { return eventLoop.makeSucceededFuture(newer) }
            return check.run(newer, of: head).map { [self] checked in
                if checked.count < newer.count { hasLeftRows = true }
                return checked
            }
        }.flatMap { [self] (newer: [TableRow]) in
            rows += newer.count
            return submit(newer.map { Write.row(own.key, Row($0), passes: .fence) })
        }
    }

    static func rows(_ entries: ByteBuffer, count: Int) throws -> [TableRow] {
        var reader = WireReader(entries)
        var rows: [TableRow] = []
        for _ in 0..<count {
            if case .row(let row) = try ListingEntry(from: &reader) { rows.append(row) }
        }
        return rows
    }

    /// Newer; of two of one time the deleted one, then the larger, so that two replicas that take from each other end with the same.
    static func isBetter(_ row: TableRow, than own: Row) -> Bool {
        if row.timestamp.rawValue != own.timestamp { return row.timestamp.rawValue > own.timestamp }
        if row.deleted != own.deleted { return row.deleted }
        if row.count != own.count { return row.count > own.count }
        if row.bytes != own.bytes { return row.bytes > own.bytes }
        return own.value.readableBytesView.lexicographicallyPrecedes(row.value.readableBytesView)
    }

    // MARK: Writing

    /// Superseded or refused: what is here says as much or more.
    private func submit(_ writes: [Write]) -> EventLoopFuture<Void> {
        server.perform(writes, on: log, eventLoop).map { _ in }
    }

    private static func failure(_ reply: StorageReply) -> Failure {
        if case .failed(let failure) = reply { return Failure(failure: failure) }
        return Failure(failure: StorageFailure(.malformed, "not an answer to the question"))
    }
}
