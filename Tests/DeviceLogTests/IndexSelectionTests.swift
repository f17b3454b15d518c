import NIOCore
import Ring
import Testing

@testable import DeviceLog

/// Background work reads the index only for what has changed.
struct IndexSelectionTests {
    private let log: DeviceLog
    private let reads = Counter()
    private let visits = Counter()

    init() throws {
        let fileSystem = HookedFileSystem()
        var configuration = Configuration.test
        configuration.indexMemory = 0
        log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger)
        fileSystem.onRead { [reads] path, _, _ in
            if path.hasSuffix(".run") { reads.add() }
            return nil
        }
    }

    /// The tables that have live rows.
    private var filled: IndexSelection<Void> {
        IndexSelection("filled", tables: .container) { [visits] _, _, _, stats in
            visits.add()
            return stats.total.rows > 0 ? () : nil
        }
    }

    private func setRow(of number: UInt64, at timestamp: UInt64, deleted: Bool = false) {
        #expect(log.perform(.row(table(number), Row(name: [65], timestamp: timestamp, deleted: deleted))).isStored)
    }

    private func hashes(_ selection: IndexSelection<Void>) throws -> [PathHash] {
        var found: [PathHash] = []
        var next: PathHash? = PathHash(high: 0, low: 0)
        while let first = next {
            let page = try selection.page(of: log, from: first, limit: 3)
            found += page.entries.map(\.hash)
            next = page.next
        }
        return found
    }

    @Test func onlyChangedTablesAreLookedAtAgain() throws {
        for number in 0..<100 as Range<UInt64> { setRow(of: number, at: 1, deleted: number != 7) }
        try log.flushIndex()
        #expect(try hashes(filled) == [hash(7)])
        let before = reads.value
        #expect(before > 0 && visits.value == 100)
        #expect(try hashes(filled) == [hash(7)])
        #expect(reads.value == before && visits.value == 100)
        setRow(of: 7, at: 2, deleted: true)
        setRow(of: 200, at: 2)
        #expect(try hashes(filled) == [hash(200)])
        #expect(visits.value == 102)
    }

    @Test(arguments: [0, 5, 100]) func aResultOfAnyLengthFollowsTheChanges(maxEntries: Int) throws {
        var selection = filled
        selection.maxEntries = maxEntries
        var generator = SeededGenerator(seed: 1)
        var expected: Set<PathHash> = []
        for step in 1...200 as ClosedRange<UInt64> {
            let number = UInt64.random(in: 0..<20, using: &generator)
            let deleted = Bool.random(using: &generator)
            setRow(of: number, at: step, deleted: deleted)
            if deleted { expected.remove(hash(number)) } else { expected.insert(hash(number)) }
            if step % 50 == 0 { try log.flushIndex() }
            if step % 3 == 0 { #expect(try hashes(selection) == expected.sorted()) }
        }
    }

    @Test func aFullJournalTellsItsReadersToStartOver() {
        var journal = ChangeJournal<Int>()
        for key in 0..<ChangeJournal<Int>.maxKeys { journal.note(key) }
        let position = journal.position
        #expect(journal.keys(after: position - 1)?.count == 1)
        journal.note(-1)
        #expect(journal.keys(after: position - 1) == nil)
        #expect(journal.keys(after: position) == [-1])
    }

    @Test func anIndexWithoutPendingUpdatesIsSearchedOnce() throws {
        setRow(of: 1, at: 1)
        try log.flushIndex()
        #expect(try log.pendingUpdates(limit: 10).isEmpty)
        let before = reads.value
        #expect(try log.pendingUpdates(limit: 10).isEmpty)
        #expect(reads.value == before)
        _ = log.perform(.pending(payload: bytes("row")))
        try log.flushIndex()
        #expect(try log.pendingUpdates(limit: 10).count == 1)
    }

    @Test func evictionsThatMustWaitAreWalkedOnceADay() throws {
        log.put(1, at: 1).confirm(log)
        log.perform(.evict(key(1), timestamp: 1)).confirm(log)
        try log.flushIndex()
        try log.forgetEvictions()
        let before = reads.value
        for _ in 0..<EvictionLedger.maxSkips { try log.forgetEvictions() }
        #expect(reads.value == before)
        try log.forgetEvictions()
        #expect(reads.value > before)
    }

    @Test func aFlushedEvictionThatCanGoBringsAWalk() {
        var ledger = EvictionLedger()
        ledger.endWalk(leaving: EvictionTally(), backlogLimit: 10)
        var flushed = EvictionTally()
        flushed.add(firstIn: 5)
        ledger.note(flushed: flushed)
        let walks = [5, 6, 6].map { ledger.beginWalk(oldestSegment: $0) }
        // The last is needed because the one before has not ended.
        #expect(walks == [false, true, true])
    }
}
