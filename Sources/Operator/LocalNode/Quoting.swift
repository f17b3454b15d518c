import JSON

/// Quoting for the files and commands that are written for users.
package enum Quoting {
    /// Returns `text` as one word of a POSIX shell, quoted only if it has to be.
    package static func shell(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || "_-./:@%+=,".utf8.contains($0) }
        guard text.isEmpty || !isPlain else { return text }
        let escaped = text.utf8.flatMap { $0 == quote ? Array(#"'\''"#.utf8) : [$0] }
        return String(decoding: [quote] + escaped + [quote], as: UTF8.self)
    }

    /// The inverse of `shell`.
    package static func unquoted(_ word: [UInt8]) -> [UInt8] {
        guard word.count >= 2, word.first == quote, word.last == quote else { return word }
        return Array(word.dropFirst().dropLast()).replacing(Array(#"'\''"#.utf8), with: [quote])
    }

    /// Returns `text` as a double-quoted YAML string, whose escapes include those of JSON.
    package static func yaml(_ text: String) -> String { JSONValue.string(text).text }

    /// Returns `host:port` for a URL, with brackets around an IPv6 address.
    package static func authority(_ host: String, _ port: Int) -> String {
        host.contains(":") && !host.hasPrefix("[") ? "[\(host.replacing("%", with: "%25"))]:\(port)" : "\(host):\(port)"
    }

    private static let quote = UInt8(ascii: "'")
}
