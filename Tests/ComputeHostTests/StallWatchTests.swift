import Testing

@testable import ComputeHost

struct StallWatchTests {
    /// The verdict after each sample. They are two seconds apart, and `waits` are in seconds.
    private func verdicts(_ activities: [StallWatch.Activity], waits: [Int]) -> [Bool] {
        var watch = StallWatch()
        return activities.indices.map { index in
            watch.sample(activities[index], monitorWait: .seconds(waits[index]), at: .seconds(2 * index))
            return watch.isStalled
        }
    }

    @Test func aStoppedProcessIsStalledUntilItContinues() {
        let found = verdicts([.stopped, .stopped, .stopped, .waiting, .stopped], waits: [0, 0, 0, 0, 0])
        #expect(found == [false, false, true, false, false])
    }

    @Test func oneUnansweredCommandIsAStall() {
        let found = verdicts([.waiting, .waiting, .runnable, .waiting], waits: [6, 8, 10, 0])
        #expect(found == [false, true, true, false])
    }

    @Test func aJobOfManyCommandsIsNoStall() {
        let found = verdicts(Array(repeating: .waiting, count: 100), waits: Array(repeating: 1, count: 100))
        #expect(!found.contains(true))
    }

    @Test func aProcessThatLacksAProcessorHasAMinute() {
        let found = verdicts([.runnable, .runnable], waits: [58, 60])
        #expect(found == [false, true])
    }
}
