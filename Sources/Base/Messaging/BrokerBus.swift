package import AMQP
import Daemon
package import JSON
package import Logging
import Synchronization

/// Services of several machines speak to each other through a message broker, as those of OpenStack do: in the format of oslo.messaging.
package final class BrokerBus: MessageBus {
    /// How queues are made that are missing; those that are there are used as they are. OpenStack's services have the same choice.
    package enum Durability: Sendable {
        /// They end with the broker, and their servers make them again. oslo.messaging's default; durable where the broker refuses it.
        case transient
        /// They are there when the broker has started again (`amqp_durable_queues`).
        case durable
        /// They are on several nodes of the broker (`rabbit_quorum_queue`).
        case replicated
    }

    private let broker: @Sendable () -> BrokerAddress?
    private let currentDurability: @Sendable () -> Durability
    private var durability: Durability { currentDurability() }
    private let silence: Int
    private let logger: Logger
    private let senders = BrokerSenders(most: 8)
    private let events: EventSender
    private let signs: LifeSigns
    private let probe = BrokerProbe()
    private let pending = PendingCalls()
    /// Hears answers, from the first call on.
    private let replies = Mutex<BrokerListener?>(nil)
    private let replyQueue = "reply_\(OsloMessage.makeID())"

    /// Unused queues of one process go after so long, as oslo.messaging has it.
    private static let unused = Duration.seconds(1800)
    /// How long a message without an answer waits for a server at most.
    private static let lifetime = Duration.seconds(3600)

    /// - Parameters:
    ///   - durability: evaluated whenever a queue or an exchange is declared, so it may change.
    ///   - silence: seconds after which a call fails when its server gives no sign of life; one that has not begun gives none.
    ///   - broker: may change; nil while there is none.
    package init(
        durability: @autoclosure @escaping @Sendable () -> Durability = .transient, silence: Int = 60, logger: Logger,
        _ broker: @escaping @Sendable () -> BrokerAddress?
    ) throws {
        currentDurability = durability
        self.logger = logger
        self.broker = broker
        self.silence = silence
        signs = LifeSigns(senders, broker)
        events = EventSender(durability: durability(), logger: logger, broker)
    }

    package func call(
        _ topic: Topic, server: String?, _ call: MethodCall, within limit: Duration
    ) throws(MessageError) -> JSONValue {
        let (deadline, id) = (Deadline(after: limit), OsloMessage.makeID())
        try listenToReplies().ready(by: deadline)
        let pendingCall = pending.begin(id)
        defer { pending.forget(id) }
        // Others end by their deadline.
        let silence = limit > .seconds(silence) ? silence : nil
        let (message, name) = (call.message(reply: (id, replyQueue), silence: silence), topic.queue(of: server))
        // Nobody begins with it when nobody waits any more.
        let lifetime = silence.map { deadline.atMost(.seconds($0)) }
        try send(message, to: exchange(topic), key: name, lasting: lifetime, by: deadline)
        return try pendingCall.answer(
            by: deadline, from: "\(topic.exchange)/\(name)", silence: silence.map { .seconds($0) })
    }

    private func listenToReplies() throws(MessageError) -> BrokerListener {
        let queue = BrokerQueue(replyQueue, isDurable: durability != .transient, lifetime: Self.unused)
        let listener = replies.withLock { replies in
            replies =
                replies
                ?? (try? BrokerListener(named: "replies", to: broker, [queue], capacity: nil, logger: logger) {
                    [pending, logger] body, done in
                    defer { done() }
                    do {
                        pending.receive(try OsloMessage.open(body))
                    } catch {
                        logger.warning("Dropping a malformed reply", metadata: ["reason": "\(error)"])
                    }
                })
            return replies
        }
        guard let listener else { throw .undelivered("the process may have no more threads or open files") }
        return listener
    }

    package func cast(
        _ topic: Topic, to receiver: Receiver, _ call: MethodCall, within limit: Duration
    ) throws(MessageError) {
        let (message, deadline) = (call.message(), Deadline(after: limit))
        switch receiver {
        case .any:
            try send(message, to: exchange(topic), key: topic.queue(), lasting: Self.lifetime, by: deadline)
        case .server(let name):
            try send(message, to: exchange(topic), key: topic.queue(of: name), lasting: Self.lifetime, by: deadline)
        case .all:
            try send(message, to: fanout(topic), key: "", lasting: Self.lifetime, by: deadline)
        }
    }

    private func exchange(_ topic: Topic) -> BrokerExchange {
        BrokerExchange(topic.exchange, isDurable: durability != .transient)
    }

    private func fanout(_ topic: Topic) -> BrokerExchange {
        BrokerExchange("\(topic.name)_fanout", isFanout: true, isDurable: durability == .replicated)
    }

    /// Tries again while nothing has been sent: the broker may be starting, and so may the one who serves.
    ///
    /// - Parameter lifetime: nil for a message that is of no use after the deadline.
    private func send(
        _ message: JSONValue, to exchange: BrokerExchange, key: String, lasting lifetime: Duration? = nil,
        by deadline: Deadline
    ) throws(MessageError) {
        let body = OsloMessage.seal(message)
        guard body.count <= OsloMessage.longest else {
            throw .undelivered("the message has \(body.count) bytes, and \(OsloMessage.longest) are allowed")
        }
        while true {
            var problem = "no message broker is set"
            if let address = broker() {
                let lifetime = lifetime ?? deadline.atMost(Self.lifetime)
                do throws(BrokerSenders.Failure) {
                    let message = BrokerSenders.Message(body, to: exchange, key: key, lifetime: lifetime)
                    return try senders.send(message, to: address, by: deadline)
                } catch {
                    switch error {
                    // Nobody is all that there are.
                    case .refused where exchange.isFanout: return
                    case .refused(let reason): problem = "nobody serves \(exchange.name)/\(key): \(reason)"
                    case .away(let reason): problem = "the message broker can't be used: \(reason)"
                    case .unclear(let reason): throw .unanswered("the message broker has gone: \(reason)")
                    }
                }
            }
            guard deadline.pause() else { throw .undelivered(problem) }
        }
    }

    package func serve(
        _ topic: Topic, as name: String, threads: Int, _ endpoints: [Endpoint]
    ) throws -> any MessageServer {
        let (isDurable, isReplicated) = (durability != .transient, durability == .replicated)
        let own = "\(topic.name)_fanout_\(OsloMessage.makeID())"
        let queues =
            [topic.queue(), topic.queue(of: name)].map {
                BrokerQueue($0, from: (exchange(topic), $0), isDurable: isDurable, isReplicated: isReplicated)
            } + [BrokerQueue(own, from: (fanout(topic), ""), isDurable: isDurable, lifetime: Self.unused)]
        let desk = Desk(endpoints: endpoints, logger: logger)
        let replies = ReplySender(senders, logger: logger, broker)
        return try BrokerServer(named: topic.name, to: broker, queues, threads: threads, logger: logger) {
            [signs] message in
            if let answer = signs.during(message, { desk.answer(message) }) {
                replies.send(answer.message, to: answer.queue)
            }
        }
    }

    /// Why the broker cannot be used; `nil` if it can, or if none is set. Blocks. Call it every few seconds.
    package func examine() -> String? { probe.problem(of: broker()) ?? (broker() == nil ? nil : events.problem) }

    @discardableResult
    package func notify(_ event: JSONValue) -> Bool { events.publish(event) }

    package func listen(threads: Int, _ hear: @escaping @Sendable (JSONValue) -> Void) throws -> any MessageServer {
        let queues = [EventSender.queue, EventSender.errorQueue].map {
            BrokerQueue($0, isDurable: durability != .transient, isReplicated: durability == .replicated)
        }
        return try BrokerServer(named: "events", to: broker, queues, threads: threads, logger: logger, take: hear)
    }

    package func close() {
        replies.withLock { replies in
            defer { replies = nil }
            return replies
        }?.close()
        signs.close()
    }
}
