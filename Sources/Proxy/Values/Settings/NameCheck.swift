import Patterns

/// What names of accounts, containers and objects may not be. It is asked when something is made: what is there already can be read and deleted.
package final class NameCheck: Sendable {
    private let forbidden: [Unicode.Scalar]
    private let longest: Int
    private let pattern: Pattern?
    /// As they were typed.
    private let texts: (forbidden: String, pattern: String)

    /// `nil` when every name will do.
    init?(_ values: SettingValues) throws(SettingError) {
        texts = (values.text(.nameCheckForbidden), values.text(.nameCheckPattern))
        forbidden = Array(texts.forbidden.unicodeScalars)
        longest = Int(try values.number(.nameCheckLongest, in: 0...65_536))
        pattern = texts.pattern.isEmpty ? nil : Pattern(texts.pattern)
        if !texts.pattern.isEmpty, pattern == nil { throw values.wrong(.nameCheckPattern) }
        if forbidden.isEmpty, longest == 0, pattern == nil { return nil }
    }

    /// What is wrong with a path, decoded: `/v1/account/container/object`.
    package func refusal(of path: [UInt8]) -> OperationError? {
        let start = "Object/Container/Account name "
        if !forbidden.isEmpty, String(decoding: path, as: UTF8.self).unicodeScalars.contains(where: forbidden.contains)
        {
            return OperationError(.invalid, start + "contains forbidden chars from \(texts.forbidden)")
        }
        if longest > 0, path.count > longest {
            return OperationError(.invalid, start + "longer than the allowed maximum \(longest)")
        }
        guard let pattern else { return nil }
        guard let isFound = pattern.matches(path) else {
            return OperationError(
                .invalid, start + "takes too long to check against regular expression \(texts.pattern)")
        }
        if isFound {
            return OperationError(
                .invalid, start + "contains a forbidden substring from regular expression \(texts.pattern)")
        }
        return nil
    }

    /// The section of `/info`.
    var info: String {
        "\"name_check\":{\"forbidden_chars\":\(ByteCursor.quoted(texts.forbidden)),\"maximum_length\":\(longest),"
            + "\"forbidden_regexp\":\(ByteCursor.quoted(texts.pattern))}"
    }
}

extension ObjectName {
    /// As in a URL, but decoded.
    var path: [UInt8] {
        let slash = [UInt8(ascii: "/")]
        return Array("/v1/".utf8) + account + slash + container + slash + object
    }
}

/// A POSIX extended regular expression. Names come from anybody: back-references, which can take for ever, are refused, and so are repetitions of repetitions that
/// take all memory.
private final class Pattern: Sendable {
    private let compiled: RegularExpression
    private static let longest = 256
    /// The library writes out what is repeated a number of times.
    private static let longestWrittenOut = 1_000

    init?(_ text: String) {
        guard text.utf8.count <= Self.longest, !Self.hasBackReference(text),
            Self.writtenOut(text) <= Self.longestWrittenOut
        else { return nil }
        guard let expression = try? RegularExpression.posixExtended(text) else { return nil }
        compiled = expression
    }

    /// `nil` if matching was abandoned at its limit.
    func matches(_ bytes: [UInt8]) -> Bool? {
        var budget = RegularExpression.Budget()
        return try? compiled.isFound(in: bytes, budget: &budget)
    }

    /// How many characters and sets there are when everything is written out, at least as far as that is not too many.
    private static func writtenOut(_ text: String) -> Int {
        /// Of the groups that are open, the innermost last.
        var lengths = [0]
        /// Of what a number in braces would repeat.
        var last = 0
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "("): lengths.append(0)
            case UInt8(ascii: ")") where lengths.count > 1:
                last = lengths.removeLast()
                lengths[lengths.count - 1] += last
            case UInt8(ascii: "{"):
                let counts = rest.prefix { $0 != UInt8(ascii: "}") }.split(separator: UInt8(ascii: ","))
                let most = min(counts.compactMap(\.decimal).max() ?? 1, UInt64(longestWrittenOut) + 1)
                lengths[lengths.count - 1] += last * max(Int(most) - 1, 0)
                last *= max(Int(most), 1)
                rest = rest.drop { $0 != UInt8(ascii: "}") }.dropFirst()
            default:
                if byte == UInt8(ascii: "\\") { rest = rest.dropFirst() }
                if byte == UInt8(ascii: "[") {
                    // The first character of a set may be the bracket that would end it.
                    let set = rest.first == UInt8(ascii: "^") ? rest.dropFirst() : rest
                    rest = set.dropFirst().drop { $0 != UInt8(ascii: "]") }.dropFirst()
                }
                last = 1
                lengths[lengths.count - 1] += 1
            }
            guard last <= longestWrittenOut, lengths.allSatisfy({ $0 <= longestWrittenOut }) else { break }
        }
        return lengths.reduce(last, max)
    }

    private static func hasBackReference(_ text: String) -> Bool {
        var isEscaped = false
        for byte in text.utf8 {
            if isEscaped, ASCII.isDigit(byte) { return true }
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
        }
        return false
    }
}
