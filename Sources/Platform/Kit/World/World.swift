package import Daemon

/// The clock, randomness, threads and signals of a node. Services get them from here, so that a simulation can run the
/// same code in one thread, from a seed.
package struct World: Sendable {
    package let clock: WallClock
    package let executor: any WorldExecutor
    package let signals = Signals()
    /// Called around each step of an operation. A simulation throws from it.
    package var checkpoint: @Sendable (Checkpoint) throws -> Void = { _ in }
    /// Asks the identity service about a project.
    package var projectState: @Sendable (_ id: String) throws -> ProjectState = { _ in .enabled }
    /// Whether `ringfort upgrade finish` has run. Until then, nothing may be stored that release 1.0 would misread.
    package var isUpgradeFinished: @Sendable () -> Bool = { true }
    /// For measuring intervals.
    package let monotonic: MonotonicClock
    private let random: @Sendable () -> UInt64

    /// A blocked thread looks again this often, because other nodes' signals do not reach it.
    private static let pauses = Duration.milliseconds(5)...Duration.milliseconds(250)

    package init(
        clock: WallClock, monotonic: MonotonicClock, executor: any WorldExecutor,
        random: @escaping @Sendable () -> UInt64
    ) {
        self.clock = clock
        self.monotonic = monotonic
        self.executor = executor
        self.random = random
    }

    /// The real machine. The services of a process share one, so that they hear each other's signals.
    package static func system(clock: WallClock = .system) -> World {
        World(clock: clock, monotonic: .system, executor: SystemExecutor()) { .random(in: .min ... .max) }
    }

    /// Microseconds since 1970.
    package var now: Int64 { Int64(clock.ticks * (1_000_000 / WallClock.ticksPerSecond)) }

    /// The time by which things expire, in the same unit; see `WallClock.earliestTicks`.
    package var trusted: Int64 { Int64(clock.earliestTicks * (1_000_000 / WallClock.ticksPerSecond)) }

    /// The time for dating what will expire, in the same unit; see `WallClock.latestTicks`.
    package var latest: Int64 { Int64(clock.latestTicks * (1_000_000 / WallClock.ticksPerSecond)) }

    /// A random UUID.
    package func newID() -> String { UUIDText.make(high: random(), low: random()) }

    /// Not for secrets.
    package func randomByte() -> UInt8 { UInt8(truncatingIfNeeded: random()) }

    /// Holds the calling thread until a condition is met, and returns false if the time runs out first.
    ///
    /// It is for a request whose client expects a result, and for work during which a guest is held still. An operation
    /// throws `Wait` instead. A signal of the given kind has the condition checked at once.
    package func block(on kind: Signal.Kind, upTo timeout: Duration, until condition: () throws -> Bool) rethrows
        -> Bool
    {
        let wakeup = Wakeup()
        let subscription = signals.subscribe(to: [kind]) { _ in wakeup.change() }
        defer { signals.cancel(subscription) }
        let began = monotonic.nanoseconds
        while true {
            let seen = wakeup.changes
            if try condition() { return true }
            let elapsed = Duration.nanoseconds(monotonic.nanoseconds - began)
            guard elapsed < timeout else { return false }
            let pause = min(max(Self.pauses.lowerBound, elapsed / 2), Self.pauses.upperBound)
            executor.sleep(on: wakeup, after: seen, upTo: pause)
        }
    }
}

/// A moment in an operation at which a fault can be injected.
package struct Checkpoint: Sendable {
    package let operation: String
    /// The stored kind of the operation, such as `rebuild`.
    package let kind: String
    /// `nil` while a failure is being recorded.
    package let step: String?
    package let isUndoing: Bool
    /// False before the step has done anything, and true when all that remains is to record it.
    package let hasActed: Bool

    /// For a service that runs its long work without `Operations`.
    package init(operation: String, kind: String, step: String?, isUndoing: Bool, hasActed: Bool) {
        self.operation = operation
        self.kind = kind
        self.step = step
        self.isUndoing = isUndoing
        self.hasActed = hasActed
    }
}

extension Duration {
    /// In the unit of `World.now`.
    package var microseconds: Int64 { components.seconds * 1_000_000 + components.attoseconds / 1_000_000_000_000 }
}
