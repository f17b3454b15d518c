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
    /// Throws once another cloud has taken these backups over.
    package var requireOwnership: @Sendable () throws -> Void = {}
    /// `nil` where no other cloud can make or delete backups.
    package var notices: DeletionNotices?
    /// Archives at the same location may share one.
    package var packCache = PackCache()
    var limits: TransferLimits
    /// `nil` if the repository takes no packs.
    let packs: PackStore?
    private let key: BackupKey?
    let chunks: String
    let spares: String
    let project: String

    private static let threadCount = 4
    /// Chunks between two reports of progress.
    private static let batchSize = 32
    /// For small requests, which mostly wait.
    static let requestThreads = 16
    /// How many chunks are compressed or expanded together.
    static let chunksInMemory = 8

    package init(_ repository: any BackupRepository, project: String, key: BackupKey? = nil) {
        self.repository = key.map { EncryptedRepository(repository, key: $0) } ?? repository
        self.key = key
        limits = TransferLimits(isRemote: repository.takesPacks)
        packs = repository.takesPacks ? PackStore(repository, project: project, key: key) : nil
        chunks = "\(project)/chunks/"
        spares = "\(project)/spares/"
        self.project = project
    }

    var manifests: MirroredObjects { mirrored("backups", in: "\(project)/") }
    /// What the backups of servers have besides their disks, for all projects.
    package var serverRecords: MirroredObjects { mirrored("servers", in: "") }

    private func mirrored(_ name: String, in parent: String) -> MirroredObjects {
        MirroredObjects(repository: repository, folder: "\(parent)\(name)/", spareFolder: "\(parent)spare-\(name)/")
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
        return try hasPages || hasLastingChunks(of: manifest, catalog: currentCatalog {}) { _ in }
    }

    /// Backs up `source`. Ranges that have not changed since the backup `parent` are not read, if the repository still
    /// lists their chunks at the same size. A repeated call goes on where the last one has stopped.
    package func create(
        _ backup: String, of source: any BlockSource, since parent: String?, details: JSONValue, progress: Progress
    ) throws -> BackupManifest {
        try requireOwnership()
        let writer = try BackupWriter(backup, of: source, since: parent, in: self)
        let manifest = try writer.write(details: details, progress: progress)
        try copy(manifest, as: backup) { _ in try progress(1) }
        if let notices {
            // Another cloud may have been deleting. Under any later notice it sees the manifest, so one repair is enough.
            var archive = self
            archive.pendingDeletions.formUnion(try notices.objects { _ in try progress(1) })
            if try !writer.isLasting(manifest, in: archive, progress: progress) {
                let repair = try BackupWriter(backup, of: source, since: parent, in: archive)
                _ = try repair.write(details: details) { _ in try progress(1) }
                guard try repair.isLasting(manifest, in: archive, progress: progress) else {
                    try? manifests.delete(backup)
                    throw BackupError.refused(
                        "Chunks of the backup were deleted from its target while it was being written.")
                }
            }
        }
        // If this fails, the checkpoint goes with the backup.
        if writer.usesCheckpoints { try? repository.delete(checkpoint(of: backup)) }
        return manifest
    }

    func checkpoint(of backup: String) -> String { "\(project)/checkpoints/\(backup)" }

    /// Stores a backup under a second id, so that either can be deleted.
    package func copy(_ manifest: BackupManifest, as backup: String, progress: Progress = { _ in }) throws {
        try requireOwnership()
        try manifests.put(backup, manifest.encodedWithChecksum)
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
                try Self.parallelMap(batch, threads: Self.requestThreads) { try manifest(of: $0)?.pages ?? [] }.joined()
                    .compactMap { $0 })
        }
        var names = Set(pages.map { name($0).prefix })
        for batch in Self.batches(of: Array(pages)) {
            try progress(0)
            let found = try Self.parallelMap(batch, threads: Self.requestThreads) { hash in
                try page(hash).entries.map { name($0.hash).prefix }
            }
            names.formUnion(found.joined())
        }
        return names
    }

    /// Of the chunks that no pending deletion names, by their names.
    func listedSizes(progress: Progress) throws -> [ChunkHash: Int32?] {
        var sizes: [ChunkHash: Int32?] = [:]
        try repository.forEachPageOfEntries(prefix: chunks) { entries in
            try progress(0)
            for entry in entries where !pendingDeletions.contains(chunks + entry.name) {
                guard let name = ChunkHash(hex: entry.name) else { continue }
                sizes.updateValue(entry.size.map { Int32(clamping: $0) }, forKey: name)
            }
        }
        return sizes
    }

    func name(_ hash: ChunkHash) -> ChunkHash { key?.name(of: hash) ?? hash }

    func page(_ hash: ChunkHash?) throws -> IndexPage {
        try hash.map { try IndexPage(decoding: loadSingle($0)) } ?? IndexPage()
    }

    /// Reads the pages with these numbers at the same time. Those that `hashes` lacks are empty.
    func pages(_ numbers: [Int], among hashes: [ChunkHash?]) throws -> [Result<IndexPage, BackupError>] {
        try Self.parallelMap(numbers, threads: hashes.isEmpty ? 1 : Self.requestThreads) { number in
            try BackupError.catchingDamage { try page(number < hashes.count ? hashes[number] : nil) }
        }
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
        let others = min(threadCount - 1, items.count - (meanwhile == nil ? 1 : 0))
        let threads = (0..<max(0, others)).compactMap { _ in try? ServiceThread(named: "backup", work) }
        do { try meanwhile?() } catch { state.withLock { $0.error = error } }
        work()
        for thread in threads { thread.join() }
        let (_, outputs, error) = state.withLock { $0 }
        if let error { throw error }
        return outputs.compactMap { $0 }
    }
}
