import DeviceLog
import NIOCore
import Ring

extension ObjectServer {
    /// Has a device write something; what became of it is told on the event loop. A write that meets a reservation waits for its end.
    ///
    /// - Parameter isPatient: no client waits for it.
    func submit(
        _ write: Write, to log: DeviceLog, on eventLoop: any EventLoop, isPatient: Bool = false,
        reserveAccess: ReserveAccess = .none, whenCompleted: @escaping (WriteOutcome) -> Void
    ) {
        log.submit(
            write, isPatient: isPatient, reserveAccess: reserveAccess,
            completion: WriteCallback(log, sinks.sink(for: eventLoop), eventLoop, whenCompleted))
    }
}

/// Unchecked: heard of on the event loop of its sink.
private final class WriteCallback: WriteCompletion, @unchecked Sendable {
    let sink: any CompletionSink
    private let log: DeviceLog
    private let eventLoop: any EventLoop
    private let whenCompleted: (WriteOutcome) -> Void
    private var reservationWait = ReservationWait()

    init(
        _ log: DeviceLog, _ sink: EventLoopSink, _ eventLoop: any EventLoop,
        _ whenCompleted: @escaping (WriteOutcome) -> Void
    ) {
        self.log = log
        self.sink = sink
        self.eventLoop = eventLoop
        self.whenCompleted = whenCompleted
    }

    func completed(_ outcome: WriteOutcome) {
        if case .excluded(let excluded) = outcome,
            reservationWait.tryLater(on: eventLoop, { [self] in log.submit(excluded.write, completion: self) })
        {
            return
        }
        whenCompleted(outcome)
    }
}
