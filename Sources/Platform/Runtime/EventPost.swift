package import AMQP
import Daemon
package import JSON
package import Logging
package import Messaging
package import PlatformKit
import Synchronization

/// Keeps notifications until those who need them have them.
package protocol EventKeeper: AnyObject, Sendable {
    /// Blocks until metering, and the broker if asked for, have it or it is stored for them. False if it is not.
    func offer(_ notification: JSONValue, toBroker: Bool) -> Bool
    /// Stores it for the broker. False if that has failed.
    func enqueue(_ notification: JSONValue) -> Bool
}

/// Brings the services' notifications to metering, and to the message broker if one is set.
package final class EventPost: Sendable {
    private let host: String
    private let world: World
    private let broker: @Sendable () -> BrokerAddress?
    private let bus: BrokerBus
    private let route = Mutex(Route())

    /// Weak, because the relay refers to the services, and they refer to this.
    private struct Route {
        weak var relay: (any EventKeeper)?
    }

    /// `broker` and `queues` read the cluster's settings, which may change.
    package init(
        host: String, world: World, logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?,
        queues: @escaping @Sendable () -> BrokerQueueType
    ) throws {
        self.host = host
        self.world = world
        self.broker = broker
        bus = try BrokerBus(durability: queues().durability, logger: logger, broker)
    }

    /// Whether the broker, if one is set, is reachable and takes events.
    package var healthCheck: HealthCheck {
        let failure = Finding.problem(
            "broker-unavailable", "The message broker of cloud.broker cannot be used",
            fix: "Start the broker or end its alarm, or correct the setting cloud.broker. Events wait meanwhile. "
                + "If cloud.broker-commands is set, unset it, or servers can neither move nor be changed.")
        return HealthCheck("broker", failure: failure) { [bus] outcome in
            if let problem = bus.examine() { outcome.findings = [failure.because(problem)] }
        }
    }

    /// Sends notifications through a relay from now on.
    package func use(_ relay: any EventKeeper) { route.withLock { $0.relay = relay } }

    /// For a service without an outbox. It runs within a request, so it stores the event and never waits for the broker.
    package func tell(_ event: Event, of service: String) {
        let notification = event.notification(from: "\(service).\(host)", in: world)
        let relay = route.withLock { $0.relay }
        _ = relay?.offer(notification, toBroker: false)
        guard broker() != nil, relay?.enqueue(notification) != true else { return }
        // Without the database, it can only wait in memory.
        bus.notify(notification)
    }

    /// Blocks until metering and the broker have the notification, or it is stored for them. False if it is not.
    package func publish(_ notification: JSONValue) -> Bool {
        route.withLock { $0.relay }?.offer(notification, toBroker: true) ?? send(notification)
    }

    /// Blocks until the broker, if one is set, has confirmed the notification. False if it has not.
    package func send(_ notification: JSONValue) -> Bool { broker() == nil || bus.publish(notification) }

    package func close() { bus.close() }
}

extension BrokerQueueType {
    package var durability: BrokerBus.Durability {
        switch self {
        case .transient: .transient
        case .durable: .durable
        case .quorum: .replicated
        }
    }
}
