import Synchronization

/// A node's `RateLedger`, for all threads. It asks for a report only after something was charged.
package final class SharedRates: Sendable {
    private struct State {
        var ledger = RateLedger()
        var scheduleReport: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())

    package init() {}

    /// `schedule` is called for the first charge after each report, and has to lead to `takeReport`.
    package func onCharge(_ schedule: (@Sendable () -> Void)?) {
        state.withLock { state in
            state.scheduleReport = schedule
            _ = state.ledger.takeReport()
        }
    }

    /// Runs `body` under the ledger's lock.
    package func withLedger<Value: Sendable>(_ body: (inout RateLedger) -> Value) -> Value {
        let (value, schedule) = state.withLock { state -> (Value, (@Sendable () -> Void)?) in
            let wasScheduled = state.ledger.hasUnreported
            let value = body(&state.ledger)
            return (value, state.ledger.hasUnreported && !wasScheduled ? state.scheduleReport : nil)
        }
        schedule?()
        return value
    }
}
