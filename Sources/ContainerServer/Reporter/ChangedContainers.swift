import Daemon
package import StorageWire
import Synchronization

/// The containers that changed since their accounts were last told, and the rows that were written to them.
///
/// Every row passes here, so each event loop counts by itself, and the readers collect the counts.
package final class ChangedContainers: Sendable {
    private struct Collected {
        var unreported: Set<TableAddress> = []
        var counts: [TableAddress: Int64] = [:]
    }

    private let recent = PerLoop<[TableAddress: Int64]> { [:] }
    private let collected = Mutex(Collected())

    /// Between two calls of `takeCounts`. A busy table is among the first.
    private static let maxCountedTables = 10_000

    package init() {}

    /// - Parameter rows: that clients have written.
    package func insert(_ table: TableAddress, rows: Int64 = 0) { recent.withValue { $0[table, default: 0] += rows } }

    /// At most `limit` of them, which are then no longer there.
    package func take(limit: Int) -> [TableAddress] {
        collected.withLock { collected in
            collect(into: &collected)
            let some = Array(collected.unreported.prefix(limit))
            collected.unreported.subtract(some)
            return some
        }
    }

    /// The number of rows written to each table since the last call.
    func takeCounts() -> [TableAddress: Int64] {
        collected.withLock { collected in
            collect(into: &collected)
            defer { collected.counts = [:] }
            return collected.counts
        }
    }

    private func collect(into collected: inout Collected) {
        var taken: [[TableAddress: Int64]] = []
        recent.withEach { counts in
            taken.append(counts)
            counts = [:]
        }
        for (table, count) in taken.joined() {
            collected.unreported.insert(table)
            let hasRoom = collected.counts.count < Self.maxCountedTables || collected.counts[table] != nil
            if count > 0, hasRoom { collected.counts[table, default: 0] += count }
        }
    }
}
