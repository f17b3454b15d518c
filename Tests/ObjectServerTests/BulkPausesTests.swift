import Daemon
import Testing

@testable import ObjectServer

@Suite struct BulkPausesTests {
    /// One transfer that moves 256 KiB a millisecond whenever it may, beside small requests.
    private struct Node {
        var pauses = BulkPauses(BulkPauses.Limits())
        var now: Int64 = 1_800_000_000_000_000
        var counts = BulkPauses.Counts.zero
        var bytesPerStep = 256 << 10

        /// Returns the shares of their rates alone that the small requests and the transfer have had.
        ///
        /// - Parameters:
        ///   - alone: small requests a millisecond.
        ///   - beside: the same while the transfer runs, and for `drain` milliseconds after that.
        mutating func run(
            seconds: Int, alone: BulkPauses.Counts, beside: BulkPauses.Counts, drain: Int = 0
        ) -> (small: BulkPauses.Counts, bulk: Double) {
            let (first, steps) = (counts, seconds * 1000)
            var (moved, quietSteps, due) = (0, 0, now)
            for _ in 0..<steps {
                if now >= due, let delay = pauses.delay(bytes: bytesPerStep, now: now, counts: counts) {
                    #expect(delay > 0 && delay <= 150_000)
                    due = now + delay
                }
                if now >= due { (moved, quietSteps) = (moved + 1, 0) } else { quietSteps += 1 }
                counts += quietSteps > drain ? alone : beside
                now += 1000
            }
            return ((counts - first) / (alone * Double(steps)), Double(moved) / Double(steps))
        }
    }

    @Test func starvedWritesGetHalfAlthoughManyReadsAreUnharmed() {
        var node = Node()
        let shares = node.run(seconds: 20, alone: [20, 0.8], beside: [20, 0.016], drain: 10)
        #expect(shares.small[1] > 0.5)
        #expect(shares.bulk > 0.39)
        #expect(node.pauses.isContended)
    }

    @Test func aSmallerLossCostsTheTransferLess() {
        var node = Node()
        let shares = node.run(seconds: 20, alone: [10, 1], beside: [4, 1])
        #expect(shares.small[0] > 0.5)
        #expect(shares.bulk > 0.65)
    }

    @Test func aTransferThatHarmsNobodyHardlyPauses() {
        var node = Node()
        _ = node.run(seconds: 5, alone: [10, 1], beside: [1, 0.1])
        _ = node.run(seconds: 10, alone: [10, 1], beside: [9, 0.9])
        #expect(node.run(seconds: 30, alone: [10, 1], beside: [9, 0.9]).bulk > 0.97)
        // Harm is noticed at the next probes.
        _ = node.run(seconds: 15, alone: [10, 1], beside: [1, 0.1])
        #expect(node.run(seconds: 5, alone: [10, 1], beside: [1, 0.1]).small.min() > 0.5)
    }

    @Test func aNewTransferDoesNotInheritRareProbes() {
        var node = Node()
        _ = node.run(seconds: 10, alone: [10, 1], beside: [9, 0.9])
        node.now += 2_000_000
        #expect(node.run(seconds: 3, alone: [10, 1], beside: [1, 0.1]).small.min() > 0.4)
    }

    @Test func aTransferNeverPausesAloneOrWhenItIsSlow() {
        var node = Node()
        #expect(node.run(seconds: 3, alone: .zero, beside: .zero).bulk == 1)
        node = Node(bytesPerStep: 4096)
        #expect(node.run(seconds: 3, alone: [10, 1], beside: [1, 0.1]).bulk == 1)
    }

    @Test func shortUploadsAreExemptOnlyWhileTheyAreFew() {
        let shares = FairShares(clock: WallClock { 0 })
        #expect(!shares.beginUpload(length: nil) && !shares.beginUpload(length: 1 << 20))
        for _ in 0..<9 {
            #expect(shares.exemptsShortUploads)
            #expect(shares.beginUpload(length: 520 << 10))
        }
        #expect(!shares.exemptsShortUploads)
        shares.endShortUpload()
        #expect(shares.exemptsShortUploads)
    }

    @Test(arguments: [Int64(-3_600_000_000), -130_000, 3_600_000_000])
    func aClockThatJumpsStopsNoTransfer(jump: Int64) {
        var node = Node()
        _ = node.run(seconds: 3, alone: [10, 1], beside: [1, 0.1])
        node.now += jump
        let shares = node.run(seconds: 10, alone: [10, 1], beside: [1, 0.1])
        #expect(shares.bulk > 0.39 && shares.small.min() > 0.5)
    }
}
