/// The parts of a POSIX ustar archive: for each regular file a header, its content and padding, and then the trailer.
package enum TarWriter {
    /// In bytes.
    package static let maxNameLength = 100
    /// One byte less than 8 GiB.
    package static let maxFileSize = 0o77_777_777_777
    package static let trailer = [UInt8](repeating: 0, count: 2 * TarHeader.length)

    /// The header of a file that root owns, or `nil` if the name or size does not fit. The time is seconds since 1970.
    package static func header(name: String, size: Int, mode: UInt16, modified: Int) -> [UInt8]? {
        guard name.utf8.count <= maxNameLength, (0...maxFileSize).contains(size) else { return nil }
        var block = [UInt8](repeating: 0, count: TarHeader.length)
        func put(_ text: String, at offset: Int) {
            block.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
        }
        put(name, at: 0)
        for (offset, value) in [(100, Int(mode)), (108, 0), (116, 0)] { put(octal(value, digits: 7), at: offset) }
        put(octal(size, digits: 11), at: 124)
        put(octal(max(0, modified), digits: 11), at: 136)
        put("0", at: 156)
        put("ustar\u{0}00", at: 257)
        let checksum = block.withUnsafeBytes(TarHeader.checksum)
        put(octal(Int(checksum), digits: 6) + "\u{0} ", at: 148)
        return block
    }

    /// What follows the content of a file.
    package static func padding(after size: Int) -> [UInt8] {
        [UInt8](repeating: 0, count: Int(TarHeader.padding(after: Int64(size))))
    }

    private static func octal(_ value: Int, digits: Int) -> String {
        String((String(repeating: "0", count: digits) + String(value, radix: 8)).suffix(digits))
    }
}
