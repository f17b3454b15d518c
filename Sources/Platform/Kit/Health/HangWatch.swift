import Daemon
import Glibc

/// Tells a daemon that hangs from one that is busy, from the results of probes.
package struct HangWatch: Sendable {
    private let limit: Duration
    private var process: pid_t = 0
    private var respondedAt = ContinuousClock.now
    private var progress = (ticks: 0, at: ContinuousClock.now)

    /// For a silent daemon that keeps using the processor.
    private static let busyLimit = Duration.seconds(300)

    /// - Parameter limit: for a silent daemon that does nothing.
    package init(limit: Duration = .seconds(20)) { self.limit = limit }

    /// - Parameter process: `nil` if the daemon is not running.
    package mutating func isHung(_ process: Int32?, responds: Bool) -> Bool {
        isHung(process, responds: responds, ticks: responds ? 0 : process.map(Self.ticks) ?? 0, now: .now)
    }

    mutating func isHung(_ current: Int32?, responds: Bool, ticks: Int, now: ContinuousClock.Instant) -> Bool {
        guard let current, current == process, !responds else {
            process = current ?? 0
            respondedAt = now
            progress = (-1, now)
            return false
        }
        // The first reading after a response is no progress.
        if ticks != progress.ticks { progress = (ticks, progress.ticks < 0 ? progress.at : now) }
        return now - progress.at >= limit || now - respondedAt >= Self.busyLimit
    }

    /// The processor time of a process: fields 14 and 15 of its `stat`.
    private static func ticks(of process: pid_t) -> Int {
        let line = (try? AtomicFile.read("/proc/\(process)/stat", limit: 4096)) ?? []
        let fields = line.split(separator: UInt8(ascii: ")")).last?.split(separator: UInt8(ascii: " ")) ?? []
        return fields.dropFirst(11).prefix(2).compactMap { Int(String(decoding: $0, as: UTF8.self)) }.reduce(0, +)
    }
}
