import Daemon
import Glibc

/// The part of `stat` that tells what a file is, and whether it has changed.
struct FileStatus: Sendable {
    let size: Int64
    let modified: ObjectTime
    /// When it was last written or renamed. Unlike `modified`, programs cannot set it back.
    let changed: ObjectTime
    let device, inode, linkCount: UInt
    let mode, owner, group: UInt32
    /// Whether it belongs to this user and has no second name.
    let isExclusive: Bool
    let modifiedNanoseconds: Int

    init(_ facts: stat) {
        size = Int64(facts.st_size)
        modified = ObjectTime(seconds: Int64(facts.st_mtim.tv_sec))
        changed = ObjectTime(seconds: Int64(facts.st_ctim.tv_sec))
        (device, inode, linkCount) = (facts.st_dev, facts.st_ino, UInt(facts.st_nlink))
        (mode, owner, group) = (facts.st_mode, facts.st_uid, facts.st_gid)
        isExclusive = facts.st_uid == geteuid() && facts.st_nlink == 1
        modifiedNanoseconds = facts.st_mtim.tv_nsec
    }

    /// Follows links. `nil` if nothing has this path.
    init?(path: String) throws {
        var facts = stat()
        guard stat(path, &facts) == 0 else {
            if errno == ENOENT { return nil }
            throw FileError(operation: "stat", path: path, code: errno)
        }
        self.init(facts)
    }

    var isFile: Bool { mode & S_IFMT == S_IFREG }
    var isFolder: Bool { mode & S_IFMT == S_IFDIR }
    /// Differs after the file is written or replaced.
    var revision: String { "\(inode) \(size) \(modified.seconds).\(modifiedNanoseconds)" }
}
