package import JSON
package import SQL

/// A document that is stored as a row or in a column, and is also a request or a view.
///
/// Its fields, and those of its `.inline` parts, are hidden: no response shows them, no list filters or sorts by them,
/// and no request may name them. `.readOnly`, `.fixed`, `.writable`, `.computed` or `.transient` adds one to the API.
package protocol RowDocument: Document {}

// For a resource whose table has the fields of its API, so that one declaration serves both.
extension Document {
    /// Reads each stored field from its column.
    package init(row: SQLRow) throws {
        self.init()
        let coding = Coding(.stored)
        try withUnsafeMutablePointer(to: &self) { document in
            for field in Self.layout.fields where field.declaration.isStored {
                do {
                    let value = try field.json(of: row[field.column])
                    // A column that a migration has added is NULL in older rows.
                    if case .null = value, !field.type.isOptional, field.defaultValue != nil { continue }
                    try field.write(value, document, coding)
                } catch {
                    throw Fault(500, "A stored record is not readable.", detail: "\(Self.self): \(field.column)")
                }
                field.setOrigin(.loaded, in: document)
            }
        }
    }

    /// Each field with its value as it is stored.
    package var fieldValues: [(field: DocumentField, value: JSONValue, isGiven: Bool)] {
        let coding = Coding(.stored)
        return withUnsafePointer(to: self) { document in
            Self.layout.fields.map { ($0, $0.value(in: document, coding), $0.origin(in: document) == .given) }
        }
    }
}

extension DocumentField {
    fileprivate func json(of column: SQLValue) throws -> JSONValue {
        switch column {
        case .integer(let number): .integer(Int(number))
        case .text(let text) where isScalar: .string(text)
        case .text("[]"): .array([])
        case .text(let text): try JSONValue(parsing: Array(text.utf8), depthLimit: 32)
        case .null, .blob: .null
        }
    }
}

extension SQLValue {
    /// Lists, objects and fractions become JSON text.
    package init(json: JSONValue) {
        switch json {
        case .null: self = .null
        case .bool(let value): self.init(value)
        case .integer(let value): self = .integer(Int64(value))
        case .string(let text): self = .text(text)
        case .number, .array, .object: self = .text(json.text)
        }
    }
}
