package import DiskImages

extension BackupArchive {
    /// Writes the contents of a backup to a new disk. Every chunk is verified first. They come in any order.
    ///
    /// - Returns: the ranges of bytes that `skipsDamage` has left out, in order.
    @discardableResult
    package func restore(
        _ manifest: BackupManifest, skipsDamage: Bool = false, to write: BlockWriter, progress: Progress
    ) throws -> [Range<Int64>] {
        var lost: [Range<Int64>] = []
        func lose(_ length: Int64, at offset: Int64, to damage: BackupError) throws {
            guard skipsDamage else { throw damage }
            if offset < manifest.size { lost.append(offset..<min(manifest.size, offset + length)) }
        }
        try ChunkStream(manifest, in: self).run(skipping: { _ in false }, progress: progress) { offset, damage in
            try lose(IndexPage.span, at: offset, to: damage)
        } use: { item in
            for offset in item.offsets {
                switch item.contents.flatMap({ Self.fitting($0, of: item.hash, at: offset, in: manifest) }) {
                case .success(let contents):
                    try contents.withUnsafeBytes { try $0.writeSparsely(at: offset, to: write) }
                case .failure(let damage): try lose(Int64(Chunk.size), at: offset, to: damage)
                }
            }
        }
        return lost.sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { merged, range in
            let start = merged.last?.upperBound == range.lowerBound ? merged.removeLast().lowerBound : range.lowerBound
            merged.append(start..<range.upperBound)
        }
    }

    /// The chunk that a backup has at an offset of its disk.
    func load(_ hash: ChunkHash, at offset: Int64, of manifest: BackupManifest) throws -> [UInt8] {
        try Self.fitting(load(hash), of: hash, at: offset, in: manifest).get()
    }

    private static func fitting(_ contents: [UInt8], of hash: ChunkHash, at offset: Int64, in manifest: BackupManifest)
        -> Result<[UInt8], BackupError>
    {
        guard Int64(contents.count) == min(Int64(Chunk.size), manifest.size - offset) else {
            return .failure(.damaged("Chunk \(hash.hex) of the backup has the wrong length."))
        }
        return .success(contents)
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
        try currentCatalog {}.forEachPack { _, copies in missing.subtract(copies.map { name($0.hash).prefix }) }
        guard missing.isEmpty else { throw BackupError.damaged("Chunks missing from \(chunks): \(missing.count).") }
    }

    /// Reads about `count` chunks of a backup, which `seed` chooses. Throws at the first damaged one.
    package func sample(_ manifest: BackupManifest, count: Int, seed: UInt64, progress: Progress) throws {
        let step = UInt64(max(1, manifest.chunkCount / count))
        try ChunkStream(manifest, in: self).run(skipping: { $0.prefix % step != seed % step }, progress: progress) {
            _, damage in
            throw damage
        } use: { item in
            _ = try item.contents.get()
        }
    }

    /// Reads the chunks of a backup that are not among `intact`, and adds them. Throws at the first damaged one.
    package func verify(_ manifest: BackupManifest, intact: inout Set<UInt64>, progress: Progress) throws {
        try ChunkStream(manifest, in: self).run(skipping: { intact.contains($0.prefix) }, progress: progress) {
            _, damage in
            throw damage
        } use: { item in
            _ = try item.contents.get()
            intact.insert(item.hash.prefix)
        }
        try repairIndex(of: manifest, progress: progress)
    }
}
