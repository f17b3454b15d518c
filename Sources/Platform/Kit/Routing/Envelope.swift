package import JSON

/// The member of a body that holds a resource, as in `{"server": {...}}`, and the one that holds a list of them.
package struct Envelope: Sendable, ExpressibleByStringLiteral {
    /// The value is the body.
    package static let bare = Envelope(nil, list: nil)

    package let name, listName: String?

    package init(_ name: String?, list listName: String?) {
        self.name = name
        self.listName = listName
    }

    /// The list's name ends in `s`.
    package init(_ name: String) { self.init(name, list: name + "s") }
    package init(stringLiteral name: String) { self.init(name) }

    package var ofList: Envelope { Envelope(listName, list: nil) }

    package func wrap(_ value: JSONValue) -> JSONValue { name.map { [$0: value] } ?? value }
    package func wrap(_ schema: JSONSchema) -> JSONSchema { name.map { .object(required: [$0: schema]) } ?? schema }

    /// Other members of the body are ignored. Null counts as a document without members.
    package func open<Value: FieldValue>(_ body: JSONValue, _ coding: Coding) throws -> Value {
        guard let name else { return try Value(json: body, coding) }
        guard var value = body[name] else { throw InvalidField(.missing(name)) }
        if value == .null, Value.self is any Document.Type { value = [:] }
        return try InvalidField.within(name) { try Value(json: value, coding) }
    }
}

// The calling side.
extension FieldValue {
    /// The body of a request, in the type's envelope unless another is named.
    package func requestBody(in envelope: Envelope? = nil, minor: Int? = nil) -> JSONValue {
        (envelope ?? Self.envelope).wrap(json(Coding(.request, minor: minor)))
    }

    /// Reads the body of a response, from the type's envelope unless another is named.
    package init(responseBody body: JSONValue, in envelope: Envelope? = nil, minor: Int? = nil) throws {
        do {
            self = try (envelope ?? Self.envelope).open(body, Coding(.response, minor: minor))
        } catch let error as InvalidField {
            let detail = "\(Self.self): \(error.path.joined(separator: ".")): \(error.reason)"
            throw Fault(500, "A service has sent an unexpected response.", detail: detail)
        }
    }
}

extension Reply {
    /// Another service's response as the view that its handler has returned.
    package func view<View: FieldValue>(_ type: View.Type = View.self, in envelope: Envelope? = nil, minor: Int? = nil)
        throws -> View
    {
        if let directView, let view = directView as? View { return view }
        return try View(responseBody: body ?? .null, in: envelope, minor: minor)
    }
}
