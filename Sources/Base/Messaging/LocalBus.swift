import Daemon
package import JSON
package import Logging
import Synchronization

/// The services of one process speak to each other: what waits is in memory.
package final class LocalBus: MessageBus {
    fileprivate struct Letter {
        var message: JSONValue
        var deadline: Deadline
    }

    private struct State {
        /// By name. They stay when their servers go, for those that come.
        var queues: [String: [Letter]] = [:]
        var servers: [Int: LocalServer] = [:]
        var made = 0
    }

    private let state = Mutex(State())
    private let pending = PendingCalls()
    private let logger: Logger

    /// Messages in one queue.
    private static let most = 1000
    /// How long a message without an answer waits for a server at most.
    static let lifetime = Duration.seconds(3600)
    private static let events = "notifications.info"

    package init(logger: Logger) { self.logger = logger }

    package func call(
        _ topic: Topic, server: String?, _ call: MethodCall, within limit: Duration
    ) throws(MessageError) -> JSONValue {
        let (deadline, id, name) = (Deadline(after: limit), OsloMessage.makeID(), topic.queue(of: server))
        let pendingCall = pending.begin(id)
        defer { pending.forget(id) }
        try send(call.message(reply: (id, "")), to: name, of: topic, lasting: deadline, by: deadline)
        return try pendingCall.answer(by: deadline, from: name)
    }

    package func cast(
        _ topic: Topic, to receiver: Receiver, _ call: MethodCall, within limit: Duration
    ) throws(MessageError) {
        let (message, lifetime) = (call.message(), Deadline(after: Self.lifetime))
        let server: String?
        switch receiver {
        case .any: server = nil
        case .server(let name): server = name
        case .all:
            let names = state.withLock { state in
                state.servers.values.filter { $0.topic == topic }.map(\.ownQueue)
            }
            for name in names { _ = put(Letter(message: message, deadline: lifetime), into: name) }
            return
        }
        try send(message, to: topic.queue(of: server), of: topic, lasting: lifetime, by: Deadline(after: limit))
    }

    private func send(
        _ message: JSONValue, to name: String, of topic: Topic, lasting lifetime: Deadline, by deadline: Deadline
    ) throws(MessageError) {
        let queue = "\(topic.exchange)/\(name)"
        while !put(Letter(message: message, deadline: lifetime), into: queue) {
            guard deadline.pause() else { throw .undelivered("nobody serves \(queue), or too much waits there") }
        }
    }

    /// False when there is no such queue, or when it is full.
    private func put(_ letter: Letter, into queue: String) -> Bool {
        let servers: [LocalServer]? = state.withLock { state in
            guard var letters = state.queues.removeValue(forKey: queue) else { return nil }
            defer { state.queues[queue] = letters }
            if letters.count >= Self.most { letters.removeAll { $0.deadline.left == nil } }
            guard letters.count < Self.most else { return nil }
            letters.append(letter)
            return state.servers.values.filter { $0.queues.contains(queue) }
        }
        for server in servers ?? [] { server.wake() }
        return servers != nil
    }

    fileprivate func count(in queues: [String]) -> Int {
        state.withLock { state in queues.reduce(0) { $0 + (state.queues[$1]?.count ?? 0) } }
    }

    /// The oldest message of the first of these queues that has one.
    fileprivate func take(from queues: [String]) -> JSONValue? {
        state.withLock { state in
            for queue in queues {
                while state.queues[queue]?.isEmpty == false, let letter = state.queues[queue]?.removeFirst() {
                    if letter.deadline.left != nil { return letter.message }
                }
            }
            return nil
        }
    }

    package func serve(
        _ topic: Topic, as name: String, threads: Int, _ endpoints: [Endpoint]
    ) throws -> any MessageServer {
        let desk = Desk(endpoints: endpoints, logger: logger)
        let queues = [topic.queue(of: name), topic.queue()].map { "\(topic.exchange)/\($0)" }
        return try open(topic, queues, threads: threads) { [pending] message in
            if let answer = desk.answer(message) { pending.receive(answer.message) }
        }
    }

    @discardableResult
    package func notify(_ event: JSONValue) -> Bool {
        put(Letter(message: event, deadline: Deadline(after: Self.lifetime)), into: Self.events)
    }

    package func listen(threads: Int, _ hear: @escaping @Sendable (JSONValue) -> Void) throws -> any MessageServer {
        try open(nil, [Self.events], threads: threads, hear)
    }

    private func open(
        _ topic: Topic?, _ queues: [String], threads: Int, _ take: @escaping @Sendable (JSONValue) -> Void
    ) throws -> any MessageServer {
        let server = state.withLock { state in
            state.made += 1
            let server = LocalServer(self, number: state.made, topic, queues, threads: threads, take)
            for queue in server.queues { state.queues[queue] = state.queues[queue] ?? [] }
            state.servers[state.made] = server
            return server
        }
        try server.start()
        return server
    }

    fileprivate func remove(_ server: LocalServer) {
        state.withLock { state in
            state.servers[server.number] = nil
            state.queues[server.ownQueue] = nil
        }
    }

    package func close() {}
}

private final class LocalServer: MessageServer {
    let number: Int
    let topic: Topic?
    /// For what goes to all servers.
    let ownQueue: String
    let queues: [String]
    private let bus: LocalBus
    private let take: @Sendable (JSONValue) -> Void
    private let workers: WorkerPool
    /// Calls of `work` that were submitted and have not begun.
    private let waiting = Atomic(0)
    private let isClosed = Atomic(false)

    init(
        _ bus: LocalBus, number: Int, _ topic: Topic?, _ queues: [String], threads: Int,
        _ take: @escaping @Sendable (JSONValue) -> Void
    ) {
        workers = WorkerPool(named: topic?.name ?? "events", threads: threads)
        self.bus = bus
        self.number = number
        self.topic = topic
        ownQueue = "server \(number)"
        self.queues = [ownQueue] + queues
        self.take = take
    }

    func start() throws {
        do { try workers.start() } catch {
            close()
            throw error
        }
        // Messages may have waited for a server.
        for _ in 0..<min(workers.threads, bus.count(in: queues)) { wake() }
    }

    /// Has a thread look at the queues. One that has yet to begin will find the message too.
    func wake() {
        guard waiting.load(ordering: .sequentiallyConsistent) < workers.threads else { return }
        waiting.add(1, ordering: .sequentiallyConsistent)
        workers.submit { [self] activity in
            waiting.subtract(1, ordering: .sequentiallyConsistent)
            if activity == .active { work() }
        }
    }

    private func work() {
        while !isClosed.load(ordering: .acquiring), let message = bus.take(from: queues) { take(message) }
    }

    func close() {
        isClosed.store(true, ordering: .releasing)
        workers.close()
        bus.remove(self)
    }
}
