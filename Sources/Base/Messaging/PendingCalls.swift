import Daemon
import JSON
import Synchronization

/// Calls whose answers have not come. Each is a thread that waits.
final class PendingCalls: Sendable {
    final class Call: Sendable {
        private let reply = Mutex<Reply?>(nil)
        /// Rings when something has come, be it a sign of life.
        private let bell = Wakeup()

        /// - Parameter reply: nil for a sign of life.
        fileprivate func receive(_ reply: Reply?) {
            self.reply.withLock { $0 = $0 ?? reply }
            bell.change()
        }

        /// - Parameters:
        ///   - name: of what is called, for people.
        ///   - silence: after so long without a sign of life nobody is at work any more.
        func answer(
            by deadline: Deadline, from name: String, silence: Duration? = nil
        ) throws(MessageError) -> JSONValue {
            while true {
                let seen = bell.changes
                switch reply.withLock({ $0 }) {
                case .result(let value)?: return value
                case .failure(let failure)?: throw .failed(failure)
                case nil: break
                }
                guard let left = deadline.left else { throw .unanswered("\(name) has not answered in time") }
                let patience = silence.map { min(left, UInt64($0 / .nanoseconds(1))) } ?? left
                bell.wait(after: seen, nanoseconds: patience)
                guard patience == left || bell.changes > seen else {
                    throw .unanswered("\(name) is no longer heard of")
                }
            }
        }
    }

    private let calls = Mutex<[String: Call]>([:])

    /// To be forgotten when its answer has come or is no longer awaited.
    func begin(_ id: String) -> Call {
        let call = Call()
        calls.withLock { $0[id] = call }
        return call
    }

    func forget(_ id: String) { calls.withLock { _ = $0.removeValue(forKey: id) } }

    /// An answer that nobody waits for is dropped.
    func receive(_ message: JSONValue) {
        guard let id = message["_msg_id"]?.string else { return }
        calls.withLock { $0[id] }?.receive(Reply(message))
    }
}
