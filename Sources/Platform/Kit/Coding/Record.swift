import JSON
package import SQL

/// A row of a table as a struct: each stored property is a column, and `id` is the primary key.
package protocol Record: StoredValue {
    static var table: String { get }
    associatedtype ID: RecordID
    var id: ID { get }
}

extension SQLRow {
    /// One column as the property of a `Record` has it, for queries that do not read whole records.
    package func value<Value: Decodable>(_ column: String, as type: Value.Type = Value.self) throws -> Value {
        var json = integer(column).map { .integer(Int($0)) } ?? JSONValue(text(column))
        if let text = json.string, text.hasPrefix("{") || text.hasPrefix("["), !(type is any RecordID.Type) {
            json = try JSONValue(parsing: Array(text.utf8))
        }
        do { return try ValueDecoder.decode(type, from: json, named: column, source: .lenientRequest) } catch {
            throw Fault(500, "A stored record is not readable.", detail: (error as? Fault)?.message)
        }
    }
}

extension Record {
    /// Throws if a column is missing or has another type.
    package init(_ row: SQLRow) throws {
        let members = row.names.map { name in
            JSONMember(name, row.integer(name).map { .integer(Int($0)) } ?? JSONValue(row.text(name)))
        }
        do {
            self = try ValueDecoder.decode(Self.self, from: .object(members), named: Self.table, source: .row)
        } catch let fault as Fault {
            throw Fault(500, "A stored record is not readable.", detail: "\(Self.table): \(fault.message)")
        }
    }

    /// The record with this id, if there is one.
    package static func find(_ id: ID, in rows: SQLConnection) throws -> Self? {
        try all(where: "id = ?", [id.sql], in: rows).first
    }

    /// All records that meet a condition, which may end with `ORDER BY` or `LIMIT`.
    package static func all(
        where condition: String = "1 = 1", _ values: [SQLValue] = [], in rows: SQLConnection
    ) throws -> [Self] {
        try rows.rows("SELECT * FROM \(table) WHERE \(condition)", values).map { try Self($0) }
    }

    /// The number of records that meet a condition.
    package static func count(where condition: String, _ values: [SQLValue], in rows: SQLConnection) throws -> Int {
        Int(try rows.row("SELECT count(*) AS n FROM \(table) WHERE \(condition)", values)?.integer("n") ?? 0)
    }

    /// Adds the record to its table.
    package func insert(in rows: SQLConnection) throws {
        let columns = columns
        let names = columns.map(\.name).joined(separator: ", ")
        let marks = columns.map { _ in "?" }.joined(separator: ", ")
        try rows.run("INSERT INTO \(Self.table) (\(names)) VALUES (\(marks))", columns.map(\.value))
    }

    /// Writes all columns. The record must have been read in the same transaction.
    package func update(in rows: SQLConnection) throws {
        let columns = columns.filter { $0.name != "id" }
        let assignments = columns.map { "\($0.name) = ?" }.joined(separator: ", ")
        try rows.run("UPDATE \(Self.table) SET \(assignments) WHERE id = ?", columns.map(\.value) + [id.sql])
    }

    /// Removes the record from its table.
    package func delete(in rows: SQLConnection) throws {
        try rows.run("DELETE FROM \(Self.table) WHERE id = ?", [id.sql])
    }

    private var columns: [(name: String, value: SQLValue)] {
        (stored.members ?? []).map { ($0.name, SQLValue(json: $0.value)) }
    }
}
