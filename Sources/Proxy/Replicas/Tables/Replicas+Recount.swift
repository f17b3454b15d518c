import NIOCore
import Ring
import StorageWire

extension Replicas {
    /// Tables with up to this many rows are counted at once.
    private static let smallRows: Int64 = 10_000
    /// The rows that a count reads at most, including deleted ones.
    private static let maxCountedRows = 100_000
    /// It is lower for a small table, which is counted even while it is written to.
    private static let maxCountedRowsOfSmall = 20_000
    private static let countedPageRows = 1_000
    /// The waits before a large table is read again.
    private static let recountDelays: [TimeAmount] = [.milliseconds(5), .milliseconds(20), .milliseconds(80)]

    /// Returns `state` with sums that include every acknowledged write. That is free if the replicas have agreed.
    ///
    /// Each acknowledged write is on a majority, but no single replica need have them all, and sums cannot be merged.
    /// So the rows are merged and counted. That costs as much as listing them, so a large table is first read again in
    /// the hope that its replicas converge, and counted only if it is idle. Past the limits, one replica's sums stand.
    ///
    /// - Parameter waits: whether a large table is worth waiting for.
    func recount(_ table: TableTarget, _ state: TableState, waits: Bool) async throws(OperationError) -> TableState {
        var state = state
        if state.isSharded {
            guard state.isLive, state.rows <= Self.maxCountedRows else { return state }
            let shards = try await shards.survey(table)
            state.sums = shards.totals.sums
            return shards.isExact || state.rows > Self.smallRows ? state : try await countRows(of: table, state)
        }
        let isSmall = state.rows <= Self.smallRows
        // A container with eventual consistency promises no exact count, and may have no majority to count with.
        guard !state.areSumsAgreed, state.isLive, isSmall || waits, loop.cluster.acceptsMinority?(state) != true
        else { return state }
        if isSmall { return try await countRows(of: table, state) }
        var isIdle = false
        for delay in Self.recountDelays {
            await loop.sleep(delay)
            let latest = try await read(table)
            if latest.areSumsAgreed { return latest }
            isIdle = latest.lastChange == state.lastChange
            state = latest
        }
        return isIdle && state.rows <= Self.maxCountedRows ? try await countRows(of: table, state) : state
    }

    /// Replaces the lagging totals of a small sharded container with its shards' sums, if those can be read.
    func withCurrentTotals(_ state: TableState, of table: TableTarget) async -> TableState {
        guard state.isSharded, state.isLive, state.rows <= Self.maxCountedRows,
            let survey = try? await shards.survey(table)
        else { return state }
        var state = state
        state.sums = survey.totals.sums
        return state
    }

    private func countRows(of table: TableTarget, _ state: TableState) async throws(OperationError) -> TableState {
        let maxRows = state.rows <= Self.smallRows ? Self.maxCountedRowsOfSmall : Self.maxCountedRows
        var sums: [UInt8: TableSum] = [:]
        var marker: [UInt8] = []
        var rowsRead = 0
        while true {
            let (rows, entries) = try await rowsToCount(of: table, after: marker)
            let isReadable = ListingEntry.forEach(in: entries) { entry in
                guard case .row(let row) = entry else { return }
                marker = row.name
                guard !row.deleted else { return }
                var sum = sums[row.policy] ?? TableSum(policy: row.policy, rows: 0, bytes: 0, count: 0)
                sum.rows += 1
                sum.bytes &+= row.bytes
                sum.count &+= row.count
                sums[row.policy] = sum
            }
            guard isReadable else { throw OperationError(ListingPage.unreadable) }
            if rows < Self.countedPageRows { break }
            rowsRead += rows
            guard rowsRead <= maxRows else { return state }
            await loop.yield()
        }
        var counted = state
        counted.sums = sums.values.sorted { $0.policy < $1.policy }
        return counted
    }

    /// Includes deleted rows, so that they count against the limit.
    private func rowsToCount(of table: TableTarget, after marker: [UInt8]) async throws(OperationError)
        -> (Int, ByteBuffer)
    {
        let query = ListTable(
            table: table.address(0), limit: Self.countedPageRows, marker: marker, includesDeleted: true)
        do { return try await mergedRows([MergedListing.Table(table)], query) } catch {
            guard error.failure == .fenced else { throw error }
            return try await result { ShardedListing.run(loop, table, query, completion: $0) }
        }
    }
}
