import Glibc
public import Synchronization

/// One value for each event loop, behind a lock of its own, so that loops never wait for each other.
///
/// Any thread may use it. Those that have not called `LoopSlot.claim` share one further value.
@usableFromInline
package final class PerLoop<Value: Sendable>: Sendable {
    @usableFromInline
    final class Slot: Sendable {
        @usableFromInline let value: Mutex<Value>
        /// Keeps the next slot out of this one's cache line.
        private let padding = SIMD8<UInt64>.zero

        init(_ value: Value) { self.value = Mutex(value) }
    }

    @usableFromInline let slots: [Slot]

    /// - Parameter make: is called once for each slot.
    package init(_ make: () -> Value) { slots = (0..<LoopSlot.count).map { _ in Slot(make()) } }

    /// Gives `body` the calling thread's value. `body` must not use this object.
    @inlinable
    package func withValue<Result: Sendable>(_ body: (inout Value) -> Result) -> Result {
        slots[LoopSlot.current].value.withLock { body(&$0) }
    }

    /// Gives `body` every value, one at a time.
    package func withEach(_ body: (inout Value) -> Void) {
        for slot in slots { slot.value.withLock { body(&$0) } }
    }
}

/// Which value of a `PerLoop` a thread uses.
@usableFromInline
package enum LoopSlot {
    /// One for each processor, and slot 0 for all threads that have claimed none.
    static let count = 1 + max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
    private static let claims = Atomic(0)
    private static let key = {
        var key = pthread_key_t()
        pthread_key_create(&key, nil)
        return key
    }()

    /// Gives the calling thread a slot of its own. Slots are shared once there are more claims than processors.
    package static func claim() {
        let slot = 1 + claims.wrappingAdd(1, ordering: .relaxed).oldValue % (count - 1)
        pthread_setspecific(key, UnsafeRawPointer(bitPattern: slot))
    }

    @usableFromInline static var current: Int { Int(bitPattern: pthread_getspecific(key)) }
}
