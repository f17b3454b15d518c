import CKernel
import Daemon
import Synchronization

/// The process's heap: how much of it is in use, and the return of the rest to the system. See decision 104.
final class Heap: Sendable {
    /// Bytes at one moment.
    private struct Usage {
        let allocated: Int
        /// Freed but resident, with the threads' stacks. Allocated pages that were never touched make it too low.
        let kept: Int

        init() {
            allocated = Int(kernel_allocated_bytes())
            kept = Int(ProcessUsage.sample(countsDescriptors: false).anonymousBytes) - allocated
        }
    }

    /// Measuring walks the allocator's free lists under its locks, so scrapes within this time share one sample.
    private static let sampleLifetime: UInt64 = 1_000_000_000

    private let clock = MonotonicClock.system
    private let lastSample = Mutex<(time: UInt64, usage: Usage)?>(nil)

    private var usage: Usage {
        lastSample.withLock { last in
            let now = clock.nanoseconds
            if let last, now < last.time + Self.sampleLifetime { return last.usage }
            let usage = Usage()
            last = (now, usage)
            return usage
        }
    }

    func register(on registry: MetricsRegistry) throws {
        try registry.gauge("ringfort_memory_allocated_bytes", "Bytes of the heap in use, including caches") { [self] in
            Double(usage.allocated)
        }
        try registry.gauge("ringfort_memory_kept_bytes", "Freed bytes that the allocator keeps, and stacks") { [self] in
            Double(max(0, usage.kept))
        }
    }

    /// Trims the heap whenever `TrimSchedule` says so.
    func startTrimming() throws -> RepeatedWork {
        let schedule = Mutex(TrimSchedule(now: clock.nanoseconds))
        return try RepeatedWork { [clock] in
            schedule.withLock { schedule in
                let cpuTime = ProcessUsage.sample(countsDescriptors: false).cpuNanoseconds
                guard schedule.isDue(now: clock.nanoseconds, cpuTime: cpuTime, kept: Usage().kept) else { return }
                let start = clock.nanoseconds
                kernel_give_back_memory()
                schedule.noteTrim(from: start, to: clock.nanoseconds, kept: Usage().kept)
            }
            return .seconds(TrimSchedule.checkSeconds)
        }
    }
}

/// When freed memory goes back to the system. No I/O; times are nanoseconds.
///
/// A trim holds the allocator's locks, and buffers that are needed again must be faulted in. So a busy node trims seldom.
struct TrimSchedule {
    static let checkSeconds: UInt64 = 5
    private static let busyInterval: UInt64 = 60_000_000_000
    /// Unless the node is idle, a trim waits this multiple of what the quicker of the last two took.
    private static let restFactor: UInt64 = 1000
    /// A process that was stopped during a trim would otherwise rest for hours.
    private static let maxRest: UInt64 = 600_000_000_000
    /// Idle means that the processor time is less than one part in so many of the elapsed time.
    private static let idleShare: UInt64 = 10
    /// From one part in so many on, the node is busy.
    private static let busyShare: UInt64 = 2
    private static let minimumGrowthBytes = 1 << 20

    private var lastCheck: (time: UInt64, cpuTime: UInt64)
    private var nextWhileBusy: UInt64
    private var restEnd: UInt64 = 0
    private var lastDuration = UInt64.max
    /// The fewest kept bytes since the last trim. Gaps smaller than a page cannot be returned.
    private var leastKept: Int?

    init(now: UInt64) {
        lastCheck = (now, 0)
        nextWhileBusy = now + Self.busyInterval
    }

    /// - Parameters:
    ///   - cpuTime: of the process, since its start.
    ///   - kept: the freed bytes that are resident. It is measured only if a trim is allowed.
    mutating func isDue(now: UInt64, cpuTime: UInt64, kept: @autoclosure () -> Int) -> Bool {
        let (used, elapsed) = (cpuTime - lastCheck.cpuTime, now - lastCheck.time)
        lastCheck = (now, cpuTime)
        let (isIdle, isBusy) = (used * Self.idleShare < elapsed, used * Self.busyShare >= elapsed)
        guard isIdle || now >= (isBusy ? max(restEnd, nextWhileBusy) : restEnd) else { return false }
        nextWhileBusy = max(nextWhileBusy, now + Self.busyInterval)
        let kept = kept()
        guard let least = leastKept else { return true }
        leastKept = min(least, kept)
        return kept - least > Self.minimumGrowthBytes
    }

    mutating func noteTrim(from start: UInt64, to end: UInt64, kept: Int) {
        leastKept = kept
        // One slow trim may only have waited for the processor.
        restEnd = end + min(min(end - start, lastDuration) * Self.restFactor, Self.maxRest)
        lastDuration = end - start
    }
}
