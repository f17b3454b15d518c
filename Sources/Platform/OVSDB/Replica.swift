package import JSON

/// A copy of the monitored columns of a database, kept current by `update2` notifications.
package struct Replica {
    package typealias Row = [String: Datum]

    /// A row that was inserted, modified or deleted.
    package struct Change {
        package let table: String
        package let uuid: String
        /// References that have entered or left a set in that row.
        package var references: [(column: String, uuid: String, isAdded: Bool)] = []
    }

    private struct Column {
        let empty: Datum
        /// Notifications carry its new value instead of a difference.
        let isSingle: Bool
    }

    /// Rows by table and UUID.
    package private(set) var tables: [String: [String: Row]] = [:]
    private var columns: [String: [String: Column]] = [:]
    private var changes: [Change] = []

    init() {}

    /// Throws if the schema lacks one of the columns.
    package init(schema: JSONValue, columns wanted: [String: [String]]) throws(OVSDBError) {
        for (table, names) in wanted {
            for name in names {
                guard let type = schema["tables"]?[table]?["columns"]?[name]?["type"] else {
                    throw OVSDBError("the database has no column \(table).\(name); it may be too old")
                }
                let key = type.string ?? type["key"]?.string ?? type["key"]?["type"]?.string ?? ""
                let zeros: [String: Atom] = ["string": .string(""), "integer": .integer(0), "boolean": .bool(false)]
                let zero = type["min"]?.integer == 0 ? nil : zeros[key]
                columns[table, default: [:]][name] = Column(
                    empty: type["value"] != nil ? Datum(pairs: []) : Datum(atoms: zero.map { [$0] } ?? []),
                    isSingle: type["max"] == nil || type["max"]?.integer == 1)
            }
        }
    }

    /// What a column holds when nothing was written to it.
    package func defaultValue(_ table: String, _ column: String) -> Datum {
        columns[table]?[column]?.empty ?? Datum(atoms: [])
    }

    /// Applies a `<table-updates2>` object.
    package mutating func apply(_ updates: JSONValue) {
        guard case .object(let tables) = updates else { return }
        for table in tables {
            guard case .object(let rows) = table.value, let columns = columns[table.name] else { continue }
            for row in rows { apply(row.value, to: row.name, in: table.name, columns) }
        }
    }

    package mutating func takeChanges() -> [Change] {
        defer { changes = [] }
        return changes
    }

    private mutating func apply(_ update: JSONValue, to uuid: String, in table: String, _ columns: [String: Column]) {
        var change = Change(table: table, uuid: uuid)
        defer { changes.append(change) }
        // Taken out of the table, so that large sets are changed in place.
        let old = tables[table]?.removeValue(forKey: uuid)
        guard case .object(let values)? = update["initial"] ?? update["insert"] ?? update["modify"] else {
            for (name, datum) in old ?? [:] where columns[name]?.isSingle == false {
                for case .uuid(let id) in datum.atoms { change.references.append((name, id, false)) }
            }
            return
        }
        var row = consume old ?? columns.mapValues(\.empty)
        let isDifference = update["modify"] != nil
        for value in values {
            guard let column = columns[value.name] else { continue }
            let datum = Datum(json: value.value)
            if isDifference, !column.isSingle { row[value.name]?.apply(datum) } else { row[value.name] = datum }
            for case .uuid(let id) in datum.atoms where !column.isSingle {
                change.references.append((value.name, id, row[value.name]?.atoms.contains(.uuid(id)) ?? false))
            }
        }
        tables[table, default: [:]][uuid] = row
    }
}
