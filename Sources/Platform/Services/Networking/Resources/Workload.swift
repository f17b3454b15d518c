import SQL

/// Counts the work of one request, in values read from the database.
///
/// One operation costs about as much as the rows that it concerns, and quotas limit those. A bulk request or a page
/// repeats an operation up to 1,000 times, so it checks this count after each.
final class Workload {
    /// About a second, during which the request holds its locks.
    static let bulkLimit = 2_000_000
    /// About 50 MiB of memory.
    static let pageLimit = 500_000

    private static let statementCost = 20
    private static let listEntryCost = 4

    private(set) var total = 0

    /// Counts a query with its result.
    func add(_ rows: [SQLRow]) { add(statements: 1, values: rows.count * (rows.first?.names.count ?? 0)) }

    func add(statements: Int = 0, values: Int = 0, listEntries: Int = 0) {
        total += statements * Self.statementCost + values + listEntries * Self.listEntryCost
    }
}
