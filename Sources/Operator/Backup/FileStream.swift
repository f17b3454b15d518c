import Daemon
import Glibc
import LocalNode

/// An open file or pipe that is read or written from start to end.
package final class FileStream {
    let descriptor: Int32
    private let path: String

    /// Opens a file for reading; `-` is standard input.
    package init(reading path: String) throws {
        self.path = path == "-" ? "standard input" : path
        descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
    }

    /// Creates a new file that only its owner can read; `-` is standard output.
    package init(creating path: String) throws {
        self.path = path == "-" ? "standard output" : path
        descriptor = path == "-" ? dup(STDOUT_FILENO) : open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileError(operation: "create", path: path, code: errno) }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    var size: Int {
        get throws {
            var facts = stat()
            _ = try check("stat") { Int(fstat(descriptor, &facts)) }
            return facts.st_size
        }
    }

    /// Throws if the file ends first.
    func read(exactly count: Int) throws -> [UInt8] {
        var (bytes, filled) = ([UInt8](repeating: 0, count: count), 0)
        while filled < count {
            let read = try check("read") {
                bytes[filled...].withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress, $0.count) }
            }
            guard read > 0 else { throw CommandError("\(path) is truncated, or is not a Ringfort backup") }
            filled += read
        }
        return bytes
    }

    func write(_ bytes: [UInt8]) throws {
        var written = 0
        while written < bytes.count {
            written += try check("write") {
                bytes[written...].withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            }
        }
    }

    func sync() throws { _ = try check("sync") { Int(fsync(descriptor)) } }

    static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    private func check(_ operation: String, _ call: () -> Int) throws -> Int {
        while true {
            let result = call()
            if result >= 0 { return result }
            guard errno == EINTR else { throw FileError(operation: operation, path: path, code: errno) }
        }
    }
}

/// A private working directory inside a data directory. Its lock lets one backup or restore run at a time.
struct StagingDirectory {
    let directory: ClusterDirectory

    private static let maxDepth = 64

    /// Runs `body` with an empty directory, which is removed afterwards. So is one that a crash left behind.
    static func with<Result>(in data: ClusterDirectory, _ body: (StagingDirectory) throws -> Result) throws -> Result {
        let (root, path) = (data.file(".backup"), data.file(".backup/files"))
        try ClusterDirectory.makeDirectory(root)
        let lock: DirectoryLock
        do { lock = try DirectoryLock(directory: root) } catch {
            throw CommandError("another backup or restore may be running: \(error)")
        }
        defer { withExtendedLifetime(lock) { remove(path) } }
        remove(path)
        try ClusterDirectory.makeDirectory(path)
        return try body(StagingDirectory(directory: ClusterDirectory(path)))
    }

    /// The path for a new file with this relative name, whose directory is created.
    func prepare(_ name: String) throws -> String {
        try ClusterDirectory.makeDirectory(FileStream.parent(of: directory.file(name)))
        return directory.file(name)
    }

    /// Symbolic links are removed, not followed.
    private static func remove(_ path: String, depth: Int = 0) {
        guard unlink(path) != 0, errno == EISDIR, depth < maxDepth else { return }
        for name in ClusterDirectory.entries(of: path) { remove("\(path)/\(name)", depth: depth + 1) }
        rmdir(path)
    }
}
