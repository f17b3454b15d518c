import Synchronization

/// A function that one thread sets and others call.
///
/// A function must not itself be the value of a `Mutex`: Swift then wraps it in two more thunks with each `withLock`, so
/// that it grows slower with every use until it overflows the stack.
package final class SharedFunction<Function: Sendable>: Sendable {
    private let stored = Mutex<Function?>(nil)

    package init() {}

    package var value: Function? {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }
}
