import Hypervisor
import JSON
import PlatformKit
import ServiceAPI
import TestWorld
import Testing

@testable import Compute
@testable import HostAgent

/// The order in which a host starts its guests after a reboot.
struct StartOrderTests {
    private func server(_ id: String, of project: String, _ metadata: [String: String] = [:]) -> GuestSummary {
        var server = GuestSummary(id: id)
        server.startOrder = StartOrder(project: project, metadata: metadata)
        return server
    }

    @Test func serversStartByRankAfterEachDelay() throws {
        let tenant = try Tenant(seed: 1, nodes: ["a"])
        let cloud = tenant.cloud
        defer { cloud.close() }
        let last = try tenant.launch(with: ["metadata": ["ringfort:start_order": "60"]])
        let usual = try tenant.launch()
        let first = try tenant.launch(with: ["metadata": ["ringfort:start_order": "1", "ringfort:start_delay": "20"]])
        try cloud.finishOperations()
        try cloud.node.suffer(.powerOff)
        try cloud.node.recover()
        func running() -> [Bool] { [first, usual, last].map { cloud.node.host.domains[$0]?.state == .running } }
        cloud.node.host.load.conditions = [usual: .crashed]
        cloud.time.run(upTo: .seconds(19))
        #expect(try cloud.server(usual).condition == .queued)
        #expect(running() == [true, false, false])
        cloud.time.run(upTo: .seconds(8))
        #expect(running() == [true, true, true])
        #expect(cloud.node.host.boots[usual] ?? .max < cloud.node.host.boots[last] ?? 0)
    }

    @Test func aDatabaseHoldsUpOnlyItsOwnersServersAndNotForEver() {
        let down = [server("web", of: "p"), server("db", of: DatabaseProject.of("p")), server("other", of: "q")]
        var queue = StartQueue()
        // The database never starts.
        let waiting = [0, 30, 31].map { queue.waiting(among: down, at: Int64($0) * Moment.second) { _ in false } }
        #expect(waiting == [["web"], ["web"], []])
    }

    @Test func aStartThatHangsHoldsOthersUpForALimitedTime() {
        let down = [server("web", of: "p"), server("db", of: DatabaseProject.of("p"))]
        var queue = StartQueue()
        let released = (0..<200).first {
            queue.waiting(among: down, at: Int64($0) * Moment.second) { _ in true }.isEmpty
        }
        #expect(released == 90)
    }

    @Test(arguments: [("order", "0"), ("order", "first"), ("delay", "601"), ("delay", "-1")])
    func aBadValueIsRefused(key: String, value: String) {
        #expect(throws: Fault.self) { try StartOrder.check(["ringfort:start_\(key)": value]) }
    }
}
