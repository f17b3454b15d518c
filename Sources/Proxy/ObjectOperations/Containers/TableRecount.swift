import NIOCore
import Ring
import StorageWire

/// Corrects the object and byte counts of a table whose replicas disagree.
///
/// Each acknowledged write is on a majority, but no single replica need have them all, and sums cannot be merged. So the
/// rows are merged and counted. That costs as much as listing them, so a large table is first read again in the hope
/// that its replicas converge, and counted only if it is idle. Past the limits the sums of one replica stand.
/// Keeps itself until it has answered. Bound to its event loop.
final class TableRecount {
    /// Tables up to this many rows are counted at once.
    private static let smallRows: Int64 = 10_000
    /// Rows that are read at most, deleted ones included.
    private static let maximumRows = 100_000
    /// Lower for a small table, which is counted even while it is written to.
    private static let maximumRowsOfSmall = 20_000
    private static let pageRows = 1_000
    /// The waits before a large table is read again.
    private static let pauses: [TimeAmount] = [.milliseconds(5), .milliseconds(20), .milliseconds(80)]

    private let loop: ProxyLoop
    private let target: TableTarget
    private var state: TableState
    private let completion: (TableRead.Outcome) -> Void
    private var sums: [UInt8: TableSum] = [:]
    private var rowsRead = 0

    private init(
        _ loop: ProxyLoop, _ target: TableTarget, _ state: TableState, completion: @escaping (TableRead.Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.state = state
        self.completion = completion
    }

    /// Gives `state` with sums that include every acknowledged write; at once when the replicas agreed.
    ///
    /// - Parameter waits: whether a large table is worth waiting for.
    static func run(
        _ loop: ProxyLoop, _ target: TableTarget, _ state: TableState, waits: Bool,
        completion: @escaping (TableRead.Outcome) -> Void
    ) {
        guard !state.isSharded else { return sumShards(loop, target, state, completion: completion) }
        let isSmall = state.rows <= smallRows
        // A container with eventual consistency promises no exact count, and may have no majority to count with.
        guard !state.areSumsAgreed, state.isLive, isSmall || waits, loop.cluster.acceptsMinority?(state) != true
        else { return completion(.state(state)) }
        let recount = TableRecount(loop, target, state, completion: completion)
        if isSmall { recount.count(after: []) } else { recount.readAgain(after: pauses[...]) }
    }

    private static func sumShards(
        _ loop: ProxyLoop, _ target: TableTarget, _ state: TableState, completion: @escaping (TableRead.Outcome) -> Void
    ) {
        guard state.isLive, state.rows <= maximumRows else { return completion(.state(state)) }
        ShardSurvey.run(loop, target) { result in
            switch result {
            case .failure(let failure): completion(.unavailable(failure))
            case .success(let survey):
                var state = state
                state.sums = survey.totals.sums
                guard !survey.isExact, state.rows <= smallRows else { return completion(.state(state)) }
                TableRecount(loop, target, state, completion: completion).count(after: [])
            }
        }
    }

    private func readAgain(after pauses: ArraySlice<TimeAmount>) {
        guard let pause = pauses.first else { return completion(.state(state)) }
        loop.eventLoop.assumeIsolated().scheduleTask(in: pause) { [self] in
            TableRead.run(loop, target) { [self] outcome in
                guard case .state(let new) = outcome, !new.areSumsAgreed else { return completion(outcome) }
                let isIdle = new.lastChange == state.lastChange
                state = new
                if pauses.count == 1, isIdle, new.rows <= Self.maximumRows { return count(after: []) }
                readAgain(after: pauses.dropFirst())
            }
        }
    }

    private func count(after marker: [UInt8]) {
        // With deleted rows, so that they count against the limit.
        let query = ListTable(table: target.address(0), limit: Self.pageRows, marker: marker, includesDeleted: true)
        func receive(_ result: Result<(Int, ByteBuffer), StorageFailure>) {
            switch result {
            case .failure(let failure): completion(.unavailable(failure))
            case .success(let (rows, entries)): add(entries, rows: rows)
            }
        }
        MergedListing.run(loop, [MergedListing.Table(target)], query) { [self] result in
            guard case .failure(.fenced) = result else { return receive(result) }
            ShardedListing.run(loop, target, query, completion: receive)
        }
    }

    private func add(_ entries: ByteBuffer, rows: Int) {
        var last: [UInt8] = []
        let isReadable = ListingEntry.forEach(in: entries) { entry in
            guard case .row(let row) = entry else { return }
            last = row.name
            guard !row.deleted else { return }
            var sum = sums[row.policy] ?? TableSum(policy: row.policy, rows: 0, bytes: 0, count: 0)
            sum.rows += 1
            sum.bytes &+= row.bytes
            sum.count &+= row.count
            sums[row.policy] = sum
        }
        guard isReadable else { return completion(.unavailable(StorageFailure(.corrupt, "a listing can't be read"))) }
        rowsRead += rows
        if rows < Self.pageRows {
            state.sums = sums.values.sorted { $0.policy < $1.policy }
        } else if rowsRead <= (state.rows <= Self.smallRows ? Self.maximumRowsOfSmall : Self.maximumRows) {
            return loop.afterOthers { [self, last] in count(after: last) }
        }
        completion(.state(state))
    }
}
