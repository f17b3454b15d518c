import NIOCore
import StorageWire

/// Limits how many large listings an event loop builds at once. Each takes megabytes and much of the loop's time, so
/// a burst of them would starve all other requests. Bound to its event loop.
final class ListingQueue {
    /// A listing of no more rows than this needs no turn.
    static let smallRows = 1_000
    static let maximumRunning = 2
    static let maximumWaiting = 256
    /// A listing that has waited longer is refused instead of started.
    static let timeout = TimeAmount.seconds(10)

    private var running = 0
    private var waiting = CircularBuffer<(since: NIODeadline, then: (Bool) -> Void)>()

    /// Whether `enter` would start a listing at once.
    var hasRoom: Bool { running < Self.maximumRunning }

    /// Calls `then` with true when it is the listing's turn, which `leave` must end; with false when it is refused.
    func enter(now: NIODeadline, then: @escaping (Bool) -> Void) {
        if hasRoom {
            running += 1
            return then(true)
        }
        guard waiting.count < Self.maximumWaiting else { return then(false) }
        waiting.append((now, then))
    }

    /// Passes a turn on to the listing that has waited longest.
    func leave(now: NIODeadline) {
        while let next = waiting.popFirst() {
            if now - next.since <= Self.timeout { return next.then(true) }
            next.then(false)
        }
        running -= 1
    }
}

extension Replicas {
    /// `list` for a client: waits for a turn if the page may be large, and counts it against the buffer budget.
    ///
    /// - Parameter reserve: is given the bytes of the page so far; false fails the listing.
    func listForClient(
        _ table: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil, reserve: @escaping (Int) -> Bool
    ) async throws(OperationError) -> ListingPage {
        var needsTurn = query.limit > ListingQueue.smallRows
        if needsTurn, sharded == nil, !loop.largeListings.hasRoom {
            // The default limit is large but most tables are small, and those need not wait.
            needsTurn = try await read(table, acceptsMinority: acceptsMinority).rows > ListingQueue.smallRows
        }
        if needsTurn {
            let isTurn = await loop.executor.wait { loop.largeListings.enter(now: loop.eventLoop.now, then: $0) }
            guard isTurn else { throw OperationError(StorageFailure(.busy, "too many large listings")) }
        }
        // The turn is passed on later: listings that end at once must not keep the loop to themselves.
        defer { if needsTurn { loop.afterOthers { [loop] in loop.largeListings.leave(now: loop.eventLoop.now) } } }
        // The client may have disconnected while it waited.
        if needsTurn, !reserve(0) { throw OperationError(TableListing.outOfMemory) }
        return try await result {
            TableListing.run(
                loop, table, query, acceptsMinority: acceptsMinority, sharded: sharded, reserve: reserve, completion: $0
            )
        }
    }
}
