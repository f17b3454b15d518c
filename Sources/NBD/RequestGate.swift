package import NIOCore

/// Delays the reads and writes of a server's clients to keep them within limits, or holds them all back.
///
/// Flushes never wait here, so a write that has been acknowledged can always be made durable.
package final class RequestGate: @unchecked Sendable {
    // Unchecked: the state is used only on `eventLoop`.
    private let eventLoop: any EventLoop
    private var throttle = Throttle<(client: ObjectIdentifier, start: () -> Void)>()
    private var timer: Scheduled<Void>?
    private var isStarting = false

    /// - Parameter eventLoop: that of the server.
    package init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Replaces the limits. Any thread may call it.
    package func limit(to limits: [DeviceLimit]) {
        eventLoop.execute { [self] in
            throttle.limits = limits
            startDue()
        }
    }

    /// Holds requests back, or lets them go on. Any thread may call it.
    package func setSuspended(_ isSuspended: Bool) {
        eventLoop.execute { [self] in
            throttle.isSuspended = isSuspended
            startDue()
        }
    }

    var isOpen: Bool { throttle.isOpen }

    func add(isWrite: Bool, bytes: Int, from client: ObjectIdentifier, _ start: @escaping () -> Void) {
        throttle.add((client, start), isWrite: isWrite, bytes: bytes)
        startDue()
    }

    /// Drops the requests of a connection that has closed, so the limits on connections bound the queue.
    func forget(_ client: ObjectIdentifier) { throttle.removeAll { $0.client == client } }

    /// A request may complete at once and make room for the next, so this is a loop and not a recursion.
    private func startDue() {
        guard !isStarting else { return }
        isStarting = true
        defer { isStarting = false }
        timer.take()?.cancel()
        while true {
            switch throttle.next(at: Double(eventLoop.now.uptimeNanoseconds) / 1e9) {
            case .start(let request): request.start()
            case .idle: return
            case .wait(let seconds):
                timer = eventLoop.scheduleTask(in: .milliseconds(Int64(seconds * 1000) + 1)) { [self] in startDue() }
                return
            }
        }
    }
}
