import Glibc

/// Counts up without ever waiting, and down as soon as there is something to count (sem_overview(7)).
package final class Semaphore: @unchecked Sendable {
    // The kernel's object is made for many threads; its memory stays in place until deinit.
    private let semaphore: UnsafeMutablePointer<sem_t>

    package init() {
        semaphore = .allocate(capacity: 1)
        sem_init(semaphore, 0, 0)
    }

    deinit {
        sem_destroy(semaphore)
        semaphore.deallocate()
    }

    /// Never waits.
    package func post() { sem_post(semaphore) }

    /// Waits until there is something to count. Signals of the process may interrupt the kernel's call.
    package func wait() { while sem_wait(semaphore) != 0 {} }

    /// Returns false if there was nothing to count in time, or a signal has interrupted the wait.
    func wait(seconds: Int) -> Bool {
        var deadline = clockTime(CLOCK_REALTIME)
        deadline.tv_sec += seconds
        return sem_timedwait(semaphore, &deadline) == 0
    }
}
