import Daemon
import Glibc
import Synchronization

/// Backups in a mounted folder, as files with the names that objects have in a bucket.
///
/// A file in the folder holds a random id. It tells the folder from an empty mount point and from another disk.
final class FolderRepository: BackupRepository {
    private let folder: MountedFolder
    private let id: String
    private let syncDirectory: @Sendable (String) throws -> Void
    /// Keeps other threads out of a new directory until it is durable.
    private let directories = Mutex(())

    private static let idFile = "ringfort-folder"
    private static let maxFileBytes = 16 << 20
    private static let listingTimeout = Duration.seconds(600)
    /// What a call may take beyond the usual timeout, since several packs share a slow disk.
    private static let timePerMebibyte = Duration.seconds(3)
    private static let draftPrefix = ".draft-"
    /// No write that is older is still under way.
    private static let maxDraftSeconds = 86_400

    init(
        folder: MountedFolder, id: String,
        syncDirectory: @escaping @Sendable (String) throws -> Void = { try AtomicFile.syncDirectory($0) }
    ) {
        self.folder = folder
        self.id = id
        self.syncDirectory = syncDirectory
    }

    /// Reads a folder's id, or gives it one.
    static func identify(_ path: String, mayWrite: Bool) throws -> String {
        try MountedFolder(path: path).run {
            if let id = try storedID(in: path) { return id }
            guard mayWrite else { throw BackupError.refused("\(path) has no file \(idFile). Is it mounted?") }
            let id = "folder-" + String(UInt64.random(in: .min ... .max), radix: 16)
            try FolderRepository(folder: MountedFolder(path: path), id: id).write([Array("\(id)\n".utf8)], to: idFile)
            return id
        }
    }

    var takesPacks: Bool { true }

    func get(_ name: String) throws -> [UInt8]? {
        try read(name, from: folder) { try AtomicFile.read($0, limit: Self.maxFileBytes) }
    }

    func get(_ name: String, range: Range<Int>, until cancellation: Cancellation, decode: ([UInt8]) throws -> [UInt8])
        throws -> [UInt8]?
    {
        try read(name, from: folder(moving: range.count)) { try Self.read(range, of: $0) }.map(decode)
    }

    private func read(
        _ name: String, from folder: MountedFolder, _ attempt: @escaping @Sendable (_ path: String) throws -> [UInt8]?
    ) throws -> [UInt8]? {
        let path = try path(of: name)
        return try whileMounted(folder) {
            do { return try attempt(path) } catch let error as FileError where error.code != EACCES {
                // A soft NFS mount reports a timeout as it does a bad sector. This call is not served from a cache.
                sleep(1)
                var facts = statvfs()
                try FileError.check("stat", path) { statvfs(folder.path, &facts) }
            }
            do { return try attempt(path) } catch let error as FileError
                where [EIO, EFBIG, EBADMSG].contains(error.code)
            {
                throw BackupError.damaged("The file \(name) of the backup is unreadable.")
            }
        }
    }

    private func folder(moving bytes: Int) -> MountedFolder {
        MountedFolder(path: folder.path, timeout: folder.timeout + Self.timePerMebibyte * (bytes >> 20))
    }

    func size(of name: String) throws -> Int? {
        let path = try path(of: name)
        return try whileMounted(folder) {
            guard let size = try Self.size(at: path), try Self.size(at: Self.marker(of: path)) == nil else {
                return nil
            }
            return size
        }
    }

    func put(_ name: String, _ bytes: [UInt8]) throws { try put(name, parts: [bytes], until: Cancellation()) }

    func put(_ name: String, parts: [[UInt8]], until cancellation: Cancellation) throws {
        _ = try path(of: name)
        try whileMounted(folder(moving: parts.reduce(0) { $0 + $1.count })) {
            try self.write(parts, to: name, until: cancellation)
        }
    }

    func delete(_ name: String) throws {
        let path = try path(of: name)
        try whileMounted(folder) {
            try Self.ignoring(ENOENT) { try FileError.check("delete", path) { unlink(path) } }
            unlink(Self.marker(of: path))
        }
    }

    /// Removes the drafts that crashes have left in a directory.
    func purge(prefix: String, poll: () throws -> Void, where isGarbage: (_ name: String) -> Bool) throws {
        let path = try path(of: String(prefix.dropLast()))
        try whileMounted(MountedFolder(path: folder.path, timeout: Self.listingTimeout)) {
            let names = try Self.ignoring(ENOENT) { try DirectoryListing.names(in: path) } ?? []
            for draft in names.filter({ $0.hasPrefix(Self.draftPrefix) }).map({ "\(path)/\($0)" }) {
                var facts = stat()
                if stat(draft, &facts) == 0, time(nil) - facts.st_mtim.tv_sec > Self.maxDraftSeconds { unlink(draft) }
            }
        }
    }

    var listingMayLag: Bool { false }

    /// One page has all names of the prefix's directory, because a directory has no order to continue in.
    func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
        let directory = String(prefix.dropLast(prefix.reversed().prefix { $0 != "/" }.count))
        let path = try directory.isEmpty ? folder.path : path(of: String(directory.dropLast()))
        // A folder that hangs already shows within the usual timeout.
        try folder.run(requireMounted)
        let names = try whileMounted(MountedFolder(path: folder.path, timeout: Self.listingTimeout)) {
            try Self.ignoring(ENOENT) { try DirectoryListing.names(in: path) } ?? []
        }
        return names.lazy.filter(ObjectName.isValid).map { directory + $0 }
            .filter { $0.hasPrefix(prefix) && $0 > marker }.sorted().map { RepositoryEntry(name: $0, size: nil) }
            .markingEnd(if: true)
    }

    private func path(of name: String) throws -> String {
        guard ObjectName.isValid(name) else { throw BackupError.damaged("The backup names an invalid object.") }
        return "\(folder.path)/\(name)"
    }

    /// Checks afterwards too, since a file that is missing from an unmounted folder is no damage.
    private func whileMounted<Value: Sendable>(
        _ folder: MountedFolder, _ body: @escaping @Sendable () throws -> Value
    ) throws -> Value {
        try folder.run { [self] in
            try requireMounted()
            let result = Result { try body() }
            try requireMounted()
            return try result.get()
        }
    }

    private func requireMounted() throws {
        guard let found = try Self.storedID(in: folder.path) else {
            throw BackupError.unavailable("The folder of the backup target is not mounted.")
        }
        guard found == id else {
            throw BackupError.unavailable("Another disk is mounted at the folder of the backup target.")
        }
    }

    private static func storedID(in path: String) throws -> String? {
        try AtomicFile.read("\(path)/\(idFile)", limit: 4096).map {
            String(decoding: $0, as: UTF8.self).filter { !$0.isWhitespace }
        }
    }

    /// Unlike `AtomicFile`, it sets no mode, which exFAT and SMB may refuse, and its drafts are unique among machines.
    ///
    /// After a directory's sync has failed, its new entry is visible, and no later sync need write it. So a new directory
    /// is removed again. A file may have replaced one that backups need, so it is marked instead.
    private func write(_ parts: [[UInt8]], to name: String, until cancellation: Cancellation? = nil) throws {
        let (directory, path) = (try makeDirectories(for: name), "\(folder.path)/\(name)")
        let draft = "\(directory)/\(Self.draftPrefix)\(UInt64.random(in: .min ... .max))"
        do {
            try Self.create(draft, with: parts, until: cancellation)
            try FileError.check("rename", draft) { rename(draft, path) }
        } catch {
            unlink(draft)
            throw error
        }
        do { try Self.ignoring(EINVAL) { try syncDirectory(directory) } } catch {
            try? Self.create(Self.marker(of: path), with: [])
            throw error
        }
        unlink(Self.marker(of: path))
    }

    /// Returns the innermost one.
    private func makeDirectories(for name: String) throws -> String {
        try name.split(separator: "/").dropLast().reduce(folder.path) { parent, part in
            let child = "\(parent)/\(part)"
            try directories.withLock { _ in
                let made = try Self.ignoring(EEXIST) { try FileError.check("create", child) { mkdir(child, 0o700) } }
                guard made != nil else { return }
                do { try Self.ignoring(EINVAL) { try syncDirectory(parent) } } catch {
                    rmdir(child)
                    throw error
                }
            }
            return child
        }
    }

    /// The empty file that says that this one has to be written again.
    private static func marker(of path: String) -> String {
        let length = path.reversed().prefix { $0 != "/" }.count
        return "\(path.dropLast(length)).unsynced-\(path.suffix(length))"
    }

    private static func size(at path: String) throws -> Int? {
        var facts = stat()
        let found = try ignoring(ENOENT) { try FileError.check("stat", path) { stat(path, &facts) } }
        return found == nil ? nil : facts.st_size
    }

    /// Shorter where the file ends; `nil` if there is none.
    private static func read(_ range: Range<Int>, of path: String) throws -> [UInt8]? {
        guard
            let file = try ignoring(ENOENT, { try FileError.check("open", path) { open(path, O_RDONLY | O_CLOEXEC) } })
        else { return nil }
        defer { close(file) }
        return try [UInt8](unsafeUninitializedCapacity: range.count) { buffer, filled in
            guard let start = buffer.baseAddress else { return }
            while filled < range.count {
                let done = filled
                let count = try FileError.check("read", path) {
                    pread(file, start + done, range.count - done, off_t(range.lowerBound + done))
                }
                if count == 0 { break }
                filled += count
            }
        }
    }

    private static func create(_ path: String, with parts: [[UInt8]], until cancellation: Cancellation? = nil) throws {
        let file = try FileError.check("create", path) { open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600) }
        defer { close(file) }
        for var rest in parts.slices(of: Chunk.size) {
            try cancellation?.check()
            while !rest.isEmpty {
                let count = try FileError.check("write", path) {
                    rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
                }
                rest = rest.dropFirst(count)
            }
        }
        try FileError.check("sync", path) { fsync(file) }
    }

    @discardableResult
    private static func ignoring<Value>(_ code: Int32, _ body: () throws -> Value) throws -> Value? {
        do { return try body() } catch let error as FileError where error.code == code { return nil }
    }
}
