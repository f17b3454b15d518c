import JSON
import PlatformKit
import ServiceAPI

/// Something that a guest or its image may say. A value of another type counts as absent.
struct Reported<Value: FieldValue>: FieldValue {
    static var schema: JSONSchema { Value?.schema }
    static var blank: Reported { Reported() }

    private(set) var value: Value?

    init() {}
    func json(_ coding: Coding) -> JSONValue { value.json(coding) }

    init(json: JSONValue, _ coding: Coding) throws {
        do { value = try Value(json: json, coding) } catch is InvalidField {}
    }
}

/// A number, a text or null that is only handed back to a guest.
struct GuestToken: FieldValue {
    static let schema = JSONSchema.either([.integer, .string, .null])
    static let blank = GuestToken()

    private var value = JSONValue.null

    init() {}
    func json(_ coding: Coding) -> JSONValue { value }

    init(json: JSONValue, _ coding: Coding) throws {
        guard json == .null || json.integer != nil || json.string != nil else { throw GuestAgentClient.malformed }
        if let text = json.string { try Guest.requireShort([text]) }
        value = json
    }
}
