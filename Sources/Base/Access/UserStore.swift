internal import Daemon
internal import Glibc

/// The users file on disk: appends or atomic replacement, and a lock between processes that edit it.
package struct UserStore: Sendable {
    /// Why reading or writing failed.
    package enum Failure: Error, Equatable, CustomStringConvertible {
        case content(UserFile.Failure)
        /// `step` names the system call, `code` is its errno.
        case system(step: String, code: Int32)

        var isDiskFull: Bool { if case .system(_, let code) = self { code == ENOSPC || code == EDQUOT } else { false } }

        package var description: String {
            switch self {
            case .content(let failure): failure.description
            case .system(let step, let code): "\(step) of the users file failed: \(String(cString: strerror(code)))"
            }
        }
    }

    /// What tells one version of the file from another without reading it.
    package struct Version: Sendable, Equatable {
        fileprivate var inode: UInt64
        fileprivate var size: Int64
        fileprivate var seconds: Int
        fileprivate var nanoseconds: Int

        /// The same as a text.
        package var mark: String { "\(inode) \(size) \(seconds) \(nanoseconds)" }
    }

    /// Path of the file; beside it lie `.lock` and, for moments, `.new`.
    package let path: String
    private let clusterKey: ClusterKey

    package init(path: String, clusterKey: ClusterKey) {
        self.path = path
        self.clusterKey = clusterKey
    }

    /// The version on disk; nil when there is no file.
    package func version() throws(Failure) -> Version? {
        var status = stat()
        guard stat(path, &status) == 0 else {
            if errno == ENOENT { return nil }
            throw .system(step: "stat", code: errno)
        }
        return Version(
            inode: UInt64(status.st_ino), size: Int64(status.st_size), seconds: Int(status.st_mtim.tv_sec),
            nanoseconds: Int(status.st_mtim.tv_nsec))
    }

    /// The users; none when there is no file.
    /// - Parameter known: what was loaded before, which makes it quicker.
    package func load(knowing known: UserFile? = nil) throws(Failure) -> UserFile {
        guard let users = try load(knowing: known, maxBytes: UserFile.maxFileLength) else { throw .content(.tooLarge) }
        return users
    }

    /// Reads only what was appended since `known`, if possible. Returns `nil` rather than parse more than `maxBytes`.
    func load(knowing known: UserFile?, maxBytes: Int) throws(Failure) -> UserFile? {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return UserFile(clusterKey: clusterKey) }
            throw .system(step: "open", code: errno)
        }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .system(step: "stat", code: errno) }
        let size = Int(status.st_size)
        if var users = known, let log = users.log, log.length <= size,
            try Self.read(0..<log.header.count, of: descriptor) == log.header,
            try Self.read((log.length - log.tail.count)..<log.length, of: descriptor) == log.tail
        {
            guard size - log.length <= maxBytes else { return nil }
            let text = try Self.read(log.length..<size, of: descriptor)
            do { try log.replay(text[...], into: &users, knowing: nil) } catch { throw .content(error) }
            return users
        }
        guard size <= maxBytes else { return nil }
        let text = try Self.read(0..<size, of: descriptor)
        do { return try UserFile(parsing: text, clusterKey: clusterKey, knowing: known) } catch {
            throw .content(error)
        }
    }

    /// Loads the users, lets `change` edit them and saves them, all under the lock.
    /// - Parameter known: what was loaded before, which makes it quicker.
    package func edit<Result>(
        knowing known: UserFile? = nil, _ change: (inout UserFile) throws(UserFile.Failure) -> Result
    ) throws(Failure) -> Result {
        // A command reads the whole file before it takes the lock, so that the node's changes need not wait for that.
        let known = if let known { known } else { try load() }
        let lock = open(path + ".lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else { throw .system(step: "open", code: errno) }
        defer { close(lock) }
        while flock(lock, LOCK_EX) != 0 {
            if errno != EINTR { throw .system(step: "flock", code: errno) }
        }
        var users = try load(knowing: known)
        let (log, bytesBefore) = (users.log, users.index.storedBytes)
        users.unsaved = []
        let result: Result
        do { result = try change(&users) } catch { throw .content(error) }
        guard users.index.storedBytes <= max(bytesBefore, UserFile.maxStoredBytes) else { throw .content(.tooLarge) }
        try save(users, after: log)
        return result
    }

    /// - Parameter log: the end of the file, if changes are appended to it.
    private func save(_ users: UserFile, after log: UserLog?) throws(Failure) {
        if let log, let names = users.unsaved {
            guard !names.isEmpty else { return }
            let entries = names.sorted { $0.lexicographicallyPrecedes($1) }.compactMap { users.entries[$0] }
            let change = UserLog.change(of: entries)
            if log.hasRoom(for: change, liveBytes: users.index.storedBytes) {
                do { return try append(change, to: log) } catch { guard error.isDiskFull else { throw error } }
            }
        }
        let text: [UInt8]
        do { text = try UserLog.snapshot(of: users) } catch { throw .content(.cryptography(error)) }
        do { try replace(with: text) } catch {
            // A user can be locked out while the disk is full.
            guard error.isDiskFull else { throw error }
            do { try AtomicFile.write(text, to: path, mode: 0o600, usesReserve: true) } catch {
                throw .system(step: error.operation, code: error.code)
            }
        }
    }

    private func append(_ change: [UInt8], to log: UserLog) throws(Failure) {
        // Whoever replaced the file may have been killed before the new name was durable.
        if !log.hasChanges { try syncName() }
        let descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system(step: "open", code: errno) }
        defer { close(descriptor) }
        do throws(Failure) {
            try Self.writeAll(change, to: descriptor)
            guard fdatasync(descriptor) == 0 else { throw .system(step: "fsync", code: errno) }
        } catch {
            // No later change may follow bytes that the disk has refused.
            _ = ftruncate(descriptor, off_t(log.length))
            throw error
        }
    }

    /// A reader sees the old file or the new one, also after power loss.
    private func replace(with text: [UInt8]) throws(Failure) {
        let temporary = path + ".new"
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system(step: "open", code: errno) }
        do throws(Failure) {
            defer { close(descriptor) }
            guard fchmod(descriptor, 0o600) == 0 else { throw .system(step: "fchmod", code: errno) }
            try Self.writeAll(text, to: descriptor)
            guard fsync(descriptor) == 0 else { throw .system(step: "fsync", code: errno) }
        } catch {
            unlink(temporary)
            throw error
        }
        guard rename(temporary, path) == 0 else { throw .system(step: "rename", code: errno) }
        try syncName()
    }

    private func syncName() throws(Failure) {
        do { try AtomicFile.syncName(path) } catch { throw .system(step: error.operation, code: error.code) }
    }

    /// Returns fewer bytes if the file ends before the range does.
    private static func read(_ range: Range<Int>, of descriptor: Int32) throws(Failure) -> [UInt8] {
        var text = [UInt8](repeating: 0, count: range.count)
        var done = 0
        while done < range.count {
            let count = text.withUnsafeMutableBytes {
                pread(descriptor, $0.baseAddress! + done, range.count - done, off_t(range.lowerBound + done))
            }
            if count < 0 {
                if errno == EINTR { continue }
                throw .system(step: "read", code: errno)
            }
            if count == 0 { break }
            done += count
        }
        text.removeLast(range.count - done)
        return text
    }

    private static func writeAll(_ text: [UInt8], to descriptor: Int32) throws(Failure) {
        var done = 0
        while done < text.count {
            let count = text.withUnsafeBytes { write(descriptor, $0.baseAddress! + done, text.count - done) }
            if count < 0 {
                if errno == EINTR { continue }
                throw .system(step: "write", code: errno)
            }
            done += count
        }
    }
}
