import Access
package import Daemon
import Glibc
package import Logging
import NIOCore
import S3Protocol
import StorageWire
import Synchronization

/// Keeps a copy of each undelivered access log in a file, from which the next start delivers it.
///
/// A worker thread writes, and no request waits for it. See `Documentation/formats/access-log.md`.
package final class AccessLogJournal: Sendable {
    private struct State {
        /// What has yet to be appended to each file. It ends with its log, so a disk that hangs adds no backlog.
        var unwritten: [UInt64: [UInt8]] = [:]
        /// The files that may exist.
        var files: Set<UInt64> = []
        /// Those that may end in a torn line, so nothing more is appended.
        var failed: Set<UInt64> = []
        var obsolete: [UInt64] = []
        var isWriting = false
        var waiters: [@Sendable () -> Void] = []
    }

    private let folder: String
    private let workers: WorkerPool
    private let logger: Logger
    private let state = Mutex(State())

    private static let version = "1"
    private static let (space, newline, nameMark) = (UInt8(ascii: " "), UInt8(ascii: "\n"), UInt8(0))
    private static let maxFileSize = 128 << 20

    /// The folder is created with the first log.
    package init(folder: String, workers: WorkerPool, logger: Logger) {
        self.folder = folder
        self.workers = workers
        self.logger = logger
    }

    func begin(_ batch: AccessLog.Batch) {
        let key = batch.key
        let day = Array((key.day.map { "\($0)" } ?? "-").utf8)
        let fields = [Array(Self.version.utf8), ByteText.hex(key.account), ByteText.hex(key.bucket), day]
        append((fields + [key.logging.stored]).joined(separator: [Self.space]) + [Self.newline], to: batch.id)
    }

    func append(_ line: [UInt8], to id: UInt64) {
        change { $0.unwritten[id, default: []] += line }
    }

    /// Ends a log with its object's name, so that a second delivery replaces the first.
    func end(_ id: UInt64, name: [UInt8]) { append([Self.nameMark] + ByteText.hex(name) + [Self.newline], to: id) }

    func remove(_ id: UInt64) {
        change { state in
            state.unwritten[id] = nil
            if state.files.remove(id) != nil { state.obsolete.append(id) }
        }
    }

    /// Calls back, on any thread, when all earlier changes have been written.
    func flush(then: @escaping @Sendable () -> Void) { change { $0.waiters.append(then) } }

    // MARK: Files. All of this blocks.

    /// The logs that an earlier process has left.
    func recover() -> [AccessLog.Batch] {
        let ids = ((try? DirectoryListing.names(in: folder)) ?? []).compactMap { UInt64($0) }
        return ids.compactMap { id in
            do throws(FileError) {
                var bytes = try AtomicFile.read(path(id), limit: Self.maxFileSize) ?? []
                let whole = (bytes.lastIndex(of: Self.newline) ?? -1) + 1
                if whole < bytes.count { try FileError.check("truncate", path(id)) { truncate(path(id), whole) } }
                bytes.removeLast(bytes.count - whole)
                state.withLock { _ = $0.files.insert(id) }
                if let batch = Self.batch(id, from: bytes) { return batch }
                remove(id)
            } catch {
                logger.error("Failed to read an undelivered access log", metadata: ["error": "\(error)"])
            }
            return nil
        }
    }

    private static func batch(_ id: UInt64, from bytes: [UInt8]) -> AccessLog.Batch? {
        guard let headerEnd = bytes.firstIndex(of: newline) else { return nil }
        let fields = bytes[..<headerEnd].split(separator: space, maxSplits: 4)
        guard fields.count == 5, fields[0].elementsEqual(version.utf8), let account = ByteText.bytes(hex: fields[1]),
            let bucket = ByteText.bytes(hex: fields[2]), let logging = LoggingConfiguration(stored: Array(fields[4]))
        else { return nil }
        let day = UInt32(String(decoding: fields[3], as: UTF8.self)).map { Int64($0) }
        let parts = bytes[(headerEnd + 1)...].split(separator: nameMark, omittingEmptySubsequences: false)
        guard let text = parts.first, !text.isEmpty else { return nil }
        return AccessLog.Batch(
            id: id, key: AccessLog.Key(account: account, bucket: bucket, logging: logging, day: day), text: Array(text),
            began: .distantPast, name: parts.dropFirst().last.flatMap { ByteText.bytes(hex: $0.dropLast()) })
    }

    private func change(_ body: (inout State) -> Void) {
        let needsWriter = state.withLock { state in
            body(&state)
            defer { state.isWriting = true }
            return !state.isWriting
        }
        if needsWriter { workers.submit { [self] _ in while writeChanges() {} } }
    }

    /// Returns false if there were none.
    private func writeChanges() -> Bool {
        let (unwritten, obsolete, waiters) = state.withLock { state in
            defer { (state.unwritten, state.obsolete, state.waiters) = ([:], [], []) }
            let unwritten = state.unwritten.filter { [failed = state.failed] in !failed.contains($0.key) }
            state.isWriting = !(unwritten.isEmpty && state.obsolete.isEmpty && state.waiters.isEmpty)
            state.files.formUnion(unwritten.keys)
            state.failed.subtract(state.obsolete)
            return (unwritten, state.obsolete, state.waiters)
        }
        for (id, bytes) in unwritten {
            do { try write(bytes, to: path(id)) } catch {
                state.withLock { _ = $0.failed.insert(id) }
                logger.error("Failed to save an access log; keeping it in memory", metadata: ["error": "\(error)"])
            }
        }
        for id in obsolete { unlink(path(id)) }
        for waiter in waiters { waiter() }
        return !(unwritten.isEmpty && obsolete.isEmpty && waiters.isEmpty)
    }

    private func write(_ bytes: [UInt8], to path: String) throws(FileError) {
        mkdir(folder, 0o700)
        let file = try FileError.check("open", path) { open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600) }
        defer { close(file) }
        let count = try FileError.check("write", path) { Glibc.write(file, bytes, bytes.count) }
        guard count == bytes.count else { throw FileError(operation: "write", path: path, code: ENOSPC) }
    }

    private func path(_ id: UInt64) -> String { "\(folder)/\(id)" }
}
