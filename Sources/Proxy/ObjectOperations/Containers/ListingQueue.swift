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

extension TableListing {
    /// `run` for a client: waits for a turn if the page may be large, and holds it against the buffer budget.
    ///
    /// - Parameter reserve: is given the bytes of the page so far; false ends the listing as unavailable.
    static func runForClient(
        _ loop: ProxyLoop, _ target: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        reserve: @escaping (Int) -> Bool, completion: @escaping (Outcome) -> Void
    ) {
        func list(then: @escaping (Outcome) -> Void) {
            run(loop, target, query, acceptsMinority: acceptsMinority, reserve: reserve, completion: then)
        }
        func listInTurn() {
            loop.listings.enter(now: loop.eventLoop.now) { isTurn in
                guard isTurn else { return completion(.unavailable(StorageFailure(.busy, "too many large listings"))) }
                func finish(_ outcome: Outcome) {
                    // From a new task: listings that end at once must neither recurse nor keep the loop to themselves.
                    loop.afterOthers { loop.listings.leave(now: loop.eventLoop.now) }
                    completion(outcome)
                }
                // The client may have disconnected while it waited.
                if reserve(0) { list(then: finish) } else { finish(.unavailable(outOfMemory)) }
            }
        }
        guard query.limit > ListingQueue.smallRows else { return list(then: completion) }
        guard !loop.listings.hasRoom else { return listInTurn() }
        // The default limit is large but most tables are small, and those need not wait.
        TableRead.run(loop, target, acceptsMinority: acceptsMinority) { outcome in
            switch outcome {
            case .unavailable(let failure): completion(.unavailable(failure))
            case .state(let state):
                if state.rows > ListingQueue.smallRows { listInTurn() } else { list(then: completion) }
            }
        }
    }
}
