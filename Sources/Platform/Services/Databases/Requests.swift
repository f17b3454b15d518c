import JSON
import PlatformKit
import SQL

/// A record that belongs to a project.
protocol Owned: Record {
    /// For errors.
    static var kind: String { get }
    var projectID: String { get }
}

extension Record {
    /// A record that another one refers to.
    static func require(_ id: String?, in rows: SQLConnection) throws -> Self {
        guard let found = try find(id ?? "", in: rows) else { throw Fault.notFound("Resource", id ?? "") }
        return found
    }
}

extension Call {
    var isAdmin: Bool { caller?.isAdmin ?? false }
    /// Every rule demands a token that is scoped to a project.
    var projectID: String { caller?.project?.id ?? "" }
    /// The one project whose rows the request can change; `nil` for an administrator.
    var scope: String? { isAdmin ? nil : projectID }
    var userID: String { caller?.user.id ?? "" }

    /// The record with this id, or the one in the path. Those of other projects exist only for administrators.
    func find<Item: Owned>(_ type: Item.Type, _ id: String? = nil, in rows: SQLConnection) throws -> Item {
        let id = id ?? self["id"]
        guard let item = try Item.find(id, in: rows), isAdmin || item.projectID == projectID else {
            throw Fault.notFound(Item.kind, id)
        }
        return item
    }

    func links(_ collection: String, _ id: String) -> JSONValue {
        let path = "/\(collection)/\(RequestTarget.encoded(id))"
        return [
            ["rel": "self", "href": .string("\(base)/v1.0/\(projectID)\(path)")],
            ["rel": "bookmark", "href": .string(base + path)],
        ]
    }

    /// A list, with a link to the next page if there is a marker.
    func list(_ name: String, _ items: [JSONValue], next marker: String? = nil) -> Reply {
        var body: JSONValue = [name: .array(items)]
        if let marker { body += ["links": [["rel": "next", "href": .string(url(with: [("marker", marker)]))]]] }
        return Reply(200, body)
    }

    /// The requested page of the records that pass a filter, newest first.
    func page<Item: Record>(
        _ name: String, where filter: Page.Filter, in rows: SQLConnection, view: (Item) throws -> JSONValue
    ) throws -> Reply {
        let listing = Page.Listing(
            Item.table, columns: ["created_at", "name"], isNewestFirst: true, limits: (Limits.page, Limits.page))
        let page = try Page(self, listing)
        let found = try page.rows(where: filter, in: rows)
        return list(name, try found.map { try view(Item($0)) }, next: page.marker(after: found))
    }
}

extension Page.Filter {
    /// The rows whose column has this value; all of them for `nil`.
    init(_ column: String, is value: String?) {
        self.init()
        if let value { add("\(column) = ?", [.text(value)]) }
    }
}

enum Validation {
    static func decode<Request: Decodable>(_ value: JSONValue, _ name: String) throws -> Request {
        try ValueDecoder.decode(Request.self, from: value, named: name)
    }

    static func name(_ text: String, _ field: String = "name") throws -> String {
        guard isPlain(text), text.unicodeScalars.count <= 255, text.contains(where: { !$0.isWhitespace }) else {
            throw Fault.invalid(field, "It must have 1 to 255 characters, and no control characters.")
        }
        return text
    }

    static func description(_ text: String?) throws -> String? {
        guard text?.unicodeScalars.count ?? 0 <= 512 else {
            throw Fault.invalid("description", "It has at most 512 characters.")
        }
        return text
    }

    /// Unlike the decoder, this never repeats the value in an error.
    static func password(_ value: JSONValue) throws -> JSONValue {
        guard let text = value.string, (1...256).contains(text.utf8.count), isPlain(text) else {
            throw Fault.invalid("password", "It must be a string of 1 to 256 bytes without control characters.")
        }
        return value
    }

    static func number(_ value: Int, _ field: String, in range: ClosedRange<Int>) throws -> Int {
        guard range.contains(value) else {
            throw Fault.invalid(field, "It must be from \(range.lowerBound) to \(range.upperBound).")
        }
        return value
    }

    /// A list that may be absent.
    static func list(_ value: JSONValue?, _ field: String, min: Int = 0) throws -> [JSONValue] {
        guard let items = (value ?? .null) == .null ? [] : value?.array, (min...Limits.listItems).contains(items.count)
        else { throw Fault.invalid(field, "It must be a list of \(min) to \(Limits.listItems) items.") }
        return items
    }

    static func isPlain(_ text: String) -> Bool {
        !text.unicodeScalars.contains { $0.value < 32 || (127..<160).contains($0.value) }
    }
}

extension Fault {
    static func notFound(_ kind: String, _ id: String) -> Fault {
        Fault(404, "\(kind) \(id.prefix(255)) could not be found.")
    }

    static func invalid(_ field: String, _ reason: String) -> Fault {
        .invalid("Validation error: \(field.prefix(100)). \(reason)")
    }
}

extension Reply {
    static let accepted = Reply(202)
}

extension JSONValue {
    init(strings: some Sequence<String>) { self = .array(strings.map { .string($0) }) }

    /// Rounded up to a hundredth.
    init(gibibytesIn bytes: Int) { self = .number((Double(bytes) / 0x1p30 * 100).rounded(.up) / 100) }

    func field(_ name: String) -> String { self[name]?.string ?? "" }
    func items(_ name: String) -> [JSONValue] { self[name]?.array ?? [] }
    func has(_ name: String) -> Bool { members?.contains { $0.name == name } ?? false }
    var strings: [String] { (array ?? []).compactMap(\.string) }
    var withoutNulls: JSONValue { .object((members ?? []).filter { $0.value != .null }) }

    /// Adds members to an object, or replaces them.
    static func += (object: inout JSONValue, other: JSONValue) { object = object.with(other.members ?? []) }
}
