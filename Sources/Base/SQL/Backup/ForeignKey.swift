/// Columns of a table that refer to the rows of another, or of the same.
struct ForeignKey {
    let number: Int64
    let parent: String
    var columns: [(child: String, parent: String)] = []

    func key(ofChild row: SQLRow) -> [SQLValue] { columns.map { row[$0.child] } }
    func key(ofParent row: SQLRow) -> [SQLValue] { columns.map { row[$0.parent] } }
}

extension SQLiteConnection {
    /// For a copy that nothing else uses, and that is made again after a crash.
    static func scratch(_ path: String) throws(SQLFailure) -> SQLiteConnection {
        let file = try SQLiteConnection(path: path)
        for setting in ["synchronous = OFF", "foreign_keys = OFF"] { try file.run("PRAGMA \(setting)") }
        return file
    }

    func tables() throws(SQLFailure) -> [String] {
        try run("SELECT name FROM main.sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%' ORDER BY name")
            .rows.compactMap { $0.text("name") }
    }

    /// The migrations name the parent's columns in every foreign key.
    func references(of table: String) throws(SQLFailure) -> [ForeignKey] {
        var keys: [ForeignKey] = []
        for row in try run("SELECT * FROM pragma_foreign_key_list(?, 'main') ORDER BY id, seq", [.text(table)]).rows {
            let number = row.integer("id") ?? 0
            if keys.last?.number != number { keys.append(ForeignKey(number: number, parent: row.text("table") ?? "")) }
            keys[keys.count - 1].columns.append((row.text("from") ?? "", row.text("to") ?? "id"))
        }
        return keys
    }
}
