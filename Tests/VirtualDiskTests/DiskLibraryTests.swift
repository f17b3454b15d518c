import Dispatch
import NIOCore
import Synchronization
import Testing

@testable import VirtualDisk

@Suite struct DiskLibraryTests {
    let base = MemoryDiskStore()
    let store: FaultyStore
    let library: DiskLibrary

    init() throws {
        store = FaultyStore(base)
        library = DiskLibrary(store: store, limits: .tiny)
        try library.create("disk", size: 1 << 30)
    }

    private func write(_ bytes: ByteBuffer, at offset: Int64, to disk: String = "disk") throws {
        let writer = try library.openWriter(disk)
        try bytes.withUnsafeReadableBytes { try writer.write($0, at: offset) }
        try writer.close()
    }

    private func isInvalid(_ body: () throws -> Void) -> Bool {
        do { try body() } catch DiskError.invalid { return true } catch {}
        return false
    }

    @Test(arguments: [[0, 1, 2, 3], [3, 2, 1, 0], [1, 3, 0, 2], [2, 0, 3, 1], [1, 0, 2, 3]], [false, true])
    func theLastDeleteLeavesNoObject(order: [Int], isFull: Bool) throws {
        try write(.pattern(1, count: 50_000), at: 0)
        try library.snapshot("disk", as: "first")
        try library.clone("first", as: "clone", size: 1 << 30)
        try write(.pattern(2, count: 100), at: 60_000, to: "clone")
        try library.snapshot("clone", as: "second")
        base.isFull = isFull
        for (step, victim) in order.enumerated() {
            let id = ["disk", "first", "clone", "second"][victim]
            try victim % 2 == 0 ? library.deleteDisk(id) : library.deleteSnapshot(id)
            guard !order[...step].contains(3) else { continue }
            let found = try library.openSnapshot("second").read(0..<50_000)
            #expect(found == .pattern(1, count: 50_000))
        }
        // A full store cannot record all deletions, so the collector has to finish them.
        if isFull { for _ in 0..<2 { try library.collectGarbage { true } } }
        #expect(base.names == [])
    }

    @Test func thePeriodicCollectorDeletesALiveDisksGarbageOneObjectAtATime() throws {
        store.handlesDelete = { _, then in then(.success(())) }
        for round in 1...4 { try write(.pattern(round, count: 100_000), at: 0) }
        let pending = Atomic(0)
        let before = base.names.count
        store.handlesDelete = { [base] name, then in
            let others = pending.add(1, ordering: .relaxed).oldValue
            #expect(others == 0)
            DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(1)) {
                pending.subtract(1, ordering: .relaxed)
                base.delete(name, then: then)
            }
        }
        try library.collectGarbage { true }
        #expect(base.names.count < before - 10)
    }

    @Test(arguments: [0, 100])
    func aChainOfOverwrittenClonesDoesNotKeepItsAncestors(inherited: Int) throws {
        let size = 131_072
        var expected = ByteBuffer.pattern(0, count: size)
        try write(expected, at: 0)
        var disk = "disk"
        for generation in 1...6 {
            let clone = "clone-\(generation)"
            try library.snapshot(disk, as: "snapshot")
            try library.clone("snapshot", as: clone, size: 1 << 30)
            try library.deleteSnapshot("snapshot")
            try library.deleteDisk(disk)
            disk = clone
            let bytes = ByteBuffer.pattern(generation, count: size - inherited)
            try write(bytes, at: Int64(inherited), to: disk)
            expected.setBuffer(bytes, at: inherited)
            for _ in 0..<2 { try library.collectGarbage { true } }
            #expect(base.storedBytes < size * 5 / 4)
            let found = try library.attachReadOnly(disk).read(0..<size)
            #expect(found == expected)
        }
        // Once the first disk's batch is most of the space, compaction copies the rest of it and no ancestor is needed.
        let session = try library.attach(disk)
        let rest = Int64(inherited)..<Int64(size)
        try waitFor { session.disk.zero(rest, then: $0) }
        expected.setBuffer(ByteBuffer(repeating: 0, count: size - inherited), at: inherited)
        try session.settle()
        try session.close()
        for _ in 0..<2 { try library.collectGarbage { true } }
        let records = base.names.filter { $0.hasPrefix("records/") }
        #expect(records.count == 1)
        let found = try library.attach(disk).read(0..<size)
        #expect(found == expected)
    }

    @Test func badArgumentsChangeNothing() throws {
        try library.snapshot("disk", as: "snapshot")
        try library.create("other", size: 1 << 30)
        let before = base.names
        #expect(isInvalid { try library.create("a/b", size: 1) })
        #expect(isInvalid { try library.create("", size: 1) })
        #expect(isInvalid { try library.create("new", size: 0) })
        #expect(isInvalid { try library.create("new", size: .max) })
        #expect(isInvalid { try library.clone("snapshot", as: "new", size: 4096) })
        #expect(isInvalid { try library.extend("disk", to: 4096) })
        #expect(isInvalid { try library.revert("other", to: "snapshot") })
        #expect(throws: DiskError.notFound) { try library.snapshot("missing", as: "new") }
        #expect(throws: DiskError.notFound) { try library.clone("missing", as: "new", size: 1 << 30) }
        #expect(throws: DiskError.notFound) { try library.fence("missing") }
        try library.deleteDisk("missing")
        #expect(base.names == before)
        #expect(isInvalid { try write(.pattern(0, count: 2), at: (1 << 30) - 1) })
        #expect(isInvalid { try write(.pattern(0, count: 2), at: .max) })
        #expect(isInvalid { try library.openWriter("disk").zero(-1..<5) })
    }

    @Test func extendingKeepsTheOwnerAndItsUnflushedWrites() throws {
        let session = try library.attach("disk")
        try session.write(.pattern(1, count: 4096), at: 0)
        try library.extend("disk", to: 2 << 30)
        _ = try session.maintain()
        #expect(session.disk.size == 2 << 30)
        try session.write(.pattern(2, count: 4096), at: 1 << 30)
        // The checkpoint of a session that has not seen the newest size must not take it back.
        try library.extend("disk", to: 3 << 30)
        try session.close()
        let next = try library.attach("disk")
        let found = [try next.read(0..<4096), try next.read((1 << 30)..<(1 << 30) + 4096)]
        #expect(next.disk.size == 3 << 30)
        #expect(found == [.pattern(1, count: 4096), .pattern(2, count: 4096)])
    }

    @Test func aFlushIsOneWrite() throws {
        let session = try library.attach("disk")
        let before = store.writeCount
        for block in [9, 2, 77] { try session.write(.pattern(block, count: 4096), at: block * 4096) }
        try session.flush()
        try session.flush()
        #expect(store.writeCount == before + 1)
    }

    @Test func aFlushWaitsForEarlierBatches() throws {
        let session = try library.attach("disk")
        store.isDelaying = true
        let flushes = [Recorded<Void>(), Recorded<Void>()]
        for flush in flushes {
            try session.write(.pattern(1, count: 10), at: 0)
            session.disk.flush(then: flush.completion)
        }
        store.delayed.removeLast()()
        #expect(flushes.map(\.hasSucceeded) == [false, false])
        store.delayed.removeLast()()
        #expect(flushes.map(\.hasSucceeded) == [true, true])
    }

    @Test func noFlushSucceedsUntilAFailedBatchIsStored() throws {
        let session = try library.attach("disk")
        store.isDelaying = true
        let flushes = [Recorded<Void>(), Recorded<Void>()]
        for (number, flush) in flushes.enumerated() {
            try session.write(.pattern(number + 1, count: 10), at: 10 * number)
            session.disk.flush(then: flush.completion)
        }
        store.isDelaying = false
        store.delayed.removeLast()()
        base.isFull = true
        store.delayed.removeLast()()
        #expect(flushes.map(\.error) == [.noSpace, .noSpace])
        base.isFull = false
        store.requestsUntilCrash = 0
        for _ in 0..<2 { #expect(throws: DiskError.self) { try session.flush() } }
        store.requestsUntilCrash = .max
        try session.flush()
        let expected = ByteBuffer(joining: [.pattern(1, count: 10), .pattern(2, count: 10)])
        #expect(try library.attach("disk").read(0..<20) == expected)
    }

    @Test func writesWaitWhileTheStoreIsSlow() throws {
        let session = try library.attach("disk")
        store.isDelaying = true
        let write = Recorded<Void>()
        session.disk.write(.pattern(1, count: 100_000), at: 0, then: write.completion)
        #expect(!write.hasSucceeded && store.delayed.count == DiskLimits.tiny.batchesInFlight)
        while !store.delayed.isEmpty { store.delayed.removeFirst()() }
        #expect(write.hasSucceeded)
    }

    @Test func aFullStoreRefusesWritesAndLosesNone() throws {
        let session = try library.attach("disk")
        try session.write(.pattern(1, count: 10), at: 0)
        base.isFull = true
        #expect(throws: DiskError.noSpace) { try session.flush() }
        #expect(throws: DiskError.noSpace) { try session.write(.pattern(2, count: 10), at: 10) }
        #expect(try session.read(0..<10) == .pattern(1, count: 10))
        base.isFull = false
        try session.write(.pattern(2, count: 10), at: 10)
        try session.flush()
        let expected = ByteBuffer(joining: [.pattern(1, count: 10), .pattern(2, count: 10)])
        #expect(try library.attach("disk").read(0..<20) == expected)
    }

    @Test func aPausedOwnerStaysFencedAfterCollection() throws {
        let paused = try library.attach("disk")
        try paused.write(.pattern(1, count: 10), at: 0)
        try paused.flush()
        for round in 2..<5 { try write(.pattern(round, count: 50_000), at: 0) }
        try library.collectGarbage { true }
        try paused.write(.pattern(1, count: 10), at: 0)
        #expect(throws: DiskError.fenced) { try paused.flush() }
    }

    @Test func anOwnerThatWritesFasterThanItsLogIsReadIsStillFenced() throws {
        let busy = try DiskLibrary(store: base, limits: .tiny).attach("disk")
        var flushed = 0
        store.beforeRequest = {
            for _ in 0..<2 {
                guard (try? busy.write(ByteBuffer(integer: flushed + 1), at: 0)) != nil, (try? busy.flush()) != nil
                else { return }
                flushed += 1
            }
        }
        #expect(try library.attach("disk").read(0..<8) == ByteBuffer(integer: flushed))
        #expect(throws: DiskError.fenced) { try busy.flush() }
    }

    @Test func aReadSurvivesTheDeletionOfItsBatch() throws {
        let session = try library.attach("disk")
        try session.write(.pattern(1, count: 16_384), at: 0)
        try session.flush()
        store.isDelaying = true
        let read = Recorded<[ByteBuffer]>()
        session.disk.read(0..<100, then: read.completion)
        store.isDelaying = false
        let batch = try #require(base.names.filter { $0.hasSuffix(".batch") }.last)
        try session.write(.pattern(2, count: 16_000), at: 200)
        try session.settle()
        #expect(!base.names.contains(batch))
        store.delayed.removeFirst()()
        #expect(try read.result?.get() == [.pattern(1, count: 100)])
    }

    @Test func aMissingBatchIsAnErrorAndNotZeros() throws {
        let session = try library.attach("disk")
        try session.write(.pattern(1, count: 10), at: 0)
        try session.flush()
        let batch = try #require(base.names.filter { $0.hasSuffix(".batch") }.last)
        try base.delete([batch])
        #expect(throws: DiskError.corrupt("\(batch) is missing")) { try session.read(0..<10) }
    }

    @Test func snapshotsAndClonesOfAClosedDiskReadNoMap() throws {
        for block in 0..<20 { try write(.pattern(block, count: 4096), at: Int64(block) << 21) }
        let before = base.names.filter { $0.hasPrefix("data/") }
        let bytesRead = store.bytesRead
        try library.snapshot("disk", as: "snapshot")
        try library.clone("snapshot", as: "clone", size: 1 << 40)
        #expect(base.names.filter { $0.hasPrefix("data/") } == before)
        #expect(store.bytesRead - bytesRead < 1500)
    }

    @Test func spaceStaysBoundedUnderRandomOverwrites() throws {
        var limits = DiskLimits.tiny
        limits.extentsPerRegion = DiskLimits().extentsPerRegion
        let session = try DiskLibrary(store: base, limits: limits).attach("disk")
        var random = SeededGenerator(state: 5)
        for block in 0..<128 { try session.write(.pattern(block, count: 4096), at: block * 4096) }
        for count in 0..<640 {
            try session.write(.pattern(count, count: 4096), at: Int.random(in: 0..<128, using: &random) * 4096)
            if count % 32 == 0 { _ = try session.maintain() }
        }
        try session.settle()
        #expect(base.storedBytes < 128 * 4096 * 3 / 2)
    }

    @Test func scatteredTinyWritesAreMergedInTheMap() throws {
        let session = try library.attach("disk")
        var expected = ByteBuffer(repeating: 0, count: 3000)
        for offset in stride(from: 0, to: 3000, by: 3) {
            try session.write(.pattern(offset, count: 1), at: offset)
            expected.setBuffer(.pattern(offset, count: 1), at: offset)
        }
        try session.settle()
        #expect(session.disk.update { $0.map.extentCount } <= DiskLimits.tiny.extentsPerRegion)
        #expect(try session.read(0..<3000) == expected)
    }

    @Test func fingerprintsChangeOnlyWhereTheDiskDid() throws {
        try write(.pattern(1, count: 40_000), at: 0)
        try library.snapshot("disk", as: "old")
        let ranges: [Range<Int64>] = [0..<10_000, 10_000..<20_000, 20_000..<30_000, 30_000..<1 << 30]
        let old = try ranges.map(library.openSnapshot("old").fingerprint(of:))
        try library.deleteSnapshot("old")
        let writer = try library.openWriter("disk")
        try ByteBuffer.pattern(2, count: 1).withUnsafeReadableBytes { try writer.write($0, at: 15_000) }
        try writer.zero(25_000..<26_000)
        try writer.close()
        try library.snapshot("disk", as: "new")
        let new = try library.openSnapshot("new")
        #expect(zip(ranges, old).map { new.fingerprint(of: $0) == $1 } == [true, false, false, true])
        #expect(new.allocatedRanges == [0..<25_000, 26_000..<40_000])
    }

    @Test func aReadOnlySessionFencesNobodyAndEndsWithTheNextOwner() throws {
        let owner = try library.attach("disk")
        try owner.write(.pattern(1, count: 10), at: 0)
        try owner.flush()
        let before = store.writeCount
        let reader = try library.attachReadOnly("disk")
        #expect(try reader.read(0..<10) == .pattern(1, count: 10))
        #expect(isInvalid { try reader.write(.pattern(2, count: 10), at: 0) })
        #expect(try !reader.maintain() && store.writeCount == before)
        try owner.write(.pattern(2, count: 10), at: 0)
        try owner.flush()
        try library.fence("disk")
        #expect(throws: DiskError.fenced) { try reader.maintain() }
        #expect(throws: DiskError.fenced) { try owner.maintain() }
    }
}
