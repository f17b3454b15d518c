import AMQP
import Synchronization

/// Finds out whether a broker can be used. It keeps one connection, so that it does not fill the broker's log.
final class BrokerProbe: Sendable {
    private let link = Mutex<(connection: BrokerConnection, address: BrokerAddress)?>(nil)

    private static let timeout = Duration.seconds(5)
    private static let heartbeatSeconds = 15

    /// `nil` if the broker responds, or if there is none. Each call also exchanges the heartbeats that are due.
    func problem(of address: BrokerAddress?) -> String? {
        link.withLock { link -> String? in
            let last = link.take()
            guard let address else { return nil }
            if let last, last.address == address, Self.isAlive(last.connection) {
                link = last
                return nil
            }
            do throws(BrokerConnection.Failure) {
                link = (
                    try BrokerConnection(address, patience: Self.timeout, heartbeat: Self.heartbeatSeconds), address
                )
                return nil
            } catch {
                return "\(address.host):\(address.port): \(error.reason)"
            }
        }
    }

    private static func isAlive(_ connection: BrokerConnection) -> Bool {
        do {
            _ = try connection.receive(atMost: 0, milliseconds: 0, bell: -1)
            return true
        } catch {
            return false
        }
    }
}
