import DiskImages
import JSON
import Synchronization
import Testing
import VirtualDisk

@testable import BlockStorage
@testable import VolumeBackups

/// A disk of 1 MiB chunks, each filled with one byte, that counts its reads.
final class PatternDisk: BlockSource {
    let size: Int64 = 3 << 30
    let chunks: [Int: UInt8]
    let reads = Atomic(0)

    init(_ chunks: [Int: UInt8]) { self.chunks = chunks }

    func allocatedRanges() -> [Range<Int64>] { chunks.keys.sorted().map { Int64($0) << 20..<Int64($0 + 1) << 20 } }
    func fingerprint(of range: Range<Int64>) -> [UInt8]? { [chunks[Int(range.lowerBound >> 20)] ?? 0] }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) {
        reads.add(1, ordering: .relaxed)
        buffer.initializeMemory(as: UInt8.self, repeating: chunks[Int(offset >> 20)] ?? 0)
    }
}

/// A repository whose deletions of chunks time out, and are left for the test to carry out. It may retry them.
private final class HangingRepository: BackupRepository {
    let base: StoreRepository
    let late = Mutex<[String]>([])

    let retries: Bool
    let beforePut: @Sendable () throws -> Void

    init(_ store: MemoryDiskStore, retries: Bool, beforePut: @escaping @Sendable () throws -> Void = {}) {
        self.beforePut = beforePut
        base = StoreRepository(store: store)
        self.retries = retries
    }

    func get(_ name: String) throws -> [UInt8]? { try base.get(name) }
    func size(of name: String) throws -> Int? { try base.size(of: name) }
    func put(_ name: String, _ bytes: [UInt8]) throws {
        try beforePut()
        try base.put(name, bytes)
    }
    func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
        try base.list(prefix: prefix, after: marker)
    }

    func delete(_ name: String) throws { try base.delete(name) }

    func deleteConfirming(_ name: String) throws -> Bool {
        late.withLock { $0.append(name) }
        guard retries else { throw BackupError.unavailable("hung") }
        try delete(name)
        return false
    }
}

struct BackupArchiveTests {
    private let store = MemoryDiskStore()
    private var archive: BackupArchive { BackupArchive(StoreRepository(store: store), project: "p") }

    @discardableResult
    private func backUp(_ id: String, _ chunks: [Int: UInt8], since parent: String? = nil) throws -> Int {
        let disk = PatternDisk(chunks)
        _ = try archive.create(id, of: disk, since: parent, details: .null) { _ in }
        return disk.reads.load(ordering: .relaxed)
    }

    private func delete(_ id: String) throws {
        var journal: [Int: [String]] = [:]
        try archive.delete([id], keeping: [], journal: { journal[$0] = $1 }, progress: { _ in })
        #expect(journal.values.joined().isEmpty)
    }

    private func restore(_ id: String) throws -> [Int: UInt8] {
        var chunks: [Int: UInt8] = [:]
        let manifest = try #require(try archive.manifest(of: id))
        try archive.restore(manifest, to: { chunks[Int($1 >> 20)] = $0[$0.count - 1] }, progress: { _ in })
        return chunks
    }

    @Test(arguments: [["a", "b", "c"], ["b", "a", "c"], ["c", "b", "a"]])
    func incrementalBackupsReadOnlyChangesAndSurviveEachOther(order: [String]) throws {
        var disks: [String: [Int: UInt8]] = [
            "a": [0: 1, 1023: 2, 2048: 3], "b": [0: 1, 1023: 4, 2048: 3], "c": [1023: 4, 3071: 1],
        ]
        let reads = try zip(["a", "b", "c"], [nil, "a", "b"]).map { try backUp($0, disks[$0] ?? [:], since: $1) }
        #expect(reads == [3, 1, 1])
        for id in order {
            for (id, chunks) in disks { #expect(try restore(id) == chunks) }
            disks[id] = nil
            try delete(id)
        }
        #expect(store.names.isEmpty)
    }

    @Test func aBackupReplacesWhatHasVanishedFromTheRepository() throws {
        let disk: [Int: UInt8] = [0: 1, 2048: 2]
        try backUp("a", disk)
        var parent = "a"
        for (number, name) in store.names.filter({ $0.contains("/chunks/") }).enumerated() {
            try store.delete([name])
            // Without an index page there is nothing to build on, and the service makes a full backup.
            if (try? backUp("b\(number)", disk, since: parent)) == nil { try backUp("b\(number)", disk) }
            parent = "b\(number)"
            #expect(try restore(parent) == disk)
        }
    }

    @Test(arguments: ["/chunks/", "/spares/"], [false, true])
    func oneCopyOfAnIndexPageIsEnoughAndVerifyingRestoresTheOther(folder: String, isOverwritten: Bool) throws {
        let disk: [Int: UInt8] = [0: 1, 1: 2, 2048: 3]
        try backUp("a", disk)
        let (manifest, all) = (try #require(try archive.manifest(of: "a")), store.names.sorted())
        let page = try #require(manifest.pages[0]).hex
        let copy = try #require(all.first { $0.contains(folder + page) })
        try store.delete([copy])
        if isOverwritten { try archive.repository.put(copy, [1, 0, 7]) }
        #expect(try restore("a") == disk)
        var intact: Set<UInt64> = []
        try archive.verify(manifest, intact: &intact) { _ in }
        #expect(store.names.sorted() == all)
        try store.delete(all.filter { $0.contains(page) && $0 != copy })
        #expect(try restore("a") == disk)
    }

    @Test(arguments: [false, true])
    func deletionsThatEndLateRemoveNothingThatLaterBackupsNeed(areRetried: Bool) throws {
        let (disk, hanging) = ([0: 1, 2048: 2] as [Int: UInt8], HangingRepository(store, retries: areRetried))
        var later = archive
        for id in ["a", "b"] {
            _ = try later.create(id, of: PatternDisk(disk), since: nil, details: .null) { _ in }
            var journal: [Int: [String]] = [:]
            let ended: Void? = try? BackupArchive(hanging, project: "p").delete(
                [id], keeping: [], journal: { journal[$0] = $1 }, progress: { _ in })
            #expect((ended != nil) == areRetried)
            later.pendingDeletions.formUnion(journal.values.joined())
        }
        for (id, parent) in [("c", nil), ("d", "c")] {
            _ = try later.create(id, of: PatternDisk(disk), since: parent, details: .null) { _ in }
        }
        try delete("c")
        try store.delete(hanging.late.withLock { $0 })
        #expect(try restore("d") == disk)
        try archive.requireObjects(of: ["d"])
        try delete("d")
        #expect(store.names.isEmpty)
    }

    @Test(arguments: ["p/backups/a", "p/spare-backups/a"], [false, true])
    func oneCopyOfAManifestIsEnoughAndARepairRestoresTheOther(copy: String, isAltered: Bool) throws {
        try backUp("a", [0: 1])
        try backUp("b", [0: 2])
        let original = try #require(try archive.repository.get(copy))
        let page = try #require(try archive.manifest(of: "a")?.pages[0]).hex
        try store.delete([copy])
        if isAltered {
            let altered = String(decoding: original, as: UTF8.self).replacing(page, with: String(page.reversed()))
            try archive.repository.put(copy, Array(altered.utf8))
        }
        try delete("b")
        #expect(try archive.backups() == ["a"])
        #expect(try restore("a") == [0: 1])
        try archive.repairManifest(of: "a")
        #expect(try archive.repository.get(copy) == original)
    }

    @Test(arguments: ["p/backups/a", "p/spare-backups/a"])
    func aRepairDoesNotReviveABackupThatIsDeletedMeanwhile(missing: String) throws {
        try backUp("a", [0: 1])
        try store.delete([missing])
        let repairing = BackupArchive(HangingRepository(store, retries: false) { try delete("a") }, project: "p")
        try repairing.repairManifest(of: "a")
        #expect(store.names.isEmpty)
    }

    @Test func aSpareThatAnEarlierReleaseHasLeftStopsNoDeletion() throws {
        try backUp("a", [0: 1])
        try store.delete(store.names.filter { $0 != "p/spare-backups/a" })
        try backUp("b", [0: 2])
        try delete("b")
        #expect(store.names == ["p/spare-backups/a"])
    }

    @Test func aBackupThatAnEarlierReleaseHasDeletedIsNotListed() throws {
        try backUp("a", [0: 1])
        try store.delete(store.names.filter { !$0.hasPrefix("p/spare") })
        #expect(try archive.backups().isEmpty)
    }

    @Test func aBackupThatOnlyItsSparesDescribeIsListed() throws {
        try backUp("a", [0: 1])
        let data = archive.name(ChunkHash(of: [UInt8](repeating: 1, count: Chunk.size))).hex
        try store.delete(store.names.filter { !$0.hasPrefix("p/spare") && !$0.hasSuffix(data) })
        #expect(try archive.backups() == ["a"])
    }

    @Test func aBackupFromBeforeRelease1ServesAsAParent() throws {
        // Its manifest has no checksum and no spare, and its fingerprints do not include the chunks' sizes.
        try backUp("a", [0: 1])
        let entry = IndexPage.Entry(slot: 0, hash: ChunkHash(of: PatternDisk.chunk(1)), fingerprint: ChunkHash(of: [1]))
        let page = try archive.store(page: IndexPage(entries: [entry]).encoded).hash
        let manifest = BackupManifest(
            size: 3 << 30, details: .null, chunkCount: 1, addedBytes: 0, pages: [page, nil, nil])
        try archive.manifests.delete("a")
        try archive.repository.put("p/backups/a", manifest.encoded)
        #expect(try restore("a") == [0: 1])
        #expect(try [backUp("b", [0: 1], since: "a"), backUp("c", [0: 1], since: "b")] == [0, 0])
    }

    @Test(arguments: [false, true], [false, true])
    func aTruncatedChunkIsReplacedAndNotReused(isIncremental: Bool, isEncrypted: Bool) throws {
        let plain = StoreRepository(store: store)
        let archive = BackupArchive(plain, project: "p", key: isEncrypted ? try BackupKey() : nil)
        _ = try archive.create("a", of: PatternDisk([0: 1, 1: 2]), since: nil, details: .null) { _ in }
        let hex = archive.name(ChunkHash(of: [UInt8](repeating: 1, count: Chunk.size))).hex
        let name = try #require(store.names.first { $0.hasSuffix(hex) })
        let bytes = try #require(try plain.get(name))
        try plain.replace(name, bytes.dropLast())
        let disk = PatternDisk([0: 1, 1: 2])
        let manifest = try archive.create("b", of: disk, since: isIncremental ? "a" : nil, details: .null) { _ in }
        let reads = disk.reads.load(ordering: .relaxed)
        #expect(reads == (isIncremental ? 1 : 2))
        #expect(try archive.restore(manifest, skipsDamage: true, to: { _, _ in }, progress: { _ in }).isEmpty)
    }

    @Test func onlyTheLatestOfConnectedCloudsOwnsTheirBackups() throws {
        let repository = StoreRepository(store: store)
        func owners(after cloud: String, replaces others: String...) throws -> [String] {
            try Takeovers(in: repository).record(cloud, replacing: others)
            let takeovers = try Takeovers(in: repository)
            return ["a", "b", "c", "other"].filter { (try? takeovers.requireOwner($0, target: "t")) != nil }
        }
        try repository.put("takeovers/notes.txt", [1])
        #expect(try owners(after: "b", replaces: "a") == ["b", "c", "other"])
        #expect(try owners(after: "c", replaces: "a") == ["c", "other"])
        let names = store.names
        #expect(try owners(after: "c", replaces: "a") == ["c", "other"])
        #expect(store.names == names)
        for cloud in repeatElement(["a", "b"], count: 6).joined() {
            #expect(try owners(after: cloud) == [cloud, "other"])
        }
    }

    @Test func aTakeoverStopsARunningDeletionAndARunningBackup() throws {
        let repository = StoreRepository(store: store)
        func takeOver(_ cloud: String) throws { try Takeovers(in: repository).record(cloud, replacing: ["lost"]) }
        var lost = archive
        lost.requireOwnership = { try Takeovers(in: repository).requireOwner("lost", target: "t") }
        try backUp("a", [0: 1])
        try backUp("b", [0: 2])
        let chunks = store.names.filter { $0.contains("/chunks/") }
        for id in ["a", "b"] {
            #expect(throws: BackupError.self) {
                try lost.delete([id], keeping: [], journal: { _, _ in }, progress: { _ in try takeOver("new") })
            }
        }
        #expect(store.names.filter { $0.contains("/chunks/") } == chunks)
        try takeOver("lost")
        #expect(throws: BackupError.self) {
            try lost.create("c", of: PatternDisk([0: 1]), since: nil, details: .null) { _ in try takeOver("new") }
        }
        #expect(try archive.backups() == ["b"])
    }

    @Test func aDeletionThatCannotRecordItsIntentRemovesNoChunk() throws {
        struct LeaseLost: Error {}
        try backUp("a", [0: 1])
        let chunks = store.names.filter { !$0.contains("backups/") }
        #expect(throws: LeaseLost.self) {
            try archive.delete(["a"], keeping: [], journal: { _, _ in throw LeaseLost() }, progress: { _ in })
        }
        #expect(store.names == chunks)
    }

    @Test func aLostChunkCostsItsRangesAndBothCopiesOfAPageItsGibibyte() throws {
        try backUp("a", [0: 1, 1: 2, 2: 2, 3: 3, 1024: 4, 2048: 5])
        let manifest = try #require(try archive.manifest(of: "a"))
        let page = try #require(manifest.pages[1])
        try store.delete([page, ChunkHash(of: [UInt8](repeating: 2, count: Chunk.size))].map { "p/chunks/\($0.hex)" })
        try store.delete(["p/spares/\(page.hex).1"])
        var written: Set<Int64> = []
        let lost = try archive.restore(
            manifest, skipsDamage: true, to: { written.insert($1 >> 20) }, progress: { _ in })
        let expected: [Range<Int64>] = [0x10_0000..<0x30_0000, 0x4000_0000..<0x8000_0000]
        #expect(lost == expected)
        #expect(written == [0, 3, 2048])
    }

    @Test func deletingACancelledBackupRemovesItsChunks() throws {
        struct Cancelled: Error {}
        #expect(throws: Cancelled.self) {
            try archive.create("a", of: PatternDisk([0: 1]), since: nil, details: .null) {
                if $0 == 1 { throw Cancelled() }
            }
        }
        #expect(!store.names.isEmpty)
        try delete("a")
        #expect(store.names.isEmpty)
    }

    @Test func aDeletionStopsWhereAnotherBackupIsUnreadable() throws {
        try backUp("a", [0: 1])
        try StoreRepository(store: store).put(
            "p/backups/b", Array(#"{"format": "ringfort-volume-backup", "version": 2}"#.utf8))
        let chunks = store.names.filter { $0.contains("/chunks/") }
        #expect(throws: BackupError.self) { try delete("a") }
        #expect(store.names.filter { $0.contains("/chunks/") } == chunks)
    }

    @Test func version1StaysReadable() throws {
        let contents = [UInt8](repeating: 97, count: 40)
        let compressed: [UInt8] = [1, 1, 0x1F, 97, 1, 0, 15, 0x50, 97, 97, 97, 97, 97]
        for stored in [compressed, [1, 0] + contents] {
            #expect(try Chunk.decode(stored, expecting: ChunkHash(of: contents)) == contents)
        }
        let page = try IndexPage(decoding: [3, 255] + [UInt8](repeating: 7, count: 64))
        #expect(page.entries.map(\.slot) == [1023])
        let text = """
            {"format": "ringfort-volume-backup", "version": 1, "size": 2147483648, "chunk_count": 1, \
            "added_bytes": 9, "details": null, "pages": [null, "\(String(repeating: "07", count: 32))"]}
            """
        let manifest = try BackupManifest(decoding: Array(text.utf8))
        #expect(manifest.pages == [nil, page.entries.first?.hash])
        #expect(manifest.encoded == Array(text.utf8))
    }
}
