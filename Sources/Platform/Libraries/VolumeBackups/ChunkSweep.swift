import DiskImages

/// Removes the chunks of an archive that no backup needs.
struct ChunkSweep {
    private let archive: BackupArchive
    /// The backups that are deleted, or whose chunks are in `live`.
    private var seen: Set<String>
    private var live: Set<UInt64> = []
    /// Those of `live` that no listing has shown yet. While there are any, nothing is removed on a guess.
    private var missing: Set<UInt64> = []
    private var pruning: PackPruning?
    /// Whether the target has a backup that this cloud does not know.
    private var isShared = false
    private var batchNumber = 0
    /// What the journal has of the batches since the last notice.
    private var unconfirmed: [Int: [String]] = [:]

    /// A chunk's own object, or a pack.
    private struct Candidate: Sendable {
        let object: String
        /// The prefixes of its chunks' names. Empty for a pack whose table is unreadable.
        let chunks: [UInt64]
        var pack: PackName?
        /// The hashes of `chunks`, if the pack can go once the needed ones have other copies.
        var hashes: [ChunkHash] = []
    }

    private static let batchSize = 128
    /// These chunks are held in memory.
    private static let unannouncedBatchSize = 16
    /// Other clouds write around the packs of a notice while their replacements are read back.
    private static let replacedBatchSize = 64

    init(of archive: BackupArchive, without deleted: [String]) {
        self.archive = archive
        seen = Set(deleted)
    }

    mutating func run(keeping others: [String], journal: DeletionJournal, progress: Progress) throws {
        let kept = Set(others).subtracting(seen)
        try readNewManifests(including: others, progress: progress)
        try protectHiddenBackups(among: kept, progress: progress)
        let repository = archive.repository
        do {
            for folder in [archive.chunks, archive.spares] {
                var garbage: [Candidate] = []
                try repository.forEachPage(prefix: folder) { names in
                    for name in names {
                        guard let chunk = archive.chunkName(of: name, in: folder)?.prefix else { continue }
                        missing.remove(chunk)
                        guard !live.contains(chunk) else { continue }
                        garbage.append(Candidate(object: folder + name, chunks: [chunk]))
                        guard garbage.count == DeletionNotices.maxObjectsEach else { continue }
                        try announceAndRemove(exchange(&garbage, with: []), journal: journal, progress: progress)
                    }
                }
                try announceAndRemove(garbage, journal: journal, progress: progress)
            }
            if let packs = archive.packs { try sweep(packs, journal: journal, progress: progress) }
            try purge(keeping: kept, progress: progress)
        } catch BackupError.damaged where archive.notices != nil {
            // Another cloud's new backup has yet to replace its index. A later deletion frees the rest.
        }
    }

    /// Removes the packs that no backup needs, and then those that are mostly unused, after copying the rest.
    private mutating func sweep(_ store: PackStore, journal: DeletionJournal, progress: Progress) throws {
        var pruning = try PackPruning(of: archive, in: store) { try progress(0.5) }
        let (unused, sparse, moving) = classify(pruning, in: store)
        for batch in BackupArchive.batches(of: unused, size: DeletionNotices.maxObjectsEach) {
            try announceAndRemove(batch, journal: journal, progress: progress)
        }
        try archive.requireOwnership()
        try pruning.copyToNewPacks(moving) { try progress(0.5) }
        self.pruning = pruning
        let locks = archive.repository.locks
        for batch in BackupArchive.batches(of: sparse, size: Self.replacedBatchSize) {
            try progress(0.5)
            // Reading the new copies back is in vain while a lock keeps the pack.
            let unlocked = try BackupArchive.parallelMap(batch, threads: BackupArchive.requestThreads) {
                try locks?.isLocked($0.object) == true ? nil : $0
            }
            try announceAndRemove(unlocked.compactMap { $0 }, journal: journal, progress: progress)
        }
        self.pruning = nil
        if !unused.isEmpty || !sparse.isEmpty { try pruning.update { try progress(0.5) } }
        try pruning.mergeIndexes { try progress(0.5) }
    }

    private mutating func classify(_ pruning: PackPruning, in store: PackStore) -> (
        unused: [Candidate], sparse: [Candidate], moving: [PackCatalog.Copy]
    ) {
        let (archive, live) = (archive, live)
        var unused = pruning.catalog.unreadable.map { Candidate(object: store.object($0), chunks: [], pack: $0) }
        var sparse: [Candidate] = []
        var moving: [PackCatalog.Copy] = []
        pruning.catalog.forEachPack { pack, copies in
            let chunks = copies.map { archive.name($0.hash).prefix }
            if pack.isWhole == true { missing.subtract(chunks) }
            var candidate = Candidate(object: store.object(pack.name), chunks: chunks, pack: pack.name)
            let needed = zip(copies, chunks).filter { live.contains($0.1) }.map(\.0)
            if needed.isEmpty {
                unused.append(candidate)
            } else if let rest = pruning.chunksToMove(from: pack, needed: needed) {
                candidate.hashes = copies.map(\.hash)
                sparse.append(candidate)
                moving += rest
            }
        }
        return (unused, sparse, moving)
    }

    /// A backup whose manifest somebody has hidden behind a delete marker can be brought back, but its chunks look unused.
    private func protectHiddenBackups(among kept: Set<String>, progress: Progress) throws {
        let repository = archive.repository
        do {
            try repository.purge(prefix: archive.manifests.folder, poll: { try progress(0) }) { id in
                if kept.contains(id) { repository.stopDeletingVersions() }
                return false
            }
        } catch BackupError.refused {
            // Versions that cannot be listed are not deleted either.
        }
    }

    /// Frees what earlier deletions have only hidden. If a backup lacks a chunk, the bucket may have been emptied by
    /// somebody else, and its hidden versions are the way back.
    private func purge(keeping kept: Set<String>, progress: Progress) throws {
        guard missing.isEmpty, let packs = archive.packs else { return }
        let (repository, manifests) = (archive.repository, archive.manifests)
        try archive.requireOwnership()
        do {
            let folders = [manifests.folder, manifests.spareFolder, archive.chunks, archive.spares]
            for folder in folders + [packs.folder, packs.indexFolder] {
                try repository.purge(prefix: folder, poll: { try progress(0.5) }) { name in
                    let isLive = archive.chunkName(of: name, in: folder).map { live.contains($0.prefix) } ?? false
                    return !isLive && !kept.contains(name)
                }
            }
        } catch BackupError.refused {
            // The credentials may not list versions, which `doctor` reports.
        }
    }

    private mutating func markLive(_ chunks: Set<UInt64>) {
        missing.formUnion(chunks.subtracting(live))
        live.formUnion(chunks)
    }

    private mutating func readNewManifests(including others: [String] = [], progress: Progress) throws {
        let manifests = archive.manifests
        let ids = try manifests.ids(in: manifests.folder).union(others).subtracting(seen)
        isShared = isShared || !ids.isSubset(of: others)
        markLive(try archive.chunkNames(of: Array(ids), progress: progress))
        seen.formUnion(ids)
        for id in try manifests.ids(in: manifests.spareFolder).subtracting(seen) {
            do {
                markLive(try archive.chunkNames(of: [id], progress: progress))
                seen.insert(id)
            } catch BackupError.damaged {
                // A cloud of an earlier release has deleted this backup, and knew of no spare.
            }
        }
    }

    private mutating func announceAndRemove(_ garbage: [Candidate], journal: DeletionJournal, progress: Progress) throws
    {
        guard let notices = archive.notices else {
            let objects = try removable(in: garbage, progress: progress)
            return try remove(objects, journal: journal, progress: progress)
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
                batch = Array(rest.prefix(rest[0].pack == nil ? Self.unannouncedBatchSize : 1))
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
        let objects = try removable(in: batch, progress: progress)
        let outcome = Result { try remove(objects, journal: journal, progress: progress) }
        stale = (try? stillListed(objects)) ?? objects
        try outcome.get()
    }

    /// The removed objects that a listing still shows, so that a backup would rely on them. They are of one folder.
    private func stillListed(_ objects: [String]) throws -> [String] {
        guard archive.repository.listingMayLag, let first = objects.min(), let last = objects.max() else { return [] }
        let folder = String(first.dropLast(first.reversed().prefix { $0 != "/" }.count))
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

    private func isUnused(_ candidate: Candidate) -> Bool {
        candidate.chunks.isEmpty ? missing.isEmpty : !candidate.chunks.contains(where: live.contains)
    }

    /// The objects that no backup needs, and the packs whose needed chunks have other copies that will last.
    ///
    /// The notices are read after this deletion's own is listed, so two deletions never rely on each other's packs.
    private func removable(in batch: [Candidate], progress: Progress) throws -> [String] {
        let unused = batch.filter(isUnused).map(\.object)
        var needs: [PackName: [ChunkHash]] = [:]
        for candidate in batch where !candidate.hashes.isEmpty && !isUnused(candidate) {
            guard let pack = candidate.pack else { continue }
            needs[pack] = zip(candidate.hashes, candidate.chunks).filter { live.contains($0.1) }.map(\.0)
        }
        guard !needs.isEmpty, let pruning, let packs = archive.packs else { return unused }
        let doomed = Set(batch.map(\.object)).union(try archive.notices?.objects(progress: progress) ?? [])
        return try unused + pruning.replaced(among: needs, doomed: doomed) { try progress(0.5) }.map(packs.object)
    }

    /// Makes room at a full target that no other cloud uses. It puts back what a newcomer has come to need meanwhile.
    private mutating func removeUnannounced(
        _ candidates: [Candidate], because refusal: any Error, journal: DeletionJournal, progress: Progress
    ) throws {
        try readNewManifests(progress: progress)
        let batch = candidates.filter(isUnused)
        if batch.isEmpty { return }
        guard !isShared else {
            guard case BackupError.refused(let reason) = refusal else { throw refusal }
            throw BackupError.refused(
                "\(reason) It has backups that this cloud does not know, so freeing chunks needs a write. "
                    + "Make room there, and delete this backup again.")
        }
        let (repository, packs) = (archive.repository, archive.packs)
        let contents = try BackupArchive.parallelMap(batch) { candidate -> [UInt8] in
            do {
                guard let pack = candidate.pack, let packs else { return try repository.get(candidate.object) ?? [] }
                return try packs.bytes(of: pack) ?? []
            } catch BackupError.damaged { return [] }
        }
        let outcome = Result {
            try remove(batch.map(\.object), journal: journal, progress: progress)
            try readNewManifests(progress: progress)
        }
        let hasFailed = (try? outcome.get()) == nil
        for (candidate, bytes) in zip(batch, contents) where hasFailed || !isUnused(candidate) {
            guard !bytes.isEmpty, (try? repository.size(of: candidate.object)) == nil else { continue }
            do {
                if let pack = candidate.pack, let packs {
                    try packs.putBack(pack, bytes)
                } else {
                    try repository.put(candidate.object, bytes)
                }
            } catch {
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
