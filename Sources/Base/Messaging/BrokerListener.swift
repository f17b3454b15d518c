import AMQP
import Daemon
import Glibc
import Logging
import Synchronization

/// Takes messages from queues of a broker, on a thread of its own. It makes the queues, and connects again whenever that is needed. Lives until it is closed.
final class BrokerListener: Sendable {
    /// Has a message that was taken. It returns soon; `done` is called when another one can be taken instead.
    typealias Take = @Sendable (_ body: [UInt8], _ done: @escaping @Sendable () -> Void) -> Void

    private struct State {
        var isClosed = false
        /// Why nothing is heard; nil while the queues are there and consumed.
        var problem: String? = "it has not answered yet"
        /// Messages that were taken and are not done.
        var busy = 0
    }

    private let broker: @Sendable () -> BrokerAddress?
    private let queues: [BrokerQueue]
    private let capacity: Int?
    private let take: Take
    private let logger: Logger
    private let state = Mutex(State())
    private let changes = Wakeup()
    /// The thread sleeps until there is something to read from it.
    private let bell: (hear: Int32, ring: Int32)
    private let thread = Mutex<ServiceThread?>(nil)

    /// For each answer of the broker, and between two connections.
    private static let (patience, rest) = (Duration.seconds(5), Duration.milliseconds(500))
    /// Seconds without a sign of life, twice, after which a connection counts as broken.
    private static let heartbeat = 15
    /// Messages that have come and are not acknowledged, for those who can take any number.
    private static let atOnce = 100
    /// How long a message waits here for room, before another one can have it.
    private static let hold = Duration.milliseconds(50)

    /// - Parameters:
    ///   - capacity: messages that are worked on at once. While there are as many, others can have the next. Nil: any number.
    ///   - take: has each message.
    init(
        named name: String, to broker: @escaping @Sendable () -> BrokerAddress?, _ queues: [BrokerQueue],
        capacity: Int?,
        logger: Logger, take: @escaping Take
    ) throws {
        self.broker = broker
        self.queues = queues
        self.capacity = capacity
        self.logger = logger
        self.take = take
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else { throw FileError(operation: "pipe", path: name, code: errno) }
        bell = (ends[0], ends[1])
        for end in ends {
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
        }
        let started = try ServiceThread(named: name) { [self] in run() }
        thread.withLock { $0 = started }
    }

    deinit {
        Glibc.close(bell.hear)
        Glibc.close(bell.ring)
    }

    /// Returns when messages are heard.
    func ready(by deadline: Deadline) throws(MessageError) {
        while true {
            let seen = changes.changes
            guard let problem = state.withLock({ $0.problem }) else { return }
            guard let left = deadline.left else { throw .undelivered("the message broker can't be used: \(problem)") }
            changes.wait(after: seen, nanoseconds: left)
        }
    }

    /// Takes no more messages. Those that were taken go on.
    func close() {
        state.withLock { $0.isClosed = true }
        ring()
        let thread = thread.withLock { thread in
            defer { thread = nil }
            return thread
        }
        thread?.join()
    }

    private func ring() {
        // A full pipe rings as well.
        _ = write(bell.ring, "!", 1)
        changes.change()
    }

    private func run() {
        while !state.withLock({ $0.isClosed }) {
            do throws(BrokerConnection.Failure) {
                guard let address = broker() else { throw .broken("none is set") }
                let connection = try BrokerConnection(address, patience: Self.patience, heartbeat: Self.heartbeat)
                for queue in queues { try connection.declare(queue) }
                try listen(connection, address)
                if state.withLock({ $0.isClosed }) {
                    for queue in queues where queue.lifetime != nil { try connection.delete(queue) }
                } else {
                    report("another one was set")
                }
                // What has come and was not taken goes to others now.
                connection.close()
            } catch {
                report(error.reason)
            }
            Deadline(after: Self.rest).sleep(changes) { state.withLock { $0.isClosed } }
        }
    }

    /// Once per connection: others would say the same.
    private func report(_ problem: String?) {
        let old = state.withLock { state in
            defer { state.problem = problem }
            return state.problem
        }
        guard old != problem else { return }
        changes.change()
        let metadata: Logger.Metadata = ["queue": "\(queues[0].name)", "reason": "\(problem ?? "")"]
        if problem == nil || broker() == nil {
            logger.debug("Receiving messages", metadata: metadata)
        } else {
            logger.warning("Not receiving messages from the broker; retrying", metadata: metadata)
        }
    }

    private func listen(_ connection: BrokerConnection, _ address: BrokerAddress) throws(BrokerConnection.Failure) {
        /// They have come while there was no room; the broker sends one of each queue at most.
        var held: [BrokerDelivery] = []
        var holdsUntil = Deadline(after: .zero)
        var isConsuming = false
        while true {
            let (isClosed, hasRoom) = state.withLock { ($0.isClosed, $0.busy < capacity ?? .max) }
            guard !isClosed, broker() == address else { return }
            if hasRoom, !isConsuming {
                for queue in queues { try connection.consume(queue, atOnce: capacity == nil ? Self.atOnce : 1) }
                isConsuming = true
                report(nil)
            }
            if hasRoom, !held.isEmpty {
                try begin(held.removeFirst(), connection)
                continue
            }
            if !held.isEmpty, holdsUntil.left == nil {
                // Others may have room.
                if isConsuming { for queue in queues { try connection.stopConsuming(queue) } }
                isConsuming = false
                for delivery in held { try connection.giveBack(delivery) }
                held = []
            }
            let delivery = try connection.receive(
                atMost: OsloMessage.longest, milliseconds: held.isEmpty ? 1000 : 50, bell: bell.hear)
            quieten()
            guard let delivery else { continue }
            if held.isEmpty { holdsUntil = Deadline(after: Self.hold) }
            held.append(delivery)
        }
    }

    private func begin(_ delivery: BrokerDelivery, _ connection: BrokerConnection) throws(BrokerConnection.Failure) {
        // Two servers must not do the same. Of answers the second one is ignored.
        try connection.acknowledge(delivery, isCertain: capacity != nil)
        guard let body = delivery.body else {
            logger.warning("Dropping an oversized message", metadata: ["queue": "\(queues[0].name)"])
            return
        }
        state.withLock { $0.busy += 1 }
        take(body) { [self] in
            state.withLock { $0.busy -= 1 }
            if capacity != nil { ring() }
        }
    }

    private func quieten() {
        var bytes = [UInt8](repeating: 0, count: 64)
        while read(bell.hear, &bytes, bytes.count) == bytes.count {}
    }
}
