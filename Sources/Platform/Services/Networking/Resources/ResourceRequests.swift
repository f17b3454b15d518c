import JSON
import PlatformKit
import ServiceAPI

/// A body that is decoded before the write takes its locks. Its errors wait, since a 404 or 403 comes before a 400.
struct Submitted<Value: FieldValue>: RouteInput, Sendable {
    private let result: Result<Value, any Error>

    init(from call: Call, in envelope: Envelope?) {
        let name = (envelope ?? Value.envelope).name
        self.init(name.map { call.body[$0] } ?? call.body, named: name)
    }

    fileprivate init(_ object: JSONValue?, named name: String?) {
        // As for an administrator: the transaction checks `.admin` fields, against the current values.
        let coding = Coding(.request, dialect: .neutron)
        result = Result {
            guard let object, object.members != nil else {
                throw Fault.malformed("Unable to find \(name.map { "'\($0)'" } ?? "an object") in request body")
            }
            return try coding.reportingFaults { try Value(json: object, coding) }
        }
    }

    static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        Value.describe(in: &signature, envelope: envelope)
    }

    func get() throws -> Value { try result.get() }
}

extension Submitted where Value: Document {
    /// Throws for a bad value, whichever members are missing or unknown.
    static func checkValues(of call: Call, in name: String) throws {
        for member in call.body[name]?.members ?? [] {
            let field = Value.layout.fields.first { $0.name == member.name && !$0.declaration.isHidden }
            guard let field, field.declaration.isStored || !field.declaration.isReadOnly else { continue }
            _ = try Coding(.request, dialect: .neutron).reportingFaults { try field.canonical(member.value) }
        }
    }
}

/// The request for one new resource, or for a list of them.
struct Creation<Item: NetworkResource>: RouteInput, Sendable {
    private static var maxCount: Int { 1000 }

    /// At least one.
    let requests: [Submitted<Item>]
    let isBulk: Bool

    init(from call: Call, in envelope: Envelope?) throws {
        let list = call.body[Item.collection]?.array
        guard (1...Self.maxCount).contains(list?.count ?? 1) else {
            throw Fault.invalidInput("a request creates 1 to \(Self.maxCount) resources")
        }
        isBulk = list != nil
        requests = list?.map { Submitted($0[Item.name] ?? $0, named: Item.name) } ?? [Submitted(from: call, in: nil)]
    }

    static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        let single = Item.envelope.wrap(Item.schema)
        signature.request = .either([single, Item.envelope.ofList.wrap(.list(.either([Item.schema, single])))])
    }
}
