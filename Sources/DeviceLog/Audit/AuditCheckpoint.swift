internal import Synchronization

/// How far the audit of a device has come. It is kept in the file `audit`, so that a restart resumes it.
package struct AuditCheckpoint: Equatable, Sendable {
    /// When the last pass ended, or the first one began, in seconds since 1970.
    package var since: Int64
    /// What this pass has read.
    package var bytes: Int64 = 0
    package var position = LogPosition.start

    package init(since: Int64) { self.since = since }

    /// `nil` if the file is missing or damaged; the audit then starts over.
    init?(in directory: DeviceDirectory) {
        let text = (try? directory.fileSystem.readFile("\(directory.path)/audit", limit: 128)) ?? []
        let numbers = String(decoding: text, as: UTF8.self).split(whereSeparator: \.isWhitespace).map {
            Int64($0) ?? -1
        }
        guard numbers.count == 3, numbers.allSatisfy({ $0 >= 0 }) else { return nil }
        (since, bytes, position) = (numbers[0], numbers[1], LogPosition(rawValue: UInt64(numbers[2])))
    }
}

extension DeviceLog {
    package var auditCheckpoint: AuditCheckpoint? { state.withLock { $0.audit } }

    /// Blocks. The file is not synced, and an error is ignored: without it, some data is only audited twice.
    package func save(_ checkpoint: AuditCheckpoint) {
        guard
            state.withLock({ state in
                state.audit = checkpoint
                return !state.isClosed
            })
        else { return }
        let (path, fileSystem) = ("\(directory.path)/audit", directory.fileSystem)
        let text = Array("\(checkpoint.since) \(checkpoint.bytes) \(checkpoint.position.rawValue)\n".utf8)
        do throws(FileError) {
            try watched.readSentinel()
            try fileSystem.removeIfThere(path + ".new")
            let file = try fileSystem.open(path + ".new", .create)
            try text.withBytes { (bytes) throws(FileError) in try file.write(bytes, at: 0) }
            try fileSystem.rename(path + ".new", to: path)
        } catch {}
    }
}
