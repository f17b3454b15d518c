import StorageWire

/// The states of all shards of a container.
struct ShardSurvey {
    let layout: ShardLayout
    /// By table id, with the sources of a copy.
    private(set) var states: [UInt64: TableState] = [:]

    static let maxRefreshes = 8

    /// Fails with `fenced` if the layout is out of date.
    static func run(
        _ loop: ReplicaLoop, _ container: TableTarget, _ layout: ShardLayout,
        then: @escaping (Result<ShardSurvey, StorageFailure>) -> Void
    ) {
        var survey = ShardSurvey(layout: layout)
        let tables = Set(layout.sources + layout.tables).sorted()
        loop.runAll(tables.count) { index, done in
            TableRead.run(loop, container.table(tables[index], in: loop.cluster)) { outcome in
                switch outcome {
                case .failure(let failure): done(failure)
                case .success(let state):
                    survey.states[tables[index]] = state
                    done(state.head?.sharding.map { layout.isOutdated(by: $0) } == true ? .fenced : nil)
                }
            }
        } then: {
            then($0.map { survey })
        }
    }

    /// Whether the sums have every acknowledged write, and none twice. A closed table counts the few rows above its
    /// range until its replicas have dropped them.
    var isExact: Bool {
        !layout.isCopying && !layout.segments.contains(where: \.isClosed) && states.values.allSatisfy(\.areSumsAgreed)
    }

    /// During a copy, the sources count as they were when they were fenced.
    var countedTables: Set<UInt64> { Set(layout.segments.flatMap { $0.sources.isEmpty ? $0.tables : $0.sources }) }

    var totals: ShardState.Totals {
        var sums: [UInt8: TableSum] = [:]
        for sum in countedTables.flatMap({ states[$0]?.sums ?? [] }) {
            let known = sums[sum.policy] ?? TableSum(policy: sum.policy, rows: 0, bytes: 0, count: 0)
            sums[sum.policy] = TableSum(
                policy: sum.policy, rows: known.rows &+ sum.rows, bytes: known.bytes &+ sum.bytes,
                count: known.count &+ sum.count)
        }
        return ShardState.Totals(
            sums: sums.values.sorted { $0.policy < $1.policy },
            lastChange: states.values.map(\.lastChange).max() ?? .never)
    }
}
