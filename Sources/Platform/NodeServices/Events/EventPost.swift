package import AMQP
import Daemon
package import JSON
package import Logging
package import Messaging
package import PlatformKit
import Synchronization

/// Brings what services tell of their changes to who listens: at a message broker where one is set, or else in this process.
package final class EventPost: Sendable {
    private let host: String
    private let world: World
    private let broker: @Sendable () -> BrokerAddress?
    private let local: LocalBus
    private let distant: BrokerBus
    private let route = Mutex(Route())

    /// Weak, because the relay refers to the services, and they refer to this.
    private struct Route {
        weak var relay: EventRelay?
    }

    /// `broker` and `queues` read the cluster's settings, which may change.
    package init(
        host: String, world: World, logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?,
        queues: @escaping @Sendable () -> BrokerQueueType
    ) throws {
        let durability: @Sendable () -> BrokerBus.Durability = {
            switch queues() {
            case .transient: .transient
            case .durable: .durable
            case .quorum: .replicated
            }
        }
        self.host = host
        self.world = world
        self.broker = broker
        local = LocalBus(logger: logger)
        distant = try BrokerBus(durability: durability(), logger: logger, broker)
    }

    /// The bus for a call made now. The broker can be set or removed while the node runs.
    package var bus: any MessageBus { broker() == nil ? local : distant }

    package var hasBroker: Bool { broker() != nil }

    /// Serves a topic in this process and at the broker, whenever there is one. The caller closes the servers.
    package func serve(_ topic: Topic, as name: String, threads: Int, _ endpoints: [Endpoint]) throws
        -> [any MessageServer]
    {
        let own = try local.serve(topic, as: name, threads: threads, endpoints)
        do { return [own, try distant.serve(topic, as: name, threads: threads, endpoints)] } catch {
            own.close()
            throw error
        }
    }

    /// Whether the broker, if one is set, is reachable and takes events.
    package var healthCheck: HealthCheck {
        let failure = Finding.problem(
            "broker-unavailable", "The message broker of cloud.broker cannot be used",
            fix: "Start the broker or end its alarm, or correct the setting cloud.broker. Events wait meanwhile, and "
                + "servers on other hosts cannot be changed.")
        return HealthCheck("broker", failure: failure) { [distant] outcome in
            if let problem = distant.examine() { outcome.findings = [failure.because(problem)] }
        }
    }

    /// Sends notifications through a relay from now on.
    package func use(_ relay: EventRelay) { route.withLock { $0.relay = relay } }

    package func tell(_ event: Event, of service: String) {
        let notification = event.notification(from: "\(service).\(host)", in: world)
        _ = route.withLock { $0.relay }?.offer(notification, to: [.metering])
        bus.notify(notification)
    }

    /// Blocks until metering and the broker have the notification, or it is stored for them. False if it is not.
    package func publish(_ notification: JSONValue) -> Bool {
        route.withLock { $0.relay }?.offer(notification, to: [.metering, .bus]) ?? send(notification)
    }

    /// Blocks until the broker has confirmed the notification. False if it has not.
    package func send(_ notification: JSONValue) -> Bool {
        guard broker() == nil else { return distant.publish(notification) }
        local.notify(notification)
        return true
    }

    package func close() {
        local.close()
        distant.close()
    }
}
