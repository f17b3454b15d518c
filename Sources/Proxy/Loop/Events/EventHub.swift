import Daemon
import Synchronization

/// Passes a node's events to those who listen, here or on other nodes. Any thread may use it.
///
/// It stores nothing and has no clock: whoever is set with `onActivity` calls `tick` and carries the polls.
package final class EventHub: Sendable {
    private struct State {
        var listeners = ListenerTable()
        var subscriptions: EventSubscriptions
        var isTicking = false
        var isClosed = false
        var startTicking: (@Sendable () -> Void)?

        var revision: Int { listeners.generation + subscriptions.revision }
        var isIdle: Bool { listeners.isEmpty && subscriptions.isEmpty }
    }

    private static let shuttingDown = "The server is shutting down"

    private let state: Mutex<State>
    /// By account. Requests look here, so that listeners of other buckets cost them no shared lock.
    private let filters = ReadMostly<[[UInt8]: [EventFilter]]>([:])
    private let hasFilters = Atomic(false)

    /// - Parameter run: a random number, by which other nodes notice that this one has restarted.
    package init(run: UInt64) { state = Mutex(State(subscriptions: EventSubscriptions(run: run))) }

    // MARK: Publishing

    /// False while nobody listens. This is all that a request then pays.
    var isActive: Bool { hasFilters.load(ordering: .acquiring) }

    func watches(_ bucket: [UInt8], in account: [UInt8]) -> Bool {
        isActive && filters.value[account]?.contains { $0.bucket == nil || $0.bucket == bucket } == true
    }

    func wants(_ name: LiveEvent.Name, account: [UInt8], bucket: [UInt8], key: [UInt8]) -> Bool {
        isActive && filters.value[account]?.contains { $0.matches(name, bucket: bucket, key: key) } == true
    }

    func publish(_ event: LiveEvent) {
        change { state in
            state.listeners.deliver(event)
            state.subscriptions.add(event)
        }
    }

    // MARK: Listening

    /// Returns the listener's id, which has to be removed again; `nil` if there are too many.
    func addListener(_ filter: EventFilter, owner: [UInt8]) -> Int? {
        change { state in
            let id = state.listeners.add(filter, owner: owner)
            if state.isClosed { state.listeners.endAll(Self.shuttingDown) }
            return id
        }
    }

    func removeListener(_ id: Int) { change { $0.listeners.remove(id) } }

    func phase(of id: Int) -> ListenerTable.Phase { state.withLock { $0.listeners.phase(of: id) } }

    func take(for id: Int, maxBytes: Int) -> [LiveEvent] {
        state.withLock { $0.listeners.take(for: id, maxBytes: maxBytes) }
    }

    /// Ends the listeners of this node, which would keep it from stopping. Other nodes still get its events.
    package func endListeners() {
        state.withLock { state in
            state.isClosed = true
            state.listeners.endAll(Self.shuttingDown)
        }
    }

    // MARK: Other nodes

    /// `start` is called when ticks are needed. They are needed until `tick` returns `nil`.
    package func onActivity(_ start: (@Sendable () -> Void)?) { state.withLock { $0.startTicking = start } }

    /// Returns the polls to send, by node.
    ///
    /// - Parameter others: the other nodes of the cluster, and whether each is known to be down.
    package func tick(as node: String, others: [String: Bool]) -> [String: EventPoll]? {
        change { (state: inout State) -> [String: EventPoll]? in
            state.subscriptions.tick()
            guard !state.isIdle, state.startTicking != nil else {
                state.isTicking = false
                return nil
            }
            return state.listeners.tick(as: node, others: others)
        }
    }

    /// Returns the next poll if the node has more events.
    ///
    /// - Parameter batch: `nil` if the poll has failed.
    package func receive(_ batch: EventBatch?, from node: String, for poll: EventPoll) -> EventPoll? {
        change { $0.listeners.receive(batch, from: node, for: poll) }
    }

    package func respond(to poll: EventPoll) -> EventBatch { change { $0.subscriptions.respond(to: poll) } }

    /// Changed filters are in force when it returns.
    private func change<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        let (value, start) = state.withLock { state -> (Value, (@Sendable () -> Void)?) in
            let revision = state.revision
            let value = body(&state)
            if state.revision != revision {
                let all = state.listeners.filters + state.subscriptions.filters
                filters.update { $0 = Dictionary(grouping: all, by: \.account) }
                hasFilters.store(!all.isEmpty, ordering: .releasing)
            }
            guard !state.isTicking, !state.isIdle, let start = state.startTicking else { return (value, nil) }
            state.isTicking = true
            return (value, start)
        }
        start?()
        return value
    }
}
