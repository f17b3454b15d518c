import JSON
import PlatformKit

/// The rule of an alarm that fires on notifications.
struct EventRule: Document {
    /// A comparison of the event's type, or of one of its traits, with a value.
    struct Term: Document {
        @Field(.name) var field: String
        @Field(.ignoresNull) var op = Comparison.eq
        @Field([.emptyIsNil, .ignoresNull]) var type = ValueType.string
        @Field([.convert(JSONValue.self) { .string($0.plainText) }, .shortText]) var value: String

        func validate(_ coding: Coding) throws {
            guard field == "event_type" || field.hasPrefix(traitPrefix) else {
                throw Fault.input("a condition's field is event_type or begins with '\(traitPrefix)'")
            }
        }
    }

    /// The type that a term compares in.
    enum ValueType: String, FieldChoice {
        case string, integer, float, boolean, datetime

        fileprivate func convert(_ value: JSONValue, now: Int) -> JSONValue? {
            guard value != .null else { return nil }
            switch self {
            case .string: return .string(value.plainText)
            case .integer, .float: return value.number.map { .number($0) }
            case .boolean: return (try? Bool(json: value, Coding(.request))).map { .bool($0) }
            case .datetime: return (try? GivenTime(value).resolved(now: now)).map { .integer($0) }
            }
        }
    }

    private static let traitPrefix = "traits."

    /// A pattern with wildcards.
    @Field([.ignoresNull, .shortText]) var eventType = "*"
    @Field([.ignoresNull, .maxCount(20)]) var query: [Term] = []

    /// Throws unless each value is of its term's type.
    func checkValues(now: Int) throws {
        for term in query where term.type.convert(.string(term.value), now: now) == nil {
            throw Fault.input("the value of \(term.field) is not of its type")
        }
    }

    func matches(_ event: Notification, now: Int) throws -> Bool {
        guard try Wildcard(eventType).matches(event.type, Budget()) else { return false }
        return query.allSatisfy { term in
            let trait = String(term.field.dropFirst(Self.traitPrefix.count))
            let actual = term.field == "event_type" ? .string(event.type) : event.trait(trait)
            guard let left = term.type.convert(actual, now: now),
                let right = term.type.convert(.string(term.value), now: now)
            else { return false }
            return term.op.holds(left, right)
        }
    }
}
