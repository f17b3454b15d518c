package import AMQP
package import Logging
package import Metering
package import PlatformKit
import ServiceAPI

/// Meters the notifications that OpenStack's services send to the topic `ringfort` at the message broker. One node at a
/// time takes them, in order, and acknowledges each once it is recorded.
package struct NotificationIntake: Sendable {
    /// oslo.messaging binds it to the sender's exchange.
    private static let queueName = "ringfort.info"
    private static let maxBytes = 1 << 20

    private let metering: MeteringService
    private let leases: Leases
    private let logger: Logger
    private let broker: @Sendable () -> BrokerAddress?
    private let queues: @Sendable () -> BrokerQueueType

    /// `broker` and `queues` read the cluster's settings, which may change.
    package init(
        metering: MeteringService, leases: Leases, logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?,
        queues: @escaping @Sendable () -> BrokerQueueType
    ) {
        self.metering = metering
        self.leases = leases
        self.logger = logger
        self.broker = broker
        self.queues = queues
    }

    package func run(goesOn: () -> Bool) throws {
        guard let address = broker(), let lease = try leases.acquire("intake") else { return }
        defer { lease.release() }
        let type = queues()
        let queue = BrokerQueue(Self.queueName, isDurable: type != .transient, isReplicated: type == .quorum)
        let connection = try BrokerConnection(address, patience: .seconds(5), heartbeat: 15)
        try connection.declare(queue)
        try connection.consume(queue, atOnce: 100)
        while goesOn(), lease.isHeld, broker() == address {
            guard let delivery = try connection.receive(atMost: Self.maxBytes, milliseconds: 500, bell: -1) else {
                continue
            }
            if let notification = delivery.body.flatMap(EventEnvelope.notification) {
                try metering.record(notification, isExternal: true)
            } else {
                logger.warning("Dropping a malformed or oversized notification", metadata: ["queue": "\(queue.name)"])
            }
            try connection.acknowledge(delivery, isCertain: false)
        }
        connection.close()
    }
}
