internal import NIOCore

/// Admits writes to a nearly full device as compaction frees space for them. A value without I/O.
///
/// They wait in their order of arrival. Times are nanoseconds of a monotonic clock.
struct WriteAdmission {
    /// After this a write goes ahead anyway, because its sender would soon give up. Reservations do after 5 s.
    static let maximumWait: UInt64 = 4_000_000_000
    /// What an idle time can save up for a burst, and the most that overdue writes leave to be paid.
    private static let maximumCredit = 4 << 20

    /// The bytes that may be written; `nil` while writes are not limited.
    private var credit: Int?
    private var lastGrant: UInt64 = 0
    private var waiting = CircularBuffer<(queued: QueuedOperation, since: UInt64)>()
    private(set) var bytes = 0

    var count: Int { waiting.count }
    var isLimiting: Bool { credit != nil }
    /// When `takeDue` has a write at the latest.
    var deadline: UInt64? { waiting.first.map { $0.since + Self.maximumWait } }

    /// Returns whether the write has to wait.
    mutating func hold(_ queued: QueuedOperation, now: UInt64) -> Bool {
        guard let credit, case .write(let write) = queued.operation else { return false }
        // Its object has waited already, and is stored.
        if case .pending = write { return false }
        // Its reservation has waited already, and would expire.
        if case .persistReservation = write { return false }
        if credit > 0, waiting.isEmpty {
            charge(queued)
            return false
        }
        waiting.append((queued, now))
        bytes += queued.size
        return true
    }

    /// Compaction has passed this much garbage. A fifth of it is not handed out, so that the device regains room.
    mutating func grant(garbage: Int, now: UInt64) {
        credit = min((credit ?? 0) + garbage - garbage / 5, Self.maximumCredit)
        lastGrant = now
    }

    /// `takeDue` then gives all that wait.
    mutating func end() { credit = nil }

    mutating func takeDue(now: UInt64) -> QueuedOperation? {
        guard let (queued, since) = waiting.first else { return nil }
        if let credit, credit <= 0 {
            guard now >= since + Self.maximumWait else { return nil }
            // Waiting is of no use while compaction is paused or stuck.
            if now >= lastGrant + Self.maximumWait { end() }
        }
        waiting.removeFirst()
        bytes -= queued.size
        charge(queued)
        return queued
    }

    private mutating func charge(_ queued: QueuedOperation) {
        credit = credit.map { max($0 - queued.size - RecordHeader.size, -Self.maximumCredit) }
    }
}
