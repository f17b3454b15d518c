import Synchronization

/// Lets each user have only some of the page threads. Their further requests wait here, in order.
final class UserQueues: Sendable {
    typealias Start = @Sendable () -> Void

    private struct Queue {
        var running = 0
        var waiting: [Start] = []
    }

    private let queues = Mutex<[String: Queue]>([:])

    private static let maxRunning = 4
    private static let maxWaiting = 28

    /// Calls `start` now or when it is the request's turn; `finish` must follow. False if too many are waiting.
    func add(for user: String, _ start: @escaping Start) -> Bool {
        let (isAdmitted, isDue): (Bool, Bool) = queues.withLock { queues in
            var queue = queues[user] ?? Queue()
            guard queue.waiting.count < Self.maxWaiting else { return (false, false) }
            let isDue = queue.running < Self.maxRunning
            if isDue { queue.running += 1 } else { queue.waiting.append(start) }
            queues[user] = queue
            return (true, isDue)
        }
        if isDue { start() }
        return isAdmitted
    }

    func finish(for user: String) {
        let next: Start? = queues.withLock { queues in
            guard var queue = queues[user] else { return nil }
            defer { queues[user] = queue.running > 0 ? queue : nil }
            guard queue.waiting.isEmpty else { return queue.waiting.removeFirst() }
            queue.running -= 1
            return nil
        }
        next?()
    }
}
