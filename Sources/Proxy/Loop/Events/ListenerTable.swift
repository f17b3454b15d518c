/// The listeners of this node, and what it knows of the other nodes that it polls for them. Does no I/O.
///
/// A listener opens once every node that is up has confirmed its filter. From then on it gets every event, or it ends.
struct ListenerTable {
    enum Phase: Equatable {
        case opening, open
        case ended(reason: String)
    }

    private struct Listener {
        let filter: EventFilter
        let owner: [UInt8]
        var phase = Phase.opening
        var queue = LiveEventQueue()
    }

    private struct Peer {
        var isDown = false
        var stream: String?
        var position = 0
        /// The generation of the filters that it applies.
        var confirmed = 0
        /// The serial of the poll that is under way.
        var awaited: Int?
        var failures = 0
    }

    static let maxListeners = 256
    /// Anonymous clients count as one account.
    static let maxListenersOfAccount = 128
    static let maxQueuedBytes = 1 << 20
    /// Polls in a row. After fewer, the next poll continues the stream.
    static let maxFailures = 3

    /// By the generation that each has begun.
    private var listeners: [Int: Listener] = [:]
    private var peers: [String: Peer] = [:]
    private var serial = 0
    private var node = ""
    /// Grows whenever `filters` changes.
    private(set) var generation = 0

    var isEmpty: Bool { listeners.isEmpty }
    var filters: [EventFilter] { listeners.values.map(\.filter) }

    // MARK: Listeners

    /// Returns the listener's id; `nil` if there are too many.
    mutating func add(_ filter: EventFilter, owner: [UInt8]) -> Int? {
        let own = listeners.values.count { $0.owner == owner }
        guard listeners.count < Self.maxListeners, own < Self.maxListenersOfAccount else { return nil }
        generation += 1
        listeners[generation] = Listener(filter: filter, owner: owner)
        return generation
    }

    mutating func remove(_ id: Int) {
        listeners[id] = nil
        generation += 1
        if listeners.isEmpty { peers = [:] }
    }

    func phase(of id: Int) -> Phase { listeners[id]?.phase ?? .ended(reason: "The listener was removed") }

    mutating func take(for id: Int, maxBytes: Int) -> [LiveEvent] {
        let events = listeners[id]?.queue.peek(maxBytes: maxBytes) ?? []
        listeners[id]?.queue.drop(events.count)
        return events
    }

    mutating func deliver(_ event: LiveEvent) {
        let ids = listeners.compactMap { (id: Int, listener: Listener) -> Int? in
            if case .ended = listener.phase { return nil }
            return listener.filter.matches(event) ? id : nil
        }
        for id in ids {
            listeners[id]?.queue.append(event)
            if listeners[id]?.queue.bytes ?? 0 > Self.maxQueuedBytes { end(id, "The client reads too slowly") }
        }
    }

    mutating func endAll(_ reason: String) {
        for id in Array(listeners.keys) { end(id, reason) }
    }

    private mutating func end(_ id: Int, _ reason: String) {
        listeners[id]?.phase = .ended(reason: reason)
        listeners[id]?.queue = LiveEventQueue()
    }

    // MARK: Other nodes

    /// Returns the polls to send, by node.
    ///
    /// - Parameter others: the other nodes of the cluster, and whether each is known to be down.
    mutating func tick(as node: String, others: [String: Bool]) -> [String: EventPoll] {
        guard !listeners.isEmpty else { return [:] }
        self.node = node
        if peers.contains(where: { others[$0.key] == nil && $0.value.stream != nil }) { noteGap() }
        peers = peers.filter { others[$0.key] != nil }
        var polls: [String: EventPoll] = [:]
        for (other, isDown) in others {
            peers[other, default: Peer()].isDown = isDown
            if peers[other]?.awaited == nil { polls[other] = poll(other) }
        }
        openConfirmed()
        return polls
    }

    /// Returns the next poll if the node has more events.
    ///
    /// - Parameter batch: `nil` if the poll has failed.
    mutating func receive(_ batch: EventBatch?, from other: String, for sent: EventPoll) -> EventPoll? {
        guard var peer = peers[other], peer.awaited == sent.serial else { return nil }
        peer.awaited = nil
        guard let batch else {
            peer.failures += 1
            if peer.failures >= Self.maxFailures {
                if peer.stream != nil || !peer.isDown { noteGap() }
                peer = Peer(isDown: peer.isDown, failures: Self.maxFailures)
            }
            peers[other] = peer
            return nil
        }
        if batch.stream != peer.stream {
            noteGap()
            peer = Peer(isDown: peer.isDown, stream: batch.stream)
        }
        peer.failures = 0
        peer.confirmed = batch.generation
        peer.position += batch.events.count
        peers[other] = peer
        for event in batch.events { deliver(event) }
        return batch.hasMore ? poll(other) : nil
    }

    private mutating func poll(_ other: String) -> EventPoll? {
        guard let peer = peers[other] else { return nil }
        serial += 1
        peers[other]?.awaited = serial
        return EventPoll(
            node: node, serial: serial, stream: peer.stream, position: peer.position, generation: generation,
            filters: peer.confirmed == generation ? nil : filters)
    }

    private mutating func openConfirmed() {
        let confirmed = peers.values.filter { $0.stream != nil || !$0.isDown }.map(\.confirmed).min() ?? generation
        for id in Array(listeners.keys) where id <= confirmed && listeners[id]?.phase == .opening {
            listeners[id]?.phase = .open
        }
    }

    /// Listeners that are still opening have been promised nothing yet.
    private mutating func noteGap() {
        for id in Array(listeners.keys) where listeners[id]?.phase == .open {
            end(id, "Events of another node may be missing")
        }
    }
}
