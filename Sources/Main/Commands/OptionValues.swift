import ArgumentParser
import Daemon
import Ring

/// Converts option values with units. A bare number keeps the option's own unit; the option checks its range.
enum OptionValues {
    @Sendable static func seconds(_ text: String) throws -> Double {
        guard let value = Double(text) ?? Quantities.seconds(text) else {
            throw ValidationError("expected seconds, or a duration such as \(Quantities.durationExamples)")
        }
        return value
    }

    @Sendable static func wholeSeconds(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.wholeSeconds(text).map({ Int($0) }) else {
            throw ValidationError("expected whole seconds, or a duration such as 90s, 15m, 1h30m or 7d")
        }
        return value
    }

    @Sendable static func wholeDays(_ text: String) throws -> Int {
        if let days = Int(text) { return days }
        guard Double(text) == nil, let seconds = Quantities.wholeSeconds(text), seconds % 86_400 == 0 else {
            throw ValidationError("expected whole days, or a duration such as 90d or 26w")
        }
        return Int(seconds / 86_400)
    }

    @Sendable static func size(_ text: String) throws -> Int64 {
        guard let value = Int64(text) ?? Quantities.bytes(text) else {
            throw ValidationError("expected a whole number, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }

    @Sendable static func wholeMebibytes(_ text: String) throws -> Int {
        guard let value = Int(text) ?? Quantities.bytes(text, bareUnit: 1 << 20).map({ Int($0 >> 20) }) else {
            throw ValidationError("expected MiB, or a size such as \(Quantities.sizeExamples)")
        }
        return value
    }
}

/// Quoting for the files and commands that are written for users.
enum Quoting {
    /// Returns `text` as one word of a POSIX shell, quoted only if it has to be.
    static func shell(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || "_-./:@%+=,".utf8.contains($0) }
        guard text.isEmpty || !isPlain else { return text }
        let escaped = text.utf8.flatMap { $0 == quote ? Array(#"'\''"#.utf8) : [$0] }
        return String(decoding: [quote] + escaped + [quote], as: UTF8.self)
    }

    /// The inverse of `shell`.
    static func unquoted(_ word: [UInt8]) -> [UInt8] {
        guard word.count >= 2, word.first == quote, word.last == quote else { return word }
        return Array(word.dropFirst().dropLast()).replacing(Array(#"'\''"#.utf8), with: [quote])
    }

    /// Returns `text` as a double-quoted YAML string, whose escapes include those of JSON.
    static func yaml(_ text: String) -> String { JSONValue.string(text).text }

    /// Returns `host:port` for a URL, with brackets around an IPv6 address.
    static func authority(_ host: String, _ port: Int) -> String {
        host.contains(":") && !host.hasPrefix("[") ? "[\(host.replacing("%", with: "%25"))]:\(port)" : "\(host):\(port)"
    }

    private static let quote = UInt8(ascii: "'")
}
