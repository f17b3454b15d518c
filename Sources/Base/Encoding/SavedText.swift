/// Text as editors and shells save it, where `TextFile` does not apply: in a request's body, or in a file that may be
/// binary.
package enum SavedText {
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// Returns the text as UTF-8 without a byte order mark.
    ///
    /// UTF-16 is recognized by its byte order mark; Windows PowerShell writes it for `>`. Anything else, including
    /// malformed UTF-16, is returned unchanged for the caller's parser to refuse.
    package static func utf8(_ bytes: [UInt8]) -> [UInt8] {
        if bytes.starts(with: byteOrderMark) { return Array(bytes.dropFirst(byteOrderMark.count)) }
        let isLittleEndian = bytes.starts(with: [0xFF, 0xFE])
        guard isLittleEndian || bytes.starts(with: [0xFE, 0xFF]), bytes.count.isMultiple(of: 2) else { return bytes }
        let units = stride(from: 2, to: bytes.count, by: 2).map { index in
            let unit = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isLittleEndian ? unit.byteSwapped : unit
        }
        return String(validating: units, as: UTF16.self).map { Array($0.utf8) } ?? bytes
    }

    /// Returns the place of a byte offset as an editor shows it: `line 3, column 14`. LF, CRLF and CR end a line.
    package static func position(of offset: Int, in bytes: [UInt8]) -> String {
        var (line, column) = (1, 1)
        var previous: UInt8 = 0
        for byte in bytes.prefix(max(offset, 0)) {
            if byte == 13 || byte == 10 {
                if byte == 13 || previous != 13 { line += 1 }
                column = 1
            } else if byte & 0xC0 != 0x80 {
                column += 1
            }
            previous = byte
        }
        return "line \(line), column \(column)"
    }

    /// Returns a user's text in quotes for an error message: at most 100 bytes, with invisible characters escaped.
    package static func quoted(_ bytes: some Collection<UInt8>) -> String {
        var text = "\""
        for scalar in String(decoding: bytes.prefix(100), as: UTF8.self).unicodeScalars {
            let isInvisible = scalar.value < 32 || [0x7F, 0xA0, 0x200B, 0xFEFF].contains(scalar.value)
            text += isInvisible ? scalar.escaped(asASCII: true) : String(scalar)
        }
        return text + (bytes.count > 100 ? "...\"" : "\"")
    }
}
