import AMQP
import Daemon
import HTTPClient
import NIOCore
import StorageWire
import Synchronization

/// Brings events to the webhooks and message brokers that operators have set. Bound to its event loop.
///
/// Whoever does not answer is left alone for a while: what he has not heard of waits beside the objects of its bucket, for `NotificationWorker`.
package final class EventCourier {
    package enum Outcome: Equatable {
        case taken
        /// This one he does not want, whatever he thinks of others.
        case refused(String)
        /// It would be the same with every other event.
        case away(String)
        /// Of a copy to another bucket.
        case denied(RuleDenial)

        /// What went wrong, for people.
        package var problem: String? {
            switch self {
            case .taken: nil
            case .refused(let reason), .away(let reason): reason
            case .denied(let denial): denial.text
            }
        }
    }

    /// The way to one target.
    private final class Line {
        var busy = 0
        var queue = CircularBuffer<Delivery>()
        var rests: NIODeadline = .distantPast
        /// To a message broker, which takes one event at a time.
        let post = BrokerPost()
    }

    private struct Delivery {
        var target: NotificationTargets.Target
        var record: [UInt8]
        var deadline: NIODeadline
        var completion: (Outcome) -> Void
    }

    private let eventLoop: any EventLoop
    /// Copies to other buckets under way.
    private var copies = 0
    private var lines: [NotificationTargets.Target: Line] = [:]

    /// Of one target.
    private static let connections = 8
    private static let longestQueue = 64
    /// Seconds from an event until nobody is on the way with it any more: those in the queue, those for a connection and those for an answer.
    static let patience: Int64 = 25
    private static let longestWait = TimeAmount.seconds(5)
    private static let policy = Webhook.Policy(addresses: .all, timeout: .seconds(15), maxResponseBytes: 1 << 20)
    private static let rest = TimeAmount.seconds(5)
    private static let maximumLines = 1000
    private static let mostCopies = 16

    init(_ eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Brings an event that was written down a moment ago, if there is a way. What does not arrive stays where it is.
    func hurry(_ event: WaitingEvent, beside object: ObjectTarget, _ loop: ProxyLoop) {
        if event.target == ReplicaCopy.target {
            // The others wait for `NotificationWorker`.
            guard copies < Self.mostCopies else { return }
            copies += 1
            let attempt = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
            return ReplicaCopy.run(
                loop, event.record, of: event.time, beside: object, known: object.bucket, attempt: attempt
            ) { [self] outcome in
                copies -= 1
                if outcome == .taken { event.remove(loop, beside: object) { _ in } }
            }
        }
        guard let target = loop.settings?.notifications?[event.target] else { return }
        send(event.record, to: target) { outcome in
            if outcome == .taken { event.remove(loop, beside: object) { _ in } }
        }
    }

    package func send(_ record: [UInt8], to target: NotificationTargets.Target, then: @escaping (Outcome) -> Void) {
        if lines.count >= Self.maximumLines { lines = lines.filter { $0.value.busy > 0 } }
        let line = lines[target] ?? Line()
        lines[target] = line
        guard eventLoop.now >= line.rests else { return then(.away("it has just failed")) }
        guard line.queue.count < Self.longestQueue else { return then(.away("it takes too long")) }
        let deadline = eventLoop.now + Self.longestWait
        line.queue.append(Delivery(target: target, record: record, deadline: deadline, completion: then))
        goOn(line)
    }

    private func goOn(_ line: Line) {
        while let delivery = line.queue.first, line.busy < Self.connections(to: delivery.target) {
            line.queue.removeFirst()
            guard eventLoop.now < delivery.deadline else {
                delivery.completion(.away("it takes too long"))
                continue
            }
            line.busy += 1
            switch delivery.target.way {
            case .webhook(nil): end(line, delivery, .away("its URL or its token is invalid"))
            case .webhook(let webhook?): post(line, delivery, webhook)
            case .broker(let broker): publish(line, delivery, broker)
            }
        }
    }

    private static func connections(to target: NotificationTargets.Target) -> Int {
        if case .broker = target.way { 1 } else { connections }
    }

    private func publish(_ line: Line, _ delivery: Delivery, _ broker: NotificationTargets.Broker) {
        guard let workers = BrokerPost.workers else { return end(line, delivery, .away("there are too many threads")) }
        let (post, record) = (line.post, delivery.record)
        workers.run(on: eventLoop) { post.publish(record, to: broker) }.assumeIsolated().whenComplete { [self] result in
            end(line, delivery, (try? result.get()) ?? .away("the store ends"))
        }
    }

    private func post(_ line: Line, _ delivery: Delivery, _ webhook: Webhook) {
        _ = OutboundRequest(webhook.request(Self.policy), body: delivery.record, on: eventLoop) { [self] outcome in
            switch outcome.map({ Webhook.Status($0.status) }) {
            case .success(let status) where status.isDelivered: end(line, delivery, .taken)
            case .success(let status):
                let reason = "the response status is \(status.code)"
                end(line, delivery, status.isRefusal ? .refused(reason) : .away(reason))
            case .failure(let error) where error.kind == .unreachable:
                end(line, delivery, .away("the endpoint is unreachable, or has no valid certificate for that name"))
            case .failure: end(line, delivery, .away("no response was received"))
            }
        }
    }

    private func end(_ line: Line, _ delivery: Delivery, _ outcome: Outcome) {
        line.busy -= 1
        var others = CircularBuffer<Delivery>()
        if case .away = outcome {
            line.rests = eventLoop.now + Self.rest
            swap(&others, &line.queue)
        }
        delivery.completion(outcome)
        for other in others { other.completion(outcome) }
        goOn(line)
    }
}

/// The connection to a message broker. Its calls block, on threads that nothing else waits for.
private final class BrokerPost: Sendable {
    /// Of the whole process; `nil` when it may have no more threads.
    static let workers: WorkerPool? = {
        let pool = WorkerPool(named: "broker", threads: 4)
        return (try? pool.start()) == nil ? nil : pool
    }()

    /// For each answer of the broker.
    private static let patience = Duration.seconds(5)

    private let connection = Mutex<BrokerConnection?>(nil)

    func publish(_ record: [UInt8], to broker: NotificationTargets.Broker) -> EventCourier.Outcome {
        connection.withLock { connection in
            // One that nothing was sent over for long may be closed.
            let isNew = connection == nil
            let outcome = Self.publish(record, to: broker, &connection)
            guard case .away = outcome, !isNew, connection == nil else { return outcome }
            return Self.publish(record, to: broker, &connection)
        }
    }

    private static func publish(
        _ record: [UInt8], to broker: NotificationTargets.Broker, _ connection: inout BrokerConnection?
    ) -> EventCourier.Outcome {
        do throws(BrokerConnection.Failure) {
            if connection == nil { connection = try BrokerConnection(broker.address, patience: patience) }
            try connection?.publish(record, type: "application/json", exchange: broker.exchange, key: broker.key)
            return .taken
        } catch {
            switch error {
            case .refused(let reason): return .refused(reason)
            case .blocked(let reason): return .away(reason)
            case .broken(let reason):
                connection = nil
                return .away(reason)
            }
        }
    }
}
