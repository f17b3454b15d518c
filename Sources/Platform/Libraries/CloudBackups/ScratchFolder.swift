import Daemon
import Glibc

/// A directory for copies of the databases. One process uses it at a time, and empties it before and after.
package struct ScratchFolder {
    private let path: String

    /// Waits for any other user of the directory.
    package static func use<Result>(_ path: String, _ body: (ScratchFolder) throws -> Result) throws -> Result {
        mkdir(path, 0o700)
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        defer { close(descriptor) }
        while flock(descriptor, LOCK_EX) != 0 {
            guard errno == EINTR else { throw FileError(operation: "lock", path: path, code: errno) }
        }
        let folder = ScratchFolder(path: path)
        folder.empty()
        defer { folder.empty() }
        return try body(folder)
    }

    /// An empty directory in it.
    package func part(_ name: String) throws -> String {
        let part = "\(path)/\(name)"
        Self.remove(part)
        guard mkdir(part, 0o700) == 0 else { throw FileError(operation: "create", path: part, code: errno) }
        return part
    }

    private func empty() {
        for name in (try? DirectoryListing.names(in: path)) ?? [] { Self.remove("\(path)/\(name)") }
    }

    private static func remove(_ part: String) {
        for name in (try? DirectoryListing.names(in: part)) ?? [] { unlink("\(part)/\(name)") }
        rmdir(part)
    }

    static func read(_ path: String, inPiecesOf size: Int, _ body: ([UInt8]) throws -> Void) throws {
        guard let file = fopen(path, "re") else { throw FileError(operation: "open", path: path, code: errno) }
        defer { fclose(file) }
        var piece = [UInt8](repeating: 0, count: size)
        while case let count = Int(fread(&piece, 1, size, file)), count > 0 { try body(Array(piece[..<count])) }
        guard ferror(file) == 0 else { throw FileError(operation: "read", path: path, code: errno) }
    }

    static func write(_ path: String, pieces: Int, _ piece: (Int) throws -> [UInt8]) throws {
        guard let file = fopen(path, "we") else { throw FileError(operation: "create", path: path, code: errno) }
        defer { fclose(file) }
        for number in 0..<pieces {
            let bytes = try piece(number)
            guard fwrite(bytes, 1, bytes.count, file) == bytes.count, fflush(file) == 0 else {
                throw FileError(operation: "write", path: path, code: errno)
            }
        }
    }
}
