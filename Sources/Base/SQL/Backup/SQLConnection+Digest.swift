extension SQLConnection {
    /// A hash of the rows of every table, whatever their order. `ignored` has names of tables and `TABLE.COLUMN`.
    func digest(ignoring ignored: Set<String>) throws -> String {
        guard let engine = engine as? any DigestingConnection else {
            throw SQLFailure(kind: .other, message: "this database cannot hash its rows")
        }
        var hash = RowHash()
        for (table, columns) in try engine.columnsByTable().sorted(by: { $0.key < $1.key })
        where !ignored.contains(table) {
            let watched = columns.filter { !ignored.contains("\(table).\($0)") }.map { "\"\($0)\"" }
            let sum = try engine.sumOfHashes(of: watched.joined(separator: ", "), in: "\"\(table)\"")
            for byte in "\(table) \(sum) ".utf8 { hash.add(byte) }
        }
        return String(hash.value, radix: 16)
    }
}

/// Hashes tables without holding their rows in memory.
protocol DigestingConnection {
    func columnsByTable() throws(SQLFailure) -> [String: [String]]
    /// The names are quoted.
    func sumOfHashes(of columns: String, in table: String) throws(SQLFailure) -> String
}

/// FNV-1a, because every node must compute the same.
struct RowHash {
    private var state: UInt64 = 0xCBF2_9CE4_8422_2325

    mutating func add(_ byte: UInt8) { state = (state ^ UInt64(byte)) &* 0x100_0000_01B3 }

    /// Mixed, so that small changes of two rows do not cancel out in a sum.
    var value: UInt64 {
        let mixed = (state ^ state >> 32) &* 0x9E37_79B9_7F4A_7C15
        return mixed ^ mixed >> 29
    }
}

extension SQLiteConnection: DigestingConnection {
    func columnsByTable() throws(SQLFailure) -> [String: [String]] {
        var columns: [String: [String]] = [:]
        for table in try tables() {
            columns[table] = try run("SELECT name FROM pragma_table_info(?) ORDER BY cid", [.text(table)]).rows
                .compactMap { $0.text("name") }
        }
        return columns
    }
}

extension PostgreSQLConnection: DigestingConnection {
    func columnsByTable() throws(SQLFailure) -> [String: [String]] {
        let rows = try runScript(
            """
            SELECT relname::text AS owner, attname::text AS name FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
            WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
                AND relkind = 'r' AND attnum > 0 AND NOT attisdropped ORDER BY attnum
            """
        ).rows
        return Dictionary(grouping: rows) { $0.text("owner") ?? "" }.mapValues { $0.compactMap { $0.text("name") } }
    }

    func sumOfHashes(of columns: String, in table: String) throws(SQLFailure) -> String {
        try runScript("SELECT sum(hashtextextended(ROW(\(columns))::text, 0))::text AS sum FROM \(table)")
            .rows.first?.text("sum") ?? "0"
    }
}
