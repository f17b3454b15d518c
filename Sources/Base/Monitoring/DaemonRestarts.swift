package import Logging
import Synchronization

/// The daemons that this process has had to restart because they hung. Their outage stays a finding for a moment after it.
package enum DaemonRestarts {
    /// It is a problem at first, and then a note.
    private static let (problemTime, noteTime) = (Duration.seconds(15), Duration.seconds(86_400))
    private static let times = Mutex<[String: ContinuousClock.Instant]>([:])

    /// - Parameter logger: nil if the caller logs the reason itself.
    package static func note(_ daemon: String, logger: Logger?) {
        logger?.error("Restarting a daemon that hangs", metadata: ["daemon": "\(daemon)"])
        times.withLock { $0[daemon] = .now }
    }

    static var findings: [Finding] {
        times.withLock { $0 }.sorted { $0.key < $1.key }.compactMap { daemon, time in
            let (age, message) = (time.duration(to: .now), "\(daemon) has hung on this node, and was restarted.")
            let fix = "If it happens again, read its log, and check the machine's disks and memory."
            guard age > problemTime else { return .problem("daemon-restarted", message, fix: fix) }
            return age < noteTime ? .note("daemon-restarted", message, fix: fix) : nil
        }
    }
}
