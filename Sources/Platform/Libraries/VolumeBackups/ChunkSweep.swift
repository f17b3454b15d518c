import DiskImages

/// Removes the chunks of an archive that no backup needs.
struct ChunkSweep {
    private let archive: BackupArchive
    /// The backups that are deleted, or whose chunks are in `live`.
    private var seen: Set<String>
    private var live: Set<UInt64> = []
    /// Whether the target has a backup that this cloud does not know.
    private var isShared = false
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
        isShared = isShared || !ids.isSubset(of: others)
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
            if archive.notices != nil, !garbage.isEmpty { try readNewManifests(progress: progress) }
            return try remove(unneeded(in: garbage), journal: journal, progress: progress)
        }
        var rest = garbage
        while !rest.isEmpty {
            var batch = rest
            var notice = Result { try notices.post(batch.map { $0.object }) }
            if case .failure = notice, rest.count > 1 {
                // The deleted manifests may have left room for this much.
                batch = [rest[0]]
                notice = Result { try notices.post(batch.map { $0.object }) }
            }
            switch notice {
            case .success(let name): try remove(batch, under: name, of: notices, journal: journal, progress: progress)
            case .failure(let error):
                batch = Array(rest.prefix(Self.unannouncedBatchSize))
                try removeUnannounced(batch, because: error, journal: journal, progress: progress)
            }
            rest.removeFirst(batch.count)
        }
    }

    private mutating func remove(
        _ batch: [Candidate], under notice: String, of notices: DeletionNotices, journal: DeletionJournal,
        progress: Progress
    ) throws {
        unconfirmed = [:]
        var stale: [String] = []
        defer { notices.reduce(notice, to: Set(unconfirmed.values.joined()).union(stale).sorted()) }
        try notices.awaitListing(of: notice, progress: progress)
        try readNewManifests(progress: progress)
        let objects = unneeded(in: batch)
        let outcome = Result { try remove(objects, journal: journal, progress: progress) }
        stale = (try? stillListed(objects)) ?? objects
        try outcome.get()
    }

    /// The removed objects that a listing still shows, so that a backup would rely on them. They are of one folder.
    private func stillListed(_ objects: [String]) throws -> [String] {
        guard archive.repository.listingMayLag, let first = objects.min(), let last = objects.max() else { return [] }
        let folder = first.hasPrefix(archive.chunks) ? archive.chunks : archive.spares
        let (repository, removed) = (archive.repository, Set(objects))
        var listed: [String] = []
        var marker = String(first.dropLast())
        while marker < last {
            let names = try repository.list(prefix: folder, after: marker).map(\.name)
            guard let next = names.last, next > marker else { break }
            listed += names.filter(removed.contains)
            marker = next
        }
        return try BackupArchive.parallelMap(listed) { try repository.size(of: $0) == nil ? $0 : nil }
            .compactMap { $0 }
    }

    private func unneeded(in batch: [Candidate]) -> [String] {
        batch.filter { !live.contains($0.chunk) }.map { $0.object }
    }

    /// Makes room at a full target that no other cloud uses. It puts back what a newcomer has come to need meanwhile.
    private mutating func removeUnannounced(
        _ candidates: [Candidate], because refusal: any Error, journal: DeletionJournal, progress: Progress
    ) throws {
        try readNewManifests(progress: progress)
        let batch = candidates.filter { !live.contains($0.chunk) }
        if batch.isEmpty { return }
        guard !isShared else {
            guard case BackupError.refused(let reason) = refusal else { throw refusal }
            throw BackupError.refused(
                "\(reason) It has backups that this cloud does not know, so freeing chunks needs a write. "
                    + "Make room there, and delete this backup again.")
        }
        let repository = archive.repository
        let contents = try BackupArchive.parallelMap(batch) { candidate -> [UInt8] in
            do { return try repository.get(candidate.object) ?? [] } catch BackupError.damaged { return [] }
        }
        let outcome = Result {
            try remove(unneeded(in: batch), journal: journal, progress: progress)
            try readNewManifests(progress: progress)
        }
        let hasFailed = (try? outcome.get()) == nil
        for (candidate, bytes) in zip(batch, contents) where hasFailed || live.contains(candidate.chunk) {
            guard !bytes.isEmpty, (try? repository.size(of: candidate.object)) == nil else { continue }
            do { try repository.put(candidate.object, bytes) } catch {
                // The first error decides whether the deletion is tried again.
                if hasFailed { continue }
                throw BackupError.refused(
                    "A chunk that another cloud's new backup needs was removed from the full target, and could not be "
                        + "put back. Make room there, and verify that cloud's backups.")
            }
        }
        try outcome.get()
    }

    private mutating func remove(_ objects: [String], journal: DeletionJournal, progress: Progress) throws {
        let archive = self.archive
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
