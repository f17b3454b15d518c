import Daemon
import Logging
import Monitoring
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct RequestedRunTests {
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private func run(_ worker: WorkerControl) async throws -> PassOutcome {
        let pass = try worker.requestPass()
        while try worker.outcome(ofPass: pass) == .pending { try await Task.sleep(for: .milliseconds(1)) }
        return try worker.outcome(ofPass: pass)
    }

    @Test func aPeriodicTaskRunsOnRequestAndReportsItsFailure() async throws {
        struct Broken: Error {}
        let isBroken = Mutex(false)
        let task = try PeriodicTask("task", everySeconds: 3600, logger: logger) { _ in
            if isBroken.withLock({ $0 }) { throw Broken() }
        }
        defer { task.stop() }
        #expect(try await run(task.control) == .succeeded)
        isBroken.withLock { $0 = true }
        #expect(try await run(task.control) == .failed(reason: "Broken()"))
    }

    @Test func aRefreshEndsWhenNewResultsHaveBeenWritten() async throws {
        let workers = Mutex<[WorkerControl]>([])
        let written = Mutex<[String]>([])
        let message = Mutex("")
        let monitor = try HealthMonitor(
            hasCloud: true, isHypervisor: false, logger: logger, workers: { [] },
            show: { shown in workers.withLock { $0 += shown } },
            write: { report in written.withLock { $0 = report.findings.filter { $0.check == "own" }.map(\.message) } })
        defer { monitor.close() }
        try monitor.add([
            HealthCheck("own", every: .seconds(3600)) { $0.findings = [.note("own", message.withLock { $0 }, fix: "")] }
        ])
        let refresh = try #require(workers.withLock { $0.first })
        for text in ["First.", "Second."] {
            message.withLock { $0 = text }
            #expect(try await run(refresh) == .succeeded)
            #expect(written.withLock { $0 } == [text])
        }
    }
}
