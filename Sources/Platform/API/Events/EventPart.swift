package import JSON
package import PlatformKit

/// A part of a notification, from this cloud's services or from OpenStack's.
package protocol EventPart: Document {}

extension EventPart {
    /// Ignores members that the type does not have. Fails if the value is not an object or lacks a required member.
    package init?(event value: JSONValue) { try? self.init(json: value, Coding(.response)) }
}

/// A member of an event that reads as `nil` if it is missing or has another type.
///
/// Nobody can be told that an event is malformed, so one bad member must not cost the others.
@propertyWrapper package struct Lenient<Value: FieldValue>: FieldValue {
    package static var schema: JSONSchema { .any }
    package static var blank: Lenient { Lenient() }

    /// The member as it was sent; null if it is missing.
    package private(set) var sent = JSONValue.null
    package private(set) var isPresent = false
    package private(set) var wrappedValue: Value?

    package init() {}

    /// Unlike in a request, a number in a string is not a number.
    package init(json: JSONValue, _ coding: Coding) {
        sent = json
        isPresent = true
        wrappedValue = try? Value(json: json, Coding(.response, dialect: Dialect { $0.hasStrictTypes = true }))
    }

    package var projectedValue: Self { self }
    /// A string as it is, and any other value as JSON.
    package var text: String { sent.string ?? sent.text }

    package func json(_ coding: Coding) -> JSONValue { sent }
}
