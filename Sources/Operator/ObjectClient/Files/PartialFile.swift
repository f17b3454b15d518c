import CKernel
import Daemon
import Glibc
import LocalNode
import S3Protocol

/// A download in progress, under a hidden name beside its target. The next attempt finds it under the same name.
struct PartialFile: Sendable {
    let file: OpenFile
    /// Whether an earlier attempt left it behind.
    let isResumed: Bool
    private let folder: OpenFile
    private let name: String
    private let target: LocalPath
    private let replaced: FileStatus?

    private static let prefix = ".ringfort-partial-"
    private static let hashLength = 24

    static func name(for target: String) -> String { prefix + Checksum.sha256Hex(target).prefix(hashLength) }

    static func isName(_ name: String) -> Bool {
        name.utf8.count == prefix.utf8.count + hashLength && name.hasPrefix(prefix)
    }

    /// - Parameter isPrivate: for a file that gets its own mode when it is published.
    init(for target: LocalPath, isPrivate: Bool = false) throws {
        let folder = try target.openParent(creating: true)
        let name = Self.name(for: target.fileName)
        let existing = try folder.status(of: target.fileName)
        guard existing?.isFile != false else { throw CommandError("\(target) exists and is not a regular file") }
        replaced = existing
        let created = try? OpenFile(
            name, in: folder, flags: O_RDWR | O_CREAT | O_EXCL, mode: existing == nil && !isPrivate ? 0o666 : 0o600)
        file = try created ?? OpenFile(name, in: folder, flags: O_RDWR | O_CREAT | O_NOFOLLOW, mode: 0o600)
        isResumed = created == nil
        let status = try file.status()
        // The holder of the lock may have renamed the file since it was opened here.
        guard file.lock(), try folder.status(of: name)?.inode == status.inode else {
            throw CommandError("another process is downloading to \(target)")
        }
        guard !isResumed || (status.isFile && status.isExclusive) else {
            throw CommandError("\(file.path) is not a download of this user; remove it")
        }
        self.folder = folder
        self.name = name
        self.target = target
    }

    /// Gives the file its final name.
    func publish(modified: ObjectTime?, attributes: FileAttributes? = nil) throws {
        // Network file systems report failed writes on close. Closing a duplicate keeps the lock.
        try FileError.check("write", file.path) { close(dup(file.descriptor)) }
        // Otherwise a power cut or a failed write could leave neither the old contents nor the new ones.
        if replaced != nil {
            try FileError.check("sync", file.path) { fdatasync(file.descriptor) == 0 || errno == EINVAL ? 0 : -1 }
        }
        // Some file systems have no permissions or times to set, and only root can give a file away.
        if let replaced {
            fchown(file.descriptor, replaced.owner, replaced.group)
            fchmod(file.descriptor, replaced.mode & 0o777)
        }
        if let modified {
            let time = timespec(tv_sec: Int(modified.seconds), tv_nsec: 0)
            futimens(file.descriptor, [time, time])
        }
        try? attributes?.apply(to: file)
        if try file.status().mode & S_IRUSR == 0 { try file.flush() }
        // The flush at the end of the run then has little left to wait for.
        _ = kernel_start_writeback(file.descriptor, 0, 0)
        try FileError.check("rename", target.description) {
            renameat(folder.descriptor, name, folder.descriptor, target.fileName)
        }
    }

    func discard() { unlinkat(folder.descriptor, name, 0) }
}
