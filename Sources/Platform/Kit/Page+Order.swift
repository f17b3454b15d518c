package import SQL

extension Page {
    /// One key of a sort order: an SQL expression that is never NULL.
    package struct Term: Sendable {
        package let expression: String
        package let isDescending: Bool

        package init(_ expression: String, isDescending: Bool = false) {
            self.expression = expression
            self.isDescending = isDescending
        }

        /// The terms for a column that can be NULL. `zero` is any literal of its type.
        package static func nullable(_ column: String, zero: String, isDescending: Bool, nullsFirst: Bool) -> [Term] {
            [
                Term("iif(\(column) IS NULL, 0, 1)", isDescending: !nullsFirst),
                Term("ifnull(\(column), \(zero))", isDescending: isDescending),
            ]
        }

        fileprivate var direction: String { isDescending ? "DESC" : "ASC" }
    }

    /// A sort order in which no two rows are equal, and the SQL that continues a list after one of them.
    package struct Order: Sendable {
        package let terms: [Term]

        package init(_ terms: [Term]) { self.terms = terms }

        package var reversed: Order { Order(terms.map { Term($0.expression, isDescending: !$0.isDescending) }) }

        /// What follows `ORDER BY`.
        package var sql: String { terms.map { "\($0.expression) \($0.direction)" }.joined(separator: ", ") }

        /// What to select for `place(of:)`.
        package var columns: String { terms.enumerated().map { "\($1.expression) AS k\($0)" }.joined(separator: ", ") }

        /// What follows `ORDER BY` where `columns` are selected. Unlike `sql`, it can sort a `UNION`.
        package var sqlByColumns: String { terms.enumerated().map { "k\($0) \($1.direction)" }.joined(separator: ", ") }

        /// The value of each term in a row that has `columns`.
        package func place(of row: SQLRow) -> [SQLValue] { terms.indices.map { row["k\($0)"] } }

        /// Selects the rows after a place. As `a >= ? AND (a <> ? OR ...)`, it lets an index begin at the first term.
        package func condition(after place: [SQLValue]) -> (sql: String, values: [SQLValue]) {
            var sql = "1 = 0"
            var values: [SQLValue] = []
            for (term, value) in zip(terms, place).reversed() {
                let beyond = "\(term.expression) \(term.isDescending ? "<" : ">")"
                sql = values.isEmpty ? "\(beyond) ?" : "\(beyond)= ? AND (\(term.expression) <> ? OR \(sql))"
                values = values.isEmpty ? [value] : [value, value] + values
            }
            return (sql, values)
        }
    }
}
