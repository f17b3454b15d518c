import Access
import Daemon
import Glibc
import LocalNode
import Tar

/// The container of a backup: a POSIX ustar archive of regular files, of which the last is `SHA256SUMS`.
///
/// See `Documentation/formats/backup.md`.
enum NodeArchive {
    private static let checksumFile = "SHA256SUMS"
    private static let chunkSize = 1 << 20
    private static let maxFiles = 10_000
    private static let maxChecksumFileSize = 2 << 20

    /// Writes the files with these relative names from `directory` to `output`.
    static func write(_ names: [String], from directory: String, to output: FileStream) throws {
        guard names.count < maxFiles else { throw CommandError("a backup holds fewer than \(maxFiles) files") }
        var checksums = ""
        for name in names {
            let input = try FileStream(reading: "\(directory)/\(name)")
            let size = try input.size
            try output.write(header(name, size: size))
            checksums += "\(try copy(size, from: input, to: output))  \(name)\n"
            try output.write(TarWriter.padding(after: size))
        }
        let list = Array(checksums.utf8)
        try output.write(header(checksumFile, size: list.count) + list + TarWriter.padding(after: list.count))
        try output.write(TarWriter.trailer)
    }

    /// Unpacks an archive into an empty directory and verifies every file. Returns their names.
    static func extract(from input: FileStream, to directory: String) throws -> [String] {
        var (names, checksums): ([String], String) = ([], "")
        while names.count < maxFiles {
            let (name, size) = try parse(try input.read(exactly: TarHeader.length))
            if name == checksumFile {
                guard size <= maxChecksumFileSize, try input.read(exactly: size).elementsEqual(checksums.utf8) else {
                    throw CommandError("the backup is corrupt: its checksums do not match")
                }
                _ = try input.read(exactly: TarWriter.padding(after: size).count + TarWriter.trailer.count)
                return names
            }
            try ClusterDirectory.makeDirectory(FileStream.parent(of: "\(directory)/\(name)"))
            let output = try FileStream(creating: "\(directory)/\(name)")
            checksums += "\(try copy(size, from: input, to: output))  \(name)\n"
            try output.sync()
            _ = try input.read(exactly: TarWriter.padding(after: size).count)
            names.append(name)
        }
        throw CommandError("the backup has too many files")
    }

    /// Whether a name can be archived, and stays inside the directory that it is unpacked into.
    static func isValid(name: String) -> Bool {
        name.utf8.count <= TarWriter.maxNameLength
            && name.utf8.allSatisfy { $0 >= 32 && $0 != 127 && $0 != UInt8(ascii: "\\") }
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

    private static func header(_ name: String, size: Int) throws -> [UInt8] {
        guard isValid(name: name) else { throw CommandError("\(name) cannot be backed up: rename it") }
        let now = Int(WallClock.system.seconds)
        guard let header = TarWriter.header(name: name, size: size, mode: 0o600, modified: now) else {
            throw CommandError("\(name) cannot be backed up: it is 8 GiB or larger")
        }
        return header
    }

    /// Refuses the other entries and extensions, which `TarReader` would skip or apply.
    private static func parse(_ block: [UInt8]) throws -> (name: String, size: Int) {
        guard let header = block.withUnsafeBytes({ try? TarHeader($0) }), header.isUstar, header.kind == .file,
            header.size <= TarWriter.maxFileSize, case let name = String(decoding: header.name, as: UTF8.self),
            isValid(name: name)
        else { throw CommandError("this is not a Ringfort backup, or it is corrupt") }
        return (name, Int(header.size))
    }
}
