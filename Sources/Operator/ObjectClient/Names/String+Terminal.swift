extension String {
    /// With control characters, line separators and direction overrides written as `\u{1b}`.
    package var escapedForTerminal: String {
        guard utf8.contains(where: { $0 < 32 || $0 > 126 }) else { return self }
        var escaped = ""
        for scalar in unicodeScalars {
            switch scalar.value {
            case ..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069:
                escaped += "\\u{\(String(scalar.value, radix: 16))}"
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }
}
