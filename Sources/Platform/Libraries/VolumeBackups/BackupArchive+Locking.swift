package import DiskImages

extension BackupArchive {
    /// When the object lock on a backup ends, in seconds since 1970; `nil` if it has none.
    package func lockEnd(of backup: String) throws -> Int64? { try manifests.lockEnd(of: backup) }

    /// Locks all that a backup needs, and returns until when. Safe to repeat.
    ///
    /// The manifest comes last, so its lock vouches for the chunks. Those of a `parent` with the same date are skipped.
    @discardableResult
    package func lock(_ backup: String, until date: Int64, since parent: String?, progress: Progress) throws -> Int64 {
        guard let locks = repository.locks else { throw BackupError.refused("The backup target has no object lock.") }
        let needed = try chunkNames(of: [backup], progress: progress)
        let covered = try parent.flatMap { try chunksLocked(by: $0, until: date, locks, progress: progress) }
        var missing = needed
        for folder in [chunks, spares] {
            let prefix = locks.folder + folder
            try locks.versions.forEachPage(prefix: prefix) { page in
                try progress(1)
                // Only reading would tell which version of a chunk is intact, so all are locked.
                let due = page.filter { version in
                    guard !version.isMarker,
                        let name = chunkName(of: String(version.name.dropFirst(prefix.count)), in: folder)?.prefix,
                        needed.contains(name)
                    else { return false }
                    missing.remove(name)
                    guard let covered else { return true }
                    return !covered.names.contains(name) || version.writtenAt >= covered.before
                }
                for batch in Self.batches(of: due) {
                    try progress(1)
                    _ = try Self.parallelMap(batch) { try locks.extend($0, until: date) }
                }
                return true
            }
        }
        guard missing.isEmpty else { throw BackupError.damaged("\(missing.count) chunks of the backup are missing.") }
        try locks.declareUse(until: date)
        if let encrypted = repository as? EncryptedRepository {
            try encrypted.claim()
            try locks.extend(EncryptedRepository.keyCheck, until: date)
        }
        return try manifests.lock(backup, until: date)
    }

    /// A later date than ours may be the bucket's default retention, which says nothing about older chunks.
    private func chunksLocked(by backup: String, until date: Int64, _ locks: ObjectLocks, progress: Progress) throws
        -> (names: Set<UInt64>, before: Int64)?
    {
        guard let manifest = try locks.versions.original(of: locks.folder + manifests.folder + backup),
            try locks.end(of: manifest) == date
        else { return nil }
        do { return (try chunkNames(of: [backup], progress: progress), manifest.writtenAt) } catch BackupError.damaged {
            return nil
        }
    }
}
