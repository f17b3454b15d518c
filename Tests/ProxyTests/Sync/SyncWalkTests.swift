import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite struct SyncWalkTests {
    private static let now: UInt64 = 1_800_000_000

    /// So many seconds before now.
    private func time(_ ago: UInt64) -> Timestamp { Timestamp(ticks: (Self.now - ago) * 100_000) }

    private func row(_ name: String, _ ago: UInt64) -> TableRow {
        TableRow(
            name: Array(name.utf8), timestamp: time(ago), deleted: false, policy: 0, bytes: 0, count: 1,
            value: ByteBuffer())
    }

    private func standing(_ ago: UInt64, rows: Int64 = 1) -> SyncMemory.Standing {
        SyncMemory.Standing(lastChange: time(ago), rows: rows, bytes: 0)
    }

    private func point(_ ago: UInt64, looked: UInt64 = 5000) -> TableHead.SyncPoint {
        TableHead.SyncPoint(time: time(ago), lastLook: time(looked).seconds, destination: 1)
    }

    /// The rows that a walk wants of these.
    private func wanted(_ rows: [(name: String, ago: UInt64)], by walk: inout SyncWalk) -> [String] {
        rows.filter { walk.wants(row($0.name, $0.ago)) }.map(\.name)
    }

    @Test func whatIsNewerIsSentOnce() {
        var walk = SyncWalk(since: time(3000), began: time(0))
        let first = wanted([("old", 3000), ("\0version", 5), ("a", 2000), ("b", 5)], by: &walk)
        #expect(first == ["a", "b"])
        walk.note(sent: row("a", 2000))
        walk.note(sent: row("b", 5))
        // What comes within ten minutes of its time is not missed.
        #expect(walk.end == time(600))
        var next = SyncWalk(since: walk.end, began: time(0), known: walk.sent)
        let second = wanted([("a", 2000), ("b", 5), ("b", 4), ("late", 500)], by: &next)
        #expect(second == ["b", "late"])
        #expect(next.sent == walk.sent)
    }

    @Test func nothingIsPassedThatFailed() {
        var walk = SyncWalk(since: .never, began: time(0))
        for (name, ago) in [("b", 3000), ("a", 4000), ("c", 10)] as [(String, UInt64)] {
            walk.note(failed: row(name, ago))
        }
        #expect(walk.end.rawValue == time(4000).rawValue - 1)
        var next = SyncWalk(since: walk.end, began: time(0))
        let again = wanted([("a", 4000), ("older", 4001)], by: &next)
        #expect(again == ["a"])
    }

    @Test func anOldDeletionHoldsTheSyncPointBackButAnOldObjectDoesNot() {
        let month: UInt64 = 30 * 86_400
        var walk = SyncWalk(since: .never, began: time(0))
        walk.note(failed: row("encrypted", 2 * month))
        #expect(walk.hasFailures && walk.end == time(600))
        var deletion = row("deleted", month)
        deletion.deleted = true
        walk.note(failed: deletion)
        #expect(walk.end.rawValue == time(month).rawValue - 1)
    }

    /// A walk that begins, and the memory after it.
    private func begin(
        _ memory: inout SyncMemory, _ standing: SyncMemory.Standing, _ point: TableHead.SyncPoint?
    ) -> SyncWalk? {
        memory.begin(standing, point, now: time(0))
    }

    @Test func aContainerIsWalkedWhenItHasChanged() throws {
        var memory = SyncMemory(destination: 1)
        let first = begin(&memory, standing(100), nil)
        let walk = try #require(first)
        #expect(walk.since == .never)
        memory.end(walk)
        let point = TableHead.SyncPoint(time: walk.end, lastLook: time(0).seconds, destination: 1)
        let same = begin(&memory, standing(100), point)
        #expect(same == nil)
        let changed = begin(&memory, standing(50, rows: 2), point)
        #expect(changed?.since == point.time)
    }

    /// A container may get what was written elsewhere long ago.
    @Test func olderRowsThatComeLateAreLookedFor() {
        var memory = SyncMemory(destination: 1)
        let first = begin(&memory, standing(1000), point(900))
        let same = begin(&memory, standing(1000), point(900))
        #expect(first == nil && same == nil)
        let late = begin(&memory, standing(1000, rows: 2), point(900))
        #expect(late?.since == .never)
    }

    @Test func everythingIsLookedAtOnceADay() {
        var memory = SyncMemory(destination: 1)
        let early = begin(&memory, standing(200_000), point(90_000, looked: 86_399))
        #expect(early == nil)
        let due = begin(&memory, standing(200_000), point(90_000, looked: 86_400))
        #expect(due?.since == .never)
    }

    @Test func whatFailedIsTriedAgain() throws {
        var memory = SyncMemory(destination: 1)
        let first = begin(&memory, standing(10), point(600))
        var walk = try #require(first)
        walk.note(failed: row("a", 10))
        memory.end(walk)
        let again = begin(&memory, standing(10), point(600))
        #expect(again != nil)
    }

    @Test func aWalkGoesOnWhereItWas() throws {
        var memory = SyncMemory(destination: 1)
        let first = begin(&memory, standing(10), nil)
        var walk = try #require(first)
        walk.marker = [1]
        memory.walk = walk
        let second = begin(&memory, standing(5), nil)
        #expect(second?.marker == [1])
        memory.end(walk)
        // The change in between was not seen by all of it.
        let next = begin(&memory, standing(5), point(600))
        #expect(next != nil)
    }
}
