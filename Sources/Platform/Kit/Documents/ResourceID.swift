package import JSON
package import SQL

/// The id of one kind of resource. It is stored and sent as a string, and `Kind` only keeps the kinds apart.
package struct ResourceID<Kind>: RecordID, FieldValue, StoredValue, Comparable, CustomStringConvertible {
    package static var schema: JSONSchema { .string }
    package static var blank: ResourceID { ResourceID("") }

    package let text: String

    package init(_ text: String) { self.text = text }
    package init(json: JSONValue, _ coding: Coding) throws { text = try String(json: json, coding) }
    package init(from decoder: any Decoder) throws { text = try String(from: decoder) }

    package var description: String { text }
    package var sql: SQLValue { .text(text) }
    package var stored: JSONValue { .string(text) }
    package func json(_ coding: Coding) -> JSONValue { .string(text) }
    package func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }
    package static func < (left: ResourceID, right: ResourceID) -> Bool { left.text < right.text }
}

/// The primary key of a `Record`, or a value that is compared with one.
package protocol RecordID: TextKey {
    var sql: SQLValue { get }
}

extension String: RecordID {
    package var sql: SQLValue { .text(self) }
}

extension Call {
    /// The id at `{id}` or another place of the route's path.
    package func pathID<Kind>(_ name: String = "id") throws -> ResourceID<Kind> {
        guard let text = parameters[name] else {
            throw Fault(500, "The route is not valid.", detail: "Its path has no {\(name)}.")
        }
        return ResourceID(text)
    }
}
