import Daemon
import Synchronization
import Testing

@testable import DeviceLog

private let millisecond: UInt64 = 1_000_000
private let second: UInt64 = 1_000_000_000

/// A node with two cores on a modelled clock. Each background thread always has another step to do.
private struct ModelledNode {
    struct Worker {
        var step = millisecond / 2
        var maximumRest = second
        var nextEnd: UInt64 = 0
        var used: UInt64 = 0
    }

    var steering = ShareSteering(cores: 2)
    var workers = [Worker()]
    var requestsPerSecond = 1500
    var clientCores = 0.03
    var now = second
    /// The part of the samples that is late, for the cores that background work has just used.
    var lateness: (Double) -> Double = { _ in 0 }
    var isDiskLate = false

    /// Returns the cores that background work has used, and the part of the samples that was late.
    mutating func run(seconds: UInt64) -> (cores: Double, late: Double) {
        let (end, tick, interval) = (now + seconds * second, millisecond / 2, 20 * millisecond)
        var (total, recent): (UInt64, UInt64) = (0, 0)
        var (all, owed) = (ShareSteering.Delays(), 0.0)
        while now < end {
            now += tick
            for index in workers.indices where workers[index].nextEnd <= now {
                let worker = workers[index]
                let rest = steering.charge(worker.step, maximumRest: worker.maximumRest, now: now)
                workers[index].nextEnd = now + rest + worker.step
                workers[index].used += worker.step
                total += worker.step
                recent += worker.step
            }
            guard now % interval == 0, requestsPerSecond > 0 else { continue }
            owed += 10 * lateness(Double(recent) / Double(interval))
            let delays = ShareSteering.Delays(count: 10, late: Int(owed))
            var report = ShareSteering.Report(requests: requestsPerSecond / 50)
            report.loopTime = UInt64(clientCores * Double(interval))
            if isDiskLate { report.disks = delays } else { report.loops = delays }
            steering.add(report, now: now)
            all += delays
            owed -= Double(delays.late)
            recent = 0
        }
        return (Double(total) / Double(seconds * second), Double(all.late) / Double(max(1, all.count)))
    }
}

struct ShareSteeringTests {
    @Test func workIsNotLimitedWhileClientsDoNotQueue() {
        var node = ModelledNode(workers: [.init(), .init()])
        let seen = node.run(seconds: 5)
        #expect(seen.cores == 2, "\(seen)")
    }

    @Test(arguments: [0, 100]) func workIsNotLimitedBesideFewRequests(requestsPerSecond: Int) {
        var node = ModelledNode(requestsPerSecond: requestsPerSecond, lateness: { _ in 1 })
        let seen = node.run(seconds: 5)
        #expect(seen.cores == 1, "\(seen)")
    }

    /// At full speed one sample in 20 is late, so the 99th percentile allows a fifth of a core.
    @Test(arguments: [false, true]) func workGivesWayUntilThePercentileIsOnTime(isDiskLate: Bool) {
        var node = ModelledNode(lateness: { $0 / 20 }, isDiskLate: isDiskLate)
        _ = node.run(seconds: 2)
        let seen = node.run(seconds: 10)
        #expect(seen.late < 0.01 && seen.cores > 0.07, "\(seen)")
    }

    @Test(arguments: [(0.03, 2.0 / 64), (1.5, 0.5)]) func workKeepsItsFloor(clientCores: Double, floor: Double) {
        var node = ModelledNode(workers: [.init(), .init(), .init()], clientCores: clientCores, lateness: { _ in 1 })
        _ = node.run(seconds: 2)
        let seen = node.run(seconds: 5)
        #expect(abs(seen.cores / floor - 1) < 0.1, "\(seen)")
    }

    @Test func aDeviceOutOfSyncRaisesTheFloor() {
        var node = ModelledNode(lateness: { _ in 1 })
        _ = node.run(seconds: 2)
        node.steering.noteDeviceOutOfSync(now: node.now)
        let seen = node.run(seconds: 2)
        #expect((0.2...0.27).contains(seen.cores), "\(seen)")
    }

    @Test(arguments: [0, 1500]) func workRecoversWhenClientsLeaveOrStopQueueing(requestsPerSecond: Int) {
        var node = ModelledNode(lateness: { _ in 1 })
        _ = node.run(seconds: 2)
        (node.requestsPerSecond, node.lateness) = (requestsPerSecond, { _ in 0 })
        _ = node.run(seconds: requestsPerSecond == 0 ? 1 : 2)
        let seen = node.run(seconds: 1)
        #expect(seen.cores == 1, "\(seen)")
    }

    @Test func urgentWorkNeverRestsAndNobodyStarves() {
        let (urgent, loop) = (ModelledNode.Worker(maximumRest: 0), ModelledNode.Worker(maximumRest: 25 * millisecond))
        var node = ModelledNode(workers: [urgent, loop, .init(step: 100 * millisecond), .init()], lateness: { _ in 1 })
        _ = node.run(seconds: 3)
        let before = node.workers.map(\.used)
        _ = node.run(seconds: 11)
        let steps = zip(node.workers, before).map { ($0.used - $1) / $0.step }
        #expect(steps[0] == 22_000 && steps[1] >= 430 && steps[2] >= 10 && steps[3] >= 10, "\(steps)")
    }

    @Test func delaysBesideIdleWorkersAreNotHeldAgainstThem() {
        var node = ModelledNode(workers: [], lateness: { _ in 1 })
        for _ in 0..<25 {
            _ = node.steering.charge(millisecond / 2, maximumRest: second, now: node.now)
            node.now += 200 * millisecond
            node.steering.add(.init(requests: 300, loops: .init(count: 100, late: 100)), now: node.now)
        }
        #expect(node.steering.limit == 2 && node.steering.isWatching && !node.steering.isWorking)
    }

    @Test func theLimitSurvivesAPauseOfTheWork() {
        var node = ModelledNode(lateness: { _ in 1 })
        _ = node.run(seconds: 2)
        node.workers = []
        _ = node.run(seconds: 8)
        #expect(!node.steering.isWatching)
        node.workers = [.init()]
        let seen = node.run(seconds: 1)
        #expect(seen.cores < 0.04, "\(seen)")
    }
}

struct ProcessorShareTests {
    private final class Clock: Sendable {
        let now = Atomic<UInt64>(second)
    }

    @Test func onlyTheReplicatorDoesNotRestWhileAClientWaitsForARepair() {
        let clock = Clock()
        let share = ProcessorShare(cores: 2, clock: MonotonicClock { clock.now.load(ordering: .relaxed) })
        #expect(!share.isWatching)
        #expect(share.loopRest(after: millisecond, fetchesObjects: true) == 0)
        clock.now.add(100 * millisecond, ordering: .relaxed)
        share.add(ShareSteering.Report(requests: 100, loops: ShareSteering.Delays(count: 10, late: 10)))
        #expect(share.loopRest(after: 5 * millisecond, fetchesObjects: true) == share.limits.maximumLoopRest)
        share.noteAwaitedRepair()
        #expect(share.loopRest(after: 5 * millisecond, fetchesObjects: true) == 0)
        #expect(share.loopRest(after: 5 * millisecond, fetchesObjects: false) == share.limits.maximumLoopRest)
        clock.now.add(share.limits.awaitedRepairTime, ordering: .relaxed)
        #expect(share.loopRest(after: 5 * millisecond, fetchesObjects: true) == share.limits.maximumLoopRest)
    }
}

struct CommitDelaysTests {
    /// The part of 5,000 batches that is late, if each 20th takes `tail` microseconds and the others `usual`.
    private func late(_ delays: inout CommitDelays, usual: UInt64, tail: UInt64, isQuiet: Bool = false) -> Double {
        var all = ShareSteering.Delays()
        for batch in UInt64(1)...5000 {
            let delay = (batch % 20 == 0 ? tail : usual) * 1000
            if let samples = delays.add(delay, besideBackgroundWork: !isQuiet, now: batch * millisecond) {
                all += samples
            }
        }
        return Double(all.late) / Double(max(1, all.count))
    }

    @Test func aTailIsLateOnlyIfBackgroundWorkBringsIt() {
        var (steady, noisy) = (CommitDelays(lateDelay: millisecond), CommitDelays(lateDelay: millisecond))
        _ = late(&steady, usual: 300, tail: 400, isQuiet: true)
        _ = late(&noisy, usual: 300, tail: 5000, isQuiet: true)
        let seen = (steady: late(&steady, usual: 300, tail: 5000), noisy: late(&noisy, usual: 300, tail: 5000))
        #expect(seen.steady == 0.05 && seen.noisy == 0, "\(seen)")
    }

    @Test func aSlowDiskIsNotLate() {
        var delays = CommitDelays(lateDelay: millisecond)
        let seen = late(&delays, usual: 4000, tail: 8000)
        #expect(seen == 0)
    }
}
