package import JSON

/// A field that OpenStack has, and that is always null here.
package struct Null: FieldValue, Hashable {
    package static var schema: JSONSchema { .null }
    package static var blank: Null { Null() }
    package static var isOptional: Bool { true }

    package init() {}
    package func json(_ coding: Coding) -> JSONValue { .null }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard json == .null || !coding.isInput else { throw InvalidField("It is not supported.") }
    }
}

/// A part of a request that may be anything and has no effect, such as the body of `os-start`.
package struct Ignored: FieldValue, Hashable {
    package static var schema: JSONSchema { .any }
    package static var blank: Ignored { Ignored() }
    package static var isOptional: Bool { true }

    package init() {}
    package init(json: JSONValue, _ coding: Coding) {}
    package func json(_ coding: Coding) -> JSONValue { .null }
}

/// A value that has one of two types, such as a list of networks or the word `auto`.
package enum Either<First: FieldValue, Second: FieldValue>: FieldValue {
    case first(First)
    case second(Second)

    package static var schema: JSONSchema { .either([First.schema, Second.schema]) }
    package static var blank: Either { .first(.blank) }

    package var first: First? { if case .first(let value) = self { value } else { nil } }
    package var second: Second? { if case .second(let value) = self { value } else { nil } }

    /// If neither fits, the error is that of `First`, unless only `Second` is as simple or as nested as the value.
    package init(json: JSONValue, _ coding: Coding) throws {
        do { self = .first(try First(json: json, coding)) } catch let firstError as InvalidField {
            do { self = .second(try Second(json: json, coding)) } catch let secondError as InvalidField {
                throw First.schema.isScalar == (json.array == nil && json.members == nil) ? firstError : secondError
            }
        }
    }

    package func json(_ coding: Coding) -> JSONValue {
        switch self {
        case .first(let value): value.json(coding)
        case .second(let value): value.json(coding)
        }
    }
}

extension Either: Equatable where First: Equatable, Second: Equatable {}

/// A request that changes some fields of a document: none is required, and `.fixed` ones are refused.
package struct Update<Fields: Document>: FieldValue {
    package static var schema: JSONSchema { .partial(Fields.schema) }
    package static var blank: Update { Update(.blank) }
    package static var envelope: Envelope { Fields.envelope }

    package var fields: Fields

    package init(_ fields: Fields) { self.fields = fields }

    package init(json: JSONValue, _ coding: Coding) throws {
        do { fields = try Fields(json: json, Self.updating(coding)) } catch var error as InvalidField {
            error.use = .update
            throw error
        }
    }

    package func json(_ coding: Coding) -> JSONValue { fields.json(Self.updating(coding)) }

    private static func updating(_ coding: Coding) -> Coding {
        var coding = coding
        coding.use = .update
        return coding
    }
}
