import Alerts
import Daemon
import Faults
import Monitoring
import RemoteCalls
import Testing

@testable import ClusterCommands
@testable import Diagnostics

struct HealthServiceTests {
    private func isProblem(_ error: any Error, formats: FormatLevel = .current) -> Bool {
        HealthService.finding(forSilenceOf: "Node a", error, formats: formats).isProblem
    }

    @Test func aNodeThatDoesNotReturnItsChecksIsAProblem() {
        let timeout = CallClient.NoResponse(description: "a does not respond")
        #expect(isProblem(timeout))
        #expect(isProblem(Fault(503, "Too many callers wait for the health checks.")))
        #expect(!isProblem(timeout, formats: .release1))
    }

    @Test func aNodeThatHangsInItsStartIsOneToo() throws {
        let call = HealthService.nodeCall
        let starting = try #require(throws: (any Error).self) {
            try call.read(CallTable().response(to: call.message(.current)))
        }
        #expect(isProblem(starting))
    }

    @Test func aNodeThatStopsIsNone() throws {
        let (call, table) = (HealthService.nodeCall, CallTable())
        table.serve(call) { _ in throw HealthService.stopping }
        let stopping = try #require(throws: (any Error).self) {
            try call.read(table.response(to: call.message(.current)))
        }
        #expect(!isProblem(stopping))
    }

    @Test func aWorkerThatHangsRaisesAnAlert() {
        #expect(Finding.note("worker-stalled", "It hangs.", fix: "Restart it.").raisesAlert)
        #expect(!Finding.note("no-backup-schedule", "A new server has none.", fix: "Add one.").raisesAlert)
    }
}
