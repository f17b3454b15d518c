import PlatformKit
import ServiceAPI

/// Decides which of the guests that are down have to wait for others. No I/O; times are in microseconds.
///
/// A server holds up only those of its own project, and for a limited time, even if it never starts.
struct StartQueue {
    private struct Start {
        let order: StartOrder
        let begunAt: Int64
        /// When the attempt was last seen in progress.
        var busyAt: Int64
    }

    /// An attempt to start that takes longer holds nobody up any more.
    private static let maxStartTime = 60 * Moment.second

    /// The first attempt for each server, until it runs and its delay is over.
    private var starts: [String: Start] = [:]

    /// Returns those of the servers that have to wait. The caller starts the others.
    mutating func waiting(among down: [GuestSummary], at now: Int64, isBusy: (String) -> Bool) -> Set<String> {
        func holdsOthers(_ start: Start) -> Bool {
            abs(now - start.busyAt) <= Int64(start.order.delaySeconds) * Moment.second
        }
        for (id, start) in starts where abs(now - start.begunAt) < Self.maxStartTime && isBusy(id) {
            starts[id]?.busyAt = now
        }
        let ids = Set(down.map(\.id))
        starts = starts.filter { ids.contains($0.key) || holdsOthers($0.value) }

        // By project: the lowest rank that is starting.
        var lowest: [String: Int] = [:]
        let untried = down.filter { starts[$0.id] == nil }
        for order in starts.values.filter(holdsOthers).map(\.order) + untried.compactMap(\.startOrder) {
            lowest[order.project] = min(order.rank, lowest[order.project] ?? .max)
        }
        var waiting: Set<String> = []
        for server in untried {
            guard let order = server.startOrder else { continue }
            if order.rank > lowest[order.project] ?? .max {
                waiting.insert(server.id)
            } else {
                starts[server.id] = Start(order: order, begunAt: now, busyAt: now)
            }
        }
        return waiting
    }
}
