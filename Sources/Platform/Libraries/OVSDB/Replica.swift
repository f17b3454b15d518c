package import JSON

/// A copy of the monitored columns of a database, kept current by `update2` notifications.
package struct Replica {
    /// The monitored columns of a table.
    package struct Columns {
        /// Their values can be read.
        let kept: [String]
        /// Their values can only be compared (`holds`), and take little memory however large they are.
        let compared: [String]

        package init(kept: [String], compared: [String] = []) {
            self.kept = kept
            self.compared = compared.filter { !kept.contains($0) }
        }

        var all: [String] { kept + compared }
    }

    /// A column that is missing has its default value.
    package struct Row {
        fileprivate var values: [String: Datum] = [:]
        fileprivate var fingerprints: [String: Fingerprint] = [:]

        /// The value of a kept column; `nil` if it has never had another than its default.
        package subscript(column: String) -> Datum? { values[column] }
    }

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
        let isKept: Bool
    }

    /// Rows by table and UUID.
    package private(set) var tables: [String: [String: Row]] = [:]
    private var columns: [String: [String: Column]] = [:]
    private var changes: [Change] = []

    init() {}

    /// Throws if the schema lacks one of the columns.
    package init(schema: JSONValue, columns wanted: [String: Columns]) throws(OVSDBError) {
        for (table, names) in wanted {
            for name in names.all {
                guard let type = schema["tables"]?[table]?["columns"]?[name]?["type"] else {
                    throw OVSDBError("the database has no column \(table).\(name); it may be too old")
                }
                let key = type.string ?? type["key"]?.string ?? type["key"]?["type"]?.string ?? ""
                let zeros: [String: Atom] = ["string": .string(""), "integer": .integer(0), "boolean": .bool(false)]
                let zero = type["min"]?.integer == 0 ? nil : zeros[key]
                columns[table, default: [:]][name] = Column(
                    empty: type["value"] != nil ? Datum(pairs: []) : Datum(atoms: zero.map { [$0] } ?? []),
                    isSingle: type["max"] == nil || type["max"]?.integer == 1, isKept: names.kept.contains(name))
            }
        }
    }

    /// What a column holds when nothing was written to it.
    package func defaultValue(_ table: String, _ column: String) -> Datum {
        columns[table]?[column]?.empty ?? Datum(atoms: [])
    }

    /// Whether a column of a row has this value.
    package func holds(_ value: Datum, in name: String, of uuid: String, in table: String) -> Bool {
        guard let column = columns[table]?[name], let row = tables[table]?[uuid] else { return false }
        guard let fingerprint = row.fingerprints[name] else { return value == row.values[name] ?? column.empty }
        return fingerprint == Fingerprint(value)
    }

    mutating func takeChanges() -> [Change] {
        defer { changes = [] }
        return changes
    }

    /// Applies a `<row-update2>` object.
    mutating func apply(_ update: JSONValue, to uuid: String, in table: String) {
        guard let columns = columns[table] else { return }
        var change = Change(table: table, uuid: uuid)
        defer { changes.append(change) }
        // Taken out of the table, so that large sets are changed in place.
        var row = tables[table]?.removeValue(forKey: uuid) ?? Row()
        guard case .object(let values)? = update["initial"] ?? update["insert"] ?? update["modify"] else {
            for (name, datum) in row.values where columns[name]?.isSingle == false {
                for case .uuid(let id) in datum.atoms { change.references.append((name, id, false)) }
            }
            return
        }
        let isModified = update["modify"] != nil
        for value in values {
            guard let column = columns[value.name] else { continue }
            let datum = Datum(json: value.value)
            switch (isKept: column.isKept, isDifference: isModified && !column.isSingle) {
            case (true, true): row.values[value.name, default: column.empty].apply(datum)
            case (true, false): row.values[value.name] = datum
            case (false, true): row.fingerprints[value.name, default: Fingerprint(column.empty)].apply(datum)
            case (false, false): row.fingerprints[value.name] = Fingerprint(datum)
            }
            guard !column.isSingle, let present = row.values[value.name] else { continue }
            for case .uuid(let id) in datum.atoms {
                change.references.append((value.name, id, present.atoms.contains(.uuid(id))))
            }
        }
        tables[table, default: [:]][uuid] = row
    }
}
