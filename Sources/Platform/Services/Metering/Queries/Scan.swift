import PlatformKit
import SQL

/// Reads the rows of a table in order and in batches, and only as far as the reader wants them.
struct Scan {
    private static let batchSize = 500

    let table: String
    /// What the caller may see: the rows that meet any of these. Each is read through an index of its own, because
    /// with `OR` the database would collect and sort all such rows for every batch.
    let scopes: [Page.Filter]
    /// What a row must meet besides.
    var filter = Page.Filter()
    var order = Page.Order([Page.Term("id")])

    /// The visible row with this id, whether or not it meets `filter`.
    func row(_ id: String, in rows: SQLConnection) throws -> SQLRow? {
        let condition = Page.Filter("id", is: id).and(Page.Filter(anyOf: scopes))
        return try rows.row("SELECT *, \(order.columns) FROM \(table) WHERE \(condition.sql)", condition.values)
    }

    /// Passes rows to `visit` until it returns false.
    ///
    /// - Parameters:
    ///   - start: a result of `row` after which to begin.
    ///   - expected: how many rows the reader probably wants.
    ///   - budget: is charged for each row; `nil` for maintenance that must see them all.
    ///   - rows: the database.
    ///   - visit: returns whether it wants another row.
    func run(
        after start: SQLRow? = nil, expecting expected: Int = .max, _ budget: Budget?, in rows: SQLConnection,
        _ visit: (SQLRow) throws -> Bool
    ) throws {
        var last = start
        var size = min(expected, Self.batchSize)
        while true {
            let found = try batch(size, after: last, in: rows)
            for row in found {
                try budget?.spend(row.weight, on: .rows)
                guard try visit(row) else { return }
            }
            guard found.count == size else { return }
            last = found.last
            size = Self.batchSize
        }
    }

    private func batch(_ size: Int, after last: SQLRow?, in rows: SQLConnection) throws -> [SQLRow] {
        let ending = "ORDER BY \(order.sqlByColumns) LIMIT ?"
        var common = filter
        if let last {
            let later = order.condition(after: order.place(of: last))
            common.add(later.sql, later.values)
        }
        let parts = scopes.map { $0.and(common) }
        let selects = parts.map { "SELECT *, \(order.columns) FROM \(table) WHERE \($0.sql) \(ending)" }
        let values = parts.flatMap { $0.values + [.int(size)] }
        guard selects.count > 1 else { return try rows.rows(selects[0], values) }
        let union = selects.indices.map { "SELECT * FROM (\(selects[$0])) AS scope\($0)" }.joined(separator: " UNION ")
        return try rows.rows("\(union) \(ending)", values + [.int(size)])
    }
}

extension SQLRow {
    /// What reading it costs in `Budget.Work.rows`.
    var weight: Int { 1 + (text("document") ?? text("attributes") ?? "").utf8.count / 1024 }
}
