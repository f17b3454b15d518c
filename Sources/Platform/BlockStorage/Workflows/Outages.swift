import Daemon
import PlatformKit
import Synchronization
import VirtualDisk
import VolumeBackups

/// Decides how long a job waits for a store or a backup target that is unreachable.
final class Outages: Sendable {
    /// When each job's outage began and when it last failed, in seconds.
    private let known = Mutex<[String: (first: Int64, last: Int64)]>([:])

    /// After this many seconds of failures in a row, the job fails.
    static let limit: Int64 = 300
    /// An attempt that runs longer than this has made progress, and starts the count anew.
    private static let maxGap: Int64 = 180

    /// Whether an error is likely to pass.
    static func isOne(_ error: any Error) -> Bool {
        if case .unavailable? = error as? DiskError { return true }
        if case .unavailable? = error as? BackupError { return true }
        return (error as? Fault)?.status == 503
    }

    /// Notes a failure, and returns whether the job should wait and try again.
    func tolerate(job: String, now: Int64) -> Bool {
        known.withLock { known in
            known = known.filter { now - $0.value.last <= Self.maxGap }
            let first = known[job]?.first ?? now
            known[job] = (first, now)
            return now - first < Self.limit
        }
    }
}
