internal import Glibc
package import NIOCore
internal import Synchronization

/// Lets an event loop complete a small read from an SSD without another thread, and without waiting for the disk.
///
/// A read with `RWF_NOWAIT` that misses the page cache fails, but makes the kernel fetch the page. The loop does other
/// work, and tries again a moment later. A read that takes over 2 ms goes to a worker, where the disk's scheduler and
/// its watch see it.
package final class ColdReads: Sendable {
    private let isEnabled: Bool
    /// Below zero, reads go to workers at once: the disk is slow, or the kernel fetches nothing.
    private let credit = Atomic(ColdReads.maximumCredit)

    /// Retries fall on multiples of it, so that they share the loop's wakeups. In nanoseconds.
    private static let tick: UInt64 = 100_000
    private static let maximumAttempts: UInt64 = 8
    /// A retry that fails costs as much credit as two that succeed earn, or 16 reads that were not tried.
    private static let (reward, penalty, maximumCredit) = (8, 16, 512)
    private static let fetchKey = {
        var key = pthread_key_t()
        pthread_key_create(&key, nil)
        return key
    }()

    /// - Parameter isEnabled: false for a hard disk.
    init(isEnabled: Bool) { self.isEnabled = isEnabled }

    /// Notes that a read on this thread has missed the page cache. A file that is not open, or a file system without
    /// `RWF_NOWAIT`, also fails a read that must not block, but no retry would help.
    static func noteFetch() { pthread_setspecific(fetchKey, UnsafeRawPointer(bitPattern: 1)) }

    private static func takeFetch() -> Bool {
        defer { pthread_setspecific(fetchKey, nil) }
        return pthread_getspecific(fetchKey) != nil
    }

    /// Call it right after a read has failed with `wouldBlock`. It repeats `attempt` until that returns true, or else
    /// calls `fallback` once.
    ///
    /// - Parameter eventLoop: unless this is the current one, `fallback` is called at once.
    package func retry(
        on eventLoop: (any EventLoop)?, _ attempt: @escaping () -> Bool, otherwise fallback: @escaping () -> Void
    ) {
        guard Self.takeFetch(), isEnabled, let eventLoop, eventLoop.inEventLoop else { return fallback() }
        guard credit.load(ordering: .relaxed) >= 0 else {
            credit.add(1, ordering: .relaxed)
            return fallback()
        }
        Retry(owner: self, on: eventLoop, attempt, otherwise: fallback).schedule()
    }

    /// Queues a held write once its entries of the index, which have just been found missing, are in memory.
    ///
    /// - Parameter isPatient: no client waits for the write.
    func lookUp(_ keys: IndexKeys, in log: DeviceLog, for sink: any CompletionSink, isPatient: Bool) {
        retry(on: isPatient ? nil : (sink as? EventLoopSink)?.eventLoop) {
            guard log.catalog.index.isInMemory(keys) else { return false }
            log.queue.release(keys.lane)
            return true
        } otherwise: {
            log.workers.submit(as: isPatient ? .repair : .request) { log.lookUp(keys) }
        }
    }

    /// Two loops may lose one another's change, which only shifts a threshold.
    private func changeCredit(by change: Int) {
        let old = credit.load(ordering: .relaxed)
        let new = min(max(old + change, -Self.penalty), Self.maximumCredit)
        if new != old { credit.store(new, ordering: .relaxed) }
    }

    /// Bound to its event loop.
    private final class Retry: NIOScheduledCallbackHandler {
        private let owner: ColdReads
        private let eventLoop: any EventLoop
        private let attempt: () -> Bool
        private let fallback: () -> Void
        private var attempts: UInt64 = 0

        init(
            owner: ColdReads, on eventLoop: any EventLoop, _ attempt: @escaping () -> Bool,
            otherwise fallback: @escaping () -> Void
        ) {
            self.owner = owner
            self.eventLoop = eventLoop
            self.attempt = attempt
            self.fallback = fallback
        }

        func schedule() {
            let nearestTick = (eventLoop.now.uptimeNanoseconds + ColdReads.tick / 2) / ColdReads.tick
            let deadline = NIODeadline.uptimeNanoseconds((nearestTick + 1 + attempts / 2) * ColdReads.tick)
            do { _ = try eventLoop.assumeIsolated().scheduleCallback(at: deadline, handler: self) } catch { fallback() }
        }

        func handleScheduledCallback(eventLoop: some EventLoop) {
            attempts += 1
            _ = ColdReads.takeFetch()
            if attempt() { return owner.changeCredit(by: ColdReads.reward) }
            guard ColdReads.takeFetch() else { return fallback() }
            guard attempts == ColdReads.maximumAttempts else { return schedule() }
            owner.changeCredit(by: -ColdReads.penalty)
            fallback()
        }

        func didCancelScheduledCallback(eventLoop: some EventLoop) { fallback() }
    }
}
