import DiskImages

/// What a repository had when a backup began, and so what has to be done about each chunk of the disk.
struct StoredChunks: Sendable {
    /// A chunk that has been read from the disk, and is not all zeros.
    struct Reading: Sendable {
        let number: Int
        let entry: IndexPage.Entry
        /// By an object of its own.
        var addedBytes = 0
        /// The copy in a pack that serves for it.
        var reused: PackCatalog.Copy?
        /// What has to go into a pack.
        var new: (entry: PackTable.Entry, stored: [UInt8])?
    }

    /// The sizes of the chunks that are objects of their own, by their names.
    var singles: [ChunkHash: Int32?] = [:]
    var catalog = PackCatalog()
    /// What an earlier pass of this backup has packed, by the number of the chunk.
    private var resumed: [Int: PackTable.Entry] = [:]
    private let archive: BackupArchive
    private let source: any BlockSource
    private let packs: PackStore?

    private static let noFingerprint = ChunkHash(bytes: repeatElement(0, count: ChunkHash.length))

    init(in archive: BackupArchive, of source: any BlockSource) {
        self.archive = archive
        self.source = source
        packs = archive.packs
    }

    /// Returns the tables that no index has.
    ///
    /// - Parameter finished: the pages of a checkpoint, which has their chunks already.
    mutating func loadPacks(resuming writer: UInt64, except finished: [ChunkHash?], poll: () throws -> Void) throws
        -> [PackTable]
    {
        guard let packs else { return [] }
        var unindexed: [PackTable] = []
        var own: [(pack: PackName, entries: [PackTable.Entry])] = []
        try catalog.update(from: packs, poll: poll) { table, isIndexed in
            if !isIndexed { unindexed.append(table) }
            guard table.writer == writer else { return }
            // The checkpoint may have arrived before its last pages.
            let limit = (finished.lastIndex { $0 != nil } ?? 0) - WindowSize.maxCount
            own.append((table.name, table.entries.filter { $0.number / IndexPage.slotCount >= limit }))
        }
        try catalog.assess(in: packs, pendingDeletions: archive.pendingDeletions, poll: poll)
        for (pack, entries) in own where catalog.pack(named: pack)?.isReliable == true {
            for entry in entries { resumed[entry.number] = entry }
        }
        return unindexed
    }

    /// The entry of a chunk that need not be read, because the repository has what the same range held earlier.
    func unchanged(_ number: Int, candidates: [IndexPage.Entry]) throws -> IndexPage.Entry? {
        guard !candidates.isEmpty || !resumed.isEmpty, let origin = origin(of: number) else { return nil }
        let overhead = packs?.overhead ?? 0
        if let own = resumed[number], own.origin == origin.prefix {
            return pageEntry(number, own.hash, size: own.length - overhead, origin: origin)
        }
        for known in candidates {
            func matching(size: Int?) -> IndexPage.Entry? {
                guard let size else { return nil }
                let unchanged = pageEntry(number, known.hash, size: size, origin: origin)
                return known.fingerprint == unchanged.fingerprint || known.fingerprint == origin ? unchanged : nil
            }
            let packedSize = catalog.reliableCopy(of: known.hash).map { $0.range.count - overhead }
            if let found = try matching(size: packedSize) ?? matching(size: singleSize(of: known.hash)) { return found }
        }
        return nil
    }

    /// Reads a chunk, and stores it unless it goes into a pack. `nil` if it has only zeros.
    ///
    /// - Parameter damaged: the chunks whose copies in packs are of no use.
    func read(_ number: Int, distrusting damaged: Set<ChunkHash>) throws -> Reading? {
        let (range, origin) = (range(of: number), origin(of: number))
        var contents = [UInt8](repeating: 0, count: range.count)
        try contents.withUnsafeMutableBytes { try source.read(into: $0, at: range.lowerBound) }
        guard !contents.withUnsafeBytes(\.isAllZeros) else { return nil }
        func single() throws -> Reading {
            let stored = try archive.store(contents, copies: 1, readsBack: archive.repairs)
            let entry = pageEntry(number, stored.hash, size: stored.size, origin: origin)
            return Reading(number: number, entry: entry, addedBytes: stored.addedBytes)
        }
        guard let packs else { return try single() }
        let hash = ChunkHash(of: contents)
        if !damaged.contains(hash), let copy = catalog.reliableCopy(of: hash) {
            let entry = pageEntry(number, hash, size: copy.range.count - packs.overhead, origin: origin)
            return Reading(number: number, entry: entry, reused: copy)
        }
        let encoded = Chunk.encode(contents)
        let entry = pageEntry(number, hash, size: encoded.count, origin: origin)
        if let listed = singles[archive.name(hash)] {
            // It is repaired in place, because a cloud of an earlier release may need it there.
            let isSound = listed == Int32(encoded.count) && !archive.repairs
            return try isSound ? Reading(number: number, entry: entry) : single()
        }
        let stored = try packs.seal(encoded, as: hash)
        let row = PackTable.Entry(hash: hash, length: stored.count, number: number, origin: origin?.prefix ?? 0)
        return Reading(number: number, entry: entry, new: (row, stored))
    }

    private func singleSize(of hash: ChunkHash) throws -> Int? {
        guard !singles.isEmpty else { return nil }
        let name = archive.name(hash)
        guard let listed = singles[name] else { return nil }
        return try listed.map { Int($0) } ?? archive.repository.size(of: archive.chunks + name.hex)
    }

    private func range(of number: Int) -> Range<Int64> {
        let start = Int64(number * Chunk.size)
        return start..<min(source.size, start + Int64(Chunk.size))
    }

    private func origin(of number: Int) -> ChunkHash? {
        source.fingerprint(of: range(of: number)).map { ChunkHash(of: $0) }
    }

    /// The same wherever the chunk is stored, so that every pass of a backup writes the same pages.
    private func pageEntry(_ number: Int, _ hash: ChunkHash, size: Int, origin: ChunkHash?) -> IndexPage.Entry {
        let fingerprint = origin.map { ChunkHash(of: $0.bytes + Array("\(size)".utf8)) }
        return IndexPage.Entry(
            slot: number % IndexPage.slotCount, hash: hash, fingerprint: fingerprint ?? Self.noFingerprint)
    }
}
