import Daemon
package import DiskImages
package import JSON
import Synchronization

/// The backups of one project in a repository. They share chunks with each other, and with no other project.
///
/// The caller must not let `delete` run at the same time as `create` or `copy`.
package struct BackupArchive: Sendable {
    package let repository: any BackupRepository
    /// Makes `create` read back the chunks that it finds in the repository, and replace the damaged ones.
    package var repairs = false
    /// Objects that an earlier deletion may still remove, as its `DeletionJournal` has them. `create` relies on none.
    package var pendingDeletions: Set<String> = []
    /// Whether to write what 0.12 has added: spares and checksums of manifests, and sizes in fingerprints.
    package var isUpgraded = false
    /// Throws once another cloud has taken these backups over.
    package var requireOwnership: @Sendable () throws -> Void = {}
    /// `nil` where no other cloud can make or delete backups.
    package var notices: DeletionNotices?
    private let key: BackupKey?
    let chunks: String
    let spares: String
    let project: String

    private static let threadCount = 4
    /// Chunks between two reports of progress.
    private static let batchSize = 32
    private static let noFingerprint = ChunkHash(bytes: repeatElement(0, count: ChunkHash.length))

    package init(_ repository: any BackupRepository, project: String, key: BackupKey? = nil) {
        self.repository = key.map { EncryptedRepository(repository, key: $0) } ?? repository
        self.key = key
        chunks = "\(project)/chunks/"
        spares = "\(project)/spares/"
        self.project = project
    }

    var manifests: MirroredObjects { mirrored("backups", in: "\(project)/") }
    /// What the backups of servers have besides their disks, for all projects.
    package var serverRecords: MirroredObjects { mirrored("servers", in: "") }

    private func mirrored(_ name: String, in parent: String) -> MirroredObjects {
        MirroredObjects(
            repository: repository, folder: "\(parent)\(name)/", spareFolder: "\(parent)spare-\(name)/",
            writesSpares: isUpgraded)
    }

    /// `nil` if there is no such backup.
    package func manifest(of backup: String) throws -> BackupManifest? {
        try manifests.get(backup) { try BackupManifest(decoding: $0) }
    }

    /// The ids of the backups that the repository lists.
    package func backups() throws -> Set<String> { try manifests.ids(countingLoneSpare: isSpareInUse) }

    /// Whether `backups` would list it.
    package func hasBackup(_ backup: String) throws -> Bool {
        try repository.size(of: manifests.folder + backup) != nil || isSpareInUse(backup)
    }

    /// A release that deletes a backup and leaves its spares removes the index pages' usual names, and the data.
    private func isSpareInUse(_ backup: String) throws -> Bool {
        guard let manifest = try manifest(of: backup) else { return false }
        let hasPages = try Set(manifest.pages.compactMap(\.self)).allSatisfy {
            try repository.size(of: chunks + name($0).hex) != nil
        }
        return try hasPages || hasLastingChunks(of: manifest) { _ in }
    }

    /// Backs up `source`. Ranges that have not changed since the backup `parent` are not read, if the repository still
    /// lists their chunks at the same size. Safe to repeat.
    package func create(
        _ backup: String, of source: any BlockSource, since parent: String?, details: JSONValue, progress: Progress
    ) throws -> BackupManifest {
        try requireOwnership()
        let manifest = try storeChunks(of: source, since: parent, details: details, progress: progress)
        try copy(manifest, as: backup) { _ in try progress(1) }
        guard let notices else { return manifest }

        // Another cloud may have been deleting. Under any later notice it sees the manifest, so one repair is enough.
        var archive = self
        archive.pendingDeletions.formUnion(try notices.objects { _ in try progress(1) })
        if try archive.hasLastingChunks(of: manifest, progress: progress) { return manifest }
        _ = try archive.storeChunks(of: source, since: parent, details: details) { _ in try progress(1) }
        if try archive.hasLastingChunks(of: manifest, progress: progress) { return manifest }
        try? manifests.delete(backup)
        throw BackupError.refused("Chunks of the backup were deleted from its target while it was being written.")
    }

    private func storeChunks(of source: any BlockSource, since parent: String?, details: JSONValue, progress: Progress)
        throws -> BackupManifest
    {
        let earlier = try parent.flatMap { try self.manifest(of: $0) }?.pages ?? []
        let present = try earlier.isEmpty ? [:] : listedSizes(progress: progress)
        let wanted = Self.chunkNumbers(in: try source.allocatedRanges())
        var pages = [ChunkHash?](repeating: nil, count: BackupManifest.pageCount(size: source.size))
        var (done, chunkCount, addedBytes) = (0, 0, 0)
        for (number, members) in Dictionary(grouping: wanted, by: { $0 / IndexPage.slotCount }).sorted(by: {
            $0.key < $1.key
        }) {
            let old = try page(number < earlier.count ? earlier[number] : nil)
            let known = Dictionary(uniqueKeysWithValues: old.entries.map { ($0.slot, $0) })
            var page = IndexPage()
            for batch in Self.batches(of: members) {
                try progress(Double(done) / Double(wanted.count))
                let results = try Self.parallelMap(batch) {
                    try store(chunk: $0, of: source, known: known[$0 % IndexPage.slotCount], present: present)
                }
                page.entries += results.compactMap(\.entry)
                addedBytes += results.reduce(0) { $0 + $1.addedBytes }
                done += batch.count
            }
            guard !page.entries.isEmpty else { continue }
            let stored = try store(page: page.encoded)
            pages[number] = stored.hash
            chunkCount += page.entries.count
            addedBytes += stored.addedBytes
        }
        try progress(1)
        return BackupManifest(
            size: source.size, details: details, chunkCount: chunkCount, addedBytes: addedBytes, pages: pages)
    }

    /// Stores a backup under a second id, so that either can be deleted.
    package func copy(_ manifest: BackupManifest, as backup: String, progress: Progress = { _ in }) throws {
        try requireOwnership()
        try manifests.put(backup, isUpgraded ? manifest.encodedWithChecksum : manifest.encoded)
        try notices?.awaitListing(of: backup, in: manifests.folder, progress: progress)
        // A cloud that has taken over meanwhile may have missed the manifest, and deleted its chunks.
        try requireOwnership()
    }

    // MARK: Chunks

    /// The prefixes of the names of all chunks that these backups need.
    func chunkNames(of backups: [String], progress: Progress) throws -> Set<UInt64> {
        var pages: Set<ChunkHash> = []
        for batch in Self.batches(of: backups) {
            try progress(0)
            pages.formUnion(
                try Self.parallelMap(batch) { try manifest(of: $0)?.pages ?? [] }.joined().compactMap { $0 })
        }
        var names = Set(pages.map { name($0).prefix })
        for batch in Self.batches(of: Array(pages)) {
            try progress(0)
            let found = try Self.parallelMap(batch) { hash in try page(hash).entries.map { name($0.hash).prefix } }
            names.formUnion(found.joined())
        }
        return names
    }

    /// Of the chunks that no pending deletion names, by the prefixes of their names.
    func listedSizes(progress: Progress) throws -> [UInt64: Int32?] {
        var sizes: [UInt64: Int32?] = [:]
        try repository.forEachPageOfEntries(prefix: chunks) { entries in
            try progress(0)
            for entry in entries where !pendingDeletions.contains(chunks + entry.name) {
                guard let name = ChunkHash(hex: entry.name) else { continue }
                sizes.updateValue(entry.size.map { Int32(clamping: $0) }, forKey: name.prefix)
            }
        }
        return sizes
    }

    private func store(
        chunk number: Int, of source: any BlockSource, known: IndexPage.Entry?, present: [UInt64: Int32?]
    ) throws -> (entry: IndexPage.Entry?, addedBytes: Int) {
        let start = Int64(number * Chunk.size)
        let range = start..<min(source.size, start + Int64(Chunk.size))
        let origin = source.fingerprint(of: range).map { ChunkHash(of: $0) }
        func entry(_ hash: ChunkHash, size: Int) -> IndexPage.Entry {
            let fingerprint = origin.map { isUpgraded ? ChunkHash(of: $0.bytes + Array("\(size)".utf8)) : $0 }
            return IndexPage.Entry(
                slot: number % IndexPage.slotCount, hash: hash, fingerprint: fingerprint ?? Self.noFingerprint)
        }
        if let known, let origin, let listed = present[name(known.hash).prefix],
            let size = try listed.map({ Int($0) }) ?? repository.size(of: chunks + name(known.hash).hex)
        {
            let unchanged = entry(known.hash, size: size)
            if known.fingerprint == unchanged.fingerprint || known.fingerprint == origin { return (unchanged, 0) }
        }
        var contents = [UInt8](repeating: 0, count: range.count)
        try contents.withUnsafeMutableBytes { try source.read(into: $0, at: start) }
        guard !contents.withUnsafeBytes(\.isAllZeros) else { return (nil, 0) }
        let stored = try store(contents, copies: 1, readsBack: repairs)
        return (entry(stored.hash, size: stored.size), stored.addedBytes)
    }

    func name(_ hash: ChunkHash) -> ChunkHash { key?.name(of: hash) ?? hash }

    func page(_ hash: ChunkHash?) throws -> IndexPage {
        try hash.map { try IndexPage(decoding: load($0)) } ?? IndexPage()
    }

    private static func chunkNumbers(in ranges: [Range<Int64>]) -> [Int] {
        var numbers: [Int] = []
        for range in ranges where !range.isEmpty {
            let first = max(Int(range.lowerBound) / Chunk.size, (numbers.last ?? -1) + 1)
            numbers += stride(from: first, through: Int(range.upperBound - 1) / Chunk.size, by: 1)
        }
        return numbers
    }

    // MARK: Threads

    static func batches<Item>(of items: [Item], size: Int = batchSize) -> [[Item]] {
        stride(from: 0, to: items.count, by: size).map { Array(items[$0..<min(items.count, $0 + size)]) }
    }

    /// `map` on a few threads. After the first error no further item is started.
    ///
    /// - Parameter meanwhile: runs on the calling thread, after the others have begun.
    static func parallelMap<Item: Sendable, Output: Sendable>(
        _ items: [Item], threads threadCount: Int = threadCount, meanwhile: (() throws -> Void)? = nil,
        _ transform: @escaping @Sendable (Item) throws -> Output
    ) throws -> [Output] {
        let state = Mutex<(next: Int, outputs: [Output?], error: (any Error)?)>((0, items.map { _ in nil }, nil))
        let work: @Sendable () -> Void = {
            while true {
                let index = state.withLock { state in
                    defer { state.next += 1 }
                    return state.error == nil ? state.next : items.count
                }
                guard index < items.count else { return }
                do {
                    let output = try transform(items[index])
                    state.withLock { $0.outputs[index] = output }
                } catch {
                    state.withLock { $0.error = $0.error ?? error }
                }
            }
        }
        // The calling thread works too, so a thread that cannot be started only costs time.
        let threads = (1..<threadCount).compactMap { _ in try? ServiceThread(named: "backup", work) }
        do { try meanwhile?() } catch { state.withLock { $0.error = error } }
        work()
        for thread in threads { thread.join() }
        let (_, outputs, error) = state.withLock { $0 }
        if let error { throw error }
        return outputs.compactMap { $0 }
    }
}
