package import Daemon
import Synchronization

/// When something was written: 10-microsecond ticks since 1970 (OpenStack Swift's unit) and 14 bits that tell writes of one tick apart.
///
/// Larger is newer, everywhere and always; 0 means never. Two proxies that write in the same tick differ in the low bits. The upper half of these is for
/// what is written again above a void time (`overruled`), before whatever comes next.
package struct Timestamp: RawRepresentable, Hashable, Comparable, Sendable {
    /// `ticks << 14 | tieBreak`.
    package let rawValue: UInt64

    package static let tieBreakBits: UInt64 = 14
    fileprivate static let overruling: UInt64 = 1 << (tieBreakBits - 1)
    package static let never = Timestamp(rawValue: 0)

    @inlinable
    package init(rawValue: UInt64) { self.rawValue = rawValue }

    @inlinable
    package init(ticks: UInt64, tieBreak: UInt64 = 0) {
        rawValue = ticks << Self.tieBreakBits | (tieBreak & ((1 << Self.tieBreakBits) - 1))
    }

    /// 10-microsecond units since 1970, as in `X-Timestamp`.
    @inlinable
    package var ticks: UInt64 { rawValue >> Self.tieBreakBits }

    /// Whole seconds since 1970, rounded down.
    package var seconds: Int64 { Int64(ticks / 100_000) }

    /// The smallest time above this one.
    package var next: Timestamp { Timestamp(rawValue: rawValue + 1) }

    /// A time right above this one, of the same tick, for writing again what was written at `own`.
    ///
    /// Two devices may have different things to say against the same void one. At the same time no comparison would ever find that they differ, so
    /// the time depends on what it is for. What is written so may become void itself: each time takes a part of the room that is left.
    package func overruled(by own: Timestamp) -> Timestamp {
        let last = max(rawValue, ticks << Self.tieBreakBits | (Self.overruling - 1))
        let room = (ticks + 1) << Self.tieBreakBits - last
        let number = (own.rawValue &* 0x9E37_79B9_7F4A_7C15) >> 32
        return Timestamp(rawValue: last + 1 + number % max(1, room / 2))
    }

    @inlinable
    package static func < (left: Timestamp, right: Timestamp) -> Bool { left.rawValue < right.rawValue }
}

/// Gives timestamps that never repeat in one process, and go back only to leave a time that is more than a day ahead.
package final class TimestampSource: Sendable {
    package let clock: WallClock
    private let last: Atomic<UInt64>
    /// The newest of those that are more than a day ahead. They are counted apart, so that replacing one object from a
    /// wrong clock does not date every later write into the future.
    private let lastAhead = Atomic<UInt64>(0)
    private let tieBreak: Atomic<UInt64>
    /// Writes that meet the same newer one are made again in different ticks by most proxies: what overrules one of them must not be above the others.
    private static let steps: UInt64 = 64

    /// - Parameters:
    ///   - tieBreak: a number that no other source of the cluster has; only its low 13 bits count.
    ///   - now: the wall clock in 10-microsecond ticks.
    package convenience init(tieBreak: UInt64, now: @escaping @Sendable () -> UInt64) {
        self.init(tieBreak: tieBreak, clock: WallClock(now))
    }

    package init(tieBreak: UInt64, clock: WallClock) {
        self.tieBreak = Atomic(tieBreak & (Timestamp.overruling - 1))
        self.clock = clock
        last = Atomic(0)
    }

    /// The number that no other source has. Two writes of one object at the same time would be taken for one and the same, and one of them be lost.
    ///
    /// - Parameters:
    ///   - node: that of the node in the cluster map, below 1,024.
    ///   - isOfWorkers: for what the workers of the node write; else for what its clients do.
    ///   - start: another one at each start of the node; its low 2 bits count.
    package static func tieBreak(node: Int, isOfWorkers: Bool, start: UInt64) -> UInt64 {
        UInt64(node) << 3 | (start & 3) << 1 | (isOfWorkers ? 1 : 0)
    }

    /// For a process that has found its number in use by another.
    package func use(tieBreak: UInt64) { self.tieBreak.store(tieBreak & (Timestamp.overruling - 1), ordering: .relaxed) }

    /// A timestamp newer than `floor`, and than every one that this source gave before unless that is over a day ahead.
    package func next(after floor: Timestamp = .never) -> Timestamp {
        let tieBreak = tieBreak.load(ordering: .relaxed)
        let wall = clock.latestTicks
        let horizon = wall &+ UInt64(ClockTrust.day)
        let least = max(wall, floor.ticks &+ 1 &+ (tieBreak >> 3) % Self.steps)
        guard least <= horizon else {
            lastAhead.max(least &- 1, ordering: .relaxed)
            return Timestamp(ticks: lastAhead.wrappingAdd(1, ordering: .relaxed).newValue, tieBreak: tieBreak)
        }
        while true {
            let previous = last.load(ordering: .relaxed)
            // With a margin, so that timestamps just above the horizon are not given again.
            let isCorrected = previous > horizon &+ WallClock.ticksPerSecond
            if isCorrected { lastAhead.max(previous, ordering: .relaxed) }
            let ticks = isCorrected ? least : max(least, previous &+ 1)
            if last.compareExchange(expected: previous, desired: ticks, ordering: .relaxed).exchanged {
                return Timestamp(ticks: ticks, tieBreak: tieBreak)
            }
        }
    }

    /// The wall clock in ticks, for signatures and reports; it may go back.
    package func wallTicks() -> UInt64 { clock.ticks }

    /// The time by which things expire or are unlocked, in seconds since 1970; see `WallClock.earliestTicks`.
    package var trustedSeconds: Int64 { clock.earliestSeconds }

    /// The time from which expiry and retention are counted; see `WallClock.latestTicks`.
    package var datingTicks: UInt64 { clock.latestTicks }
}
