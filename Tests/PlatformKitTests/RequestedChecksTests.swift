import Daemon
import Logging
import Synchronization
import Testing

@testable import Monitoring

@Suite(.timeLimit(.minutes(1))) struct RequestedChecksTests {
    private struct Broken: Error {}

    private let problem = Finding.problem("dead", "It is dead.", fix: "Revive it.")

    private func monitor(_ checks: HealthCheck...) throws -> HealthMonitor {
        let monitor = try HealthMonitor(
            hasCloud: false, isHypervisor: false, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            workers: { [] }, show: { _ in }, write: { _ in })
        try monitor.add(checks)
        return monitor
    }

    private func names(_ monitor: HealthMonitor, _ freshness: Freshness) -> [String] {
        monitor.report(freshness, of: [.cluster], on: "one").findings.map(\.check)
    }

    @Test func aCleanResultIsReusedAndAProblemIsCheckedAgain() throws {
        let found = Mutex<[Finding]>([])
        let monitor = try monitor(
            HealthCheck("site", scope: .cluster, every: .seconds(300)) { $0.findings = found.withLock { $0 } })
        defer { monitor.close() }
        #expect(names(monitor, .current) == [])
        found.withLock { $0 = [problem] }
        #expect(names(monitor, .current) == [])
        #expect(names(monitor, .fresh) == ["dead"])
        #expect(names(monitor, .cached) == ["dead"])
        found.withLock { $0 = [] }
        #expect(names(monitor, .current) == [])
    }

    @Test func aCheckThatCannotLookIsNamedAndKeepsItsProblems() throws {
        let error = Mutex<(any Error)?>(nil)
        let monitor = try monitor(
            HealthCheck("site", scope: .cluster, every: .seconds(300)) { [problem] in
                if let error = error.withLock({ $0 }) { throw error }
                $0.findings = [problem]
            })
        defer { monitor.close() }
        #expect(names(monitor, .fresh) == ["dead"])
        error.withLock { $0 = Broken() }
        #expect(names(monitor, .fresh) == ["check-failed", "dead"])
        error.withLock { $0 = HealthCheck.Skipped(because: "a disk is gone") }
        #expect(names(monitor, .fresh) == ["dead", "check-skipped"])
    }

    @Test func aScrapeDoesNotWaitForACheckThatHangs() throws {
        let release = Semaphore()
        let runs = Atomic(0)
        let monitor = try monitor(
            HealthCheck("disk", scope: .cluster, every: .seconds(300)) { _ in
                runs.add(1, ordering: .relaxed)
                release.wait()
            })
        defer {
            monitor.close()
            release.post()
        }
        for _ in 0..<100 { #expect(names(monitor, .cached) == ["check-pending"]) }
        let (count, results) = (runs.load(ordering: .relaxed), monitor.requested.results(of: [.cluster], .cached))
        #expect(count <= 1 && results.own[.cluster]?.isComplete == false)
    }

    @Test func aWorkerThatHangsInItsPassIsNamed() {
        let now = Atomic<UInt64>(0)
        let worker = WorkerControl(name: "expirer", unit: .objects, clock: .init { now.load(ordering: .relaxed) })
        worker.beginPass(total: nil)
        now.store(3601_000_000_000, ordering: .relaxed)
        #expect(HealthCheck.finding(for: worker)?.check == "worker-stalled")
        _ = worker.step(1)
        #expect(HealthCheck.finding(for: worker) == nil)
    }

    @Test func aWorkerFailsWhenItsPassesDoOneAfterAnother() {
        let worker = WorkerControl(name: "lifecycle", unit: .objects)
        func pass(_ work: () -> Void) -> String? {
            worker.beginPass(total: nil)
            work()
            worker.endPass()
            return worker.failure(lasting: .zero)
        }
        #expect(pass { for _ in 0..<2 { worker.note(error: "full") } } == nil)
        #expect(pass { worker.note(error: "still full") } == "still full")
        #expect(worker.failure(lasting: .seconds(3600)) == nil)
        #expect(pass { worker.note(error: "denied", cause: nil) } == nil)
        #expect(pass { worker.note(outageOf: "hook", reason: "refused") } == nil)
        #expect(worker.outages == ["hook": "refused"])
        #expect(pass {} == nil && worker.outages.isEmpty)
    }
}
