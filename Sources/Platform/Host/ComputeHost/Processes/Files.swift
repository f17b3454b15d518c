import Daemon
import Glibc

/// The file operations of a compute host.
enum Files {
    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    static func hasContents(_ path: String) -> Bool { (try? read(path, from: 0, count: 1))?.isEmpty == false }

    /// Creates a directory if it is missing, and sets its mode whatever the umask is.
    static func makeDirectory(_ path: String, mode: mode_t) throws {
        if mkdir(path, mode) != 0, errno != EEXIST { throw FileError(operation: "create", path: path, code: errno) }
        try FileError.check("chmod", path) { chmod(path, mode) }
    }

    /// Removes a file or a whole directory, if it exists. Follows no symbolic link.
    static func remove(_ path: String) throws {
        guard unlink(path) != 0, errno != ENOENT else { return }
        for name in try DirectoryListing.names(in: path) { try remove("\(path)/\(name)") }
        try FileError.check("remove", path) { rmdir(path) }
    }

    static func text(_ path: String) -> String {
        String(decoding: (try? read(path, from: 0, count: 1 << 20)) ?? [], as: UTF8.self)
    }

    /// Up to `count` bytes. A negative offset counts from the end.
    static func read(_ path: String, from offset: Int, count: Int) throws -> [UInt8] {
        let file = try FileError.check("open", path) { open(path, O_RDONLY | O_CLOEXEC) }
        defer { close(file) }
        let start = offset >= 0 ? offset : max(0, lseek(file, 0, SEEK_END) + offset)
        return try [UInt8](unsafeUninitializedCapacity: count) { bytes, filled in
            let address = bytes.baseAddress
            filled = try FileError.check("read", path) { pread(file, address, count, start) }
        }
    }

    /// Writes a part of a file that only its owner may read. Offset 0 empties the file first.
    static func write(_ bytes: UnsafeRawBufferPointer, to path: String, at offset: Int) throws {
        let flags = O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | (offset == 0 ? O_TRUNC : 0)
        let file = try FileError.check("open", path) { open(path, flags, 0o600) }
        defer { close(file) }
        var done = 0
        while let address = bytes.baseAddress, done < bytes.count {
            done += try FileError.check("write", path) {
                pwrite(file, address + done, bytes.count - done, offset + done)
            }
        }
    }

    /// Gives a finished file its name, so that after a crash it is whole or missing.
    static func publish(_ draft: String, as path: String) throws {
        let file = try FileError.check("open", draft) { open(draft, O_RDONLY | O_CLOEXEC) }
        defer { close(file) }
        try FileError.check("sync", draft) { fdatasync(file) }
        try FileError.check("rename", path) { rename(draft, path) }
    }
}

/// An open directory. It gives the sockets in it paths that fit the limit of 107 bytes, however deep it is.
final class SocketDirectory: Sendable {
    private let descriptor: Int32

    init(_ path: String) throws {
        descriptor = try FileError.check("open", path) { open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
    }

    deinit { close(descriptor) }

    /// Valid in this process, while this value lives.
    func path(of name: String) -> String { "/proc/self/fd/\(descriptor)/\(name)" }
}
