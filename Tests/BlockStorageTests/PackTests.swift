import DiskImages
import JSON
import Synchronization
import Testing

@testable import VolumeBackups

/// Chunks that differ from each other and do not compress.
private struct NoiseDisk: BlockSource {
    let size: Int64

    private static let noise: [UInt64] = Array(
        sequence(first: UInt64(1)) { ($0 ^ $0 >> 29) &* 0x9E37_79B9_7F4A_7C15 &+ 1 }.prefix(Chunk.size / 8))

    func allocatedRanges() -> [Range<Int64>] { [0..<size] }
    func fingerprint(of range: Range<Int64>) -> [UInt8]? { Array("\(range)".utf8) }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) {
        Self.noise.withUnsafeBytes { buffer.copyMemory(from: $0) }
        buffer.storeBytes(of: offset, as: Int64.self)
    }
}

struct PackTests {
    private let target = MemoryTarget()
    /// Two packs, of which `thinned` needs a quarter and three quarters.
    private let disk: [Int: UInt8] = [0: 1, 1: 2, 2: 3, 3: 4, 1024: 5, 1025: 6, 1026: 7, 2048: 8]
    private let thinned: [Int: UInt8] = [0: 1, 1024: 5, 1025: 6, 1026: 7]

    private func pack(with byte: UInt8, in archive: BackupArchive) throws -> String {
        let catalog = try archive.currentCatalog {}
        let copy = try #require(catalog.preferredCopy(of: ChunkHash(of: PatternDisk.chunk(byte))))
        return try #require(target.names(catalog.pack(of: copy).name.text).first)
    }

    @Test func aGibibyteTakesAtMost100Requests() throws {
        func requests(mebibytes: Int64) throws -> [Int] {
            let target = MemoryTarget()
            func count(_ work: (BackupArchive) throws -> Void) throws -> Int {
                let connection = MemoryTarget.Connection(to: target)
                var archive = target.cloud(key: BackupKey(text: String(repeating: "7", count: 64)), through: connection)
                archive.limits.packBytes = TransferLimits(isRemote: true).packBytes
                archive.requireOwnership = { _ = try Takeovers(in: connection) }
                try work(archive)
                #expect(connection.requests.count { $0.hasPrefix("size") } <= 2)
                return connection.requests.count
            }
            let disk = NoiseDisk(size: mebibytes << 20)
            let backup = try count { _ = try $0.create("a", of: disk, since: nil, details: .null) { _ in } }
            var restored: Int64 = 0
            let restore = try count { archive in
                let manifest = try #require(try archive.manifest(of: "a"))
                try archive.restore(manifest, to: { bytes, _ in restored += Int64(bytes.count) }, progress: { _ in })
            }
            #expect(restored == disk.size)
            let verify = try count { archive in
                var intact: Set<UInt64> = []
                try archive.verify(#require(try archive.manifest(of: "a")), intact: &intact) { _ in }
            }
            return [backup, restore, verify]
        }
        let (one, two) = (try requests(mebibytes: 32), try requests(mebibytes: 64))
        #expect(zip(one, two).map { $1 - $0 } == [2, 2, 2])
        #expect(zip(one, two).allSatisfy { $0 + 31 * ($1 - $0) <= 100 })
    }

    @Test(arguments: [false, true])
    func backupsShareChunksAndPruningRewritesOnlyPacksThatAreMostlyUnused(isEncrypted: Bool) throws {
        let key = isEncrypted ? try BackupKey() : nil
        let archive = target.cloud(key: key)
        #expect(try [archive.backUp("a", disk), archive.backUp("b", thinned, since: "a")] == [8, 0])
        try archive.backUp("c", [7: 1, 8: 1])
        let (sparse, dense) = (try pack(with: 1, in: archive), try pack(with: 5, in: archive))
        #expect(target.names("/packs/") == [sparse, dense].sorted())
        let reader = BackupReader(try #require(try archive.manifest(of: "b")), in: target.cloud(key: key))
        #expect(try reader.chunk(1024) == PatternDisk.chunk(5))

        try archive.remove("a")
        #expect(try target.names("/packs/") == [dense, pack(with: 1, in: archive)])
        #expect(try reader.chunk(0) == PatternDisk.chunk(1))
        #expect(try archive.restored("b") == thinned)
        try archive.requireObjects(of: ["b", "c"])
        for id in ["b", "c"] { try archive.remove(id) }
        #expect(target.names().isEmpty)
    }

    @Test(arguments: [false, true])
    func aLostOrForgedIndexLosesNothingAndIsWrittenAgain(isForged: Bool) throws {
        try target.cloud().backUp("a", disk)
        let indexes = target.names("/indexes/")
        if isForged { indexes.forEach(target.flipLastByte) } else { target.remove(indexes) }
        #expect(try target.cloud().restored("a") == disk)
        #expect(try target.cloud().backUp("b", disk, since: "a") == 0)
        let connection = MemoryTarget.Connection(to: target)
        _ = try target.cloud(through: connection).currentCatalog {}
        #expect(!connection.requests.contains { $0.hasPrefix("get p/packs/") })
    }

    @Test func smallIndexesAreMerged() throws {
        for byte in UInt8(1)...10 { try target.cloud().backUp("\(byte)", [0: byte]) }
        try target.cloud().remove("1")
        #expect(target.names("/indexes/").count == 1)
        #expect(try target.cloud().restored("2") == [0: 2])
    }

    @Test(arguments: [false, true], [false, true])
    func damageCostsOneChunkAndTheNextBackupRepairsIt(isTruncated: Bool, isEncrypted: Bool) throws {
        let key = isEncrypted ? try BackupKey() : nil
        var archive = target.cloud(key: key)
        try archive.backUp("a", disk)
        let damaged = try pack(with: 4, in: archive)
        target.flipLastByte(of: damaged)
        if isTruncated { target.objects.withLock { _ = $0[damaged]?.removeLast(20) } }
        #expect(try archive.restored("a") == disk.filter { $0.value != 4 })
        var intact: Set<UInt64> = []
        let manifest = try #require(try archive.manifest(of: "a"))
        #expect(throws: BackupError.self) { try archive.verify(manifest, intact: &intact) { _ in } }

        // The listing shows a truncation, so that needs no reading back.
        archive.repairs = !isTruncated
        try archive.backUp("b", disk, since: isTruncated ? "a" : nil)
        try archive.remove("b")
        #expect(try archive.restored("a") == disk)
        #expect(target.names(damaged).isEmpty == isTruncated)
    }

    @Test func aPackStaysWhileItsReplacementIsDamaged() throws {
        try target.cloud().backUp("a", disk)
        try target.cloud().backUp("b", thinned)
        let corrupting = MemoryTarget.Connection(to: target) { [target] request, _, perform in
            perform()
            if request.hasPrefix("put p/packs/") { target.flipLastByte(of: String(request.dropFirst(4))) }
        }
        try target.cloud(through: corrupting).remove("a")
        #expect(try target.cloud().restored("b") == thinned)
    }

    @Test func singleChunksOfAnEarlierReleaseStayInUse() throws {
        let earlier = target.cloud(through: MemoryTarget.Connection(to: target, takesPacks: false))
        try earlier.backUp("old", thinned)
        #expect(target.names("/packs/").isEmpty)
        #expect(try target.cloud().backUp("new", disk, since: "old") == 4)
        try target.cloud().backUp("full", disk)
        #expect(target.names("/packs/").count == 1)

        try earlier.backUp("other", [0: 2, 1: 9])
        try target.cloud().remove("old")
        #expect(try target.cloud().restored("new") == disk)
        for id in ["new", "full"] { try target.cloud().remove(id) }
        target.remove(target.names("/packs/"))
        #expect(try target.cloud().restored("other") == [0: 2, 1: 9])
    }

    @Test func aBackupResumesWithoutReadingOrSendingWhatIsStored() throws {
        let hasPack = Atomic(false)
        let failing = MemoryTarget.Connection(to: target) { request, _, perform in
            if request.hasPrefix("put p/packs/"), hasPack.exchange(true, ordering: .relaxed) {
                throw BackupError.unavailable("down")
            }
            perform()
        }
        #expect(throws: BackupError.self) { try target.cloud(through: failing).backUp("a", disk) }
        #expect(try target.cloud().backUp("a", disk) == 4)
        #expect(target.names("/packs/").count == 2)
        #expect(try target.cloud().restored("a") == disk)
    }

    @Test func aCheckpointSavesReadingChunksThatOtherBackupsHaveStored() throws {
        try target.cloud().backUp("a", disk)
        let failing = MemoryTarget.Connection(to: target) { request, _, perform in
            if request == "put p/backups/b" { throw BackupError.unavailable("down") }
            perform()
        }
        var (first, second) = (target.cloud(through: failing), target.cloud())
        first.limits.checkpointChunks = 4
        second.limits.checkpointChunks = 4
        #expect(throws: BackupError.self) { try first.backUp("b", disk) }
        #expect(try second.backUp("b", disk) == 4)
        #expect(try second.restored("b") == disk)
        #expect(target.names("/checkpoints/").isEmpty)
    }

    @Test func aFullTargetStillFreesUnusedPacks() throws {
        try target.cloud().backUp("a", disk)
        let full = MemoryTarget.Connection(to: target) { request, _, perform in
            if request.hasPrefix("put") { throw BackupError.refused("full") }
            perform()
        }
        try target.cloud(through: full).remove("a")
        #expect(target.names().isEmpty)
    }

    enum Event: CaseIterable {
        case refusedRequest, lostResponse, otherCloudBacksUp, otherCloudPrunes
    }

    /// A backup, or a deletion that rewrites a pack, meets the event at each of its requests in turn.
    @Test(arguments: Event.allCases, [false, true])
    func nothingIsLostWhateverHappensAtAnyRequest(event: Event, isDeletion: Bool) throws {
        let (old, kept): ([Int: UInt8], [Int: UInt8]) = ([0: 1, 1: 2, 2: 3], [0: 1])
        try target.cloud().backUp("old", old)
        try target.cloud().backUp("kept", kept)
        for moment in 0..<1000 {
            let copy = MemoryTarget(target.contents)
            let connection = MemoryTarget.Connection(to: copy) { _, number, perform in
                guard number == moment else { return perform() }
                switch event {
                case .refusedRequest: throw BackupError.unavailable("down")
                case .lostResponse:
                    perform()
                    throw BackupError.unavailable("down")
                case .otherCloudBacksUp: try copy.cloud().backUp("other", [0: 2, 1: 1])
                case .otherCloudPrunes: try copy.cloud().remove("old")
                }
                perform()
            }
            let new: [Int: UInt8] = [0: 1, 1: 3, 2: 4]
            func work(_ archive: BackupArchive) throws {
                if isDeletion { try archive.remove("old") } else { try archive.backUp("new", new) }
            }
            if (try? work(copy.cloud(through: connection))) == nil {
                #expect(try copy.cloud().restored("kept") == kept, "at request \(moment)")
                try work(copy.cloud())
            }
            guard moment < connection.requests.count else { return }
            var expected = ["kept": kept]
            if !isDeletion { expected["new"] = new }
            if event == .otherCloudBacksUp { expected["other"] = [0: 2, 1: 1] }
            for (id, chunks) in expected {
                #expect(try copy.cloud().restored(id) == chunks, "\(id) at request \(moment)")
            }
            try copy.cloud().delete(["old"] + expected.keys, keeping: [], journal: { _, _ in }, progress: { _ in })
            #expect(copy.names("p/").isEmpty, "at request \(moment)")
        }
        Issue.record("The work does not end.")
    }

    @Test func version1OfATableStaysReadable() throws {
        let header: [UInt8] = [1, 0, 1, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 9] + [UInt8](repeating: 3, count: 16)
        let entry: [UInt8] = [UInt8](repeating: 5, count: 32) + [0, 0, 1, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 6]
        let table = try PackTable(decoding: header + entry)
        let hash = ChunkHash(bytes: entry.prefix(32))
        #expect(table.entries == [PackTable.Entry(hash: hash, length: 256, number: 2, origin: 6)])
        #expect(table.writer == 9)
        #expect(table.name == PackName("00000007.1.\(ChunkHash(of: header + entry).hex.prefix(32))"))
        #expect(throws: BackupError.self) { try PackTable.all(in: header + entry + header) }
    }

    @Test func theWindowGrowsWithLatencyAndShrinksOnASlowLink() {
        var size = WindowSize(grows: true)
        size.record(duration: .milliseconds(1), wasLimit: false)
        #expect(size.count == 4)
        for _ in 0..<100 { size.record(duration: .milliseconds(100), wasLimit: true) }
        #expect(size.count == 32)
        for _ in 0..<10 { size.record(duration: .seconds(60), wasLimit: true) }
        #expect(size.count == 1)
    }

    @Test func aTransferHoldsAtMostFourPacks() {
        var limits = TransferLimits(isRemote: true)
        limits.memory = TransferMemory()
        let window = TransferWindow<Int>(limits)
        defer { window.close() }
        let packs = (0..<12).count { _ in window.hold(limits.packBytes + 1000) }
        #expect(packs == 4 && limits.maxBytes <= 65 << 20, "\(packs)")
    }

    @Test func transfersShareTheirMemoryAndNoneStarves() {
        let (memory, shared) = (TransferMemory(), TransferMemory.sharedBytes)
        memory.join()
        #expect(memory.take(shared, besides: 0))
        #expect(!memory.take(1, besides: shared))
        memory.join()
        #expect(memory.take(TransferMemory.guaranteedBytes, besides: 0))
        #expect(!memory.take(1, besides: TransferMemory.guaranteedBytes))
        memory.release(shared)
        #expect(!memory.take(shared / 2 + 1, besides: 0))
        #expect(memory.take(shared / 2, besides: 0))
    }
}
