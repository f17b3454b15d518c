import Daemon
import JSON
import Logging
import PlatformKit
import SQL
import Synchronization

/// Runs the operations of stacks. One that waits holds no thread and no lease, and only reads.
final class Engine: Sendable {
    private static let runnerCount = 3
    private static let callerCount = 8

    /// A stack that this node is looking after. Losing it loses nothing, because the sweep finds the stack again.
    private struct Entry {
        var operation: Operation?
        /// Whether a round is running or waits for a thread.
        var isRunning = false
        /// The names and physical ids of resources with news. The empty name stands for the stack itself.
        var woken: Set<String> = []
        /// The physical ids of the resources that it is waiting for.
        var watched: Set<String> = []
        /// Counts its rounds, so that the timer of an earlier one does nothing.
        var rounds = 0
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var subscription: Signals.Subscription?
        var isClosed = false
    }

    /// The calls of one round, which several threads share.
    private final class Calls: Sendable {
        let next = Atomic(0)
        let results = Mutex<[Int: Result<Bool, any Error>]>([:])
        let finished = Wakeup()
    }

    let configuration: OrchestrationConfiguration
    let store: Store
    let logger: Logger
    let downloads: TemplateDownloads
    let leases: Leases
    /// The time before this counts against no outage.
    let startedAt: Int
    private let runners, callers: any TaskPool
    private let state = Mutex(State())

    var world: World { configuration.world }
    var isClosed: Bool { state.withLock { $0.isClosed } }

    init(_ configuration: OrchestrationConfiguration, logger: Logger) throws {
        let world = configuration.world
        self.configuration = configuration
        self.logger = logger
        store = try Store(
            path: configuration.database, key: configuration.clusterKey, host: configuration.host, world: world)
        downloads = TemplateDownloads(pages: configuration.pages, world: world)
        startedAt = store.now
        runners = world.executor.makePool(named: "stack", threads: Self.runnerCount)
        callers = world.executor.makePool(named: "stack resource", threads: Self.callerCount)
        leases = try Leases(database: store.database, node: configuration.nodeID, world: world)
    }

    var chores: [Chore] {
        [
            Chore("stack-operations", everySeconds: 2) { [self] _ in try resumeOperations() },
            Chore("stack-sweeper", everySeconds: 600) { [self] _ in try sweep() },
            Chore("stack-events", everySeconds: 1) { [self] _ in
                try Outbox.deliver(from: store.database, leases: leases, publish: configuration.publish)
            },
        ]
    }

    func start() throws {
        try callers.start()
        try runners.start()
        let subscription = world.signals.subscribe(to: [.server, .volume]) { [self] signal in
            let waiting = state.withLock { state in state.entries.filter { $0.value.watched.contains(signal.id) }.keys }
            for id in waiting.sorted() { wake(id, resource: signal.id) }
        }
        state.withLock { $0.subscription = subscription }
    }

    /// Operations stop after their current round, and go on after the next start or on another node.
    func close() {
        let subscription = state.withLock { state in
            state.isClosed = true
            return state.subscription.take()
        }
        if let subscription { world.signals.cancel(subscription) }
        runners.close()
        callers.close()
        leases.close()
        state.withLock { $0.entries = [:] }
    }

    /// Looks at a stack now, and at one of its waiting resources.
    func wake(_ stackID: String, resource: String = "") {
        state.withLock { _ = $0.entries[stackID, default: Entry()].woken.insert(resource) }
        submit(stackID)
    }

    /// Calls `work` for each resource, several at a time, and waits for all. The calling thread does its share.
    func perform(on resources: [Resource], _ work: @escaping @Sendable (Resource) throws -> Bool) -> [Result<
        Bool, any Error
    >] {
        let calls = Calls()
        let drain: @Sendable () -> Void = {
            while case let index = calls.next.add(1, ordering: .relaxed).oldValue, index < resources.count {
                let result = Result { try work(resources[index]) }
                calls.results.withLock { $0[index] = result }
                calls.finished.change()
            }
        }
        for _ in resources.dropFirst().prefix(Self.callerCount) { callers.submit(drain) }
        drain()
        while case let seen = calls.finished.changes, calls.results.withLock({ $0.count }) < resources.count {
            world.executor.sleep(on: calls.finished, after: seen, upTo: .seconds(1))
        }
        return calls.results.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Takes up the operations whose node has died, or whose timer was lost.
    private func resumeOperations() throws {
        let rows = try store.database.read { try $0.rows("SELECT id FROM stack WHERE status = 'IN_PROGRESS'") }
        let known = state.withLock { Set($0.entries.keys) }
        for id in known.union(rows.compactMap { $0.text("id") }).sorted() { submit(id) }
    }

    /// Gives back unused trusts, and forgets stacks that were deleted long ago.
    private func sweep() throws {
        try Trusts(engine: self).sweep()
        let condition = "deleted_at < ?"
        let limit = [SQLValue.integer(store.world.trusted - Int64(Limits.retention * microsecondsPerSecond))]
        guard try store.database.read({ try Stack.count(where: condition, limit, in: $0) }) > 0 else { return }
        try store.database.write(locking: ["expired stacks"]) {
            try $0.run("DELETE FROM stack WHERE \(condition)", limit)
        }
    }

    /// Has a round run unless one is running. A timer names the round that has set it.
    private func submit(_ id: String, after round: Int? = nil) {
        let isDue = state.withLock { state in
            guard !state.isClosed, state.entries[id]?.isRunning != true,
                round == nil || state.entries[id]?.rounds == round
            else { return false }
            state.entries[id, default: Entry()].isRunning = true
            return true
        }
        if isDue { runners.submit { [self] in run(id) } }
    }

    private func run(_ id: String) {
        let entry = state.withLock { state in
            let entry = state.entries[id]
            state.entries[id]?.woken = []
            return entry
        }
        guard let entry else { return }
        let (operation, dueAt) = advance(entry.operation ?? Operation(stackID: id, engine: self), woken: entry.woken)
        let round = entry.rounds + 1
        let watched = operation?.watched ?? []
        let pause = state.withLock { state -> Int? in
            let woken = state.entries[id]?.woken ?? []
            let pause = woken.isEmpty ? dueAt.map { $0 - store.now } : 0
            let isKept = pause != nil && !state.isClosed
            state.entries[id] =
                isKept ? Entry(operation: operation, woken: woken, watched: watched, rounds: round) : nil
            return pause
        }
        guard let pause else { return }
        guard pause > 0 else { return submit(id) }
        world.executor.run(after: .microseconds(pause)) { [self] in submit(id, after: round) }
    }

    /// Does one round. Returns the operation if it goes on, and when the stack needs the next round.
    private func advance(_ operation: Operation, woken: Set<String>) -> (Operation?, dueAt: Int?) {
        do {
            if let dueAt = try operation.advance(woken: woken) { return (operation, dueAt) }
            operation.lease.release()
            let status = try store.database.read { try Stack.find(operation.stackID, in: $0)?.status }
            return (nil, status == .inProgress ? store.now : nil)
        } catch {
            // `resumeOperations` starts again from what is recorded.
            if !error.isInterruption {
                logger.error(
                    "A stack operation was interrupted and will be retried",
                    metadata: ["stack": "\(operation.stackID)", "reason": "\(error)"])
            }
            operation.lease.release()
            return (nil, nil)
        }
    }
}
