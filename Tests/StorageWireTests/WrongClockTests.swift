import StorageWire
import Synchronization
import Testing

struct WrongClockTests {
    private static let now: UInt64 = 180_000_000_000_000
    private static let year: UInt64 = 365 * 86_400 * 100_000

    @Test func replacingAnObjectFromTheFutureDoesNotDateOtherWritesThere() {
        let source = TimestampSource(tieBreak: 1) { Self.now }
        let future = Timestamp(ticks: Self.now + Self.year)
        let replacements = (0..<2).map { _ in source.next(after: future) }
        #expect(future < replacements[0] && replacements[0] < replacements[1])
        #expect(source.next().ticks == Self.now)
    }

    @Test func timestampsFollowAClockThatIsCorrected() {
        let ticks = Atomic(Self.now + Self.year)
        let source = TimestampSource(tieBreak: 1) { ticks.load(ordering: .relaxed) }
        let wrong = source.next()
        ticks.store(Self.now, ordering: .relaxed)
        #expect(source.next().ticks == Self.now)
        #expect(source.next(after: wrong) > wrong)
    }
}
