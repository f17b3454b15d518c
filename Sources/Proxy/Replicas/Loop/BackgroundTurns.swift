import NIOCore

/// Lets many chains of background steps share an event loop with its connections. Bound to that loop.
///
/// The loop serves connections only while no task is due. `ReplicaLoop.afterOthers` gives that gap for one chain, but
/// several fill each other's gaps. So after each slice of time, all steps are held until the loop has been quiet.
final class BackgroundTurns {
    private let eventLoop: any EventLoop
    private var sliceEnd = NIODeadline.distantPast
    private var held: [() -> Void] = []

    private static let slice = TimeAmount.milliseconds(10)
    private static let gap = TimeAmount.milliseconds(1)
    /// Clients may keep the loop busy, and the work must go on all the same.
    private static let maxHold = TimeAmount.milliseconds(20)

    init(_ eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Runs a step later, and never from within this call.
    func take(_ step: @escaping () -> Void) {
        guard eventLoop.now >= sliceEnd else { return eventLoop.assumeIsolated().execute(step) }
        held.append(step)
        if held.count == 1 { awaitQuiet(until: eventLoop.now + Self.maxHold) }
    }

    private func awaitQuiet(until limit: NIODeadline) {
        let due = eventLoop.now + Self.gap
        eventLoop.assumeIsolated().scheduleTask(deadline: due) { [self] in
            let now = eventLoop.now
            // Steps that have been held meanwhile say nothing about clients: the remote's responses bring them.
            let wasQuiet = now < due + Self.gap
            guard wasQuiet || now >= limit else { return awaitQuiet(until: limit) }
            let steps = held
            held = []
            sliceEnd = now + Self.slice
            for step in steps { step() }
        }
    }
}
