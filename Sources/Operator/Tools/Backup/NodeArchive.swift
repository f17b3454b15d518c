import Access
import Daemon
import Glibc
import LocalNode

/// The container of a backup: a POSIX ustar archive of regular files, of which the last is `SHA256SUMS`.
///
/// See `Documentation/formats/backup.md`.
enum NodeArchive {
    private static let checksumFile = "SHA256SUMS"
    private static let blockSize = 512
    private static let chunkSize = 1 << 20
    private static let maxFiles = 10_000
    private static let maxChecksumFileSize = 2 << 20
    /// The limits of a ustar header's fields.
    private static let (maxNameLength, maxFileSize) = (100, 0o77_777_777_777)

    /// Writes the files with these relative names from `directory` to `output`.
    static func write(_ names: [String], from directory: String, to output: FileStream) throws {
        guard names.count < maxFiles else { throw CommandError("a backup holds fewer than \(maxFiles) files") }
        var checksums = ""
        for name in names {
            let input = try FileStream(reading: "\(directory)/\(name)")
            let size = try input.size
            try output.write(header(name, size: size))
            checksums += "\(try copy(size, from: input, to: output))  \(name)\n"
            try output.write(padding(after: size))
        }
        let list = Array(checksums.utf8)
        try output.write(header(checksumFile, size: list.count) + list + padding(after: list.count))
        try output.write([UInt8](repeating: 0, count: 2 * blockSize))
    }

    /// Unpacks an archive into an empty directory and verifies every file. Returns their names.
    static func extract(from input: FileStream, to directory: String) throws -> [String] {
        var (names, checksums): ([String], String) = ([], "")
        while names.count < maxFiles {
            let (name, size) = try parse(try input.read(exactly: blockSize))
            if name == checksumFile {
                guard size <= maxChecksumFileSize, try input.read(exactly: size).elementsEqual(checksums.utf8) else {
                    throw CommandError("the backup is corrupt: its checksums do not match")
                }
                _ = try input.read(exactly: padding(after: size).count + 2 * blockSize)
                return names
            }
            try ClusterDirectory.makeDirectory(FileStream.parent(of: "\(directory)/\(name)"))
            let output = try FileStream(creating: "\(directory)/\(name)")
            checksums += "\(try copy(size, from: input, to: output))  \(name)\n"
            try output.sync()
            _ = try input.read(exactly: padding(after: size).count)
            names.append(name)
        }
        throw CommandError("the backup has too many files")
    }

    /// Whether a name can be archived, and stays inside the directory that it is unpacked into.
    static func isValid(name: String) -> Bool {
        name.utf8.count <= maxNameLength && name.utf8.allSatisfy { $0 >= 32 && $0 != 127 && $0 != UInt8(ascii: "\\") }
            && name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).allSatisfy { part in
                !part.allSatisfy { $0 == UInt8(ascii: ".") }
            }
    }

    /// Copies `size` bytes and returns their SHA-256.
    private static func copy(_ size: Int, from input: FileStream, to output: FileStream) throws -> String {
        var digest = StreamingSHA256()
        for offset in stride(from: 0, to: size, by: chunkSize) {
            let chunk = try input.read(exactly: min(chunkSize, size - offset))
            digest.update(chunk)
            try output.write(chunk)
        }
        return digest.hex
    }

    private static func padding(after size: Int) -> [UInt8] {
        [UInt8](repeating: 0, count: (blockSize - size % blockSize) % blockSize)
    }

    private static func header(_ name: String, size: Int) throws -> [UInt8] {
        guard isValid(name: name) else { throw CommandError("\(name) cannot be backed up: rename it") }
        guard size <= maxFileSize else { throw CommandError("\(name) cannot be backed up: it is 8 GiB or larger") }
        var block = [UInt8](repeating: 0, count: blockSize)
        func put(_ text: String, at offset: Int) {
            block.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
        }
        func octal(_ value: Int, digits: Int) -> String {
            String((String(repeating: "0", count: digits) + String(value, radix: 8)).suffix(digits))
        }
        put(name, at: 0)
        for (offset, value) in [(100, 0o600), (108, 0), (116, 0)] { put(octal(value, digits: 7), at: offset) }
        put(octal(size, digits: 11), at: 124)
        put(octal(Int(WallClock.system.seconds), digits: 11), at: 136)
        put("0", at: 156)
        put("ustar\u{0}00", at: 257)
        put(octal(checksum(of: block), digits: 6) + "\u{0} ", at: 148)
        return block
    }

    private static func parse(_ block: [UInt8]) throws -> (name: String, size: Int) {
        func field(_ range: Range<Int>) -> String { String(decoding: block[range].prefix { $0 != 0 }, as: UTF8.self) }
        guard field(257..<263) == "ustar", field(156..<157) == "0",
            Int(field(148..<154), radix: 8) == checksum(of: block),
            let size = Int(field(124..<136), radix: 8), size >= 0, isValid(name: field(0..<100))
        else { throw CommandError("this is not a Ringfort backup, or it is corrupt") }
        return (field(0..<100), size)
    }

    /// The sum of a header's bytes, with spaces in place of the checksum.
    private static func checksum(of block: [UInt8]) -> Int {
        block.indices.reduce(0) { $0 + ((148..<156).contains($1) ? 32 : Int(block[$1])) }
    }
}
