import AMQP
import Daemon
import JSON
import Logging
import Synchronization

/// Works on the messages of some queues, each once.
final class BrokerServer: MessageServer {
    private let workers: WorkerPool
    private let listener: BrokerListener

    init(
        named name: String, to broker: @escaping @Sendable () -> BrokerAddress?, _ queues: [BrokerQueue], threads: Int,
        logger: Logger, take: @escaping @Sendable (JSONValue) -> Void
    ) throws {
        let workers = WorkerPool(named: name, threads: threads)
        self.workers = workers
        let taken = Mutex(RecentIDs(most: 1000))
        let work: @Sendable ([UInt8]) -> Void = { body in
            do {
                let message = try OsloMessage.open(body)
                // A broker sends again what it does not know to be taken.
                if let id = message["_unique_id"]?.string, !taken.withLock({ $0.insert(id) }) { return }
                take(message)
            } catch {
                logger.warning(
                    "Dropping a malformed message", metadata: ["queue": "\(name)", "reason": "\(error)"])
            }
        }
        do {
            try workers.start()
            listener = try BrokerListener(named: name, to: broker, queues, capacity: threads, logger: logger) {
                body, done in
                // Also when the server is closed: whoever has sent it relies on it.
                workers.submit { _ in
                    work(body)
                    done()
                }
            }
        } catch {
            workers.close()
            throw error
        }
    }

    func close() {
        listener.close()
        workers.close()
    }
}

/// The last names of something, of which there is no end.
struct RecentIDs {
    private var names: Set<String> = []
    /// As a ring; `next` is the oldest.
    private var order: [String] = []
    private var next = 0
    private let most: Int

    init(most: Int) { self.most = most }

    func contains(_ name: String) -> Bool { names.contains(name) }

    /// False when it is among them already.
    mutating func insert(_ name: String) -> Bool {
        guard names.insert(name).inserted else { return false }
        if order.count < most {
            order.append(name)
        } else {
            names.remove(order[next])
            order[next] = name
            next = (next + 1) % most
        }
        return true
    }
}

/// Brings answers to those who have asked.
final class ReplySender: Sendable {
    private let senders: BrokerSenders
    private let broker: @Sendable () -> BrokerAddress?
    private let logger: Logger
    /// Queues that were not there, so that one who has gone costs others no time.
    private let gone = Mutex(RecentIDs(most: 200))

    /// After a broker has started again, those who wait for answers need a moment to make their queues.
    private static let patience = Duration.seconds(10)
    /// Whoever has not taken an answer by then waits no longer.
    private static let lifetime = Duration.seconds(600)

    init(_ senders: BrokerSenders, logger: Logger, _ broker: @escaping @Sendable () -> BrokerAddress?) {
        self.senders = senders
        self.logger = logger
        self.broker = broker
    }

    func send(_ answer: JSONValue, to queue: String) {
        // A queue can't have such a name.
        guard !queue.isEmpty, queue.utf8.count <= 255 else { return }
        var body = OsloMessage.seal(answer)
        if body.count > OsloMessage.longest, let id = answer["_msg_id"]?.string {
            let failure = RemoteFailure("AnswerTooLong", "the answer has \(body.count) bytes: ask for less")
            body = OsloMessage.seal(Reply.failure(failure).message(id: id))
        }
        let message = BrokerSenders.Message(body, key: queue, lifetime: Self.lifetime)
        let deadline = Deadline(after: gone.withLock { $0.contains(queue) } ? .zero : Self.patience)
        var reason = "no message broker is set"
        repeat {
            guard let address = broker() else { continue }
            do throws(BrokerSenders.Failure) {
                return try senders.send(message, to: address, by: Deadline(after: Self.patience))
            } catch {
                switch error {
                case .refused(let problem), .away(let problem), .unclear(let problem): reason = problem
                }
            }
        } while deadline.pause()
        _ = gone.withLock { $0.insert(queue) }
        logger.info("Failed to deliver a reply", metadata: ["queue": "\(queue)", "reason": "\(reason)"])
    }
}
