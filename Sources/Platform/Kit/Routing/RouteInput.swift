import JSON

/// What a handler takes besides the call: a query, or the body as any `FieldValue`.
package protocol RouteInput: SendableMetatype {
    /// `envelope` is the route's, where it names one.
    init(from call: Call, in envelope: Envelope?) throws
    static func describe(in signature: inout RouteSignature, envelope: Envelope?)
}

extension FieldValue {
    package init(from call: Call, in envelope: Envelope? = nil) throws {
        let isQuery = Self.self is any Query.Type
        let coding = call.coding(isQuery ? .query : .request)
        self = try coding.reportingFaults {
            guard isQuery else { return try (envelope ?? Self.envelope).open(call.body, coding) }
            let groups = Dictionary(grouping: call.query, by: \.name).mapValues { $0.map(\.value) }
            return try Self(json: groups.json(coding), coding)
        }
    }

    package static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        if Self.self is any Query.Type {
            signature.queries.append(schema)
        } else {
            signature.request = (envelope ?? Self.envelope).wrap(schema)
        }
    }
}

/// The parameters of a URL. A field that is a list gets all values of its name, and any other the first.
/// A field with `.others` is a `[String: [String]]`.
package protocol Query: Document {}

extension Query {
    /// As a caller sends it.
    package var parameters: [(name: String, value: String)] {
        (json(Coding(.query)).members ?? []).flatMap { member in
            (member.value.array ?? [member.value]).map { (name: member.name, value: $0.string ?? $0.text) }
        }
    }
}

/// An input that is decoded when the handler asks for it, where the API reports a 404 or 403 before a 400.
package struct Deferred<Input: RouteInput>: RouteInput, Sendable {
    private let call: Call
    private let envelope: Envelope?

    package init(from call: Call, in envelope: Envelope?) {
        self.call = call
        self.envelope = envelope
    }

    package func decode() throws -> Input { try Input(from: call, in: envelope) }

    package static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        Input.describe(in: &signature, envelope: envelope)
    }
}

/// For a handler that takes nothing.
struct NoInput: RouteInput {
    init(from call: Call, in envelope: Envelope?) {}
    static func describe(in signature: inout RouteSignature, envelope: Envelope?) {}
}
