package import JSON

/// A request, query or view: a struct whose stored properties are the members of a JSON object.
///
/// Decoding, validation, encoding and the API description all come from the properties. Each is a `var` and a
/// `FieldValue`, named in snake case, and a `@Field` if there is more to say about it than its type and default.
package protocol Document: FieldValue, StoredValue {
    init()
    /// `nil`: refused in a body, and as the `Dialect` says in a query.
    static var unknownMembers: UnknownMembers? { get }
    /// Runs when a request is decoded. Checks what concerns several fields, and brings an older client's request into
    /// the newest form.
    mutating func validate(_ coding: Coding) throws
    /// A view as an older client must see it, where `.since` and `.until` are not enough. `nil`: as it is.
    func adapted(to coding: Coding) -> Self?
}

extension Document {
    package static var unknownMembers: UnknownMembers? { nil }
    package static var schema: JSONSchema { .document(Self.self) }
    package static var blank: Self { Self() }
    package static var layout: DocumentLayout { .of(Self.self) }

    package mutating func validate(_ coding: Coding) throws {}
    package func adapted(to coding: Coding) -> Self? { nil }

    /// A document with the fields that `fill` assigns.
    package init(_ fill: (inout Self) throws -> Void) rethrows {
        self.init()
        try fill(&self)
    }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard case .object(let members) = json else { throw InvalidField(json, lacksType: "object") }
        self.init()
        let unknown = Self.unknownMembers ?? (coding.use == .query ? coding.dialect.unknownParameters : .refused)
        try withUnsafeMutablePointer(to: &self) { try Self.layout.decode(members, into: $0, unknown: unknown, coding) }
        if coding.isInput { try validate(coding) }
    }

    package func json(_ coding: Coding) -> JSONValue {
        if case .response = coding.use, let older = adapted(to: coding) {
            return withUnsafePointer(to: older) { Self.layout.encode($0, coding) }
        }
        return withUnsafePointer(to: self) { Self.layout.encode($0, coding) }
    }

    /// Takes over each `@Field` that `other` has been given.
    package mutating func merge(_ other: Self) {
        withUnsafeMutablePointer(to: &self) { target in
            withUnsafePointer(to: other) { source in
                for field in Self.layout.fields where field.origin(in: source) == .given {
                    field.copy(source, target)
                    field.setOrigin(.given, in: target)
                }
            }
        }
    }

    // A document can be a part of a `Record` or an operation.

    package var stored: JSONValue { json(Coding(.stored)) }
    package func encode(to encoder: any Encoder) throws { try stored.encode(to: encoder) }

    package init(from decoder: any Decoder) throws {
        let coding = Coding(.stored)
        self = try coding.reportingFaults { try Self(json: JSONValue(from: decoder), coding) }
    }
}

/// An object without members.
package struct EmptyDocument: Document, Hashable {
    package init() {}
}
