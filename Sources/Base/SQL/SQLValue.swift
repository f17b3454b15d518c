/// A value of a column, or one that a statement is given.
package enum SQLValue: Hashable, Sendable {
    case null
    case integer(Int64)
    case text(String)
    case blob([UInt8])

    /// `nil` becomes NULL.
    package init(_ text: String?) { self = text.map { .text($0) } ?? .null }

    package init(_ value: Bool) { self = .integer(value ? 1 : 0) }

    package var text: String? { if case .text(let text) = self { text } else { nil } }
    package var integer: Int64? { if case .integer(let value) = self { value } else { nil } }
    package var blob: [UInt8]? { if case .blob(let bytes) = self { bytes } else { nil } }
}

extension SQLValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByNilLiteral {
    package init(stringLiteral value: String) { self = .text(value) }
    package init(integerLiteral value: Int64) { self = .integer(value) }
    package init(nilLiteral: ()) { self = .null }
}

/// A row of an answer.
package struct SQLRow: Sendable {
    /// Of the columns; where two have the same the last one counts.
    package let names: [String]
    let values: [SQLValue]

    /// The value of a column; NULL for one that is not there.
    package subscript(name: String) -> SQLValue { names.lastIndex(of: name).map { values[$0] } ?? .null }

    package func text(_ name: String) -> String? { self[name].text }
    package func integer(_ name: String) -> Int64? { self[name].integer }
    /// Whether a column has a number other than 0.
    package func bool(_ name: String) -> Bool { integer(name) ?? 0 != 0 }
}

/// Why a statement has failed.
package struct SQLFailure: Error, CustomStringConvertible {
    package enum Kind: Sendable {
        /// Something that has to be unique is there already.
        case unique
        /// What a row refers to is not there, or is referred to.
        case reference
        /// Others have worked with the database for too long.
        case busy
        /// The database can't be reached, or has gone away. It may be back in a moment.
        case unreachable
        /// A value is longer than what an index takes.
        case tooLong
        case other
    }

    package let kind: Kind
    package let message: String

    package var description: String { message }

    package init(kind: Kind, message: String) {
        self.kind = kind
        self.message = message
    }

    static let laterVersion = SQLFailure(kind: .other, message: "the database is of a later version of Ringfort")
}
