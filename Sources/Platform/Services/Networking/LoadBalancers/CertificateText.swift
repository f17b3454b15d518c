import Encoding

/// Makes PEM that OpenSSL reads of a secret as people save it. What it cannot make sense of stays, for OpenSSL to refuse.
enum CertificateText {
    /// Reads UTF-16 and byte order marks, any line ends and indentation, and files that `cat` has joined without a
    /// line break.
    ///
    /// - Parameter label: what the bytes are taken for if they are DER.
    static func pem(_ bytes: [UInt8], orDER label: String) -> String {
        let text = String(decoding: SavedText.utf8(bytes), as: UTF8.self)
        guard bytes.first != 0x30 || text.contains("-----BEGIN ") else {
            let base64 = ByteText.base64(bytes)
            let lines = stride(from: 0, to: base64.count, by: 64).map {
                String(decoding: base64[$0..<min($0 + 64, base64.count)], as: UTF8.self)
            }
            return "-----BEGIN \(label)-----\n\(lines.joined(separator: "\n"))\n-----END \(label)-----\n"
        }
        let lines = text.replacing("\u{FEFF}", with: "").split(
            omittingEmptySubsequences: false, whereSeparator: \.isNewline
        )
        .flatMap { line -> [Substring] in
            guard line.contains("-----END "), let next = line.firstRange(of: "-----BEGIN ") else { return [line] }
            return [line[..<next.lowerBound], line[next.lowerBound...]]
        }
        .map { String($0.trimmed) }
        // Only the headers of an encrypted key end with an empty line.
        let kept = lines.indices.filter { !lines[$0].isEmpty || $0 > 0 && lines[$0 - 1].hasPrefix("DEK-Info:") }
        return kept.map { lines[$0] + "\n" }.joined()
    }
}
