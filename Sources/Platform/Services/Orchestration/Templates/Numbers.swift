import Encoding
import JSON

/// Reads numbers as Heat does.
enum NumberText {
    /// The value of a parameter or property, as Python's `int` and `float` read it: with blanks around it, and with
    /// underscores between digits.
    static func typed(_ text: String) -> JSONValue? {
        let groups = trimmed(text).utf8.split(separator: UInt8(ascii: "_"), omittingEmptySubsequences: false)
        let isGrouped = zip(groups, groups.dropFirst()).allSatisfy { left, right in
            left.last.map(isDigit) == true && right.first.map(isDigit) == true
        }
        guard isGrouped else { return .none }
        let plain = String(decoding: Array(groups.joined()), as: UTF8.self)
        if let integer = Int(plain) { return .integer(integer) }
        guard let number = Double(plain), number.isFinite else { return .none }
        return .number(number)
    }

    /// A plain scalar that is a number in YAML 1.1. Base 60 is left out, so that `22:22` stays a pair of ports.
    static func yaml(_ text: String) -> JSONValue? {
        let sign = text.utf8.first == UInt8(ascii: "-") ? -1 : 1
        let isSigned = sign < 0 || text.utf8.first == UInt8(ascii: "+")
        let unsigned = text.utf8.dropFirst(isSigned ? 1 : 0)
        guard let first = unsigned.first else { return .none }
        // Without a digit before the point, there is no sign, and a digit follows the point.
        guard isDigit(first) || first == point && !isSigned && unsigned.dropFirst().first.map(isDigit) == true else {
            return .none
        }
        let bytes = Array(unsigned).filter { $0 != UInt8(ascii: "_") }
        if bytes.contains(point) {
            guard isFloat(bytes), let number = Double(String(decoding: bytes, as: UTF8.self)), number.isFinite else {
                return .none
            }
            return .number(Double(sign) * number)
        }
        let prefixed = unsigned.starts(with: "0x".utf8) ? 16 : unsigned.starts(with: "0b".utf8) ? 2 : nil
        let digits = String(decoding: bytes.dropFirst(prefixed == nil ? 0 : 2), as: UTF8.self)
        let radix = prefixed ?? (first == UInt8(ascii: "0") ? 8 : 10)
        guard digits.first?.isHexDigit == true, let integer = Int(digits, radix: radix) else { return .none }
        return .integer(sign * integer)
    }

    /// The number of a decimal such as `1.10` or `22.10`, which may be a version that the number would shorten.
    static func version(_ text: String) -> Double? {
        let zero = UInt8(ascii: "0")
        guard text.utf8.last == zero, text.utf8.first != zero else { return nil }
        let parts = text.utf8.split(separator: point, maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy(isDigit) }),
            parts[1].contains(where: { $0 != zero })
        else { return nil }
        return Double(text)
    }

    /// Without white space at either end, no-break spaces included.
    static func trimmed(_ text: String) -> String {
        String(text.unicodeScalars.trimming(where: \.properties.isWhitespace))
    }

    private static let point = UInt8(ascii: ".")

    private static func isDigit(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }

    /// Digits around one point, and perhaps an exponent, which needs a sign.
    private static func isFloat(_ bytes: [UInt8]) -> Bool {
        let fraction = bytes.drop(while: isDigit)
        guard fraction.first == point else { return false }
        let exponent = fraction.dropFirst().drop(while: isDigit)
        return exponent.isEmpty || ["e+", "e-", "E+", "E-"].contains { exponent.starts(with: $0.utf8) }
    }
}

/// Puts values in a form in which those that a template takes for equal are equal.
///
/// Maps have no order, and 2.0 is 2. The YAML reader keeps `1.10` as a string, which still equals the number 1.1.
struct Comparison {
    private var numbers: Set<Double> = []

    /// - Parameter values: all that is to be compared.
    init(of values: JSONValue) { collect(values) }

    func form(_ value: JSONValue) -> JSONValue {
        switch value {
        case .null, .bool, .integer: return value
        case .number: return value.integer.map { .integer($0) } ?? value
        case .string(let text):
            guard !numbers.isEmpty, let number = NumberText.version(text), numbers.contains(number) else {
                return value
            }
            return form(.number(number))
        case .array(let elements): return .array(elements.map(form))
        case .object(let members):
            return .object(members.sorted { $0.name < $1.name }.map { JSONMember($0.name, form($0.value)) })
        }
    }

    private mutating func collect(_ value: JSONValue) {
        switch value {
        case .null, .bool, .integer, .string: break
        case .number(let number): numbers.insert(number)
        case .array(let elements): for element in elements { collect(element) }
        case .object(let members): for member in members { collect(member.value) }
        }
    }
}
