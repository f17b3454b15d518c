/// Changes the copy of a service's tables from a backup, with a copy of the present ones at hand.
///
/// Statements are SQLite's. They name the backup's tables as usual, and the others as `present.TABLE`. Foreign keys
/// are not enforced until `finish`.
package final class TableMerge {
    private let file: SQLiteConnection

    /// Brings both files to the current version.
    package init(backup: String, present: String, migrations: [String]) throws {
        try SQLiteConnection(path: present).migrate(migrations)
        try SQLiteConnection(path: backup).migrate(migrations)
        file = try SQLiteConnection.scratch(backup)
        try file.run("ATTACH DATABASE ? AS present", [.text(present)])
        try file.begin(.write)
        rows = SQLConnection(file)
    }

    package let rows: SQLConnection

    package func tables() throws -> [String] { try file.tables() }

    /// The first column of each row, where it is a text.
    package func texts(_ sql: String, _ values: [SQLValue] = []) throws -> [String] {
        try rows.rows(sql, values).compactMap { $0.values.first?.text }
    }

    /// Makes a temporary table of ids, for conditions such as `id IN NAME`.
    package func define(_ name: String, as ids: some Sequence<String>) throws {
        try rows.run("CREATE TEMP TABLE IF NOT EXISTS \(name) (id TEXT PRIMARY KEY)")
        try rows.run("DELETE FROM \(name)")
        for id in ids { try rows.run("INSERT OR IGNORE INTO \(name) VALUES (?)", [.text(id)]) }
    }

    /// Takes these tables as they are now.
    package func usePresent(_ tables: [String]) throws {
        for table in tables {
            try rows.run("DELETE FROM main.\"\(table)\"")
            try take(table)
        }
    }

    /// Takes the present rows that meet a condition. They displace those with the same key or unique name.
    package func take(_ table: String, where condition: String = "1", _ values: [SQLValue] = []) throws {
        try rows.run(
            "INSERT OR REPLACE INTO main.\"\(table)\" SELECT * FROM present.\"\(table)\" WHERE \(condition)", values)
    }

    /// The same for rows whose id the backup does not have. Returns their ids.
    @discardableResult
    package func takeNew(_ table: String, where condition: String = "1") throws -> [String] {
        let isNew = "id NOT IN (SELECT id FROM main.\"\(table)\") AND (\(condition))"
        let ids = try texts("SELECT id FROM present.\"\(table)\" WHERE \(isNew) ORDER BY id")
        try take(table, where: isNew)
        return ids
    }

    /// Takes all present rows of a table, each with its present rows in the tables that belong to it, and leaves those
    /// that only the backup has. Returns the ids that only the present has, and those that only the backup has.
    @discardableResult
    package func unite(_ table: String, with parts: [(table: String, column: String)] = []) throws
        -> (new: [String], missing: [String])
    {
        let new = try texts("SELECT id FROM present.\"\(table)\" EXCEPT SELECT id FROM main.\"\(table)\"")
        try take(table)
        for part in parts {
            let isPresent = "\(part.column) IN (SELECT id FROM present.\"\(table)\")"
            try rows.run("DELETE FROM main.\"\(part.table)\" WHERE \(isPresent)")
            try take(part.table, where: isPresent)
        }
        return (new, try texts("SELECT id FROM main.\"\(table)\" EXCEPT SELECT id FROM present.\"\(table)\""))
    }

    /// Makes every foreign key hold: a row that is referred to is taken from the present. If it is not there either,
    /// the row that refers to it is dropped.
    package func repairReferences() throws {
        while case let broken = try rows.rows("SELECT * FROM pragma_foreign_key_check(NULL, 'main')"), !broken.isEmpty {
            for violation in broken { try repair(violation) }
        }
    }

    /// Saves the result. Returns the tables that equal the present ones, if the service has no foreign keys.
    package func finish() throws -> Set<String> {
        try repairReferences()
        try file.commit()
        let tables = try file.tables()
        guard try tables.allSatisfy({ try file.references(of: $0).isEmpty }) else { return [] }
        func exceeds(_ one: String, _ other: String, _ table: String) throws -> Bool {
            try rows.row("SELECT * FROM \(one).\"\(table)\" EXCEPT SELECT * FROM \(other).\"\(table)\" LIMIT 1") != nil
        }
        return try Set(tables.filter { try !exceeds("main", "present", $0) && !exceeds("present", "main", $0) })
    }

    private func repair(_ violation: SQLRow) throws {
        let (table, number) = (violation.text("table") ?? "", violation["rowid"])
        guard let row = try rows.row("SELECT * FROM main.\"\(table)\" WHERE rowid = ?", [number]),
            let reference = try file.references(of: table).first(where: { $0.number == violation.integer("fkid") })
        else { return }
        let condition = reference.columns.map { "\"\($0.parent)\" = ?" }.joined(separator: " AND ")
        func has(_ copy: String) throws -> Bool {
            let select = "SELECT 1 FROM \(copy).\"\(reference.parent)\" WHERE \(condition)"
            return try rows.row(select, reference.key(ofChild: row)) != nil
        }
        guard try !has("main") else { return }
        if try has("present") {
            try take(reference.parent, where: condition, reference.key(ofChild: row))
        } else {
            try rows.run("DELETE FROM main.\"\(table)\" WHERE rowid = ?", [number])
        }
    }
}
