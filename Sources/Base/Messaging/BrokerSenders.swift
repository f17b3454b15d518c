package import AMQP
import Daemon
import Synchronization

/// Connections over which messages go to a broker, opened when they are needed and kept for the next one. For many threads, which wait for their turn.
package final class BrokerSenders: Sendable {
    package enum Failure: Error, Equatable {
        /// The broker can't be reached: nothing was sent.
        case away(String)
        /// This message is not taken, whatever becomes of others.
        case refused(String)
        /// The connection broke while the message was on its way: it may have arrived.
        case unclear(String)
    }

    package struct Message: Sendable {
        let body: [UInt8]
        let exchange: BrokerExchange?
        let key: String
        let lifetime: Duration?
        /// Made when it is missing, so that the message waits there.
        private(set) var queue: BrokerQueue?

        /// - Parameters:
        ///   - body: JSON.
        ///   - exchange: made when it is missing; nil for the one that has all queues by their names.
        ///   - key: by which the exchange finds queues.
        ///   - lifetime: the broker forgets it when nobody has taken it by then.
        package init(_ body: [UInt8], to exchange: BrokerExchange? = nil, key: String, lifetime: Duration? = nil) {
            self.body = body
            self.exchange = exchange
            self.key = key
            self.lifetime = lifetime
        }

        /// For a queue that nobody may have made yet, and all others that its exchange fills by the same key.
        init(_ body: [UInt8], for queue: BrokerQueue) {
            self.init(body, to: queue.source?.exchange, key: queue.source?.key ?? queue.name)
            self.queue = queue
        }
    }

    private struct State {
        var idle: [(connection: BrokerConnection, address: BrokerAddress, goesAt: Deadline)] = []
        var lent = 0
    }

    private let most: Int
    private let state = Mutex(State())
    /// Rings when a connection is free.
    private let bell = Wakeup()

    /// For each answer of the broker.
    private static let patience = Duration.seconds(5)
    /// Without heartbeats nobody knows whether a connection that was idle for longer still works.
    private static let rest = Duration.seconds(30)

    /// - Parameter most: connections at once.
    package init(most: Int) { self.most = most }

    /// Returns when the broker has the message.
    package func send(
        _ message: Message, to address: BrokerAddress, within limit: Duration
    ) throws(Failure) { try send(message, to: address, by: Deadline(after: limit)) }

    func send(_ message: Message, to address: BrokerAddress, by deadline: Deadline) throws(Failure) {
        let connection = try borrow(to: address, by: deadline)
        var isUsable = false
        defer { giveBack(isUsable ? connection : nil, to: address) }
        connection.wait(atMost: deadline.atMost(Self.patience))
        do throws(BrokerConnection.Failure) {
            try connection.awaitUnblocked()
            if let exchange = message.exchange { try connection.declare(exchange) }
            if let queue = message.queue { try connection.declareOnce(queue) }
        } catch {
            if case .blocked = error { isUsable = true }
            throw .away(error.reason)
        }
        do throws(BrokerConnection.Failure) {
            try connection.publish(
                message.body, type: "application/json", exchange: message.exchange?.name ?? "", key: message.key,
                lifetime: message.lifetime)
            isUsable = true
        } catch {
            switch error {
            case .refused(let reason):
                // The queue may have been deleted: the next connection makes it again.
                isUsable = message.queue == nil
                throw .refused(reason)
            case .broken(let reason): throw .unclear(reason)
            case .blocked(let reason):
                isUsable = true
                throw .unclear(reason)
            }
        }
    }

    private func borrow(to address: BrokerAddress, by deadline: Deadline) throws(Failure) -> BrokerConnection {
        while true {
            let seen = bell.changes
            let (idle, isFree) = state.withLock { state -> (BrokerConnection?, Bool) in
                guard state.lent < most else { return (nil, false) }
                state.lent += 1
                state.idle.removeAll {
                    $0.address != address
                        || !$0.connection.isBlocked && ($0.goesAt.left == nil || !$0.connection.isQuiet)
                }
                return (state.idle.popLast()?.connection, true)
            }
            if isFree {
                if let idle { return idle }
                do throws(BrokerConnection.Failure) {
                    return try BrokerConnection(address, patience: deadline.atMost(Self.patience))
                } catch {
                    giveBack(nil, to: address)
                    throw .away(error.reason)
                }
            }
            guard let left = deadline.left else { throw .away("too many messages are to be sent") }
            bell.wait(after: seen, nanoseconds: left)
        }
    }

    private func giveBack(_ connection: BrokerConnection?, to address: BrokerAddress) {
        state.withLock { state in
            state.lent -= 1
            if let connection { state.idle.append((connection, address, Deadline(after: Self.rest))) }
        }
        bell.change()
    }
}

extension BrokerConnection.Failure {
    /// For people.
    var reason: String {
        switch self {
        case .refused(let reason), .broken(let reason), .blocked(let reason): reason
        }
    }
}
