package import JSON
import PlatformKit

/// A part of a notification, from this cloud's services or from OpenStack's.
package protocol EventPart: Decodable, Sendable {}

extension EventPart {
    /// Ignores members that the type does not have. Fails if the value is not an object or lacks a required member.
    package init?(event value: JSONValue) {
        guard let part = try? ValueDecoder.decode(Self.self, from: value, named: "event", source: .lenientRequest)
        else { return nil }
        self = part
    }
}

/// A member of an event that reads as `nil` if it is missing or has another type.
///
/// Nobody can be told that an event is malformed, so one bad member must not cost the others.
@propertyWrapper
package struct Lenient<Value: EventScalar>: Decodable, Sendable {
    /// The member as it was sent; null if it is missing.
    package let sent: JSONValue
    package let isPresent: Bool

    package var wrappedValue: Value? { Value.read(eventMember: sent) }
    package var projectedValue: Self { self }

    fileprivate init(member: JSONValue?) {
        sent = member ?? .null
        isPresent = member != .none
    }

    package init(from decoder: any Decoder) throws { self.init(member: try JSONValue(from: decoder)) }
}

extension KeyedDecodingContainer {
    /// Synthesized initializers call this, so that a lenient member may be missing.
    func decode<Value>(_ type: Lenient<Value>.Type, forKey key: Key) throws -> Lenient<Value> {
        Lenient(member: contains(key) ? try decode(JSONValue.self, forKey: key) : nil)
    }
}

/// The types of lenient members. Unlike in a request, a number in a string is not a number.
package protocol EventScalar {
    /// `nil` for a value of another type.
    static func read(eventMember value: JSONValue) -> Self?
}

extension String: EventScalar {
    package static func read(eventMember value: JSONValue) -> String? { value.string }
}

extension Int: EventScalar {
    package static func read(eventMember value: JSONValue) -> Int? { value.integer }
}

extension Double: EventScalar {
    package static func read(eventMember value: JSONValue) -> Double? { value.double }
}
