import PlatformKit
import SQL

/// A part of a `WHERE` clause with the values for its question marks.
struct Condition: Sendable {
    static let always = Condition("1 = 1")

    let sql: String
    let values: [SQLValue]

    init(_ sql: String, _ values: [SQLValue] = []) {
        self.sql = sql
        self.values = values
    }

    init(_ column: String, is value: String) { self.init("\(column) = ?", [.text(value)]) }

    init(_ parts: [Condition], joinedBy word: String) {
        self.init(parts.map { "(\($0.sql))" }.joined(separator: " \(word) "), parts.flatMap(\.values))
    }
}

/// Reads the rows of a table in order and in batches, and only as far as the reader wants them.
struct Scan {
    /// An expression that is never NULL.
    struct Key {
        let expression: String
        var isAscending = true
    }

    private static let batchSize = 500

    let table: String
    /// What the caller may see: the rows that meet any of these. Each is read through an index of its own, because
    /// with `OR` the database would collect and sort all such rows for every batch.
    let scopes: [Condition]
    /// What a row must meet besides.
    var conditions: [Condition] = []
    /// No two rows are equal in all of them.
    var keys = [Key(expression: "id")]

    /// The visible row with this id, whether or not it meets `conditions`.
    func row(_ id: String, in rows: SQLConnection) throws -> SQLRow? {
        let condition = Condition([Condition("id", is: id), Condition(scopes, joinedBy: "OR")], joinedBy: "AND")
        return try rows.row("SELECT \(columns) FROM \(table) WHERE \(condition.sql)", condition.values)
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

    private var columns: String {
        "*, " + keys.indices.map { "\(keys[$0].expression) AS k\($0)" }.joined(separator: ", ")
    }

    private func batch(_ size: Int, after last: SQLRow?, in rows: SQLConnection) throws -> [SQLRow] {
        let order = keys.indices.map { "k\($0) \(keys[$0].isAscending ? "ASC" : "DESC")" }.joined(separator: ", ")
        let ending = "ORDER BY \(order) LIMIT ?"
        let common = conditions + (last.map { [beyond($0)] } ?? [])
        let parts = scopes.map { Condition([$0] + common, joinedBy: "AND") }
        let selects = parts.map { "SELECT \(columns) FROM \(table) WHERE \($0.sql) \(ending)" }
        let values = parts.flatMap { $0.values + [.int(size)] }
        guard selects.count > 1 else { return try rows.rows(selects[0], values) }
        let union = selects.indices.map { "SELECT * FROM (\(selects[$0])) AS scope\($0)" }.joined(separator: " UNION ")
        return try rows.rows("\(union) \(ending)", values + [.int(size)])
    }

    /// `a >= ? AND (a <> ? OR ...)`, so that an index can begin at the first key.
    private func beyond(_ row: SQLRow, from index: Int = 0) -> Condition {
        let (key, value) = (keys[index].expression, row["k\(index)"])
        let sign = keys[index].isAscending ? ">" : "<"
        guard index + 1 < keys.count else { return Condition("\(key) \(sign) ?", [value]) }
        let rest = beyond(row, from: index + 1)
        return Condition("\(key) \(sign)= ? AND (\(key) <> ? OR \(rest.sql))", [value, value] + rest.values)
    }
}

extension SQLRow {
    /// What reading it costs in `Budget.Work.rows`.
    var weight: Int { 1 + (text("document") ?? text("attributes") ?? "").utf8.count / 1024 }
}
