import Testing

@testable import Node

struct TrimScheduleTests {
    private static let second: UInt64 = 1_000_000_000

    /// The seconds at which a process trims in its first five minutes. A trim leaves 10 MiB.
    ///
    /// - Parameter stalled: the second at which a trim takes half a second.
    private func trims(
        cores: Double, growthPerCheck: Int, trimMilliseconds: UInt64 = 1, stalled: UInt64? = nil
    ) -> [UInt64] {
        var schedule = TrimSchedule(now: 0)
        var kept = 10 << 20
        var times: [UInt64] = []
        for time in stride(from: TrimSchedule.checkSeconds, through: 300, by: Int(TrimSchedule.checkSeconds)) {
            let now = time * Self.second
            kept += growthPerCheck
            guard schedule.isDue(now: now, cpuTime: UInt64(Double(now) * cores), kept: kept) else { continue }
            kept = 10 << 20
            schedule.noteTrim(from: now, to: now + (time == stalled ? 500 : trimMilliseconds) * 1_000_000, kept: kept)
            times.append(time)
        }
        return times
    }

    @Test func aBusyNodeTrimsOnceAMinute() {
        #expect(trims(cores: 2, growthPerCheck: 1 << 20) == [60, 120, 180, 240, 300])
    }

    @Test func slowTrimsAreRarer() {
        #expect(trims(cores: 2, growthPerCheck: 1 << 20, trimMilliseconds: 200) == [60, 265])
    }

    @Test func oneStalledTrimDoesNotDelayTheNext() {
        #expect(trims(cores: 2, growthPerCheck: 1 << 20, stalled: 120) == [60, 120, 180, 240, 300])
    }

    @Test func aLightLoadDelaysATrimOnlyByTheLastOnesRest() {
        #expect(trims(cores: 0.3, growthPerCheck: 5 << 20).prefix(3) == [5, 10, 15])
        #expect(trims(cores: 0.3, growthPerCheck: 5 << 20, trimMilliseconds: 18).prefix(3) == [5, 25, 45])
    }

    @Test func anIdleNodeTrimsAsSoonAsThereIsEnough() {
        #expect(trims(cores: 0.01, growthPerCheck: 1 << 20).prefix(3) == [5, 15, 25])
    }

    @Test func whatCannotBeReturnedIsNotTriedAgain() {
        #expect(trims(cores: 0.01, growthPerCheck: 0) == [5])
    }
}
