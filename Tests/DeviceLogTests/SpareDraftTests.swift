import Testing

@testable import DeviceLog

@Suite("The file for the next segment")
struct SpareDraftTests {
    private static let second: UInt64 = 1_000_000_000
    private static let size: Int64 = 256 << 20

    @Test("is whole when the segment before is half full")
    func followsTheHead() {
        var draft = SpareDraft(size: Self.size, head: 0, now: 0)
        for head in stride(from: Int64(0), through: Self.size / 2, by: 1 << 20) {
            while let piece = draft.nextPiece(head: head, now: 0) {
                #expect(piece.offset == draft.made)
                draft.wrote(piece.count)
            }
            #expect(draft.made >= head * 2 && draft.made < head * 2 + SpareDraft.piece)
        }
        #expect(draft.isWhole)
        #expect(draft.nextPiece(head: Self.size, now: Self.second) == nil)
    }

    @Test("is made evenly when it was begun late")
    func startsLate() {
        let start = Self.size * 3 / 4
        var draft = SpareDraft(size: Self.size, head: start, now: 0)
        #expect(draft.nextPiece(head: start, now: 0) == nil)
        // An eighth of the segment until it has to be whole.
        for sixteenths in Int64(1)...16 {
            let head = start + Self.size / 8 * sixteenths / 16
            while let piece = draft.nextPiece(head: head, now: 0) { draft.wrote(piece.count) }
            #expect(abs(draft.made - Self.size * sixteenths / 16) <= SpareDraft.piece)
        }
        #expect(draft.isWhole)
    }

    @Test("goes on with the next segment when it was not whole in time")
    func outlivesASegment() {
        var draft = SpareDraft(size: Self.size, head: Self.size / 2, now: 0)
        #expect(draft.nextPiece(head: 0, now: 0) == nil)
        while let piece = draft.nextPiece(head: Self.size / 2, now: 0) { draft.wrote(piece.count) }
        #expect(draft.isWhole)
    }

    @Test("gets on slowly while nothing is committed")
    func followsTheClock() {
        var draft = SpareDraft(size: Self.size, head: 0, now: 7 * Self.second)
        for look in UInt64(0)...20 {
            while let piece = draft.nextPiece(head: 0, now: 7 * Self.second + look * Self.second / 20) {
                draft.wrote(piece.count)
            }
        }
        #expect(abs(draft.made - SpareDraft.slowest) <= SpareDraft.piece * 2)
    }

    @Test("makes up for no time in which nobody went on with it")
    func beginsAgainAfterAPause() {
        var draft = SpareDraft(size: Self.size, head: 0, now: 0)
        while let piece = draft.nextPiece(head: Self.size / 8, now: 0) { draft.wrote(piece.count) }
        let made = draft.made
        let later = 100 * Self.second
        #expect(draft.nextPiece(head: Self.size / 2, now: later) == nil)
        // A quarter of the segment is what half of the rest is, in which the rest is made.
        while let piece = draft.nextPiece(head: Self.size * 5 / 8, now: later) { draft.wrote(piece.count) }
        #expect(abs(draft.made - (made + (Self.size - made) / 2)) <= SpareDraft.piece)
        while let piece = draft.nextPiece(head: Self.size * 3 / 4, now: later) { draft.wrote(piece.count) }
        #expect(draft.isWhole)
    }

    @Test("is of the size that was asked for, whatever the pieces")
    func endsWithARest() {
        var draft = SpareDraft(size: SpareDraft.piece + 4096, head: 0, now: 0)
        var counts: [Int] = []
        while let piece = draft.nextPiece(head: .max / 2, now: 0) {
            counts.append(piece.count)
            draft.wrote(piece.count)
        }
        #expect(counts == [Int(SpareDraft.piece), 4096])
        #expect(draft.isWhole)
    }
}
