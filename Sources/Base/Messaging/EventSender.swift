import AMQP
import Daemon
import JSON
import Logging
import Synchronization

/// Publishes events at a message broker: to the exchange of their service, and a queue where they wait for listeners.
///
/// It keeps nothing. The caller stores an event until the broker has confirmed it.
final class EventSender: Sendable {
    private let broker: @Sendable () -> BrokerAddress?
    private let durability: @Sendable () -> BrokerBus.Durability
    private let logger: Logger
    private let senders = BrokerSenders(most: 1)
    /// Why the last event could not be delivered, which has been logged, and until when that is current.
    private let failure = Mutex<(reason: String, expiry: Deadline)?>(nil)

    private static let timeout = Duration.seconds(5)
    /// Longer than the time between two attempts.
    private static let failureLifetime = Duration.seconds(20)
    /// The queues that listeners of oslo.messaging have, by the priority.
    static let (queue, errorQueue) = ("notifications.info", "notifications.error")
    /// By what `publisher_id` begins with. Others have oslo.messaging's own, `openstack`.
    private static let exchanges = ["identity": "keystone", "image": "glance"]

    /// - Parameter broker: may change; nil while none is set.
    init(
        durability: @autoclosure @escaping @Sendable () -> BrokerBus.Durability, logger: Logger,
        _ broker: @escaping @Sendable () -> BrokerAddress?
    ) {
        self.durability = durability
        self.broker = broker
        self.logger = logger
    }

    /// Why the broker does not take events, if it does not.
    var problem: String? { failure.withLock { $0?.expiry.left == nil ? nil : $0?.reason } }

    /// Blocks, and returns whether the broker has confirmed the event.
    func publish(_ event: JSONValue) -> Bool {
        guard let address = broker() else { return false }
        do {
            try senders.send(.init(OsloMessage.seal(event), for: queue(for: event)), to: address, within: Self.timeout)
            failure.withLock { $0 = nil }
            return true
        } catch {
            switch error {
            case .away(let reason), .refused(let reason), .unclear(let reason): report(reason)
            }
            return false
        }
    }

    private func queue(for event: JSONValue) -> BrokerQueue {
        let service = String((event["publisher_id"]?.string ?? "").prefix { $0 != "." })
        let name = event["priority"]?.string == "ERROR" ? Self.errorQueue : Self.queue
        let durability = durability()
        let exchange = BrokerExchange(Self.exchanges[service] ?? "openstack", isDurable: durability != .transient)
        return BrokerQueue(
            name, from: (exchange, name), isDurable: exchange.isDurable, isReplicated: durability == .replicated)
    }

    private func report(_ reason: String) {
        let earlier = failure.withLock { exchange(&$0, with: (reason, Deadline(after: Self.failureLifetime))) }
        guard earlier == nil else { return }
        logger.warning("The message broker is not accepting events; queueing them", metadata: ["reason": "\(reason)"])
    }
}
