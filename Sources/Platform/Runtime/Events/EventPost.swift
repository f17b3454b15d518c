package import AMQP
import Daemon
import Glibc
package import JSON
import Logging
package import Messaging
package import PlatformKit
import Synchronization

/// Brings the services' notifications to metering, and to the message broker if one is set.
package final class EventPost: Sendable {
    package let relay: EventRelay
    package let host: String
    private let world: World
    private let broker: @Sendable () -> BrokerAddress?
    private let bus: BrokerBus
    /// Whether `healthCheck` reports the broker at present.
    private let isBrokerReported = Atomic(false)

    private static let probeSeconds = 5

    /// `broker` and `queues` read the cluster's settings, which may change.
    init(
        database: String, node: String, host: String, world: World, logger: Logger,
        broker: @escaping @Sendable () -> BrokerAddress?, queues: @escaping @Sendable () -> BrokerQueueType
    ) throws {
        self.host = host
        self.world = world
        self.broker = broker
        let bus = try BrokerBus(durability: queues().durability, logger: logger, broker)
        self.bus = bus
        // What waits for a broker that is no longer set is dropped.
        relay = try EventRelay(database: database, node: node, world: world, logger: logger) {
            broker() == nil || bus.notify($0)
        }
    }

    var chore: Chore {
        brokerChore("broker-backlog", everySeconds: 1) { [relay] goesOn in
            try relay.catchUp(.bus, goesOn: goesOn)
            try relay.catchUp(.busAccess, goesOn: goesOn)
        }
    }

    /// Work that needs the broker. It waits without failing while `healthCheck` reports that, so one cause is one finding.
    package func brokerChore(
        _ name: String, everySeconds seconds: UInt64, _ run: @escaping @Sendable (_ goesOn: () -> Bool) throws -> Void
    ) -> Chore {
        Chore(name, everySeconds: seconds) { [self] goesOn in
            do { try run(goesOn) } catch {
                let isBrokers = error is BrokerConnection.Failure || error is EventRelay.BrokerUnreachable
                guard isBrokers, isBrokerReported.load(ordering: .relaxed) else { throw error }
            }
        }
    }

    /// The work that takes the events out of an outbox.
    package func chore(_ name: String, delivering outbox: AddedOutbox) -> Chore {
        Chore(name, everySeconds: 1) { [self] _ in try outbox.deliver(leases: relay.leases, publish: publish) }
    }

    /// Whether the broker, if one is set, is reachable and takes events.
    var healthCheck: HealthCheck {
        let failure = Finding.problem(
            "broker-unavailable", "The message broker of cloud.broker cannot be used",
            fix: "Start the broker or end its alarm, or correct the setting cloud.broker. Meanwhile, the events for "
                + "it wait, and so does the metering of other systems' notifications. "
                + "If cloud.broker-commands is set, unset it, or servers can neither move nor be changed.")
        return HealthCheck("broker", failure: failure) { [self] outcome in
            let problem = bus.examine()
            isBrokerReported.store(problem != nil, ordering: .relaxed)
            guard let problem else { return }
            outcome.findings = [failure.because(connectionFailure() ?? problem)]
            let backlog = try relay.backlog(of: .bus)
            guard backlog > EventRelay.capacity / 2 else { return }
            outcome.findings.append(
                .problem(
                    "broker-backlog-full",
                    "\(backlog) events wait for the broker. Beyond \(EventRelay.capacity), the oldest are lost.",
                    fix: "Repair the broker, or unset cloud.broker to drop them all."))
        }
    }

    /// Why the broker's port takes no connection, for which librabbitmq says only "a socket error occurred". Blocks.
    private func connectionFailure() -> String? {
        guard let address = broker() else { return nil }
        do {
            Glibc.close(
                try NameCache.shared.connect(to: address.host, port: address.port, timeoutSeconds: Self.probeSeconds))
            return nil
        } catch {
            return "\(address.host):\(address.port): \(error)"
        }
    }

    /// For an event that describes no change. It is stored before the response is sent.
    package func tell(_ event: Event, of service: String) {
        let notification = event.notification(from: "\(service).\(host)", in: world)
        // One by one, since nobody repeats this if the first fails.
        for consumer in consumers { _ = relay.offer(notification, to: [consumer]) }
    }

    /// For an outbox. Returns whether every consumer has the notification, or it is stored for them.
    package func publish(_ notification: JSONValue) -> Bool { relay.offer(notification, to: consumers) }

    private var consumers: [EventRelay.Consumer] { broker() == nil ? [.metering] : [.metering, .bus] }

    func close() {
        relay.leases.close()
        bus.close()
    }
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
