import Glibc
import Synchronization

/// Small files (keys, users, rings, device facts) that are replaced as a whole: a reader sees the old or the new bytes, also after
/// power loss.
package enum AtomicFile {
    private static let sequence = Atomic<UInt64>(0)

    /// Writes `bytes` to a new file beside `path`, syncs it, renames it over `path` and syncs the directory.
    ///
    /// On an error `path` is untouched. Use mode `0o600` for whatever holds a secret.
    ///
    /// - Parameter usesReserve: whether it may draw on the directory's `SpaceReserve` if the disk is full.
    package static func write(
        _ bytes: some Collection<UInt8>, to path: String, mode: UInt32 = 0o644, usesReserve: Bool = false
    ) throws(FileError) {
        let number = sequence.add(1, ordering: .relaxed).newValue
        let draft = "\(path).\(getpid())-\(number).new"
        do throws(FileError) {
            do throws(FileError) { try writeDraft(Array(bytes), draft: draft, mode: mode) } catch {
                guard usesReserve, error.isLackOfSpace else { throw error }
                try writeSpare(Array(bytes), draft: draft, mode: mode, after: error)
            }
            try FileError.check("rename", path) { rename(draft, path) }
        } catch {
            unlink(draft)
            throw error
        }
        try syncName(path)
    }

    /// Makes a file's new name durable. Some FUSE file systems, such as mergerfs, ignore the sync of a directory. The
    /// sync of the file records its name there.
    package static func syncName(_ path: String) throws(FileError) {
        try syncDirectory(parent(of: path))
        // Another process may have removed it since.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        try FileError.check("sync", path) { fsync(descriptor) }
    }

    /// As `write`, unless the file has these bytes and this mode already. Then it needs no space.
    package static func update(
        _ bytes: some Collection<UInt8>, at path: String, mode: UInt32 = 0o644, usesReserve: Bool = true
    ) throws(FileError) {
        var facts = stat()
        let hasMode = stat(path, &facts) == 0 && facts.st_mode & 0o7777 == mode
        if hasMode, (try? read(path, limit: bytes.count))?.elementsEqual(bytes) == true { return }
        try write(bytes, to: path, mode: mode, usesReserve: usesReserve)
    }

    /// The last resort on a full disk: writes over a JSON file, within the first page that it occupies already.
    ///
    /// - Returns: whether that was possible.
    package static func overwrite(json: [UInt8], at path: String) -> Bool {
        let descriptor = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, max(json.count, facts.st_size) <= min(facts.st_blocks * 512, 4096) else {
            return false
        }
        let bytes = json + repeatElement(UInt8(ascii: " "), count: max(0, facts.st_size - json.count))
        return pwrite(descriptor, bytes, bytes.count, 0) == bytes.count && fsync(descriptor) == 0
    }

    /// The whole file, or nil when there is none. A file of more than `limit` bytes is an error (`EFBIG`), not a large allocation.
    package static func read(_ path: String, limit: Int) throws(FileError) -> [UInt8]? {
        let descriptor: Int32
        do throws(FileError) {
            descriptor = try FileError.check("open", path) { open(path, O_RDONLY | O_CLOEXEC) }
        } catch {
            if error.code == ENOENT { return nil }
            throw error
        }
        defer { close(descriptor) }
        var facts = stat()
        try FileError.check("stat", path) { fstat(descriptor, &facts) }
        guard facts.st_size <= limit else { throw FileError(operation: "read", path: path, code: EFBIG) }
        // One byte more than allowed shows a file that grew meanwhile; files of /proc say that they are empty.
        let most = min(limit, 1 << 40) + 1
        var bytes = [UInt8](repeating: 0, count: min(most, max(Int(facts.st_size) + 1, 4096)))
        var filled = 0
        while filled < bytes.count {
            let count = try FileError.check("read", path) {
                bytes.withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress! + filled, $0.count - filled) }
            }
            if count == 0 { break }
            filled += count
            if filled == bytes.count { bytes += repeatElement(0, count: min(filled, most - filled)) }
        }
        guard filled <= limit else { throw FileError(operation: "read", path: path, code: EFBIG) }
        bytes.removeLast(bytes.count - filled)
        return bytes
    }

    /// Makes the names in a directory durable.
    package static func syncDirectory(_ path: String) throws(FileError) {
        let descriptor = try FileError.check("open", path) { open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        defer { close(descriptor) }
        try FileError.check("sync", path) { fsync(descriptor) }
    }

    /// Writes the draft into a spare file of the reserve. Throws `failure` if there is none.
    static func writeSpare(_ bytes: [UInt8], draft: String, mode: UInt32, after failure: FileError) throws(FileError) {
        guard SpaceReserve(in: parent(of: draft)).take(as: draft, bytes: bytes.count) else { throw failure }
        try writeDraft(bytes, draft: draft, mode: mode, isSpare: true)
    }

    private static func writeDraft(_ bytes: [UInt8], draft: String, mode: UInt32, isSpare: Bool = false) throws(FileError) {
        let flags = O_WRONLY | O_CLOEXEC | (isSpare ? O_NOFOLLOW : O_CREAT | O_EXCL)
        let descriptor = try FileError.check("create", draft) { open(draft, flags, mode) }
        defer { close(descriptor) }
        // The mode asked for holds whatever the umask of the caller is.
        try FileError.check("chmod", draft) { fchmod(descriptor, mode) }
        var written = 0
        while written < bytes.count {
            written += try FileError.check("write", draft) {
                bytes.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress! + written, $0.count - written) }
            }
        }
        if isSpare { try FileError.check("truncate", draft) { ftruncate(descriptor, bytes.count) } }
        try FileError.check("sync", draft) { fsync(descriptor) }
    }

    private static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
}
