package import DiskImages
import Synchronization

/// Durably records the objects of a numbered batch that may yet be removed, in place of what it had for that batch.
///
/// It must throw once the deletion no longer keeps backups out. Later backups get its names as `pendingDeletions`.
package typealias DeletionJournal = (_ batch: Int, _ objects: [String]) throws -> Void

extension BackupArchive {
    /// Deletes backups and all chunks that no other one needs, among them those of backups that failed.
    ///
    /// `others` are the backups that the caller knows of. They count even if the repository's listing lags behind.
    package func delete(_ backups: [String], keeping others: [String], journal: DeletionJournal, progress: Progress)
        throws
    {
        try requireOwnership()
        for backup in backups { try manifests.delete(backup) }
        for backup in backups { do { try repository.delete(checkpoint(of: backup)) } catch BackupError.locked {} }
        try notices?.prune(progress: progress)
        var sweep = ChunkSweep(of: self, without: backups)
        try sweep.run(keeping: others, journal: journal, progress: progress)
    }

    /// A request that has timed out can take effect at any later time, so it stays in the journal.
    func delete(_ objects: [String], record: ([String]) throws -> Void) throws {
        try record(objects)
        let unconfirmed = Mutex<Set<String>>([])
        let outcome = Result {
            try Self.parallelMap(objects, threads: Self.requestThreads) { object in
                unconfirmed.withLock { _ = $0.insert(object) }
                do {
                    guard try repository.deleteConfirming(object) else { return }
                } catch BackupError.locked {
                    // A later deletion frees it.
                }
                unconfirmed.withLock { _ = $0.remove(object) }
            }
        }
        try record(unconfirmed.withLock { $0.sorted() })
        _ = try outcome.get()
    }
}
