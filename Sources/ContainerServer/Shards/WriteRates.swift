import NIOCore
import StorageWire
import Synchronization

/// How many writes a second each of this node's container tables has taken, in the last window that has ended.
/// Overwrites and deletions count too.
final class WriteRates: Sendable {
    private struct State {
        var windowStart: NIODeadline?
        var rates: [TableAddress: Int64] = [:]
        var total: Int64 = 0
    }

    private let state = Mutex(State())

    /// Ends the current window if it is long enough.
    func update(from changes: ChangedContainers, at now: NIODeadline, window: TimeAmount) {
        state.withLock { state in
            // Before the first call, the node has been running for one of the sharder's intervals.
            let elapsed = state.windowStart.map { now - $0 } ?? window
            guard elapsed >= window else { return }
            let milliseconds = max(1, elapsed.nanoseconds / 1_000_000)
            state.rates = changes.takeCounts().mapValues { $0 * 1_000 / milliseconds }
            state.total = state.rates.values.reduce(0, +)
            state.windowStart = now
        }
    }

    /// Of all tables together.
    var total: Int64 { state.withLock { $0.total } }

    func rate(of table: TableAddress) -> Int64 { state.withLock { $0.rates[table] ?? 0 } }

    /// The tables of a device that have at least this rate, in the order of their hashes.
    func tables(on device: UInt16, withRate minimum: Int64, limit: Int) -> [TableAddress] {
        let busy = state.withLock { $0.rates.filter { $0.value >= minimum && $0.key.device == device }.map(\.key) }
        return Array(busy.sorted { $0.hash < $1.hash }.prefix(limit))
    }
}
