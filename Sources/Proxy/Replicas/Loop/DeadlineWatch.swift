package import NIOCore

/// A `DeadlineQueue` with its timer, which runs only while somebody waits: an event loop without work is left alone.
///
/// Bound to its event loop.
package final class DeadlineWatch {
    private let eventLoop: any EventLoop
    private let interval: TimeAmount
    private let queue = DeadlineQueue()
    private var isWatching = false

    /// - Parameter interval: entries are told up to so much later than their time.
    package init(on eventLoop: any EventLoop, interval: TimeAmount) {
        self.eventLoop = eventLoop
        self.interval = interval
    }

    /// See `DeadlineQueue.add`.
    package func add(_ entry: DeadlineQueue.Entry, deadline: NIODeadline) {
        queue.add(entry, deadline: deadline)
        watch()
    }

    package func remove(_ entry: DeadlineQueue.Entry) { queue.remove(entry) }

    private func watch() {
        guard !isWatching, !queue.isEmpty else { return }
        isWatching = true
        eventLoop.assumeIsolated().scheduleTask(in: interval) { [self] in
            isWatching = false
            queue.sweep(now: eventLoop.now)
            watch()
        }
    }
}
