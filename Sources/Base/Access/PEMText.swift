/// Prepares certificate and key files (RFC 7468) for libssl, which skips damaged blocks or fails without saying where.
package enum PEMText {
    /// Why a file is not PEM. The description never repeats the content, which may be a private key.
    package struct Malformed: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    private static let dashes = "-----"

    /// Returns the file's PEM blocks with LF line endings, and without byte order marks, indentation or blank lines.
    package static func normalized(_ file: [UInt8]) throws(Malformed) -> [UInt8] {
        // DER begins with a sequence tag and a long-form length.
        guard !file.starts(with: [0x30, 0x82]), !file.starts(with: [0x30, 0x81]) else {
            throw Malformed(description: "the file is binary (DER or PKCS #12); convert it to PEM")
        }
        let lines = String(decoding: SavedText.utf8(file), as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(trimmed)
        var output = ""
        var block: (label: Substring, line: Int)?
        for (number, line) in zip(1..., lines) where !line.isEmpty {
            func malformed(_ reason: String) -> Malformed { Malformed(description: "line \(number): \(reason)") }
            if line.contains("-----END "), line.contains("-----BEGIN ") {
                throw malformed("END and BEGIN are on one line; each needs a line of its own")
            }
            guard let open = block else {
                if let label = label(of: line, after: "-----BEGIN ") {
                    block = (label, number)
                    output += line + "\n"
                } else if line.first != "#", line.contains("-BEGIN ") || line.contains("-END ") {
                    throw malformed("expected a line such as -----BEGIN CERTIFICATE-----")
                }
                continue
            }
            if label(of: line, after: "-----END ") == open.label {
                block = nil
            } else if line.hasPrefix("Proc-Type:") {
                throw malformed("the key is encrypted, and a password is needed for it")
            } else if !line.utf8.allSatisfy(isBase64) {
                throw malformed("expected base64 or the END line of the block that begins on line \(open.line)")
            }
            output += line + "\n"
        }
        if let block { throw Malformed(description: "line \(block.line): the block has no END line") }
        return Array(output.utf8)
    }

    private static func label(of line: Substring, after start: String) -> Substring? {
        guard line.hasPrefix(start), line.hasSuffix(dashes) else { return nil }
        return line.dropFirst(start.count).dropLast(dashes.count)
    }

    private static func isBase64(_ byte: UInt8) -> Bool {
        byte &- 48 < 10 || (byte | 32) &- 97 < 26 || "+/= \t".utf8.contains(byte)
    }

    /// A file that was joined with `cat` can have a byte order mark at the start of any line.
    private static func trimmed(_ line: Substring) -> Substring {
        line.trimming { $0.isWhitespace || $0 == "\u{FEFF}" }
    }
}
