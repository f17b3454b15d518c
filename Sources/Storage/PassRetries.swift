internal import NIOCore
internal import Synchronization

/// Repeats the replicators' passes soon after a ring change, until they leave nothing to do.
///
/// The first pass usually finds other nodes that still have the old rings, or are still opening their devices. The
/// next regular pass is a whole interval away, and every further move of partitions waits for it.
/// Unchecked: `round` is used only on `eventLoop`.
final class PassRetries: @unchecked Sendable {
    private static let firstDelay = TimeAmount.seconds(1)
    /// Regular passes that are at most this far apart need no help.
    private static let shortInterval = TimeAmount.seconds(5)

    private let eventLoop: any EventLoop
    private let interval: TimeAmount
    private let isSettled: @Sendable () -> Bool
    /// Each is repeated by itself, so that a paused one holds up no other.
    private let passes: [@Sendable () -> EventLoopFuture<Void>]
    /// Counts the calls of `begin`. Each of them ends the retries before it.
    private var round = 0
    private let isStopped = Atomic(false)

    /// - Parameter interval: between regular passes. The delay doubles with each retry, and they end when it is as long.
    init(
        on eventLoop: any EventLoop, interval: TimeAmount, isSettled: @escaping @Sendable () -> Bool,
        passes: [@Sendable () -> EventLoopFuture<Void>]
    ) {
        self.eventLoop = eventLoop
        self.interval = interval
        self.isSettled = isSettled
        self.passes = passes
    }

    /// Starts again with the shortest delay. From any thread.
    func begin() {
        guard interval > Self.shortInterval else { return }
        eventLoop.execute { [self] in
            round += 1
            for pass in passes { retry(pass, in: Self.firstDelay, round: round) }
        }
    }

    /// From any thread.
    func stop() { isStopped.store(true, ordering: .relaxed) }

    private func retry(_ pass: @escaping @Sendable () -> EventLoopFuture<Void>, in delay: TimeAmount, round: Int) {
        guard delay < interval else { return }
        eventLoop.scheduleTask(in: delay) { [weak self] in
            guard let self, round == self.round, !isStopped.load(ordering: .relaxed), !isSettled() else { return }
            pass().hop(to: eventLoop).whenComplete { _ in self.retry(pass, in: delay * 2, round: round) }
        }
    }
}
