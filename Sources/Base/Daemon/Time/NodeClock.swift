import Synchronization

/// The time of a node: its own clock, checked against its past and against the other nodes. See decision 58.
///
/// One thread feeds it readings. The clocks that it hands out take no lock.
package final class NodeClock: Sendable {
    /// What is kept across a restart and shown to operators, in seconds.
    package struct Status: Equatable, Sendable {
        /// The believed time, since 1970; 0 if there is none yet.
        package var believed: Int64
        /// How far the clock is ahead of it; 0 unless it has jumped.
        package var jump: Int64
        /// For how long the jump has held.
        package var held: Int64

        package init(believed: Int64, jump: Int64 = 0, held: Int64 = 0) {
            self.believed = believed
            self.jump = jump
            self.held = held
        }
    }

    private let wall: WallClock
    private let monotonic: MonotonicClock
    private let trust: Mutex<ClockTrust>
    // Times less the uptime, or `unset`, so that they stay right when the wall clock jumps between two readings.
    private let believedEpoch = Atomic<Int64>(unset)
    private let floorEpoch = Atomic<Int64>(unset)
    private let majorityEpoch = Atomic<Int64>(unset)

    private static let unset = Int64.min
    private static let second = Int64(WallClock.ticksPerSecond)
    /// A majority that is this close agrees with the node. Samples of other clocks are off by up to two seconds.
    private static let agreement = 5 * second

    package init(saved: Status?, wall: WallClock = .system, monotonic: MonotonicClock = .system) {
        self.wall = wall
        self.monotonic = monotonic
        let uptime = Int64(monotonic.nanoseconds / 10_000)
        var restored = ClockTrust()
        if let saved, saved.believed > 0 {
            let jump = ClockTrust.Jump(size: saved.jump * Self.second, since: uptime - saved.held * Self.second)
            restored = ClockTrust(epoch: saved.believed * Self.second - uptime, jump: saved.jump == 0 ? nil : jump)
        }
        trust = Mutex(restored)
        publish(restored)
    }

    private var uptime: Int64 { Int64(monotonic.nanoseconds / 10_000) }

    /// Takes a reading.
    ///
    /// - Parameters:
    ///   - others: the clocks of the other members that respond, each less this node's uptime, in ticks.
    ///   - members: how many nodes the cluster has, with this one.
    package func observe(others: [Int64] = [], members: Int = 1) {
        trust.withLock { trust in
            let uptime = uptime
            let own = Int64(clamping: wall.ticks) - uptime
            guard var reading = ClockTrust.majorityTime(of: others + [own], members: members) else {
                return majorityEpoch.store(Self.unset, ordering: .relaxed)
            }
            if abs(reading - own) <= Self.agreement { reading = own }
            trust.observe(reading + uptime, uptime: uptime)
            // If the others have jumped and this node has not, as one of two nodes can find, it keeps its own time.
            let isOwnBelieved = trust.jump != nil && abs(own - (trust.epoch ?? own)) <= ClockTrust.day
            majorityEpoch.store(members == 1 || isOwnBelieved ? Self.unset : reading, ordering: .relaxed)
            publish(trust)
        }
    }

    /// Accepts a jump, because an operator or a node that has been running meanwhile vouches for the new time.
    package func confirm() {
        trust.withLock { trust in
            trust.confirm()
            publish(trust)
        }
    }

    private func publish(_ trust: ClockTrust) {
        let epoch = trust.epoch ?? Self.unset
        believedEpoch.store(epoch, ordering: .relaxed)
        floorEpoch.store(trust.jump.map { $0.size < 0 } == true ? epoch : Self.unset, ordering: .relaxed)
    }

    package var status: Status {
        let (trust, uptime) = (trust.withLock { $0 }, uptime)
        return Status(
            believed: trust.epoch.map { ($0 + uptime) / Self.second } ?? 0, jump: (trust.jump?.size ?? 0) / Self.second,
            held: trust.jump.map { (uptime - $0.since) / Self.second } ?? 0)
    }

    /// The node's own time of day, or the majority's if the two differ by more than `tolerance`.
    package func clock(tolerance: Duration) -> WallClock {
        let limit = tolerance.components.seconds * Self.second
        let read: @Sendable () -> UInt64 = { [self] in
            let (own, epoch) = (wall.ticks, majorityEpoch.load(ordering: .relaxed))
            guard epoch != Self.unset else { return own }
            let majority = epoch + uptime
            return abs(majority - Int64(clamping: own)) <= limit ? own : UInt64(clamping: majority)
        }
        return WallClock(
            read,
            earliest: { [self] in
                // The extra second makes this equal to the time of day while all is well.
                let epoch = believedEpoch.load(ordering: .relaxed)
                return epoch == Self.unset ? 0 : min(read(), UInt64(clamping: epoch + uptime + Self.second))
            },
            latest: { [self] in
                let epoch = floorEpoch.load(ordering: .relaxed)
                return epoch == Self.unset ? read() : max(read(), UInt64(clamping: epoch + uptime))
            })
    }
}
