internal import Glibc
internal import Synchronization

/// Knows the threads that must never wait for a disk. They may only read from open files what is in the page cache.
package enum EventLoopThread {
    private static let key = {
        var key = pthread_key_t()
        pthread_key_create(&key, nil)
        return key
    }()
    private static let violations = Atomic<Int>(0)
    /// The test runner sets it.
    private static let traps = getenv("RINGFORT_TEST_TRAP_BLOCKING") != nil

    /// Declares the calling thread to be one.
    package static func mark() { pthread_setspecific(key, UnsafeRawPointer(bitPattern: 1)) }

    static var isCurrent: Bool { pthread_getspecific(key) != nil }

    /// Calls that could have blocked an event loop, since the start. Each is a bug.
    package static var blockingCalls: Int { violations.load(ordering: .relaxed) }

    static func noteBlockingCall() {
        guard isCurrent else { return }
        violations.add(1, ordering: .relaxed)
        precondition(!traps, "an event loop has called into a device's file system")
    }
}
