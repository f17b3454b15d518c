import AMQP
import Daemon
import Logging
import Messaging
import PlatformKit

/// Brings what services tell of their changes to a message broker, where one is set.
final class EventPost: Sendable {
    private let host: String
    private let sender: EventSender

    /// - Parameter broker: `nil` while nobody wants to hear.
    init(host: String, logger: Logger, broker: @escaping @Sendable () -> BrokerAddress?) throws {
        self.host = host
        sender = try EventSender(logger: logger, broker)
    }

    func tell(_ event: Event) { sender.send(event.notification(from: host, time: WallClock.system.seconds)) }

    func close() { sender.close() }
}
