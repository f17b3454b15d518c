import Synchronization

/// A value that every request reads and that rarely changes. Each event loop reads a snapshot of its own.
///
/// It behaves like a `Mutex`: a read that starts after `update` has returned, or after any thread has seen the new
/// value, sees it too. No snapshot outlives an update, so an idle thread keeps nothing alive. Any thread may use it.
@usableFromInline
package final class ReadMostly<Value: Sendable>: Sendable {
    private let original: Mutex<Value>
    /// Filled and cleared only under the lock of `original`.
    @usableFromInline let snapshots = PerLoop<Value?> { nil }

    package init(_ value: Value) { original = Mutex(value) }

    /// Takes the shared lock only for a loop's first read after an update.
    @inlinable
    package var value: Value {
        if let snapshot = snapshots.withValue({ $0 }) { return snapshot }
        return takeSnapshot()
    }

    /// Changes the value. `change` must not use this object.
    package func update<Result: Sendable>(_ change: (inout Value) -> Result) -> Result {
        original.withLock { value in
            let result = change(&value)
            snapshots.withEach { $0 = nil }
            return result
        }
    }

    @usableFromInline
    func takeSnapshot() -> Value {
        original.withLock { value in
            let snapshot = value
            snapshots.withValue { $0 = .some(snapshot) }
            return snapshot
        }
    }
}
