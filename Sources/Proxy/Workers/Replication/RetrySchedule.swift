import NIOCore
import Throttling

/// When a destination, and each key that it has refused, may be tried again. No I/O.
struct RetrySchedule {
    private struct Wait {
        var failures = 0
        var until = NIODeadline.distantPast

        /// Requests that were already running when the first one failed do not count.
        mutating func fail(now: NIODeadline, backoff: Backoff<TimeAmount>) {
            guard now >= until else { return }
            failures += 1
            until = now + backoff.delay(afterFailures: failures)
        }
    }

    private var destination = Wait()
    private var destinationProblem: String?
    private var keys: [[UInt8]: Wait] = [:]
    private var keyProblem = ""

    /// Beyond this many refused keys, the whole destination backs off.
    static let maxKeys = 10_000
    private static let destinationBackoff = Backoff(first: TimeAmount.seconds(1), limit: .seconds(60))
    private static let keyBackoff = Backoff(first: TimeAmount.seconds(1), limit: .minutes(5))

    var refusedKeys: Int { keys.count }

    /// The latest reason why changes are waiting; empty if there is none.
    var problem: String { destinationProblem ?? (keys.isEmpty ? "" : keyProblem) }

    func allows(at now: NIODeadline) -> Bool { now >= destination.until }

    func allows(_ key: [UInt8], at now: NIODeadline) -> Bool { keys[key].map { now >= $0.until } ?? true }

    mutating func succeed(_ key: [UInt8]) {
        keys[key] = nil
        destination = Wait()
        destinationProblem = nil
    }

    /// - Parameter key: `nil` if the failure was not about one.
    mutating func fail(_ key: [UInt8]?, _ failure: ReplicationFailure, now: NIODeadline) {
        guard let key, failure.kind != .unavailable, keys[key] != nil || keys.count < Self.maxKeys else {
            destinationProblem = failure.description
            return destination.fail(now: now, backoff: Self.destinationBackoff)
        }
        // The remote has responded, so an earlier outage is over.
        if allows(at: now) { destinationProblem = nil }
        keys[key, default: Wait()].fail(now: now, backoff: Self.keyBackoff)
        // A key is a user's text, and this goes to terminals.
        keyProblem = "\(String(decoding: key, as: UTF8.self).debugDescription): \(failure)"
    }
}
