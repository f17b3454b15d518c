package import Access
import Daemon
import Glibc
package import LocalNode

/// The audit record of an operator's command, in a file of its own that the node takes into its journal.
///
/// The file is locked while the command runs, and its last line counts. So a command that is killed leaves `unknown`.
package struct CommandRecord {
    private var record: AuditRecord
    private let file: AuditFile
    private let time, serial: UInt64
    private var size = 0

    private static let prefix = "command-"
    private static let maxBytes = 1 << 16
    /// A file that is still empty after this long is not about to be locked.
    private static let emptySeconds = 3600

    /// Records that the command begins. `nil` if no node with an audit log has run on the directory, or if the caller
    /// has no right to it and so can change nothing there either.
    package init?(_ record: AuditRecord, in directory: ClusterDirectory) throws {
        let path = AuditFolder.path(in: directory)
        // Root must not follow a link that the directory's owner has made.
        let folder = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard folder >= 0 else { return nil }
        defer { close(folder) }
        self.record = record
        serial = try RandomBytes.makeUInt64()
        time = ClockFile(directory).clock.latestTicks * 10
        let name = "\(Self.prefix)\(time)-\(serial)"
        let descriptor = try FileError.check("create", "\(path)/\(name)") {
            openat(folder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        }
        file = AuditFile(descriptor: descriptor, path: "\(path)/\(name)")
        flock(descriptor, LOCK_EX)
        var facts = stat()
        if geteuid() == 0, fstat(folder, &facts) == 0 { _ = fchown(descriptor, facts.st_uid, facts.st_gid) }
        try write(.unknown)
        try file.sync()
    }

    /// Files the record under the project of a resource that the command has found.
    package mutating func note(_ target: AuditTarget) {
        record.targets.append(target)
        record.project = target.project ?? record.project
    }

    /// Records how the command has ended.
    package mutating func write(_ result: AuditRecord.Outcome) throws {
        record.result = result
        let line = record.line(microseconds: time, serial: serial)
        try file.write(line, at: size)
        size += line.count
    }

    /// Moves the records of the commands that have ended into the journal.
    static func collect(into journal: AuditJournal) throws {
        var taken: [String] = []
        for name in try DirectoryListing.names(in: journal.folder.path).filter({ $0.hasPrefix(prefix) }).sorted() {
            let path = "\(journal.folder.path)/\(name)"
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { continue }
            defer { close(descriptor) }
            var facts = stat()
            guard flock(descriptor, LOCK_SH | LOCK_NB) == 0, fstat(descriptor, &facts) == 0 else { continue }
            let bytes = facts.st_size > maxBytes ? nil : try AtomicFile.read(path, limit: maxBytes)
            if let line = AuditLine.all(in: bytes ?? []).last {
                if journal.add(line) { taken.append(path) }
            } else if Glibc.time(nil) - facts.st_mtim.tv_sec > emptySeconds {
                unlink(path)
            }
        }
        guard !taken.isEmpty else { return }
        // A crash in between repeats a record, which its id gives away.
        if journal.keep() { for path in taken { unlink(path) } }
    }
}
