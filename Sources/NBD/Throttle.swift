/// A limit on the requests or the bytes that a device serves in a second.
package struct DeviceLimit: Equatable, Sendable {
    /// The requests that count.
    package enum Direction: String, CaseIterable, Sendable { case read, write, total }
    /// What is counted.
    package enum Unit: String, CaseIterable, Sendable { case iops, bytes }

    package let direction: Direction
    package let unit: Unit
    package let rate: Int
    /// How much an idle device serves at once. It is never less than the rate allows in a tenth of a second.
    package var burst = 0
    /// Unless it is 0, a longer request counts as several.
    package var bytesPerOperation = 0

    /// `nil` for a rate that is not positive, which means no limit.
    package init?(_ direction: Direction, _ unit: Unit, rate: Int) {
        guard rate > 0 else { return nil }
        self.direction = direction
        self.unit = unit
        self.rate = rate
    }

    fileprivate var burstSeconds: Double { max(0.1, Double(burst) / Double(rate)) }

    fileprivate func counts(isWrite: Bool) -> Bool { direction != (isWrite ? .read : .write) }

    fileprivate func seconds(forBytes count: Int) -> Double {
        let operations = bytesPerOperation > 0 ? max(1, Double(count) / Double(bytesPerOperation)) : 1
        return (unit == .bytes ? Double(count) : operations) / Double(rate)
    }
}

/// Decides when requests may start, with a leaky bucket for each limit. No I/O; times are monotonic seconds.
///
/// Reads keep their order and so do writes, but a limit on one kind does not hold up the other.
struct Throttle<Request> {
    enum Decision {
        case start(Request)
        case wait(seconds: Double)
        case idle
    }

    var limits: [DeviceLimit] = [] {
        didSet { if limits != oldValue { emptyAt = limits.map { _ in 0 } } }
    }
    /// While it is set, no request starts.
    var isSuspended = false

    /// When each limit's bucket will have drained.
    private var emptyAt: [Double] = []
    private var waiting: [(request: Request, isWrite: Bool, bytes: Int)] = []

    /// Whether a request can start without being added.
    var isOpen: Bool { limits.isEmpty && !isSuspended && waiting.isEmpty }

    mutating func add(_ request: Request, isWrite: Bool, bytes: Int) { waiting.append((request, isWrite, bytes)) }

    mutating func removeAll(where isDropped: (Request) -> Bool) { waiting.removeAll { isDropped($0.request) } }

    mutating func next(at now: Double) -> Decision {
        guard !isSuspended, !waiting.isEmpty else { return .idle }
        let readDelay = delay(isWrite: false, at: now)
        let writeDelay = delay(isWrite: true, at: now)
        guard let index = waiting.firstIndex(where: { ($0.isWrite ? writeDelay : readDelay) <= 0 }) else {
            return .wait(seconds: waiting.reduce(.infinity) { min($0, $1.isWrite ? writeDelay : readDelay) })
        }
        let (request, isWrite, bytes) = waiting.remove(at: index)
        for (bucket, limit) in limits.enumerated() where limit.counts(isWrite: isWrite) {
            emptyAt[bucket] = max(emptyAt[bucket], now) + limit.seconds(forBytes: bytes)
        }
        return .start(request)
    }

    private func delay(isWrite: Bool, at now: Double) -> Double {
        var delay = 0.0
        for (limit, time) in zip(limits, emptyAt) where limit.counts(isWrite: isWrite) {
            delay = max(delay, time - limit.burstSeconds - now)
        }
        return delay
    }
}
