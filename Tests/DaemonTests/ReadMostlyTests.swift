import Testing

@testable import Daemon

struct ReadMostlyTests {
    private final class Token: Sendable {}

    /// Runs `body` to its end on a new thread that has claimed a slot.
    private func onLoop(_ body: @escaping @Sendable () -> Void) throws {
        let thread = try ServiceThread(named: "loop") {
            LoopSlot.claim()
            body()
        }
        thread.join()
    }

    @Test func aLoopHasAValueOfItsOwnAndNeedsNoOtherLock() throws {
        let counts = PerLoop { 0 }
        // The loop runs while this thread holds the lock of the shared slot.
        let hasRun = counts.withValue { count in
            count += 1
            return (try? onLoop { counts.withValue { $0 += 10 } }) != nil
        }
        var all: [Int] = []
        counts.withEach { if $0 != 0 { all.append($0) } }
        #expect(hasRun && all == [1, 10])
    }

    @Test func anUpdateReplacesEverySnapshot() throws {
        let number = ReadMostly(1)
        // More threads than slots, so that each slot is read again after it has taken a snapshot.
        for expected in 1...2 * LoopSlot.count {
            let seen = PerLoop { 0 }
            try onLoop { seen.withValue { $0 = number.value } }
            var sum = 0
            seen.withEach { sum += $0 }
            #expect(sum == expected && number.value == expected)
            number.update { $0 += 1 }
        }
    }

    @Test func aReadWithASnapshotTakesNoSharedLock() {
        let number = ReadMostly<Int?>(nil)
        #expect(number.value == nil)
        // The shared lock is held during the change, and is not recursive.
        let during = number.update { value in
            value = 1
            return number.value
        }
        #expect(during == nil && number.value == 1)
    }

    @Test func anIdleLoopKeepsNoOldValueAlive() throws {
        let tokens = ReadMostly([Token()])
        weak let old = tokens.value.first
        try onLoop { _ = tokens.value }
        tokens.update { $0 = [] }
        #expect(old == nil)
    }
}
