import Daemon
import Glibc
import LocalNode

/// A file descriptor that is closed with its last reference.
final class OpenFile: Sendable {
    let descriptor: Int32
    /// For error messages.
    let path: String

    /// Small enough to stay in the processor's cache between reading and using it.
    static let chunkSize: Int64 = 256 << 10

    init(_ name: String, in folder: OpenFile? = nil, flags: Int32, mode: mode_t = 0o666) throws {
        path = folder.map { ObjectKey($0.path).asFolder.description + name } ?? name
        // Without O_NONBLOCK, opening a named pipe would wait for its other end.
        descriptor = try FileError.check("open", path) {
            openat(folder?.descriptor ?? AT_FDCWD, name, flags | O_CLOEXEC | O_NONBLOCK, mode)
        }
    }

    deinit { close(descriptor) }

    func status() throws -> FileStatus {
        var facts = stat()
        try FileError.check("stat", path) { fstat(descriptor, &facts) }
        return FileStatus(facts)
    }

    /// Of a name in this directory, without following a link; `nil` if there is none.
    func status(of name: String) throws -> FileStatus? {
        var facts = stat()
        if fstatat(descriptor, name, &facts, AT_SYMLINK_NOFOLLOW) == 0 { return FileStatus(facts) }
        let code = errno
        guard code == ENOENT else { throw FileError(operation: "stat", path: path + "/" + name, code: code) }
        return nil
    }

    /// Writes a file, or the names in a directory, to disk.
    func flush() throws { try FileError.check("sync", path) { fsync(descriptor) == 0 || errno == EINVAL ? 0 : -1 } }

    /// False if another process holds the lock. A file system without locks grants it.
    func lock() -> Bool { flock(descriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK }

    func read(_ range: Range<Int64>) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            while count < range.count, let start = buffer.baseAddress {
                let added = try FileError.check("read", path) {
                    pread(descriptor, start + count, range.count - count, Int(range.lowerBound) + count)
                }
                guard added > 0 else { throw CommandError("the file became shorter while it was read") }
                count += added
            }
        }
    }

    func scan(_ range: Range<Int64>, visit: ([UInt8]) -> Void) throws {
        for index in 0..<range.pieceCount(of: Self.chunkSize) {
            visit(try read(range.piece(index, of: Self.chunkSize)))
        }
    }

    func write(_ bytes: [UInt8], at offset: Int64) throws { try bytes.withUnsafeBytes { try write($0, at: offset) } }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws {
        var done = 0
        while done < bytes.count, let start = bytes.baseAddress {
            done += try FileError.check("write", path) {
                pwrite(descriptor, start + done, bytes.count - done, Int(offset) + done)
            }
        }
    }

    func resize(to size: Int64) throws { try FileError.check("resize", path) { ftruncate(descriptor, Int(size)) } }
}

extension Range<Int64> {
    func pieceCount(of size: Int64) -> Int { Int((upperBound - lowerBound + size - 1) / size) }

    /// The last piece may be shorter.
    func piece(_ index: Int, of size: Int64) -> Range<Int64> {
        let start = lowerBound + Int64(index) * size
        return start..<Swift.min(start + size, upperBound)
    }
}
