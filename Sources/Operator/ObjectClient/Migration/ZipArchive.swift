import LocalNode
import Zlib

/// Reads the files of a small zip archive in memory. Source: PKWARE's APPNOTE.TXT, section 4.3.
struct ZipArchive {
    private let bytes: [UInt8]
    /// The offsets of the files' entries in the central directory, by their names.
    private var entries: [String: Int] = [:]

    private static let maxFileBytes = 256 << 20
    private static var damaged: any Error { CommandError("the zip archive is damaged") }

    init(_ bytes: [UInt8]) throws {
        self.bytes = bytes
        let candidates = stride(from: bytes.count - 22, through: max(bytes.count - 22 - 0xFFFF, 0), by: -1)
        guard let end = try candidates.first(where: { try number(at: $0, 4) == 0x0605_4B50 }) else {
            throw Self.damaged
        }
        var offset = try number(at: end + 16, 4)
        for _ in 0..<(try number(at: end + 10, 2)) {
            guard try number(at: offset, 4) == 0x0201_4B50 else { throw Self.damaged }
            let length = try number(at: offset + 28, 2)
            let name = try slice(at: offset + 46, length).text
            entries[name] = offset
            offset += try 46 + length + number(at: offset + 30, 2) + number(at: offset + 32, 2)
        }
    }

    /// `nil` if there is no such file.
    func file(_ name: String) throws -> [UInt8]? {
        guard let entry = entries[name] else { return nil }
        let size = try number(at: entry + 24, 4)
        guard size <= Self.maxFileBytes else { throw CommandError("\(name) is too large") }
        let header = try number(at: entry + 42, 4)
        let start = try header + 30 + number(at: header + 26, 2) + number(at: header + 28, 2)
        let stored = try slice(at: start, number(at: entry + 20, 4))
        let content = try number(at: entry + 10, 2) == 0 ? Array(stored) : Inflater.decompress(stored, .raw, size: size)
        guard let content, try ZlibFormat.crc32(content) == number(at: entry + 16, 4) else { throw Self.damaged }
        return content
    }

    private func slice(at offset: Int, _ length: Int) throws -> ArraySlice<UInt8> {
        guard offset + length <= bytes.count else { throw Self.damaged }
        return bytes[offset..<offset + length]
    }

    private func number(at offset: Int, _ length: Int) throws -> Int {
        try slice(at: offset, length).reversed().reduce(0) { $0 << 8 | Int($1) }
    }
}
