import DiskImages

/// Removes the chunks of an archive that no backup needs.
struct ChunkSweep {
    private let archive: BackupArchive
    /// The backups that are deleted, or whose chunks are in `live`.
    private var seen: Set<String>
    private var live: Set<UInt64> = []
    private var batchNumber = 0
    /// What the journal has of the batches since the last notice.
    private var unconfirmed: [Int: [String]] = [:]

    private typealias Candidate = (object: String, chunk: UInt64)
    private static let batchSize = 128
    /// These chunks are held in memory.
    private static let unannouncedBatchSize = 16

    init(of archive: BackupArchive, without deleted: [String]) {
        self.archive = archive
        seen = Set(deleted)
    }

    mutating func run(keeping others: [String], journal: DeletionJournal, progress: Progress) throws {
        try readNewManifests(including: others, progress: progress)
        let repository = archive.repository
        do {
            for folder in [archive.chunks, archive.spares] {
                var garbage: [Candidate] = []
                try repository.forEachPage(prefix: folder) { names in
                    for name in names {
                        guard let chunk = archive.chunkName(of: name, in: folder)?.prefix, !live.contains(chunk)
                        else { continue }
                        garbage.append((folder + name, chunk))
                        guard garbage.count == DeletionNotices.maxObjectsEach else { continue }
                        try announceAndRemove(exchange(&garbage, with: []), journal: journal, progress: progress)
                    }
                }
                try announceAndRemove(garbage, journal: journal, progress: progress)
            }
        } catch BackupError.damaged where archive.notices != nil {
            // Another cloud's new backup has yet to replace its index. A later deletion frees the rest.
        }
    }

    private mutating func readNewManifests(including others: [String] = [], progress: Progress) throws {
        let manifests = archive.manifests
        let ids = try manifests.ids(in: manifests.folder).union(others).subtracting(seen)
        live.formUnion(try archive.chunkNames(of: Array(ids), progress: progress))
        seen.formUnion(ids)
        for id in try manifests.ids(in: manifests.spareFolder).subtracting(seen) {
            do {
                live.formUnion(try archive.chunkNames(of: [id], progress: progress))
                seen.insert(id)
            } catch BackupError.damaged {
                // A cloud of an earlier release has deleted this backup, and knew of no spare.
            }
        }
    }

    private mutating func announceAndRemove(_ garbage: [Candidate], journal: DeletionJournal, progress: Progress) throws
    {
        guard let notices = archive.notices, archive.isUpgraded else {
            return try remove(garbage, journal: journal, progress: progress)
        }
        var rest = garbage
        while !rest.isEmpty {
            if let notice = notices.post(rest.map { $0.object }) {
                unconfirmed = [:]
                defer { notices.reduce(notice, to: unconfirmed.values.flatMap { $0 }) }
                return try remove(rest, journal: journal, progress: progress)
            }
            let batch = Array(rest.prefix(Self.unannouncedBatchSize))
            try removeUnannounced(batch, journal: journal, progress: progress)
            rest.removeFirst(batch.count)
        }
    }

    /// Makes room at a full target. It puts back what a backup has come to need meanwhile.
    private mutating func removeUnannounced(_ batch: [Candidate], journal: DeletionJournal, progress: Progress) throws {
        let repository = archive.repository
        let contents = try BackupArchive.parallelMap(batch) { candidate -> [UInt8] in
            do { return try repository.get(candidate.object) ?? [] } catch BackupError.damaged { return [] }
        }
        let outcome = Result {
            try remove(batch, journal: journal, progress: progress)
            try readNewManifests(progress: progress)
        }
        let hasFailed = (try? outcome.get()) == nil
        for (candidate, bytes) in zip(batch, contents) where hasFailed || live.contains(candidate.chunk) {
            guard !bytes.isEmpty, (try? repository.size(of: candidate.object)) == nil else { continue }
            do { try repository.put(candidate.object, bytes) } catch {
                // The first error decides whether the deletion is tried again.
                if !hasFailed { throw error }
            }
        }
        try outcome.get()
    }

    private mutating func remove(_ garbage: [Candidate], journal: DeletionJournal, progress: Progress) throws {
        let archive = self.archive
        if archive.notices != nil, !garbage.isEmpty { try readNewManifests(progress: progress) }
        let objects = garbage.filter { !live.contains($0.chunk) }.map { $0.object }
        for batch in BackupArchive.batches(of: objects, size: Self.batchSize) {
            try progress(0.5)
            try archive.requireOwnership()
            batchNumber += 1
            try archive.delete(batch) { pending in
                unconfirmed[batchNumber] = pending
                try journal(batchNumber, pending)
            }
        }
    }
}
