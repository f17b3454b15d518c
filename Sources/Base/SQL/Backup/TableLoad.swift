/// Replaces all rows of a service's tables with those of a file, inside the target's open transaction.
///
/// It changes no table's definition and truncates none, so readers go on seeing the old rows until the commit.
struct TableLoad {
    let file: SQLiteConnection
    let target: any SQLEngineConnection
    /// On PostgreSQL.
    let schema: String?
    /// Tables that stay as they are. No foreign key may involve them.
    var skipped: Set<String> = []

    /// Rows in memory.
    private static let page = 1000

    func run() throws(SQLFailure) {
        let tables = try parentsFirst().filter { !skipped.contains($0) }
        for table in tables.reversed() { _ = try target.run("DELETE FROM \(name(table))", []) }
        for table in tables {
            let own = try file.references(of: table).filter { $0.parent == table }
            if own.isEmpty { try copy(table) } else { try copyTree(table, along: own) }
            try continueNumbers(table)
        }
    }

    private func name(_ table: String) -> String { (schema.map { "\"\($0)\"." } ?? "") + "\"\(table)\"" }

    private func parentsFirst() throws(SQLFailure) -> [String] {
        var (ordered, seen): ([String], Set<String>) = ([], [])
        func visit(_ table: String) throws(SQLFailure) {
            guard seen.insert(table).inserted else { return }
            for reference in try file.references(of: table) { try visit(reference.parent) }
            ordered.append(table)
        }
        for table in try file.tables() { try visit(table) }
        return ordered
    }

    private func copy(_ table: String) throws(SQLFailure) {
        var last: SQLValue = .integer(.min)
        while true {
            let rows = try file.run(
                "SELECT *, rowid AS number_of_row FROM \"\(table)\" WHERE rowid > ? ORDER BY rowid LIMIT \(Self.page)",
                [last]
            ).rows
            for row in rows {
                try target.insert(SQLRow(names: row.names.dropLast(), values: row.values.dropLast()), into: name(table))
            }
            guard rows.count == Self.page, let number = rows.last?.values.last else { break }
            last = number
        }
    }

    /// For a table whose rows refer to each other, such as projects to their parents.
    private func copyTree(_ table: String, along references: [ForeignKey]) throws(SQLFailure) {
        var waiting = try file.run("SELECT * FROM \"\(table)\" ORDER BY rowid").rows
        while !waiting.isEmpty {
            let missing = references.map { reference in Set(waiting.map { reference.key(ofParent: $0) }) }
            func isReady(_ row: SQLRow) -> Bool {
                zip(references, missing).allSatisfy { reference, missing in
                    let key = reference.key(ofChild: row)
                    return key == reference.key(ofParent: row) || !missing.contains(key)
                }
            }
            let ready = waiting.filter(isReady)
            guard !ready.isEmpty else {
                throw SQLFailure(kind: .reference, message: "the rows of \(table) refer to each other in a circle")
            }
            for row in ready { try target.insert(row, into: name(table)) }
            waiting.removeAll(where: isReady)
        }
    }

    /// Makes columns that number rows go on after the highest number.
    private func continueNumbers(_ table: String) throws(SQLFailure) {
        guard let server = target as? PostgreSQLConnection else { return }
        let columns = try server.run(
            "SELECT attname AS name FROM pg_attribute WHERE attrelid = to_regclass(?) AND attidentity <> ''",
            [.text(name(table))])
        for column in columns.rows.compactMap({ $0.text("name") }) {
            try server.runScript(
                """
                SELECT setval(pg_get_serial_sequence('\(name(table))', '\(column)'), max("\(column)"))
                FROM \(name(table)) HAVING max("\(column)") > 0
                """)
        }
    }
}

extension SQLEngineConnection {
    func insert(_ row: SQLRow, into table: String) throws(SQLFailure) {
        let names = row.names.map { "\"\($0)\"" }.joined(separator: ", ")
        let marks = row.names.map { _ in "?" }.joined(separator: ", ")
        _ = try run("INSERT INTO \(table) (\(names)) VALUES (\(marks))", row.values)
    }
}
