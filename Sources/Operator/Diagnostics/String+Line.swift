extension String {
    /// Shortened, and without control characters: users choose some of the names in findings.
    package func line(maxBytes: Int) -> String {
        let bytes = utf8.prefix(maxBytes).map { $0 < 32 || $0 == 127 ? 32 : $0 }
        return String(decoding: bytes, as: UTF8.self) + (utf8.count > maxBytes ? "..." : "")
    }
}
