internal import Synchronization

/// The tallies of containers' rows. A table that has none yet is counted in steps, while it takes writes.
package struct RowTallies {
    private let log: DeviceLog
    private var catalog: Catalog { log.catalog }

    /// The rows that one step counts. Writes wait for it.
    static let step = 2_048

    package init(on log: DeviceLog) { self.log = log }

    /// Lets the index have tallies from now on, which release 1.0 cannot read.
    package func allow() { catalog.mayBeginTallies.store(true, ordering: .relaxed) }

    /// A table's tally, and its sums at the same moment. Blocks.
    ///
    /// - Parameter maxSteps: of counting, if the tally is not complete yet.
    /// - Returns: `nil` on a device that keeps no tallies.
    package func tally(of table: TableKey, maxSteps: Int) throws(DeviceLogError) -> (RowTally, TableStats)? {
        guard let classifier = catalog.classifier, catalog.mayBeginTallies.load(ordering: .relaxed) else { return nil }
        var steps = 0
        while true {
            let state = try catalog.table(table) ?? TableState()
            let tally = state.tally(by: classifier)
            guard let last = tally.countedThrough, steps < maxSteps else { return (tally, state.stats) }
            // So that the commit stream does not wait for the disk.
            var rows = 0
            try log.scan(table, from: .after(last)) { _, _ in
                rows += 1
                return rows < Self.step ? .next : .stop
            }
            if case .failed(let error) = log.perform(.countRows(table)) { throw error }
            steps += 1
        }
    }
}

extension TableState {
    /// The stored tally if that is usable, or else one that has counted nothing.
    func tally(by classifier: RowClassifier) -> RowTally {
        if let tally, tally.revision == classifier.revision { return tally }
        return RowTally(revision: classifier.revision, countedThrough: stats.total.rows == 0 ? nil : [])
    }
}
