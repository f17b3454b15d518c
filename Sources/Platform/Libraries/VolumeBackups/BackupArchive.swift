import Daemon
package import DiskImages
import Glibc
package import JSON
import Synchronization

/// The backups of one project in a repository. They share chunks with each other, and with no other project.
///
/// The caller must not let `delete` run at the same time as `create` or `copy`.
package struct BackupArchive: Sendable {
    package let repository: any BackupRepository
    /// Makes `create` read back the chunks that it finds in the repository, and replace the damaged ones.
    package var repairs = false
    private let key: BackupKey?
    private let chunks: String
    private let manifests: String

    private static let threadCount = 4
    /// Chunks between two reports of progress. A restore holds that many in memory.
    private static let batchSize = 32
    /// For how long a restore that is under way waits for its repository, before it gives up what it has.
    private static let maxOutage = Duration.seconds(300)
    private static let noFingerprint = ChunkHash(bytes: repeatElement(0, count: ChunkHash.length))

    package init(_ repository: any BackupRepository, project: String, key: BackupKey? = nil) {
        self.repository = key.map { EncryptedRepository(repository, key: $0) } ?? repository
        self.key = key
        (chunks, manifests) = ("\(project)/chunks/", "\(project)/backups/")
    }

    /// `nil` if there is no such backup.
    package func manifest(of backup: String) throws -> BackupManifest? {
        try repository.get(manifests + backup).map { try BackupManifest(decoding: $0) }
    }

    /// Backs up `source`. Ranges that have not changed since the backup `parent` are not read, if the repository still
    /// lists their chunks. Safe to repeat.
    package func create(
        _ backup: String, of source: any BlockSource, since parent: String?, details: JSONValue, progress: Progress
    ) throws -> BackupManifest {
        let earlier = try parent.flatMap { try self.manifest(of: $0) }?.pages ?? []
        var present: Set<UInt64> = []
        if !earlier.isEmpty {
            try repository.forEachPage(prefix: chunks) { names in
                try progress(0)
                present.formUnion(names.compactMap { ChunkHash(hex: $0)?.prefix })
            }
        }
        let wanted = Self.chunkNumbers(in: try source.allocatedRanges())
        var pages = [ChunkHash?](repeating: nil, count: BackupManifest.pageCount(size: source.size))
        var (done, chunkCount, addedBytes) = (0, 0, 0)
        for (number, members) in Dictionary(grouping: wanted, by: { $0 / IndexPage.slotCount }).sorted(by: {
            $0.key < $1.key
        }) {
            let old = try page(number < earlier.count ? earlier[number] : nil)
            let usable = old.entries.filter { present.contains(name($0.hash).prefix) }
            let known = Dictionary(uniqueKeysWithValues: usable.map { ($0.slot, $0) })
            var page = IndexPage()
            for batch in Self.batches(of: members) {
                try progress(Double(done) / Double(wanted.count))
                let results = try Self.parallelMap(batch) {
                    try store(chunk: $0, of: source, known: known[$0 % IndexPage.slotCount])
                }
                page.entries += results.compactMap(\.entry)
                addedBytes += results.reduce(0) { $0 + $1.addedBytes }
                done += batch.count
            }
            guard !page.entries.isEmpty else { continue }
            let stored = try store(page.encoded)
            pages[number] = stored.hash
            chunkCount += page.entries.count
            addedBytes += stored.addedBytes
        }
        try progress(1)
        let manifest = BackupManifest(
            size: source.size, details: details, chunkCount: chunkCount, addedBytes: addedBytes, pages: pages)
        try repository.put(manifests + backup, manifest.encoded)
        return manifest
    }

    /// Stores a backup under a second id, so that either can be deleted.
    package func copy(_ manifest: BackupManifest, as backup: String) throws {
        try repository.put(manifests + backup, manifest.encoded)
    }

    /// Writes the contents of a backup to a new disk. Every chunk is verified first.
    package func restore(_ manifest: BackupManifest, to write: BlockWriter, progress: Progress) throws {
        var done = 0
        func outlastingOutages<Value>(_ read: () throws -> Value) throws -> Value {
            let began = ContinuousClock.now
            while true {
                try progress(min(1, Double(done) / Double(max(1, manifest.chunkCount))))
                do { return try read() } catch BackupError.unavailable
                    where done > 0 && ContinuousClock.now - began < Self.maxOutage
                {
                    sleep(1)
                }
            }
        }
        for (number, hash) in manifest.pages.enumerated() {
            for batch in Self.batches(of: try outlastingOutages { try page(hash) }.entries) {
                let loaded = try outlastingOutages { try Self.parallelMap(batch) { try load($0.hash) } }
                for (entry, contents) in zip(batch, loaded) {
                    let offset = Int64(number) * IndexPage.span + Int64(entry.slot * Chunk.size)
                    guard Int64(contents.count) == min(Int64(Chunk.size), manifest.size - offset) else {
                        throw BackupError.damaged("Chunk \(entry.hash.hex) of the backup has the wrong length.")
                    }
                    try contents.withUnsafeBytes { try $0.writeSparsely(at: offset, to: write) }
                }
                done += batch.count
            }
        }
    }

    /// Deletes a backup and all chunks that no other one needs, among them those of backups that failed.
    ///
    /// `others` are the backups that the caller knows of. They count even if the repository's listing lags behind.
    package func delete(_ backup: String, keeping others: [String], progress: Progress) throws {
        try delete([backup], keeping: others, progress: progress)
    }

    /// The same for several backups, in one pass.
    package func delete(_ backups: [String], keeping others: [String], progress: Progress) throws {
        for backup in backups { try repository.delete(manifests + backup) }
        var ids = Set(others)
        try repository.forEachPage(prefix: manifests) { ids.formUnion($0) }
        var (live, seenPages) = (Set<UInt64>(), Set<ChunkHash>())
        for id in ids.subtracting(backups) {
            for case let hash? in try manifest(of: id)?.pages ?? [] where seenPages.insert(hash).inserted {
                try progress(0)
                live.insert(name(hash).prefix)
                live.formUnion(try page(hash).entries.map { name($0.hash).prefix })
            }
        }
        try repository.forEachPage(prefix: chunks) { names in
            let garbage = names.compactMap(ChunkHash.init(hex:)).filter { !live.contains($0.prefix) }
            for batch in Self.batches(of: garbage) {
                try progress(0.5)
                _ = try Self.parallelMap(batch) { try repository.delete(chunks + $0.hex) }
            }
        }
    }

    // MARK: Chunks

    private func store(
        chunk number: Int, of source: any BlockSource, known: IndexPage.Entry?
    ) throws -> (entry: IndexPage.Entry?, addedBytes: Int) {
        let start = Int64(number * Chunk.size)
        let range = start..<min(source.size, start + Int64(Chunk.size))
        let fingerprint = source.fingerprint(of: range).map { ChunkHash(of: $0) }
        if let known, known.fingerprint == fingerprint { return (known, 0) }
        var contents = [UInt8](repeating: 0, count: range.count)
        try contents.withUnsafeMutableBytes { try source.read(into: $0, at: start) }
        guard !contents.withUnsafeBytes(\.isAllZeros) else { return (nil, 0) }
        let (hash, addedBytes) = try store(contents)
        let slot = number % IndexPage.slotCount
        return (IndexPage.Entry(slot: slot, hash: hash, fingerprint: fingerprint ?? Self.noFingerprint), addedBytes)
    }

    private func store(_ contents: [UInt8]) throws -> (hash: ChunkHash, addedBytes: Int) {
        let hash = ChunkHash(of: contents)
        guard try !(repairs ? keepIfIntact(hash) : repository.contains(chunks + name(hash).hex)) else {
            return (hash, 0)
        }
        let stored = Chunk.encode(contents)
        try repository.put(chunks + name(hash).hex, stored)
        return (hash, stored.count)
    }

    private func name(_ hash: ChunkHash) -> ChunkHash { key?.name(of: hash) ?? hash }

    private func keepIfIntact(_ hash: ChunkHash) throws -> Bool {
        do { return try !load(hash).isEmpty } catch BackupError.damaged {
            try repository.delete(chunks + name(hash).hex)
            return false
        }
    }

    private func load(_ hash: ChunkHash) throws -> [UInt8] {
        guard let stored = try repository.get(chunks + name(hash).hex) else {
            throw BackupError.damaged("Chunk \(name(hash).hex) of the backup is missing.")
        }
        return try Chunk.decode(stored, expecting: hash)
    }

    private func page(_ hash: ChunkHash?) throws -> IndexPage {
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

    private static func batches<Item>(of items: [Item]) -> [[Item]] {
        stride(from: 0, to: items.count, by: batchSize).map { Array(items[$0..<min(items.count, $0 + batchSize)]) }
    }

    /// `map` on a few threads. After the first error no further item is started.
    private static func parallelMap<Item: Sendable, Output: Sendable>(
        _ items: [Item], _ transform: @escaping @Sendable (Item) throws -> Output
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
        work()
        for thread in threads { thread.join() }
        let (_, outputs, error) = state.withLock { $0 }
        if let error { throw error }
        return outputs.compactMap { $0 }
    }
}
