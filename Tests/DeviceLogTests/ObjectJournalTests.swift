import Ring
import Testing

@testable import DeviceLog

struct ObjectJournalTests {
    private let reader = JournalReader.tombstones(space: 0)

    private func write(_ timestamps: Range<UInt64>, to journal: inout ObjectJournal) {
        for timestamp in timestamps {
            let version = ObjectVersion(kind: .live, timestamp: timestamp, dataTimestamp: timestamp)
            let key = ObjectKey(policy: 0, hash: PathHash(high: timestamp, low: 0))
            journal.note(key, from: .absent, to: version)
            journal.note(key, from: version, to: version)
        }
    }

    private func take(from journal: inout ObjectJournal) -> [UInt64]? {
        guard let slice = journal.take(for: reader) else { return nil }
        var timestamps: [UInt64] = []
        slice.forEach { timestamps.append($0.timestamp) }
        return timestamps
    }

    @Test func aReaderGetsEachChangeOnceOrLearnsThatItFellOff() {
        var journal = ObjectJournal(limit: 64, origin: 1_000)
        var taken = [take(from: &journal)]
        for timestamps: Range<UInt64> in [1..<4, 4..<60, 60..<60, 60..<125, 125..<130] {
            write(timestamps, to: &journal)
            taken.append(take(from: &journal))
        }
        let expected: [[UInt64]?] = [nil, Array(1..<4), Array(4..<60), [], nil, Array(125..<130)]
        #expect(taken == expected)
    }

    @Test func itKeepsLittleMoreThanItsReadersNeed() {
        var journal = ObjectJournal(limit: 64, origin: 0)
        for round: UInt64 in 0..<10 {
            _ = take(from: &journal)
            write(round * 4..<round * 4 + 4, to: &journal)
        }
        #expect(journal.entries(in: 36..<40) != nil)
        #expect(journal.entries(in: 31..<40) == nil)
        #expect(journal.entries(in: 36..<41) == nil)
        #expect(MemoryLayout<JournalEntry>.stride == 40)
    }

    @Test func aCursorOfAnotherRunBeginsWithTheOldestEntry() {
        var journal = ObjectJournal(limit: 64, origin: 1_000)
        let cursors: [UInt64?] = [nil, 5, 2_000]
        let starts = cursors.map { journal.hold(for: reader, from: $0) }
        #expect(starts == [1_000, 1_000, 1_000])
        write(0..<100, to: &journal)
        let later = [journal.hold(for: reader, from: 1_000), journal.hold(for: reader, from: nil)]
        #expect(later == [nil, 1_100])
    }
}
