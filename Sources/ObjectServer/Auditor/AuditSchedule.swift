/// Spreads the audit of a device over its period, so that a disk reads little more than it must. No I/O.
struct AuditSchedule {
    /// Bytes that a pass reads.
    let size: Int64

    /// Seconds, with a tenth of the period to spare.
    private static let duration = Double(Auditor.period) * 0.9
    /// Bytes a second. It is 8 TB a year, and reads a device that holds little more often.
    private static let minimumRate = Double(256 << 10)
    /// What a pass may read ahead of its time, or lag behind it.
    private static let slack = Double(256 << 20)

    private var evenRate: Double { Double(size) / Self.duration }

    /// Whether a pass that has read so much has to wait.
    ///
    /// - Parameter elapsed: seconds since the previous pass ended. After the clock was set back, the pass just goes on.
    func isEarly(bytes: Int64, elapsed: Int64) -> Bool {
        elapsed >= 0 && Double(bytes) > Self.slack + Double(elapsed) * max(evenRate, Self.minimumRate)
    }

    /// Whether it has to hurry, in order to end within the period.
    func isLate(bytes: Int64, elapsed: Int64) -> Bool {
        Double(elapsed) > Self.duration || Double(bytes) + Self.slack < Double(elapsed) * evenRate
    }
}
