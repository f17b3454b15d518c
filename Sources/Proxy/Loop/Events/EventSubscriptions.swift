/// A node's request for the events that another node has kept for its listeners.
package struct EventPoll: Codable, Equatable, Sendable {
    /// The node that asks.
    let node: String
    /// Tells the response to this request from that to an earlier one.
    let serial: Int
    /// The subscription that it continues, and how many of its events have arrived.
    let stream: String?
    let position: Int
    /// Grows whenever the filters change. They are left out if the other node has confirmed them.
    let generation: Int
    let filters: [EventFilter]?
}

/// The response to an `EventPoll`.
package struct EventBatch: Codable, Equatable, Sendable {
    /// Another one than in the request means that events may be lost.
    let stream: String
    /// Of the filters that are in force.
    let generation: Int
    let events: [LiveEvent]
    let hasMore: Bool
}

/// Events in their order, with a count of their bytes.
struct LiveEventQueue {
    private var events: ArraySlice<LiveEvent> = []
    private(set) var bytes = 0

    var count: Int { events.count }

    mutating func append(_ event: LiveEvent) {
        events.append(event)
        bytes += event.weight
    }

    /// The first events, up to the one that reaches `maxBytes`.
    func peek(maxBytes: Int) -> [LiveEvent] {
        var (taken, total): ([LiveEvent], Int) = ([], 0)
        for event in events {
            guard total < maxBytes else { break }
            taken.append(event)
            total += event.weight
        }
        return taken
    }

    mutating func drop(_ count: Int) {
        for event in events.prefix(count) { bytes -= event.weight }
        // A slice would keep the dropped events alive.
        events = count >= events.count ? [] : events.dropFirst(count)
    }
}

/// The events that this node keeps for the listeners of other nodes, until those have acknowledged them. Does no I/O.
struct EventSubscriptions {
    private struct Subscription {
        let stream: String
        var generation = 0
        var filters: [EventFilter] = []
        var queue = LiveEventQueue()
        /// How many events have left the queue.
        var position = 0
        var idleTicks = 0
    }

    /// For each node. Past it the subscription ends, which that node notices at its next poll.
    static let maxQueuedBytes = 8 << 20
    static let maxIdleTicks = 100
    private static let maxBatchBytes = 256 << 10

    /// Differs between the runs of a node.
    private let run: UInt64
    private var count = 0
    private var subscriptions: [String: Subscription] = [:]
    /// Changes whenever `filters` does.
    private(set) var revision = 0

    init(run: UInt64) { self.run = run }

    var isEmpty: Bool { subscriptions.isEmpty }
    var filters: [EventFilter] { subscriptions.values.flatMap(\.filters) }

    mutating func respond(to poll: EventPoll) -> EventBatch {
        var subscription: Subscription
        if let known = subscriptions[poll.node], known.stream == poll.stream {
            subscription = known
            let arrived = min(max(poll.position - known.position, 0), known.queue.count)
            subscription.queue.drop(arrived)
            subscription.position += arrived
            subscription.idleTicks = 0
        } else {
            count += 1
            revision += 1
            subscription = Subscription(stream: "\(run)-\(count)")
        }
        // A request that has timed out can still arrive after a newer one.
        if let filters = poll.filters, poll.generation > subscription.generation {
            subscription.filters = filters
            subscription.generation = poll.generation
            revision += 1
        }
        subscriptions[poll.node] = subscription
        let events = subscription.queue.peek(maxBytes: Self.maxBatchBytes)
        return EventBatch(
            stream: subscription.stream, generation: subscription.generation, events: events,
            hasMore: events.count < subscription.queue.count)
    }

    mutating func add(_ event: LiveEvent) {
        let nodes = subscriptions.filter { $0.value.filters.contains { $0.matches(event) } }.map(\.key)
        for node in nodes { subscriptions[node]?.queue.append(event) }
        end { $0.queue.bytes > Self.maxQueuedBytes }
    }

    mutating func tick() {
        for node in Array(subscriptions.keys) { subscriptions[node]?.idleTicks += 1 }
        end { $0.idleTicks > Self.maxIdleTicks }
    }

    private mutating func end(where isOver: (Subscription) -> Bool) {
        guard subscriptions.values.contains(where: isOver) else { return }
        subscriptions = subscriptions.filter { !isOver($0.value) }
        revision += 1
    }
}
