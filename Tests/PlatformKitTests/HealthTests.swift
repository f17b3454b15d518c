import JSON
import Testing

@testable import Monitoring
@testable import PlatformKit

struct HealthTests {
    private let start = ContinuousClock.now
    private let failure = Finding.problem("libvirt-unavailable", "libvirt does not work", fix: "Restart it.")

    private func board(_ check: HealthCheck) -> HealthBoard {
        var board = HealthBoard()
        board.cloud = .started
        board.hypervisor = .started
        board.add(check)
        return board
    }

    @Test func aProblemIsReportedOnceItHasOutlastedItsGrace() throws {
        let check = HealthCheck("libvirt", impact: .hypervisor, grace: .seconds(5), failure: failure) { _ in
            throw Fault(503, "It is\ngone")
        }
        var board = board(check)
        board.end("libvirt", with: check.run(), now: start)
        #expect(board.report(now: start + .seconds(6)).findings.isEmpty)
        board.end("libvirt", with: check.run(), now: start + .seconds(6))
        let report = board.report(now: start + .seconds(6))
        #expect(report.hypervisor?.reason == "libvirt does not work: It is gone.")
        #expect(report.hypervisor?.state == .failed && report.cloud?.state == .ready)
        #expect(try report.json.read(as: HealthReport.self) == report)
        board.end("libvirt", with: HealthCheck.Outcome(), now: start + .seconds(7))
        #expect(board.report(now: start + .seconds(7)).hypervisor?.ready == true)
    }

    @Test func aCheckThatHangsFails() {
        var board = board(HealthCheck("libvirt", impact: .apis, failure: failure) { _ in })
        board.begin("libvirt", now: start)
        #expect(board.report(now: start + .seconds(30)).cloud?.ready == true)
        #expect(board.report(now: start + .seconds(31)).cloud?.check == "libvirt-unavailable")
        #expect(board.problemCounts(now: start + .seconds(31)) == ["libvirt": 1])
    }

    @Test func aHypervisorWaitsForWhatTheServicesWaitFor() {
        var board = HealthBoard()
        board.cloud = .failed(HealthCheck.databaseFailure)
        board.hypervisor = .starting
        let report = board.report(now: start)
        #expect(report.findings == [HealthCheck.databaseFailure])
        #expect(report.hypervisor?.state == .starting && report.hypervisor?.check == "database-unavailable")
    }

    private func findings(_ watch: OperationWatch, step: String, after seconds: Int) -> [Finding] {
        let position = OperationWatch.Position(id: "job", step: step, isUndoing: false)
        return watch.findings(for: [position], of: "compute", now: start + .seconds(seconds)) { _ in "server web" }
    }

    @Test func anOperationAtOneStepIsSlowAndThenStuck() {
        let watch = OperationWatch()
        #expect(findings(watch, step: "copy", after: 0).isEmpty)
        watch.note(.waiting("its volume"), of: "job", now: start)
        #expect(
            findings(watch, step: "copy", after: 960).map(\.message) == [
                "The compute operation job on server web has been at its step copy for 16 min: it waits for its volume."
            ])
        #expect(findings(watch, step: "copy", after: 960).map(\.check) == ["operation-slow"])
        #expect(findings(watch, step: "copy", after: 22_000).map(\.check) == ["operation-stuck"])
        #expect(findings(watch, step: "boot", after: 22_001).isEmpty)
    }

    @Test func anOperationWhoseStepKeepsFailingIsStuck() {
        let watch = OperationWatch()
        watch.note(.failing("no space"), of: "job", now: start)
        watch.note(.failing("no space"), of: "job", now: start + .seconds(50))
        #expect(findings(watch, step: "copy", after: 50).isEmpty)
        #expect(findings(watch, step: "copy", after: 61).map(\.check) == ["operation-stuck"])
        watch.note(nil, of: "job")
        #expect(findings(watch, step: "copy", after: 62).isEmpty)
    }
}
