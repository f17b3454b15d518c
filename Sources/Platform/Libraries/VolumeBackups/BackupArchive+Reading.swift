package import DiskImages
import Glibc

extension BackupArchive {
    /// For how long a restore that is under way waits for its repository, before it gives up what it has.
    private static let maxOutage = Duration.seconds(300)
    /// A restore writes one batch of chunks while it loads the next, so it holds two in memory.
    private static let (restoreBatchSize, restoreThreads) = (16, 8)

    /// Writes the contents of a backup to a new disk. Every chunk is verified first.
    ///
    /// - Returns: the ranges of bytes that `skipsDamage` has left out, in order.
    @discardableResult
    package func restore(
        _ manifest: BackupManifest, skipsDamage: Bool = false, to write: BlockWriter, progress: Progress
    ) throws -> [Range<Int64>] {
        var done = 0
        var lost: [Range<Int64>] = []
        func lose(_ length: Int64, at offset: Int64) {
            guard offset < manifest.size else { return }
            let start = lost.last?.upperBound == offset ? lost.removeLast().lowerBound : offset
            lost.append(start..<min(manifest.size, offset + length))
        }
        @Sendable func unlessSkipped<Value>(_ read: () throws -> Value) throws -> Value? {
            do { return try read() } catch BackupError.damaged where skipsDamage { return nil }
        }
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
        var loaded: [(offset: Int64, contents: [UInt8])] = []
        func writeLoaded() throws {
            for (offset, contents) in exchange(&loaded, with: []) {
                try contents.withUnsafeBytes { try $0.writeSparsely(at: offset, to: write) }
            }
        }
        for (number, hash) in manifest.pages.enumerated() {
            let start = Int64(number) * IndexPage.span
            guard let index = try outlastingOutages({ try unlessSkipped { try page(hash) } }) else {
                lose(IndexPage.span, at: start)
                continue
            }
            for batch in Self.batches(of: index.entries, size: Self.restoreBatchSize) {
                let results = try outlastingOutages {
                    try withoutActuallyEscaping(writeLoaded) { writeLoaded in
                        try Self.parallelMap(batch, threads: Self.restoreThreads, meanwhile: writeLoaded) { entry in
                            let offset = start + Int64(entry.slot * Chunk.size)
                            return (offset, try unlessSkipped { try load(entry.hash, at: offset, of: manifest) })
                        }
                    }
                }
                for (offset, contents) in results {
                    if let contents { loaded.append((offset, contents)) } else { lose(Int64(Chunk.size), at: offset) }
                }
                done += batch.count
            }
        }
        try writeLoaded()
        return lost
    }

    /// The chunk that a backup has at an offset of its disk.
    func load(_ hash: ChunkHash, at offset: Int64, of manifest: BackupManifest) throws -> [UInt8] {
        let contents = try load(hash)
        guard Int64(contents.count) == min(Int64(Chunk.size), manifest.size - offset) else {
            throw BackupError.damaged("Chunk \(hash.hex) of the backup has the wrong length.")
        }
        return contents
    }

    /// Throws unless the repository lists all that these backups need. It reads only their indexes.
    package func requireObjects(of backups: [String]) throws {
        for backup in backups where try manifest(of: backup) == nil {
            throw BackupError.damaged("The manifest of backup \(backup) is missing.")
        }
        var missing = try chunkNames(of: backups) { _ in }
        for folder in [chunks, spares] {
            try repository.forEachPage(prefix: folder) { names in
                missing.subtract(names.compactMap { chunkName(of: $0, in: folder)?.prefix })
            }
        }
        guard missing.isEmpty else { throw BackupError.damaged("Chunks missing from \(chunks): \(missing.count).") }
    }

    /// Reads the chunks of a backup that are not among `intact`, and adds them. Throws at the first damaged one.
    package func verify(_ manifest: BackupManifest, intact: inout Set<UInt64>, progress: Progress) throws {
        for (number, hash) in manifest.pages.enumerated() {
            let fraction = Double(number) / Double(manifest.pages.count)
            try progress(fraction)
            let unread = try page(hash).entries.map(\.hash).filter { !intact.contains($0.prefix) }
            for batch in Self.batches(of: unread) {
                try progress(fraction)
                _ = try Self.parallelMap(batch) { try load($0).count }
                intact.formUnion(batch.map(\.prefix))
            }
        }
        try repairIndex(of: manifest, progress: progress)
    }
}
