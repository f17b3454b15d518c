internal import Daemon
internal import Glibc

/// A path on a drive. It holds bytes, because the name of a key need not survive a `String`.
struct FilePath: Sendable, CustomStringConvertible {
    enum Kind { case directory, linkToDirectory, other }

    private let bytes: [UInt8]

    static let slash = UInt8(ascii: "/")

    init(_ text: String) { bytes = Array(text.utf8) }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    static func / (path: FilePath, name: some Collection<UInt8>) -> FilePath {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(path.bytes.count + name.count + 1)
        bytes += path.bytes
        bytes.append(slash)
        bytes += name
        return FilePath(bytes: bytes)
    }

    static func / (path: FilePath, name: String) -> FilePath { path / name.utf8 }

    var description: String { bytes.text }

    /// `nil` if there is no such file. It follows links.
    var status: stat? {
        var status = stat()
        return withCString { stat($0, &status) } == 0 ? status : nil
    }

    var isFile: Bool { status.map { $0.st_mode & S_IFMT == S_IFREG } ?? false }

    func withCString<Value>(_ body: (UnsafePointer<CChar>) -> Value) -> Value {
        (bytes + [0]).withUnsafeBytes { body($0.baseAddress!.assumingMemoryBound(to: CChar.self)) }
    }

    /// Visits a directory's entries in no order. One that does not exist is empty.
    func forEachEntry(_ visit: (_ name: [UInt8], Kind) -> Void) throws(FileError) {
        let (opened, code) = withCString { (opendir($0), errno) }
        guard let directory = opened else {
            if Self.meansAbsent(code) { return }
            throw FileError(operation: "open", path: description, code: code)
        }
        defer { closedir(directory) }
        let nameOffset = MemoryLayout<dirent>.offset(of: \.d_name) ?? 0
        while true {
            errno = 0
            guard let entry = readdir(directory) else { break }
            let start = (UnsafeRawPointer(entry) + nameOffset).assumingMemoryBound(to: CChar.self)
            guard strcmp(start, ".") != 0, strcmp(start, "..") != 0 else { continue }
            var type = Int(entry.pointee.d_type)
            if type == DT_UNKNOWN {
                var status = stat()
                guard fstatat(dirfd(directory), start, &status, AT_SYMLINK_NOFOLLOW) == 0 else { break }
                type = Int(status.st_mode & S_IFMT) >> 12
            }
            let name = Array(UnsafeRawBufferPointer(start: start, count: strlen(start)))
            let isLink = type == DT_LNK && (self / name).status.map { $0.st_mode & S_IFMT } == S_IFDIR
            visit(name, type == DT_DIR ? .directory : isLink ? .linkToDirectory : .other)
        }
        let failure = errno
        guard failure == 0 else { throw FileError(operation: "list", path: description, code: failure) }
    }

    /// The whole file; `nil` if there is none.
    func read(limit: Int) throws(FileError) -> [UInt8]? {
        guard let file = try ReadOnlyFile(self) else { return nil }
        guard file.size <= limit else { throw FileError(operation: "read", path: description, code: EFBIG) }
        let content = [UInt8](unsafeUninitializedCapacity: file.size) { buffer, count in
            let bytes = UnsafeMutableRawBufferPointer(start: buffer.baseAddress, count: file.size)
            count = file.fill(bytes, from: 0) ? file.size : 0
        }
        guard content.count == file.size else { throw FileError(operation: "read", path: description, code: EIO) }
        return content
    }

    static func meansAbsent(_ code: Int32) -> Bool { code == ENOENT || code == ENOTDIR }
}

/// An open regular file.
final class ReadOnlyFile {
    let size: Int
    private let descriptor: Int32

    /// `nil` if there is no such file, or it is a directory.
    init?(_ path: FilePath) throws(FileError) {
        // Without O_NONBLOCK, opening a FIFO would wait for ever.
        let (descriptor, code) = path.withCString { (open($0, O_RDONLY | O_CLOEXEC | O_NONBLOCK), errno) }
        guard descriptor >= 0 else {
            if FilePath.meansAbsent(code) { return nil }
            throw FileError(operation: "open", path: path.description, code: code)
        }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            close(descriptor)
            if status.st_mode & S_IFMT == S_IFDIR { return nil }
            throw FileError(operation: "read", path: path.description, code: EINVAL)
        }
        self.descriptor = descriptor
        size = status.st_size
    }

    deinit { close(descriptor) }

    /// Returns whether all of the buffer was read.
    func fill(_ buffer: UnsafeMutableRawBufferPointer, from offset: Int) -> Bool {
        var filled = 0
        while let start = buffer.baseAddress, filled < buffer.count {
            let count = pread(descriptor, start + filled, buffer.count - filled, offset + filled)
            guard count > 0 || count < 0 && errno == EINTR else { return false }
            filled += max(count, 0)
        }
        return true
    }
}
