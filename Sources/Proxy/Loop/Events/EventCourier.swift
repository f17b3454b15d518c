import AMQP
import Daemon
import HTTPClient
import NIOCore
import StorageWire
import Synchronization

/// Delivers events to the webhooks and message brokers that operators have configured. Bound to its event loop.
///
/// A target that is unreachable is not tried for a while. Its events stay in their buckets for `NotificationWorker`.
final class EventCourier {
    /// Why a target has not accepted an event.
    enum Failure: Error, Equatable {
        /// The target rejects this event, and may accept others.
        case refused(String)
        /// Any other event would fail too.
        case unreachable(String)

        var reason: String {
            switch self {
            case .refused(let reason), .unreachable(let reason): reason
            }
        }
    }

    /// The deliveries to one target.
    private final class Route {
        var active = 0
        /// Deliveries that wait for a connection. Each is resumed with `nil` once it counts as active.
        var queue = CircularBuffer<(deadline: NIODeadline, resume: (Failure?) -> Void)>()
        var retryTime = NIODeadline.distantPast
        let broker = BrokerClient()
    }

    /// After this many seconds no first delivery of an event is under way: it has waited in the queue, for a connection
    /// and for a response.
    static let maxDeliverySeconds: Int64 = 25
    /// For each webhook. A broker takes one event at a time.
    private static let maxConnections = 8
    private static let maxQueueLength = 64
    private static let queueTimeout = TimeAmount.seconds(5)
    private static let policy = Webhook.Policy(addresses: .all, timeout: .seconds(15), maxResponseBytes: 1 << 20)
    private static let retryDelay = TimeAmount.seconds(5)
    private static let maxRoutes = 1000
    private static let overloaded = Failure.unreachable("it takes too long")

    private var routes: [NotificationTargets.Target: Route] = [:]

    /// Returns when the target has accepted the record.
    func send(_ record: [UInt8], to target: NotificationTargets.Target, on loop: ProxyLoop) async throws(Failure) {
        if routes.count >= Self.maxRoutes { routes = routes.filter { $0.value.active > 0 } }
        let route = routes[target] ?? Route()
        routes[target] = route
        guard loop.eventLoop.now >= route.retryTime else { throw .unreachable("it has just failed") }
        guard route.queue.count < Self.maxQueueLength else { throw Self.overloaded }
        let connections = if case .broker = target.way { 1 } else { Self.maxConnections }
        if route.active < connections {
            route.active += 1
        } else {
            try await loop.executor.wait { route.queue.append((loop.eventLoop.now + Self.queueTimeout, $0)) }.check()
        }
        let failure: Failure? =
            switch target.way {
            case .webhook(nil): .unreachable("its URL or its token is invalid")
            case .webhook(let webhook?): await post(record, to: webhook, on: loop)
            case .broker(let broker): await publish(record, to: broker, through: route.broker, on: loop)
            }
        release(route, after: failure, now: loop.eventLoop.now)
        try failure.check()
    }

    /// Passes a connection on to the next delivery. If the target is unreachable, all that wait fail in the same way.
    private func release(_ route: Route, after failure: Failure?, now: NIODeadline) {
        route.active -= 1
        if case .unreachable? = failure {
            route.retryTime = now + Self.retryDelay
            while let waiting = route.queue.popFirst() { waiting.resume(failure) }
        }
        while let next = route.queue.popFirst() {
            if now < next.deadline {
                route.active += 1
                return next.resume(nil)
            }
            next.resume(Self.overloaded)
        }
    }

    private func post(_ record: [UInt8], to webhook: Webhook, on loop: ProxyLoop) async -> Failure? {
        let request = webhook.request(Self.policy)
        let outcome = await OutboundRequest.send(request: request, body: record, on: loop)
        switch outcome.map({ Webhook.Status($0.status) }) {
        case .success(let status) where status.isDelivered: return nil
        case .success(let status):
            let reason = "the response status is \(status.code)"
            return status.isRefusal ? .refused(reason) : .unreachable(reason)
        case .failure(let error) where error.kind == .unreachable:
            let certificate = request.url.isTLS ? ", or has no valid certificate for that name" : ""
            return .unreachable("the endpoint is unreachable" + certificate)
        case .failure: return .unreachable("no response was received")
        }
    }

    private func publish(
        _ record: [UInt8], to broker: NotificationTargets.Broker, through client: BrokerClient, on loop: ProxyLoop
    ) async -> Failure? {
        guard let workers = BrokerClient.workers else { return .unreachable("there are too many threads") }
        let result = await loop.executor.wait { then in
            workers.run(on: loop.eventLoop) { client.publish(record, to: broker) }.assumeIsolated().whenComplete(then)
        }
        guard case .success(let failure) = result else { return .unreachable("the store ends") }
        return failure
    }
}

/// The connection to a message broker. Its calls block, on threads that nothing else waits for.
private final class BrokerClient: Sendable {
    /// Shared by the whole process; `nil` if it may have no more threads.
    static let workers: WorkerPool? = {
        let pool = WorkerPool(named: "broker", threads: 4)
        return (try? pool.start()) == nil ? nil : pool
    }()

    /// For each response of the broker.
    private static let timeout = Duration.seconds(5)

    private let connection = Mutex<BrokerConnection?>(nil)

    func publish(_ record: [UInt8], to broker: NotificationTargets.Broker) -> EventCourier.Failure? {
        connection.withLock { connection in
            // The broker may have closed an idle connection, so an old one that breaks is replaced once.
            let isNew = connection == nil
            let failure = Self.publish(record, to: broker, &connection)
            guard case .unreachable? = failure, !isNew, connection == nil else { return failure }
            return Self.publish(record, to: broker, &connection)
        }
    }

    private static func publish(
        _ record: [UInt8], to broker: NotificationTargets.Broker, _ connection: inout BrokerConnection?
    ) -> EventCourier.Failure? {
        do throws(BrokerConnection.Failure) {
            if connection == nil { connection = try BrokerConnection(broker.address, patience: timeout) }
            try connection?.publish(record, type: "application/json", exchange: broker.exchange, key: broker.key)
            return nil
        } catch {
            switch error {
            case .refused(let reason): return .refused(reason)
            case .blocked(let reason): return .unreachable(reason)
            case .broken(let reason):
                connection = nil
                return .unreachable(reason)
            }
        }
    }
}
