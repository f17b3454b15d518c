import CKernel
package import Daemon
import Synchronization

/// Gives freed memory back to the system once the process has become idle, so that guests can have it.
///
/// The allocator keeps what a burst of requests has freed, and trimming holds its locks, so a busy node is left alone.
package enum IdleTrim {
    private struct Seen {
        var cpuNanoseconds: UInt64 = 0
        /// The least anonymous memory since the last trim.
        var bytes: UInt64 = 0
    }

    private static let intervalSeconds: UInt64 = 5
    /// Idle means less than a tenth of one processor.
    private static let maxCPUNanoseconds = intervalSeconds * 100_000_000
    private static let minGrowthBytes: UInt64 = 4 << 20

    package static func start() throws -> RepeatedWork {
        let seen = Mutex(Seen())
        return try RepeatedWork {
            let usage = ProcessUsage.sample()
            seen.withLock { seen in
                let isIdle = usage.cpuNanoseconds - seen.cpuNanoseconds < maxCPUNanoseconds
                seen.cpuNanoseconds = usage.cpuNanoseconds
                seen.bytes = min(seen.bytes, usage.anonymousBytes)
                guard isIdle, usage.anonymousBytes - seen.bytes > minGrowthBytes else { return }
                kernel_give_back_memory()
                seen.bytes = ProcessUsage.sample().anonymousBytes
            }
            return .seconds(intervalSeconds)
        }
    }
}
