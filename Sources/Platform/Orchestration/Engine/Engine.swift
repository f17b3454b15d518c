import Daemon
import JSON
import Logging
import PlatformKit
import SQL
import Synchronization

/// Runs the operations of stacks, each under a lease. An operation that waits holds no thread.
final class Engine: Sendable {
    private static let runnerCount = 3
    private static let callerCount = 8

    private struct Entry {
        var operation: Operation?
        var dueAt = 0
        var isRunning = false
        /// Resources with news. The empty name stands for the stack itself.
        var woken: Set<String> = []
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var threads: [ServiceThread] = []
        var isClosed = false
    }

    let configuration: OrchestrationConfiguration
    let store: Store
    let logger: Logger
    let downloads: TemplateDownloads
    private let leases: Leases
    private let callers = WorkerPool(named: "stack resource", threads: callerCount)
    private let state = Mutex(State())
    private let wakeup = Wakeup()

    init(_ configuration: OrchestrationConfiguration, logger: Logger) throws {
        (self.configuration, self.logger) = (configuration, logger)
        store = try Store(path: configuration.database, key: configuration.clusterKey, host: configuration.host)
        downloads = TemplateDownloads(pages: configuration.pages)
        leases = try Leases(database: store.database, node: configuration.nodeID)
    }

    func start() throws {
        try callers.start()
        for _ in 0..<Self.runnerCount {
            let thread = try ServiceThread(named: "stack") { [self] in serve() }
            state.withLock { $0.threads.append(thread) }
        }
    }

    /// Operations stop after their current round, and go on after the next start or on another node.
    func close() {
        let threads = state.withLock { state in
            state.isClosed = true
            return state.threads
        }
        wakeup.change()
        for thread in threads { thread.join() }
        callers.close()
        leases.close()
    }

    /// Looks at a stack now, and at one of its waiting resources.
    func wake(_ stackID: String, resource: String = "") {
        state.withLock { state in
            state.entries[stackID, default: Entry()].dueAt = 0
            state.entries[stackID]?.woken.insert(resource)
        }
        wakeup.change()
    }

    /// Takes up operations that no node is running.
    func resumeOperations() throws {
        let rows = try store.database.read { try $0.rows("SELECT id FROM stack WHERE status = 'IN_PROGRESS'") }
        for id in rows.compactMap({ $0.text("id") }) where state.withLock({ $0.entries[id] == nil }) { wake(id) }
    }

    /// Gives back unused trusts, and forgets stacks that were deleted long ago.
    func sweep() throws {
        try Trusts(engine: self).sweep()
        let (condition, limit) = (
            "deleted_at < ?", [SQLValue.integer(Int64(now - Limits.retention * microsecondsPerSecond))]
        )
        guard try store.database.read({ try Stack.count(where: condition, limit, in: $0) }) > 0 else { return }
        try store.database.write { try $0.run("DELETE FROM stack WHERE \(condition)", limit) }
    }

    func deliverEvents() throws {
        try Outbox.deliver(from: store.database, leases: leases, publish: configuration.publish)
    }

    /// Calls `work` for each resource, several at a time, and waits for all.
    func perform(on resources: [Resource], _ work: @escaping @Sendable (Resource) throws -> Bool) -> [Result<
        Bool, any Error
    >] {
        guard resources.count > 1 else { return resources.map { resource in Result { try work(resource) } } }
        let results = Mutex([Result<Bool, any Error>](repeating: .failure(Fault.ending), count: resources.count))
        let finished = Semaphore()
        let record: @Sendable (Int, Result<Bool, any Error>) -> Void = { index, result in
            results.withLock { $0[index] = result }
        }
        for (index, resource) in resources.enumerated() {
            callers.submit { activity in
                if case .active = activity { record(index, Result { try work(resource) }) }
                finished.post()
            }
        }
        for _ in resources { finished.wait() }
        return results.withLock { $0 }
    }

    private func serve() {
        while true {
            let seen = wakeup.changes
            var sleep: UInt64?
            var isClosed = false
            let next = state.withLock { state -> (id: String, entry: Entry)? in
                isClosed = state.isClosed
                guard !isClosed,
                    let (id, entry) = state.entries.lazy.filter({ !$0.value.isRunning }).min(by: {
                        $0.value.dueAt < $1.value.dueAt
                    })
                else { return nil }
                let remaining = entry.dueAt - Operation.clock
                guard remaining <= 0 else {
                    sleep = UInt64(remaining) * 1000
                    return nil
                }
                state.entries[id] = Entry(isRunning: true)
                return (id, entry)
            }
            if isClosed { return }
            if let next { advance(next.id, next.entry) } else { wakeup.wait(after: seen, nanoseconds: sleep) }
        }
    }

    private func advance(_ id: String, _ entry: Entry) {
        var (operation, dueAt): (Operation?, Int?) = (entry.operation, nil)
        do {
            if operation == nil, try isInProgress(id), let lease = try leases.acquire("stack \(id)") {
                operation = Operation(stackID: id, lease: lease, engine: self)
            }
            dueAt = try operation?.advance(woken: entry.woken)
            if dueAt == nil, let ended = operation {
                ended.lease.release()
                operation = nil
                if try isInProgress(id) { dueAt = Operation.clock }
            }
        } catch {
            // `resumeOperations` starts again from what is recorded.
            if !error.isInterruption {
                logger.error(
                    "A stack operation was interrupted and will be retried",
                    metadata: ["stack": "\(id)", "reason": "\(error)"])
            }
            operation?.lease.release()
            operation = nil
        }
        let (remaining, time) = (operation, dueAt)
        state.withLock { state in
            let woken = state.entries[id]?.woken ?? []
            state.entries[id] = (woken.isEmpty ? time : Operation.clock).map {
                Entry(operation: remaining, dueAt: $0, woken: woken)
            }
        }
    }

    private func isInProgress(_ id: String) throws -> Bool {
        try store.database.read { try Stack.find(id, in: $0)?.status == .inProgress }
    }
}
