import NIOCore
import Testing

@testable import VirtualDisk

/// Read-ahead and the gathering of scattered blocks, with the real limits.
@Suite struct AgedDiskTests {
    static let (size, block, step) = (4 << 20, 4096, 128 << 10)
    let store = FaultyStore(MemoryDiskStore())
    let library: DiskLibrary
    let session: DiskSession
    var contents = ByteBuffer()

    init() throws {
        library = DiskLibrary(store: store)
        try library.create("disk", size: Int64(Self.size))
        session = try library.attach("disk")
        for index in 0..<Self.size / Self.step { contents.writeImmutableBuffer(.pattern(index, count: Self.step)) }
        try session.write(contents, at: 0)
        try session.flush()
    }

    private mutating func overwrite(block number: Int) throws {
        let bytes = ByteBuffer.pattern(1000 + number, count: Self.block)
        try session.write(bytes, at: number * Self.block)
        contents.setBuffer(bytes, at: number * Self.block)
    }

    /// Overwrites 160 blocks in 40 batches, too few for small batches to be merged.
    private mutating func age() throws {
        for batch in 0..<40 {
            for region in 0..<4 { try overwrite(block: region * 256 + batch * 6) }
            try session.flush()
        }
    }

    private func requests(during work: () throws -> Void) rethrows -> Int {
        var count = 0
        store.beforeRequest = { count += 1 }
        defer { store.beforeRequest = {} }
        try work()
        return count
    }

    private func readWhole(_ session: DiskSession) throws -> Int {
        var found = ByteBuffer()
        defer { #expect(found == contents) }
        return try requests { found = try session.read(0..<Self.size) }
    }

    private func read(step index: Int) throws {
        let start = index * Self.step
        #expect(try session.read(start..<start + Self.step) == contents.getSlice(at: start, length: Self.step))
    }

    @Test func aSequentialReaderCausesFewRequestsAndARandomOneNoWaste() throws {
        let before = store.bytesRead
        for index in [9, 3, 20, 7, 30, 1] { try read(step: index) }
        #expect(store.bytesRead - before == 6 * Self.step)
        let count = try requests { for index in 0..<32 { try read(step: index) } }
        #expect(count <= 13)
    }

    @Test mutating func whatWasReadAheadNeverHidesAWriteOrATrim() throws {
        for index in 0..<8 { try read(step: index) }
        try overwrite(block: 300)
        try waitFor { session.disk.zero(1_500_000..<1_500_100, then: $0) }
        contents.setBytes([UInt8](repeating: 0, count: 100), at: 1_500_000)
        for index in 8..<32 { try read(step: index) }
    }

    @Test func aReadThatWaitsForAWindowOutlivesItsFailure() throws {
        for index in 0..<3 { try read(step: index) }
        store.isDelaying = true
        let (first, second) = (Recorded<[ByteBuffer]>(), Recorded<[ByteBuffer]>())
        session.disk.read(3 << 17..<4 << 17, then: first.completion)
        let requested = store.delayed.count
        session.disk.read(4 << 17..<5 << 17, then: second.completion)
        #expect(store.delayed.count == requested && second.result == nil)
        store.isDelaying = false
        // The reader's own request comes first, and those of the window find the batch missing.
        store.delayed.removeFirst()()
        store.hidesObjects = store.delayed.count
        while !store.delayed.isEmpty { store.delayed.removeFirst()() }
        let parts = try #require(try second.result?.get())
        #expect(ByteBuffer(joining: parts) == contents.getSlice(at: 4 << 17, length: Self.step))
    }

    @Test mutating func scatteredBlocksShareOneRequest() throws {
        try age()
        let singly = try readWhole(session)
        store.gathers = { _ in true }
        let together = try readWhole(session)
        #expect(singly >= 48 && together <= 10, "\(singly) requests became \(together)")
        store.gathers = { $0 >= 5 }
        let withGaps = try readWhole(session)
        #expect(withGaps == together + 5, "\(withGaps)")
    }

    @Test mutating func aFirstPassIsNotDisturbedAndASecondOneIsGathered() throws {
        try age()
        _ = try session.maintain()
        func copiedDuringPass() throws -> Int {
            store.isDelaying = true
            let read = Recorded<[ByteBuffer]>()
            session.disk.read(0..<Int64(Self.size), then: read.completion)
            store.isDelaying = false
            let before = session.disk.update { $0.sealedBytes }
            _ = try session.maintain()
            while !store.delayed.isEmpty { store.delayed.removeFirst()() }
            #expect(ByteBuffer(joining: try #require(try read.result?.get())) == contents)
            return session.disk.update { $0.sealedBytes } - before
        }
        let copied = [try copiedDuringPass(), try copiedDuringPass()]
        #expect(copied == [0, 160 * Self.block])
    }

    @Test mutating func gatheringStopsForAPassThatBeginsMeanwhile() throws {
        try age()
        try session.close()
        var limits = DiskLimits()
        limits.batchBytes = 64 << 10
        let next = try DiskLibrary(store: store, limits: limits).attach("disk")
        _ = try readWhole(next)
        let (before, writes) = (next.disk.update { $0.sealedBytes }, store.writeCount)
        store.beforeRequest = { [store] in
            guard store.writeCount > writes else { return }
            store.beforeRequest = {}
            store.isDelaying = true
            next.disk.read(0..<Int64(Self.size)) { _ in }
            store.isDelaying = false
        }
        #expect(try next.maintain())
        let copied = next.disk.update { $0.sealedBytes } - before
        #expect(copied > 0 && copied <= 2 * limits.batchBytes, "\(copied)")
        while !store.delayed.isEmpty { store.delayed.removeFirst()() }
        try next.settle()
        let count = try readWhole(next)
        #expect(count <= 30, "\(count)")
    }

    @Test mutating func anIdleDiskGathersItsSmallWritesAndCopiesNothingElse() throws {
        try age()
        let before = session.disk.update { $0.sealedBytes }
        try session.settle()
        #expect(session.disk.update { $0.sealedBytes } - before == 160 * Self.block)
        #expect(try readWhole(session) <= 12)
    }

    @Test mutating func aBusyDiskGathersWhatIsReadInFragments() throws {
        try age()
        try session.close()
        let next = try library.attach("disk")
        #expect(try readWhole(next) > 40)
        try next.write(try next.read(0..<1), at: 0)
        _ = try next.maintain()
        #expect(try readWhole(next) <= 13)
    }

    @Test(arguments: [false, true])
    func mergingSmallBatchesGivesWayOnlyToAClientThatWrites(keepsWriting: Bool) throws {
        var limits = DiskLimits()
        (limits.smallBatches, limits.checkpointGarbage) = (100, 0)
        let store = FaultyStore(MemoryDiskStore())
        let library = DiskLibrary(store: store, limits: limits)
        try library.create("busy", size: 1 << 30)
        let session = try library.attach("busy")
        let blocks = 0..<4 * requestWindow
        for number in blocks {
            try session.write(.pattern(number, count: 4096), at: number << 20)
            try session.flush()
        }
        var turns = 0
        session.giveWay = { turns += 1 }
        if keepsWriting { store.beforeRequest = { session.disk.write(.pattern(0, count: 1), at: 0) { _ in } } }
        #expect(try session.maintain())
        store.beforeRequest = {}
        // Between four windows of reads, and as many of deletions.
        #expect(keepsWriting ? turns >= 6 : turns == 0, "\(turns)")
        for number in blocks {
            #expect(try session.read((number << 20)..<(number << 20) + 4096) == .pattern(number, count: 4096))
        }
    }

    @Test(arguments: [4, 64, 128])
    func aBusyDiskMergesIntoBatchesThatTheStoreDoesNotPause(kibibytes: Int) throws {
        var limits = DiskLimits()
        limits.smallBatches = 4
        let library = DiskLibrary(store: MemoryDiskStore(), limits: limits)
        try library.create("busy", size: 1 << 30)
        let session = try library.attach("busy")
        for number in 0..<2560 / kibibytes {
            try session.write(.pattern(number, count: kibibytes << 10), at: number << 20)
            try session.flush()
        }
        #expect(try session.maintain())
        let sizes = session.disk.update { $0.map }.batches.all.map(\.batch.size)
        #expect(sizes.allSatisfy { $0 > limits.smallBatchBytes && $0 < 768 << 10 }, "\(sizes)")
    }

    @Test func gatheringDoesNotStoreADiskTwice() throws {
        var limits = DiskLimits()
        (limits.compactionBytes, limits.checkpointGarbage, limits.garbageAllowance) = (1 << 20, 0, 0)
        let (store, regions) = (MemoryDiskStore(), 16)
        let library = DiskLibrary(store: store, limits: limits)
        try library.create("scattered", size: Int64(regions) << 20)
        let session = try library.attach("scattered")
        // Every batch has a part of every region, so gathering frees none before its last round.
        for batch in 0..<16 {
            for region in 0..<regions {
                try session.write(.pattern(batch, count: 64 << 10), at: region << 20 + batch << 16)
            }
            try session.flush()
        }
        for _ in 0..<2 * regions {
            _ = try session.maintain()
            #expect(store.storedBytes < regions << 20 * 7 / 4)
        }
    }

    @Test mutating func blocksThatASnapshotSharesAreNotCopied() throws {
        try age()
        try library.snapshot("disk", as: "snapshot")
        let before = session.disk.update { $0.sealedBytes }
        _ = try readWhole(session)
        try session.settle()
        #expect(session.disk.update { $0.sealedBytes } == before)
    }
}
