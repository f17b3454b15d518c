/// Decides how much of the time of day a node can rely on. It does no I/O, and counts in ticks of `WallClock`.
///
/// The node believes a time, and carries it forward by its monotonic clock. It follows each reading that is within a
/// day of that. A larger jump is followed only after it has held for a day, or when it is confirmed.
package struct ClockTrust: Equatable, Sendable {
    /// A step of the clock that is not believed yet.
    package struct Jump: Equatable, Sendable {
        /// Negative if the clock went back.
        package var size: Int64
        /// The uptime at which it was first seen.
        package var since: Int64

        package init(size: Int64, since: Int64) {
            self.size = size
            self.since = since
        }
    }

    /// The believed time less the uptime. `nil` until a new node has its first reading.
    package private(set) var epoch: Int64?
    package private(set) var jump: Jump?

    /// The largest step that is followed at once, and how long a larger one has to hold.
    package static let day = 86_400 * Int64(WallClock.ticksPerSecond)

    /// After a restart, `epoch` continues from the last believed time, so the downtime counts as a step.
    package init(epoch: Int64? = nil, jump: Jump? = nil) {
        self.epoch = epoch
        self.jump = jump
    }

    package mutating func observe(_ reading: Int64, uptime: Int64) {
        let size = epoch.map { reading - uptime - $0 } ?? 0
        guard abs(size) > Self.day else { return follow(reading, uptime: uptime) }
        let since = jump.flatMap { abs(size - $0.size) <= Self.day ? $0.since : nil } ?? uptime
        guard uptime - since < Self.day else { return follow(reading, uptime: uptime) }
        jump = Jump(size: size, since: since)
    }

    /// Believes the time that the clock has jumped to.
    package mutating func confirm() {
        if let epoch, let jump { self = ClockTrust(epoch: epoch + jump.size) }
    }

    private mutating func follow(_ reading: Int64, uptime: Int64) { self = ClockTrust(epoch: reading - uptime) }

    /// The latest time that a majority of all members has reached: the median, if every clock is known.
    /// `nil` if too few are known.
    package static func majorityTime(of clocks: [Int64], members: Int) -> Int64? {
        clocks.sorted(by: >).dropFirst(members / 2).first
    }
}
