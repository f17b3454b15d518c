import Daemon
import Glibc
import Testing
import TextFiles

struct TextFileTests {
    private static let text = "key = é😀\r\n"
    private static let marked = "\u{FEFF}" + text
    private static let littleEndian = marked.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
    private static let bigEndian = marked.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] }

    private func read(file bytes: [UInt8], limit: Int = 100) throws -> String? {
        let path = "/tmp/ringfort-text-\(UInt64.random(in: .min ... .max))"
        try AtomicFile.write(bytes, to: path, mode: 0o600)
        defer { unlink(path) }
        return try TextFile.read(path, limit: limit)
    }

    private func read(pipe bytes: [UInt8]) throws -> String? {
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        defer { close(ends[0]) }
        try #require(write(ends[1], bytes, bytes.count) == bytes.count)
        close(ends[1])
        return try TextFile.read("/dev/fd/\(ends[0])", limit: 100)
    }

    @Test(arguments: [Array(text.utf8), Array(marked.utf8), littleEndian, bigEndian])
    func filesAreReadAsEditorsSaveThem(bytes: [UInt8]) throws { #expect(try read(file: bytes) == Self.text) }

    /// Latin-1, UTF-16 without a byte order mark, and half a surrogate pair.
    @Test(arguments: [[0x61, 0xE9, 0x0A], [0x61, 0, 0x62, 0], [0xFF, 0xFE, 0, 0xD8, 0x41, 0]] as [[UInt8]])
    func otherBytesAreRefused(bytes: [UInt8]) { #expect(throws: TextFile.NotText.self) { try read(file: bytes) } }

    @Test func pipesCarryUTF8() throws {
        #expect(try read(pipe: Array(Self.marked.utf8)) == Self.text)
        #expect(throws: TextFile.NotText.self) { try read(pipe: Self.littleEndian) }
    }

    @Test func missingEmptyAndLongFilesDiffer() throws {
        #expect(try TextFile.read("/missing", limit: 1) == nil)
        #expect(try read(file: []) == "")
        let error = #expect(throws: FileError.self) { try read(file: [65, 65], limit: 1) }
        #expect(error?.code == EFBIG)
    }
}
