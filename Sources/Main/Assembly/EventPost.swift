import AMQP
import Daemon
import Logging
import Messaging
import PlatformKit

/// Brings what services tell of their changes to who listens: at a message broker where one is set, or else in this process.
final class EventPost: Sendable {
    private let host: String
    private let broker: @Sendable () -> BrokerAddress?
    private let local: LocalBus
    private let distant: BrokerBus

    /// - Parameter broker: may change; `nil` while there is none.
    init(host: String, logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?) throws {
        self.host = host
        self.broker = broker
        local = LocalBus(logger: logger)
        distant = try BrokerBus(logger: logger, broker)
    }

    private var bus: any MessageBus { broker() == nil ? local : distant }

    func tell(_ event: Event, of service: String) {
        bus.notify(event.notification(from: "\(service).\(host)", time: WallClock.system.seconds))
    }

    func close() {
        local.close()
        distant.close()
    }
}
