import Cryptography

/// Reads and writes the packs of one project. Each part of a pack is encrypted by itself, so it can be read by range.
struct PackStore: Sendable {
    /// Encrypts whole objects, such as indexes. Its names for packs serve for deletions and locks.
    let repository: any BackupRepository
    let folder: String
    let indexFolder: String
    private let base: any BackupRepository
    private let key: BackupKey?
    /// The name of `folder` in `base`.
    private let path: String

    init(_ base: any BackupRepository, project: String, key: BackupKey?) {
        repository = key.map { EncryptedRepository(base, key: $0) } ?? base
        folder = "\(project)/packs/"
        indexFolder = "\(project)/indexes/"
        path = (key == nil ? "" : EncryptedRepository.folder) + folder
        self.base = base
        self.key = key
    }

    /// The bytes that encryption adds to each part.
    var overhead: Int { key == nil ? 0 : EncryptedRepository.overhead }

    func object(_ pack: PackName) -> String { folder + pack.text }

    func tableLength(of pack: PackName) -> Int { PackTable.length(count: pack.count) + overhead }

    /// The form that an encoded chunk has in any pack of the project.
    func seal(_ encoded: [UInt8], as hash: ChunkHash) throws -> [UInt8] { try seal(encoded, context: hash.hex) }

    /// Throws unless the contents have the expected hash.
    func contents(of stored: [UInt8], expecting hash: ChunkHash) throws -> [UInt8] {
        try Chunk.decode(open(stored, context: hash.hex), expecting: hash)
    }

    func put(_ table: PackTable, chunks: [UInt8], until cancellation: Cancellation) throws {
        let head = try seal(table.encoded, context: table.name.text)
        try base.put(path + table.name.text, parts: [head, chunks], until: cancellation)
    }

    /// With the sizes that the listing has.
    func forEachPage(_ body: ([(name: PackName, size: Int?)]) throws -> Void) throws {
        try base.forEachPageOfEntries(prefix: path) { entries in
            try body(entries.compactMap { entry in PackName(entry.name).map { (name: $0, size: entry.size) } })
        }
    }

    /// Whether the pack exists durably, with this size.
    func has(_ pack: PackName, size: Int) throws -> Bool {
        guard let found = try base.size(of: path + pack.text) else { return false }
        // 0 may stand for a size that the repository does not tell.
        return try found == size || found == 0 && read(pack, range: size - 1..<size) { $0 }?.count == 1
    }

    /// `nil` if there is no such pack.
    func table(of pack: PackName) throws -> PackTable? {
        let bytes = try read(pack, range: 0..<tableLength(of: pack)) { stored in
            let bytes = open(stored, context: pack.text)
            guard try PackTable(decoding: bytes).name == pack else {
                throw BackupError.damaged("The table of pack \(pack.text) is damaged.")
            }
            return bytes
        }
        return try bytes.map { try PackTable(decoding: $0) }
    }

    /// The tables in an index; none if it is missing or damaged.
    func tables(inIndex object: String) throws -> [PackTable] {
        var tables: [PackTable] = []
        do {
            _ = try repository.get(object) { bytes in
                tables = try PackTable.all(in: bytes)
                return bytes
            }
        } catch BackupError.damaged { return [] }
        return tables
    }

    /// The verified contents of one chunk; `nil` if there is no such pack.
    func load(_ copy: PackCatalog.Copy, from pack: PackName) throws -> [UInt8]? {
        try read(pack, range: copy.range) { try contents(of: $0, expecting: copy.hash) }
    }

    /// The bytes of a run, which are not verified. Empty if the pack is missing or unreadable.
    func read(_ run: PackRun, until cancellation: Cancellation) throws -> [UInt8] {
        do {
            return try read(run.pack, range: run.range, until: cancellation) { bytes in
                // Under object lock, the first chunk tells the original from a version that has overwritten it.
                if base.locks != nil, let first = run.copies.first {
                    _ = try contents(of: run.stored(first, in: bytes), expecting: first.hash)
                }
                return bytes
            } ?? []
        } catch BackupError.damaged { return [] }
    }

    /// Passes on the chunks of these runs that are intact, in their stored form.
    func forEachIntact(
        in runs: [PackRun], limits: TransferLimits, poll: () throws -> Void,
        _ body: (PackCatalog.Copy, [UInt8]) throws -> Void
    ) throws {
        guard !runs.isEmpty else { return }
        let window = TransferWindow<(PackRun, [UInt8])>(limits)
        defer { window.close() }
        var rest = runs[...]
        try window.run(poll: poll) {
            guard let run = rest.popFirst() else { return nil }
            return (run.range.count, { (run, try read(run, until: $0)) })
        } consume: { run, bytes in
            for batch in BackupArchive.batches(of: run.copies, size: BackupArchive.chunksInMemory) {
                try poll()
                let intact = try BackupArchive.parallelMap(batch) { copy -> [UInt8] in
                    let stored = run.stored(copy, in: bytes)
                    return (try? contents(of: stored, expecting: copy.hash)) == nil ? [] : stored
                }
                for (copy, stored) in zip(batch, intact) where !stored.isEmpty { try body(copy, stored) }
            }
        }
    }

    /// A whole pack as it is stored, for `putBack`.
    func bytes(of pack: PackName) throws -> [UInt8]? {
        try read(pack, range: 0..<PackTable.maxPackBytes + tableLength(of: pack)) { $0 }
    }

    func putBack(_ pack: PackName, _ bytes: [UInt8]) throws {
        try base.put(path + pack.text, parts: [bytes], until: Cancellation())
    }

    private func read(
        _ pack: PackName, range: Range<Int>, until cancellation: Cancellation = Cancellation(),
        decode: ([UInt8]) throws -> [UInt8]
    ) throws -> [UInt8]? {
        try base.get(path + pack.text, range: range, until: cancellation, decode: decode)
    }

    private func seal(_ bytes: [UInt8], context: String) throws -> [UInt8] {
        guard let key else { return bytes }
        return try key.box.seal(bytes, context: Array((folder + context).utf8))
    }

    /// Empty if the bytes have been altered, which no decoder accepts.
    private func open(_ stored: [UInt8], context: String) -> [UInt8] {
        guard let key else { return stored }
        return (try? key.box.open(stored, context: Array((folder + context).utf8))) ?? []
    }
}

/// Chunks that lie close together in one pack, and are read with one request.
struct PackRun: Sendable {
    let pack: PackName
    var range: Range<Int>
    var copies: [PackCatalog.Copy]

    /// One run covers a pack of the usual size.
    static let maxBytes = TransferMemory.guaranteedBytes
    /// Up to this much is read and discarded, to save a request.
    static let maxGap = 3 << 20

    /// A chunk's part of the run's bytes. It is shorter if those are.
    func stored(_ copy: PackCatalog.Copy, in bytes: [UInt8]) -> [UInt8] {
        Array(bytes.dropFirst(copy.range.lowerBound - range.lowerBound).prefix(copy.range.count))
    }
}
