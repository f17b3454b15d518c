import Daemon
import Synchronization
import Testing

struct NodeClockTests {
    /// Both in seconds.
    private final class Machine: Sendable {
        let uptime = Atomic<Int64>(100)
        let error = Atomic<Int64>(0)
    }

    private static let day: Int64 = 86_400
    private static let year = 365 * day
    private static let second = Int64(WallClock.ticksPerSecond)
    private static let boot: Int64 = 1_800_000_000
    private let machine = Machine()

    private var now: Int64 { Self.boot + machine.uptime.load(ordering: .relaxed) }

    private func start(from saved: NodeClock.Status? = nil) -> NodeClock {
        let wall = WallClock { [machine] in
            let seconds = Self.boot + machine.uptime.load(ordering: .relaxed) + machine.error.load(ordering: .relaxed)
            return UInt64(seconds * Self.second)
        }
        let monotonic = MonotonicClock { [machine] in UInt64(machine.uptime.load(ordering: .relaxed)) * 1_000_000_000 }
        return NodeClock(saved: saved, wall: wall, monotonic: monotonic)
    }

    private func running() -> (node: NodeClock, clock: WallClock) {
        let node = start()
        node.observe()
        return (node, node.clock(tolerance: .seconds(5)))
    }

    private func wait(_ seconds: Int64) { machine.uptime.add(seconds, ordering: .relaxed) }
    private func setError(_ seconds: Int64) { machine.error.store(seconds, ordering: .relaxed) }
    private func peer(error: Int64) -> Int64 { (Self.boot + error) * Self.second }

    @Test func aSmallStepIsFollowedAtOnce() {
        let (node, clock) = running()
        setError(7200)
        node.observe()
        #expect(clock.earliestSeconds == now + 7200 && node.status.jump == 0)
    }

    @Test func aJumpExpiresNothingUntilItHasHeldForADay() {
        let (node, clock) = running()
        setError(Self.year)
        // Also before the next reading.
        #expect(clock.earliestSeconds <= now + 1)
        node.observe()
        wait(Self.day - 1)
        node.observe()
        #expect(clock.earliestSeconds <= now + 1 && clock.seconds == now + Self.year)
        #expect(node.status == .init(believed: now, jump: Self.year, held: Self.day - 1))
        wait(1)
        node.observe()
        #expect(clock.earliestSeconds == now + Self.year && node.status.jump == 0)
    }

    @Test func aClockThatKeepsJumpingIsNeverBelieved() {
        let (node, clock) = running()
        for years in Int64(1)...5 {
            setError(years * Self.year)
            node.observe()
            wait(Self.day / 2)
        }
        #expect(clock.earliestSeconds <= now + 1)
        setError(0)
        node.observe()
        #expect(clock.earliestSeconds == now && node.status.jump == 0)
    }

    @Test func aClockThatHasGoneBackDatesNothingIntoThePast() {
        let (node, clock) = running()
        setError(-Self.year)
        node.observe()
        #expect(Int64(clock.latestTicks) == now * Self.second && clock.earliestSeconds == now - Self.year)
        node.confirm()
        #expect(clock.latestTicks == clock.ticks)
    }

    @Test func aJumpIsNoticedAcrossARestartAndKeepsItsAge() {
        var node = running().node
        setError(Self.year)
        for _ in 0..<2 {
            node = start(from: node.status)
            node.observe()
            #expect(node.status.jump == Self.year)
            wait(Self.day / 2)
        }
        node.observe()
        #expect(node.status == .init(believed: now + Self.year))
    }

    @Test(arguments: [-year, -7200, 7200, year])
    func theMajorityOutvotesOneNode(error: Int64) {
        let (node, clock) = running()
        setError(error)
        for _ in 0..<2 {
            node.observe(others: [peer(error: 0), peer(error: 0)], members: 3)
            #expect([clock.seconds, clock.earliestSeconds, node.status.believed] == [now, now, now])
            wait(2 * Self.day)
        }
    }

    @Test(arguments: [-year, year])
    func oneWrongPeerChangesNothing(error: Int64) {
        for others in [[peer(error: error)], [peer(error: error), peer(error: 0)]] {
            let (node, clock) = running()
            node.observe(others: others, members: others.count + 1)
            #expect([clock.seconds, clock.earliestSeconds] == [now, now])
        }
    }

    @Test func aNodeThatIsCutOffBelievesNoJump() {
        let (node, clock) = running()
        setError(Self.year)
        for _ in 0..<3 {
            node.observe(members: 3)
            wait(Self.day)
        }
        #expect(clock.earliestSeconds <= now + 1)
    }
}
