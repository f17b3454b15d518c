import DiskImages
import JSON

/// One pass over a disk, which stores the chunks and index pages that a backup needs.
///
/// It goes on where an earlier pass has stopped: that pass's packs say which ranges they hold, and a checkpoint has its
/// finished pages.
final class BackupWriter {
    private let archive: BackupArchive
    private let source: any BlockSource
    private let backup: String
    private let parent: String?
    /// `nil` if each chunk becomes an object of its own.
    private let packs: PackStore?
    /// Equal for the passes that may rely on each other's work.
    private let identity: String
    private let wanted: [Int]
    private var stored: StoredChunks
    /// The chunks that this pass has added to packs.
    private var packed: Set<ChunkHash> = []
    private var newPacks: [PackName] = []
    private var recentTables: [PackTable] = []
    private var (doneCount, readsSinceCheckpoint) = (0, 0)

    /// Each is a version in a bucket that keeps them.
    private static let maxCheckpoints = 64

    init(_ backup: String, of source: any BlockSource, since parent: String?, in archive: BackupArchive) throws {
        self.archive = archive
        self.source = source
        self.backup = backup
        self.parent = parent
        packs = archive.packs
        identity = "\(backup) \(parent ?? "") \(archive.repairs)"
        wanted = Self.chunkNumbers(in: try source.allocatedRanges())
        stored = StoredChunks(in: archive, of: source)
    }

    var usesCheckpoints: Bool { wanted.count > archive.limits.checkpointChunks }

    /// Returns the manifest, which is not stored yet.
    func write(details: JSONValue, progress: Progress) throws -> BackupManifest {
        func poll() throws { try progress(Double(doneCount) / Double(max(1, wanted.count))) }
        let earlier = try parent.flatMap { try archive.manifest(of: $0) }?.pages ?? []
        let finished = try usesCheckpoints ? readCheckpoint() : []
        if packs != nil || !earlier.isEmpty || !finished.isEmpty {
            stored.singles = try archive.listedSizes { _ in try poll() }
        }
        let writer = ChunkHash(of: Array(identity.utf8)).prefix
        let unindexed = try stored.loadPacks(resuming: writer, except: finished, poll: poll)
        let uploads = UploadQueue(archive.limits, sequence: stored.catalog.nextSequence, writer: writer)
        defer { uploads.close() }
        if let packs { for table in unindexed { try uploads.index(table, in: packs, poll: poll) } }
        let (pages, chunkCount, addedBytes) = try writePages(since: earlier, finished, to: uploads, poll: poll)
        try uploads.finish(in: packs, poll: poll)
        newPacks = uploads.packNames
        recentTables = uploads.recentTables
        packed = []
        try progress(1)
        return BackupManifest(
            size: source.size, details: details, chunkCount: chunkCount,
            addedBytes: addedBytes + uploads.addedBytes, pages: pages)
    }

    /// Whether each chunk of the backup has a copy that no deletion by any cloud names. Call it once.
    func isLasting(_ manifest: BackupManifest, in archive: BackupArchive, progress: Progress) throws -> Bool {
        var catalog = exchange(&stored.catalog, with: PackCatalog())
        stored.singles = [:]
        if let packs, let notices = archive.notices {
            // Readers find packs only in the listing.
            try notices.awaitListing(progress: { _ in try progress(1) }) {
                try catalog.update(from: packs, knowing: recentTables) { try progress(1) }
                return try newPacks.allSatisfy {
                    try catalog.pack(named: $0) != nil || archive.repository.size(of: packs.object($0)) == nil
                }
            }
            try catalog.assess(in: packs, pendingDeletions: archive.pendingDeletions) { try progress(1) }
        }
        return try archive.hasLastingChunks(of: manifest, catalog: catalog, progress: progress)
    }

    private func writePages(
        since earlier: [ChunkHash?], _ finished: [ChunkHash?], to uploads: UploadQueue, poll: () throws -> Void
    ) throws -> (pages: [ChunkHash?], chunkCount: Int, addedBytes: Int) {
        let members = Dictionary(grouping: wanted) { $0 / IndexPage.slotCount }
        var pages = [ChunkHash?](repeating: nil, count: BackupManifest.pageCount(size: source.size))
        var (chunkCount, addedBytes) = (0, 0)
        for numbers in BackupArchive.batches(of: members.keys.sorted(), size: BackupArchive.requestThreads) {
            try poll()
            let parents = try archive.pages(numbers, among: earlier)
            let resumed = try archive.pages(numbers, among: finished)
            for (position, number) in numbers.enumerated() {
                // A deletion may have removed the pages of a checkpoint.
                let known = try parents[position].get().entries + ((try? resumed[position].get().entries) ?? [])
                let (page, added) = try writeChunks(members[number, default: []], known: known, to: uploads, poll: poll)
                addedBytes += added
                guard !page.entries.isEmpty else { continue }
                pages[number] = try write(page, to: uploads, poll: poll)
                chunkCount += page.entries.count
                try checkpointIfDue(pages, to: uploads, poll: poll)
            }
        }
        return (pages, chunkCount, addedBytes)
    }

    private func writeChunks(
        _ numbers: [Int], known: [IndexPage.Entry], to uploads: UploadQueue, poll: () throws -> Void
    ) throws -> (page: IndexPage, addedBytes: Int) {
        let (stored, candidates) = (stored, Dictionary(grouping: known, by: \.slot))
        let unchanged = try BackupArchive.parallelMap(numbers) {
            try stored.unchanged($0, candidates: candidates[$0 % IndexPage.slotCount] ?? [])
        }
        var entries = unchanged.compactMap(\.self)
        doneCount += entries.count
        let changed = zip(numbers, unchanged).filter { $0.1 == nil }.map(\.0)
        var results = try read(changed, distrusting: [], to: uploads, poll: poll)
        doneCount += changed.count
        readsSinceCheckpoint += changed.count
        if archive.repairs, let packs {
            var suspects = Dictionary(results.compactMap(\.reused).map { ($0.hash, $0) }) { first, _ in first }
            try packs.forEachIntact(
                in: stored.catalog.runs(of: Array(suspects.values)), limits: archive.limits, poll: poll
            ) { copy, _ in suspects[copy.hash] = nil }
            let damaged = Set(suspects.keys)
            let again = Set(results.filter { $0.reused.map { damaged.contains($0.hash) } ?? false }.map(\.number))
            results.removeAll { again.contains($0.number) }
            results += try read(again.sorted(), distrusting: damaged, to: uploads, poll: poll)
        }
        entries += results.map(\.entry)
        return (IndexPage(entries: entries.sorted { $0.slot < $1.slot }), results.reduce(0) { $0 + $1.addedBytes })
    }

    /// Reads these chunks from the disk, and stores those that the repository lacks.
    private func read(
        _ numbers: [Int], distrusting damaged: Set<ChunkHash>, to uploads: UploadQueue, poll: () throws -> Void
    ) throws -> [StoredChunks.Reading] {
        let stored = stored
        var results: [StoredChunks.Reading] = []
        // Chunks that become objects of their own are not held in memory.
        for batch in BackupArchive.batches(of: numbers, size: packs == nil ? 32 : BackupArchive.chunksInMemory) {
            try poll()
            for case var reading? in try BackupArchive.parallelMap(batch, { try stored.read($0, distrusting: damaged) })
            {
                if let new = reading.new.take(), let packs, packed.insert(new.entry.hash).inserted {
                    try uploads.add(new.entry, new.stored, to: packs, poll: poll)
                }
                results.append(reading)
            }
        }
        return results
    }

    private func write(_ page: IndexPage, to uploads: UploadQueue, poll: () throws -> Void) throws -> ChunkHash {
        let (archive, contents) = (archive, page.encoded)
        let hash = ChunkHash(of: contents)
        let copies = archive.objects(of: hash).prefix(2)
        guard packs != nil, !stored.singles.keys.contains(archive.name(hash)),
            archive.pendingDeletions.isDisjoint(with: copies)
        else {
            try uploads.start(poll: poll) { _ in try archive.store(page: contents).addedBytes }
            return hash
        }
        let encoded = Chunk.encode(contents)
        for object in copies {
            try uploads.start(poll: poll) { _ in
                try archive.repository.put(object, encoded)
                return encoded.count
            }
        }
        return hash
    }

    /// A checkpoint is only a hint: a later pass takes from it what the repository turns out to have.
    private func checkpointIfDue(_ pages: [ChunkHash?], to uploads: UploadQueue, poll: () throws -> Void) throws {
        let interval = max(archive.limits.checkpointChunks, wanted.count / Self.maxCheckpoints)
        guard usesCheckpoints, readsSinceCheckpoint >= interval, doneCount < wanted.count else { return }
        readsSinceCheckpoint = 0
        // Otherwise a later pass could take a damaged copy for its replacement that has never arrived.
        if archive.repairs { try uploads.finish(in: packs, poll: poll) }
        let manifest = BackupManifest(
            size: source.size, details: .string(identity), chunkCount: 0, addedBytes: 0, pages: pages)
        let (repository, object, bytes) = (
            archive.repository, archive.checkpoint(of: backup), manifest.encodedWithChecksum
        )
        try uploads.start(poll: poll) { _ in
            try repository.replace(object, bytes)
            return 0
        }
    }

    private func readCheckpoint() throws -> [ChunkHash?] {
        do {
            // Under object lock, this form of `get` returns the newest version.
            guard let bytes = try archive.repository.get(archive.checkpoint(of: backup), decode: { $0 }) else {
                return []
            }
            let manifest = try BackupManifest(decoding: bytes)
            return manifest.details == .string(identity) ? manifest.pages : []
        } catch BackupError.damaged { return [] }
    }

    private static func chunkNumbers(in ranges: [Range<Int64>]) -> [Int] {
        var numbers: [Int] = []
        for range in ranges where !range.isEmpty {
            let first = max(Int(range.lowerBound) / Chunk.size, (numbers.last ?? -1) + 1)
            numbers += stride(from: first, through: Int(range.upperBound - 1) / Chunk.size, by: 1)
        }
        return numbers
    }
}
