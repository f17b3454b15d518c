import Daemon
package import Logging
import Synchronization

/// Starts the parts of a hypervisor in order, and keeps trying one that fails. The rest of the node does not depend on it.
///
/// Parts that have started stay: a host whose libvirt is broken still forwards packets and runs OVN's databases.
package final class HypervisorStart: Sendable {
    package typealias Cleanup = @Sendable () -> Void
    /// Starts one part, and appends how to end each thing that it has started. Those are called, last first, if it
    /// throws or when the node stops.
    package typealias Step = @Sendable (inout [Cleanup]) throws -> Void

    private struct State {
        /// Those that have yet to succeed.
        var steps: [Step] = []
        var cleanups: [Cleanup] = []
        var lastFailure: String?
        var isClosed = false
    }

    /// The rest of the node starts after this time, even if the first attempt hangs.
    private static let maxWaitNanoseconds: UInt64 = 60_000_000_000
    private static let maxPauseSeconds: UInt64 = 10

    private let monitor: HealthMonitor
    private let logger: Logger
    private let state = Mutex(State())
    private let closed = Wakeup()

    package init(monitor: HealthMonitor, logger: Logger) {
        self.monitor = monitor
        self.logger = logger
    }

    /// The finding for a hypervisor that cannot start.
    package static func failure(_ error: any Error) -> Finding {
        Finding.problem(
            "hypervisor-failed", "The hypervisor cannot start, so this node takes no servers",
            fix: "Remove the cause; the node tries again every \(maxPauseSeconds) seconds. If you change its options "
                + "or its user, restart it. To run no servers here, set RINGFORT_HYPERVISOR=false."
        ).because(Finding.reason(error))
    }

    package func add(_ step: @escaping Step) { state.withLock { $0.steps.append(step) } }

    /// Returns after the first attempt. Further ones follow in the background.
    ///
    /// - Parameters:
    ///   - isMistake: given when an operator has just typed new options. An error that it accepts is thrown.
    ///   - onFailure: is called after each attempt that has failed.
    package func run(isMistake: ((any Error) -> Bool)?, onFailure: @escaping @Sendable () -> Void) throws {
        if let isMistake {
            guard let error = attempt() else { return report(nil, onFailure) }
            if isMistake(error) { throw error }
            report(error, onFailure)
            return try ServiceThread(named: "hypervisor start") { [self] in retry(onFailure) }.detach()
        }
        let attempted = Wakeup()
        // Nobody waits for its end: a daemon that hangs would hold up the stop.
        try ServiceThread(named: "hypervisor start") { [self] in
            let error = attempt()
            report(error, onFailure)
            attempted.change()
            if error != nil { retry(onFailure) }
        }.detach()
        attempted.wait(after: 0, nanoseconds: Self.maxWaitNanoseconds)
    }

    /// Ends the parts that have started. One that is starting ends when it gets there.
    package func close() {
        let cleanups = state.withLock { state in
            let cleanups = state.cleanups
            state = State(isClosed: true)
            return cleanups
        }
        closed.change()
        for cleanup in cleanups.reversed() { cleanup() }
    }

    private func retry(_ onFailure: @Sendable () -> Void) {
        var seconds: UInt64 = 1
        while !state.withLock({ $0.isClosed }) {
            closed.wait(after: 0, nanoseconds: seconds * 1_000_000_000)
            seconds = min(seconds * 2, Self.maxPauseSeconds)
            let error = attempt()
            report(error, onFailure)
            if error == nil { return }
        }
    }

    /// Runs the steps that are left, up to the first error.
    private func attempt() -> (any Error)? {
        while let step = state.withLock({ $0.steps.first }) {
            var cleanups: [Cleanup] = []
            defer { for cleanup in cleanups.reversed() { cleanup() } }
            do { try step(&cleanups) } catch { return error }
            state.withLock { state in
                guard !state.isClosed else { return }
                state.steps.removeFirst()
                state.cleanups += cleanups
                cleanups = []
            }
        }
        return nil
    }

    private func report(_ error: (any Error)?, _ onFailure: @Sendable () -> Void) {
        let reason = error.map(Finding.reason)
        let (isClosed, last) = state.withLock { state in
            defer { state.lastFailure = reason }
            return (state.isClosed, state.lastFailure)
        }
        guard !isClosed else { return }
        guard let error else { return monitor.setHypervisor(.started) }
        onFailure()
        monitor.setHypervisor(.failed(Self.failure(error)))
        // The monitor has logged the first reason.
        if let reason, last != nil, last != reason {
            logger.error("The hypervisor still cannot start", metadata: ["reason": "\(reason)"])
        }
    }
}
