import Hypervisor

/// The conditions of a host's guests, as its heartbeats report them. No I/O; times count from the driver's start.
struct ConditionLog {
    /// A condition is reported for so long after its end, so that a heartbeat carries even the shortest. That also
    /// covers the moments in which a guest that waits for space is resumed.
    static let holdTime = Duration.seconds(8)
    /// A guest that is down after the host's boot has so long to start before that counts.
    static let startTime = Duration.seconds(8)

    private var entries: [String: (condition: GuestCondition, endedAt: Duration?)] = [:]

    /// - Parameter condition: `nil` if the guest works.
    mutating func note(_ condition: GuestCondition?, of guest: String, at now: Duration) {
        if let condition {
            entries[guest] = (condition, nil)
        } else if let entry = entries[guest], entry.endedAt == nil {
            entries[guest] = isBoot(entry.condition, now) ? nil : (entry.condition, now)
        }
    }

    /// For a guest that has been stopped on purpose.
    mutating func forget(_ guest: String) { entries[guest] = nil }

    mutating func current(at now: Duration) -> [String: GuestCondition] {
        entries = entries.filter { now - ($0.value.endedAt ?? now) < Self.holdTime }
        return entries.mapValues(\.condition).filter { !isBoot($0.value, now) }
    }

    private func isBoot(_ condition: GuestCondition, _ now: Duration) -> Bool {
        condition == .crashed && now < Self.startTime
    }
}
