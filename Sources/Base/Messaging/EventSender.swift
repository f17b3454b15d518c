package import AMQP
import Daemon
package import JSON
package import Logging
import Synchronization

/// Brings events to a message broker: to the exchange of their service, and a queue where they wait for listeners. What can't be delivered waits here.
package final class EventSender: Sendable {
    private struct State {
        var waiting = EventQueue()
        var isClosed = false
        /// Some were given up, which has been reported.
        var isFull = false
        /// Why the last one could not be delivered, which has been reported, and until when that is news.
        var failure: (reason: String, expiry: Deadline)?
    }

    private let broker: @Sendable () -> BrokerAddress?
    private let currentDurability: @Sendable () -> BrokerBus.Durability
    private var durability: BrokerBus.Durability { currentDurability() }
    private let logger: Logger
    private let senders = BrokerSenders(most: 1)
    private let state = Mutex(State())
    /// Rings when something is to be done.
    private let bell = Wakeup()
    private let thread = Mutex<ServiceThread?>(nil)

    /// For each event, and after the broker was found to be away.
    private static let (patience, rest) = (Duration.seconds(5), Duration.seconds(2))
    /// Longer than the time between two attempts.
    private static let failureLifetime = Duration.seconds(20)
    /// They tell of no change, and anybody can cause any number of them: they push no others out.
    package static let reports: Set = ["identity.authenticate", "image.send"]
    /// The queues that listeners of oslo.messaging have, by the priority.
    static let (queue, errorQueue) = ("notifications.info", "notifications.error")
    /// By what `publisher_id` begins with. Others have oslo.messaging's own, `openstack`.
    private static let exchanges = ["identity": "keystone", "image": "glance"]

    /// - Parameter broker: may change; nil while nobody wants to hear.
    package init(
        durability: @autoclosure @escaping @Sendable () -> BrokerBus.Durability, logger: Logger,
        _ broker: @escaping @Sendable () -> BrokerAddress?
    ) throws {
        currentDurability = durability
        self.broker = broker
        self.logger = logger
        let started = try ServiceThread(named: "events") { [self] in run() }
        thread.withLock { $0 = started }
    }

    /// Returns at once.
    ///
    /// - Parameter event: as oslo.messaging has notifications.
    package func send(_ event: JSONValue) {
        guard broker() != nil else { return }
        let (message, queue) = (OsloMessage.seal(event), queue(for: event))
        let isReport = Self.reports.contains(event["event_type"]?.string ?? "")
        let isFull = state.withLock { state in
            guard !isReport || !state.waiting.isHalfFull else { return false }
            let wasFull = state.isFull
            state.isFull = state.waiting.append(message, for: queue) || wasFull
            return state.isFull && !wasFull
        }
        if isFull { logger.error("The message broker has been unreachable for too long; dropping the oldest events") }
        bell.change()
    }

    /// Why events are waiting, if they are.
    var problem: String? { state.withLock { $0.failure?.expiry.left == nil ? nil : $0.failure?.reason } }

    /// Sends one event now, and returns whether the broker has confirmed it.
    func publish(_ event: JSONValue) -> Bool {
        guard let address = broker() else { return false }
        do {
            try senders.send(.init(OsloMessage.seal(event), for: queue(for: event)), to: address, within: Self.patience)
            state.withLock { $0.failure = nil }
            return true
        } catch {
            switch error {
            case .away(let reason), .refused(let reason), .unclear(let reason): reportAbsence(reason)
            }
            return false
        }
    }

    private func queue(for event: JSONValue) -> BrokerQueue {
        let service = String((event["publisher_id"]?.string ?? "").prefix { $0 != "." })
        let name = event["priority"]?.string == "ERROR" ? Self.errorQueue : Self.queue
        return queue(name, exchange: Self.exchanges[service] ?? "openstack")
    }

    /// Events that a broker refused because of their queue type go out once the type is corrected.
    private func withCurrentDurability(_ waiting: BrokerQueue) -> BrokerQueue {
        waiting.source.map { queue(waiting.name, exchange: $0.exchange.name) } ?? waiting
    }

    private func queue(_ name: String, exchange: String) -> BrokerQueue {
        let durability = durability
        let exchange = BrokerExchange(exchange, isDurable: durability != .transient)
        return BrokerQueue(
            name, from: (exchange, name), isDurable: exchange.isDurable, isReplicated: durability == .replicated)
    }

    /// What waits is lost.
    package func close() {
        state.withLock { $0.isClosed = true }
        bell.change()
        let thread = thread.withLock { thread in
            defer { thread = nil }
            return thread
        }
        thread?.join()
    }

    private func run() {
        while !state.withLock({ $0.isClosed }) {
            let seen = bell.changes
            if deliverAll() {
                bell.wait(after: seen, nanoseconds: nil)
                continue
            }
            Deadline(after: Self.rest).sleep(bell) { state.withLock { $0.isClosed } }
        }
    }

    /// False when the broker is away.
    private func deliverAll() -> Bool {
        while let (number, message, queue) = state.withLock({ $0.isClosed ? nil : $0.waiting.first }) {
            guard let address = broker() else {
                state.withLock { $0.waiting = EventQueue() }
                return true
            }
            do throws(BrokerSenders.Failure) {
                try senders.send(.init(message, for: withCurrentDurability(queue)), to: address, within: Self.patience)
            } catch {
                switch error {
                // Its queue is full, say, and those behind it have others.
                case .refused: break
                case .away(let reason), .unclear(let reason):
                    reportAbsence(reason)
                    return false
                }
            }
            state.withLock { state in
                state.waiting.remove(upTo: number)
                state.isFull = false
                state.failure = nil
            }
        }
        return true
    }

    private func reportAbsence(_ reason: String) {
        let wasAway = state.withLock { state in
            defer { state.failure = (reason, Deadline(after: Self.failureLifetime)) }
            return state.failure != nil
        }
        guard !wasAway else { return }
        logger.warning("The message broker is not accepting events; queueing them", metadata: ["reason": "\(reason)"])
    }
}

/// Messages in order, as many as there may be.
struct EventQueue {
    private var messages: [(bytes: [UInt8], queue: BrokerQueue)] = []
    /// Of `messages`: those before it have gone.
    private var start = 0
    private var bytes = 0
    /// How many have gone since the beginning.
    private var gone = 0

    /// The oldest go first.
    static let (most, mostBytes) = (10_000, 64 << 20)

    /// The oldest message, and its number.
    var first: (number: Int, message: [UInt8], queue: BrokerQueue)? {
        start < messages.count ? (gone, messages[start].bytes, messages[start].queue) : nil
    }

    var isHalfFull: Bool { messages.count - start > Self.most / 2 || bytes > Self.mostBytes / 2 }

    /// Whether others were given up for it.
    mutating func append(_ message: [UInt8], for queue: BrokerQueue) -> Bool {
        messages.append((message, queue))
        bytes += message.count
        let before = gone
        while messages.count - start > Self.most || bytes > Self.mostBytes { removeFirst() }
        return gone > before
    }

    /// Removes a message by its number, and those before it; they may have gone.
    mutating func remove(upTo number: Int) { while gone <= number, start < messages.count { removeFirst() } }

    private mutating func removeFirst() {
        bytes -= messages[start].bytes.count
        messages[start].bytes = []
        start += 1
        gone += 1
        if start > 1000, start > messages.count / 2 {
            messages.removeFirst(start)
            start = 0
        }
    }
}
