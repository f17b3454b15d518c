import Access
import CloudBackups
import Daemon
import Logging
import PlatformKit
import SQL
import Synchronization

/// Opens the services of OpenStack beside a store: at once, or as soon as their database can be reached. The store does not wait for that.
package final class CloudStart: Sendable {
    /// The services' database is being prepared.
    struct NotYet: Error {
        let reason: String
        /// Whether the node starts without the services even if the database has just been named.
        var waits = false
        /// What `doctor` reports with the reason, and the pause before the next attempt.
        var finding = HealthCheck.databaseFailure
        var seconds: UInt64 = 1
    }

    /// What one opening has started.
    package struct Opened: Sendable {
        /// One of the two is set.
        var cloud: CloudAssembly?
        var agentOnly: (any HostAgents)?
        var rewind: DatabaseRewind?
        var backups: BackupSchedule?
        let parts: Parts

        func close() { withExtendedLifetime(self) { parts.stop() } }
    }

    private struct State {
        var opened: Opened?
        var isClosed = false
        var mustWait = false
        /// Of the last attempt.
        var delay: NotYet?
    }

    private let open: @Sendable (_ isLate: Bool) throws -> Opened
    private let standIn: CloudStandIn
    private let usesControlPlane: @Sendable () -> Bool
    private let directory: ClusterDirectory
    private let health: HealthMonitor
    private let logger: Logger
    private let state = Mutex(State())
    /// Rings when it is to end.
    private let bell = Wakeup()

    /// Nanoseconds between two attempts.
    private static let pause: UInt64 = 1_000_000_000

    /// - Parameters:
    ///   - waits: whether a database that can't be reached is waited for. Otherwise that is an error: somebody has just named it.
    ///   - standIn: responds meanwhile, if the cluster runs the database itself.
    ///   - open: leaves nothing behind when it throws. `isLate`: the node already serves without the services.
    init(
        waits: Bool, directory: ClusterDirectory, health: HealthMonitor, logger: Logger, standIn: CloudStandIn,
        usesControlPlane: @escaping @Sendable () -> Bool,
        open: @escaping @Sendable (_ isLate: Bool) throws -> Opened
    ) throws {
        self.directory = directory
        self.health = health
        self.open = open
        self.standIn = standIn
        self.usesControlPlane = usesControlPlane
        self.logger = logger
        guard let problem = try attempt(isLate: false) else { return }
        guard waits || state.withLock({ $0.mustWait }) else { throw CommandError(problem) }
        health.setCloud(.failed(finding.because(problem)))
        logger.log(
            level: usesControlPlane() ? .notice : .error,
            "The OpenStack services will start when their database is reachable; the object store works without them",
            metadata: ["reason": "\(problem)"])
        // Nobody waits for its end: a server that hangs would hold up the stop.
        _ = try ServiceThread(named: "cloud start") { [self] in tryAgain(after: problem) }
    }

    private var finding: Finding { state.withLock { $0.delay?.finding } ?? HealthCheck.databaseFailure }

    /// Why the database can't be reached; `nil` when all is open.
    private func attempt(isLate: Bool) throws -> String? {
        defer { if state.withLock({ $0.opened == nil && !$0.isClosed }), usesControlPlane() { standIn.open() } }
        state.withLock { $0.delay = nil }
        do {
            let opened = try open(isLate)
            let isClosed = state.withLock { state in
                if !state.isClosed { state.opened = opened }
                return state.isClosed
            }
            if isClosed { opened.close() } else { health.setCloud(.started) }
            return nil
        } catch  where directory.isFull {
            state.withLock { $0.mustWait = true }
            return "the disk of \(directory.path) is full or read-only (\(Finding.reason(error)))"
        } catch let failure as SQLFailure where failure.kind == .unreachable {
            return failure.message
        } catch let delay as NotYet {
            state.withLock { ($0.mustWait, $0.delay) = (delay.waits, delay) }
            return delay.reason
        } catch  where usesControlPlane() && (isLate || !(error is CommandError)) {
            // A failover can interrupt any step of the opening.
            return Finding.reason(error)
        }
    }

    private func tryAgain(after first: String?) {
        var last = first
        while true {
            let seen = bell.changes
            guard !state.withLock({ $0.isClosed }) else { return }
            let seconds = state.withLock { $0.delay?.seconds } ?? 1
            if last != nil { bell.wait(after: seen, nanoseconds: seconds * Self.pause) }
            do {
                guard let problem = try attempt(isLate: true) else {
                    return logger.notice("The OpenStack services have started; their database is reachable")
                }
                if problem != last {
                    health.setCloud(.failed(finding.because(problem)))
                    logger.error(
                        "The OpenStack services are still waiting for their database",
                        metadata: ["reason": "\(problem)"])
                }
                last = problem
            } catch {
                let failure = Finding.problem(
                    "cloud-failed", "The OpenStack services failed to start",
                    fix: "Remove the cause, then run `systemctl restart ringfort`.")
                health.setCloud(.failed(failure.because(Finding.reason(error))))
                return logger.critical(
                    "Failed to start the OpenStack services; fix the error and restart the node",
                    metadata: ["reason": "\(error)"])
            }
        }
    }

    /// `nil` while the services wait for their database.
    var opened: Opened? { state.withLock { $0.opened } }

    /// Closes the services, and opens them again after `body`, whether or not it succeeds. Does nothing unless they are open.
    func whileClosed(_ body: () throws -> Void) throws {
        guard let opened = state.withLock({ $0.opened.take() }) else { return }
        health.setCloud(.starting)
        opened.close()
        standIn.open()
        let result = Result(catching: body)
        _ = try ServiceThread(named: "cloud start") { [self] in tryAgain(after: nil) }
        try result.get()
    }

    /// Lets running requests end.
    func close() {
        let opened = state.withLock { state in
            state.isClosed = true
            return state.opened.take()
        }
        bell.change()
        if opened?.rewind?.hasHappened == false { opened?.backups?.noteStop() }
        opened?.close()
    }
}
