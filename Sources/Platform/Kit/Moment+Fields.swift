package import JSON

extension Moment: FieldValue {
    package static var schema: JSONSchema { .limited(.string, ["format": "iso-8601"]) }
    package static var blank: Moment { Moment(0) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard let time = json.string.flatMap(Self.parse) else { throw InvalidField("It is not an ISO 8601 time.") }
        self.init(time.seconds * Self.second + Int64(time.microseconds))
    }

    package func json(_ coding: Coding) -> JSONValue { .string(text(coding.dialect.timeFormat)) }

    /// Microseconds since 1970 of a time that names its zone. Without one, a user's local time would be taken for UTC.
    package static func instant(_ text: String) throws -> Int64 {
        // Only a text without a zone can be given one.
        guard let time = parse(text), parse(text + "Z") == nil else {
            throw Fault.invalid(
                "The time must be in ISO 8601 with a zone, as in 2030-01-31T14:05:00Z or 2030-01-31T15:05:00+01:00.")
        }
        return time.seconds * 1_000_000 + Int64(time.microseconds)
    }
}
