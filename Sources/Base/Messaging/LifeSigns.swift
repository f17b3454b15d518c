import AMQP
import Daemon
import JSON
import Synchronization

/// Tells those who wait for long work that it goes on, when they have asked for it (`_timeout` in oslo.messaging).
final class LifeSigns: Sendable {
    private struct Work {
        let sign: BrokerSenders.Message
        let pause: Duration
        var next: Deadline
    }

    private struct State {
        var works: [Int: Work] = [:]
        var begun = 0
        var isClosed = false
        /// From the first such work on.
        var thread: ServiceThread?
    }

    private let senders: BrokerSenders
    private let broker: @Sendable () -> BrokerAddress?
    private let state = Mutex(State())
    /// Rings when there is more work, or when it is to end.
    private let bell = Wakeup()

    /// For one sign, which others wait for.
    private static let patience = Duration.seconds(2)

    init(_ senders: BrokerSenders, _ broker: @escaping @Sendable () -> BrokerAddress?) {
        self.senders = senders
        self.broker = broker
    }

    /// Does some work, and says twice per time that the caller has set that it goes on.
    func during<Result>(_ message: JSONValue, _ work: () -> Result) -> Result {
        guard let seconds = message["_timeout"]?.integer, (2...86_400).contains(seconds),
            let id = message["_msg_id"]?.string, let queue = message["_reply_q"]?.string
        else { return work() }
        let number = begin(queue, OsloMessage.seal(Reply.sign(id: id)), every: .milliseconds(seconds * 500))
        defer { state.withLock { _ = $0.works.removeValue(forKey: number) } }
        return work()
    }

    private func begin(_ queue: String, _ sign: [UInt8], every pause: Duration) -> Int {
        let message = BrokerSenders.Message(sign, key: queue, lifetime: pause)
        let number = state.withLock { state in
            state.begun += 1
            state.works[state.begun] = Work(sign: message, pause: pause, next: Deadline(after: pause))
            // Without a thread the caller hears nothing, and gives up earlier.
            if state.thread == nil, !state.isClosed {
                state.thread = try? ServiceThread(named: "life signs") { [self] in run() }
            }
            return state.begun
        }
        bell.change()
        return number
    }

    private func run() {
        while true {
            let seen = bell.changes
            let (isClosed, due, pause) = state.withLock { state in
                let due = state.works.filter { $0.value.next.left == nil }
                for (number, work) in due { state.works[number]?.next = Deadline(after: work.pause) }
                return (
                    state.isClosed, due.map { ($0.key, $0.value.sign) },
                    state.works.values.compactMap(\.next.left).min()
                )
            }
            if isClosed { return }
            for (number, sign) in due {
                guard let address = broker() else { continue }
                do throws(BrokerSenders.Failure) {
                    try senders.send(sign, to: address, within: Self.patience)
                } catch {
                    // Nobody waits there any more.
                    if case .refused = error { state.withLock { _ = $0.works.removeValue(forKey: number) } }
                }
            }
            if due.isEmpty { bell.wait(after: seen, nanoseconds: pause) }
        }
    }

    func close() {
        let thread = state.withLock { state in
            state.isClosed = true
            defer { state.thread = nil }
            return state.thread
        }
        bell.change()
        thread?.join()
    }
}
