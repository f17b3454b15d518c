import Access
import Daemon
import Glibc
import JSON
package import LocalNode
package import Logging
import Synchronization

/// `DIR/audit`: the journal's files, and how far they have been stored and forwarded.
package final class AuditFolder: Sendable {
    /// The contents of `progress.json`.
    struct Progress: StoredValue {
        var version = 1
        /// The newest batch in the store. With sequence 0, the chain has only its name yet.
        var head: AuditLink?
        /// The files up to this number are in the store.
        var storedFile = 0
        /// Where forwarding goes on.
        var forwardFile = 0
        var forwardOffset = 0
    }

    let path: String
    private let known: Mutex<Progress>
    /// Held while the file is written. Readers of `progress` never wait for the disk.
    private let saving = Mutex(())

    private static let suffix = ".log"

    /// Touches nothing that could keep a node from starting: a folder that cannot be written is reported later.
    package init(_ directory: ClusterDirectory, logger: Logger) {
        path = Self.path(in: directory)
        mkdir(path, 0o700)
        var progress = Progress()
        do {
            if let bytes = try AtomicFile.read(path + "/progress.json", limit: 1 << 16) {
                progress = try JSONValue(parsing: bytes).read(as: Progress.self)
            }
        } catch {
            logger.error(
                "Failed to read the audit log's progress; starting a new chain", metadata: ["error": "\(error)"])
        }
        known = Mutex(progress)
    }

    static func path(in directory: ClusterDirectory) -> String { directory.file("audit") }

    var progress: Progress { known.withLock { $0 } }

    /// Changes the progress, if that can be made durable.
    func save(_ change: (inout Progress) -> Void) throws {
        try saving.withLock { _ in
            var next = progress
            change(&next)
            try AtomicFile.write(next.stored.encoded, to: path + "/progress.json", mode: 0o600)
            known.withLock { change(&$0) }
        }
    }

    /// Never fails: if the place is not saved, a restart only sends some records again.
    func noteForwarded(file: Int, offset: Int) {
        known.withLock { ($0.forwardFile, $0.forwardOffset) = (file, offset) }
        try? save { _ in }
    }

    func file(_ number: Int) -> String { "\(path)/\(number.padded(toDigits: 10))\(Self.suffix)" }

    /// The journal's files, oldest first.
    func files() throws -> [(number: Int, size: Int)] {
        try DirectoryListing.names(in: path).compactMap { name -> (number: Int, size: Int)? in
            var facts = stat()
            guard name.hasSuffix(Self.suffix), let number = UInt32(name.dropLast(Self.suffix.count)),
                stat(file(Int(number)), &facts) == 0
            else { return nil }
            return (Int(number), Int(facts.st_size))
        }.sorted { $0.number < $1.number }
    }

    /// Up to `count` bytes of a file; none if it is gone.
    func read(_ number: Int, from offset: Int = 0, count: Int) throws -> [UInt8] {
        let descriptor = open(file(number), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return [] }
            throw FileError(operation: "open", path: file(number), code: errno)
        }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: count)
        let length = try FileError.check("read", file(number)) { pread(descriptor, &bytes, count, offset) }
        bytes.removeLast(count - length)
        return bytes
    }
}

/// An open file of records.
final class AuditFile: Sendable {
    let descriptor: Int32
    private let path: String
    private let isNew = Atomic(true)
    /// Held during a sync, with the error of one that has failed: Linux reports it once, and then lets syncs succeed.
    private let syncing = Mutex<FileError?>(nil)
    private let hasFailed = Atomic(false)

    init(descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    convenience init(creating path: String) throws(FileError) {
        let descriptor = try FileError.check("create", path) {
            open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        }
        self.init(descriptor: descriptor, path: path)
    }

    /// Durably replaces the file at `path` by a new one with these bytes.
    convenience init(replacing path: String, with bytes: [UInt8]) throws(FileError) {
        try AtomicFile.write(bytes, to: path, mode: 0o600)
        self.init(descriptor: try FileError.check("open", path) { open(path, O_WRONLY | O_CLOEXEC) }, path: path)
    }

    deinit { close(descriptor) }

    /// Whether the disk may lack bytes that were written, or are written from now on. Never waits for the disk.
    var hasFailedSync: Bool { hasFailed.load(ordering: .acquiring) }

    func write(_ bytes: [UInt8], at offset: Int) throws {
        try bytes.withUnsafeBytes { buffer in
            var done = 0
            while let start = buffer.baseAddress, done < buffer.count {
                done += try FileError.check("write", path) {
                    pwrite(descriptor, start + done, buffer.count - done, offset + done)
                }
            }
        }
    }

    /// The first time, this also makes the file's name durable. After one failure it always fails.
    func sync() throws {
        try syncing.withLock { failure in
            do throws(FileError) { if failure == nil { try syncWithName() } } catch { failure = error }
            guard let failure else { return }
            hasFailed.store(true, ordering: .releasing)
            throw failure
        }
    }

    private func syncWithName() throws(FileError) {
        try FileError.check("sync", path) { fdatasync(descriptor) }
        guard isNew.load(ordering: .relaxed), let slash = path.lastIndex(of: "/") else { return }
        try AtomicFile.syncDirectory(String(path[..<slash]))
        isNew.store(false, ordering: .relaxed)
    }
}

/// One record in a journal's file or a batch, with its line feed.
struct AuditLine {
    let bytes: ArraySlice<UInt8>
    /// In microseconds since 1970.
    let time: Int

    /// The whole records among `bytes`. What a power loss has torn is left out.
    static func all(in bytes: [UInt8], from start: Int = 0) -> [AuditLine] {
        let timeStart = AuditRecord.lineStart.count
        return bytes.withUnsafeBufferPointer { buffer in
            var (lines, start): ([AuditLine], Int) = ([], start)
            while start < buffer.count, let base = buffer.baseAddress,
                let found = memchr(base + start, 10, buffer.count - start)
            {
                let end = UnsafeRawPointer(found) - UnsafeRawPointer(base) + 1
                defer { start = end }
                guard end - start > timeStart + AuditRecord.timeDigits + 2, buffer[end - 2] == UInt8(ascii: "}"),
                    memcmp(base + start, AuditRecord.lineStart, timeStart) == 0,
                    memchr(base + start, 0, end - start) == nil
                else { continue }
                let digits = UnsafeBufferPointer(start: base + start + timeStart, count: AuditRecord.timeDigits)
                guard let time = Int(String(decoding: digits, as: UTF8.self)), time >= 0 else { continue }
                lines.append(AuditLine(bytes: bytes[start..<end], time: time))
            }
            return lines
        }
    }
}

extension Int {
    /// With leading zeros, so that names sort as their numbers do.
    func padded(toDigits count: Int) -> String {
        let text = String(self)
        return String(repeating: "0", count: Swift.max(0, count - text.utf8.count)) + text
    }
}
