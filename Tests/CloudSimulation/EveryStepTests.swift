import JSON
import PlatformKit
import TestRun
import Testing

@testable import BlockStorage
@testable import Compute
@testable import SQL

/// Fails, crashes and repeats every step of every operation, including those that it starts in other services.
struct EveryStepTests {
    private enum Interruption: CaseIterable {
        /// The process is killed, and a new one takes over.
        case crash
        /// The database is unreachable for a moment, so the same process repeats the step.
        case outage
        /// A crash, after which the operations are stored as release 0.9 would have left them.
        case upgrade
    }

    /// Runs a scenario once, and returns its steps in the order in which they were reached.
    ///
    /// Each step and undo is interrupted once after it has acted. The one at `failing` fails instead.
    @discardableResult
    private func trial(_ scenario: Scenario, _ tenant: Tenant, _ interruption: Interruption, failing: String? = nil)
        throws -> [String]
    {
        let cloud = tenant.cloud
        let request = try scenario.prepare(tenant)
        var seen: Set<String> = []
        var points: [String] = []
        var failures: [String] = []
        cloud.inject = { point, node in
            let name = "\(point.kind) \(point.hasActed ? "after" : "before") \(point.step ?? "fail")"
            guard seen.insert("\(point.operation) \(name) \(point.isUndoing)").inserted else { return }
            if point.isUndoing { failures.append(name) } else if !points.contains(name) { points.append(name) }
            if name == failing, !point.isUndoing { throw Fault(500, "Injected.") }
            guard point.hasActed else { return }
            guard interruption != .outage else { throw SQLFailure(kind: .unreachable, message: "injected") }
            if interruption == .upgrade { try node.storeOperationsAsReleased() }
            try node.kill()
            try node.start()
            throw Fault.ending
        }
        try request()
        try cloud.finishOperations()
        cloud.inject = { _, _ in }
        let context: Comment = "\(interruption), failing \(failing ?? "nothing")"
        #expect(failing.map(points.contains) ?? failures.isEmpty, context)
        let inconsistencies = try cloud.inconsistencies()
        #expect(inconsistencies == [], context)
        let leaks = try cloud.leaks(keeping: tenant.image)
        try #require(leaks == [], context)
        return points
    }

    @Test(arguments: Scenario.all)
    func anOperationSurvivesAFaultAtEachStep(_ scenario: Scenario) throws {
        let tenant = try Tenant(seed: TestRun.seed)
        defer { tenant.cloud.close() }
        let points = try trial(scenario, tenant, TestRun.isFull ? .crash : .upgrade)
        #expect(points.contains { $0.hasPrefix("\(scenario.kind) ") })
        if TestRun.isFull { try trial(scenario, tenant, .upgrade) }
        // A step that fails after it has acted leaves more to undo than one that fails before.
        for point in points where TestRun.isFull || point.contains(" after ") {
            for interruption in TestRun.isFull ? Interruption.allCases : [.outage] {
                try trial(scenario, tenant, interruption, failing: point)
            }
        }
        let objects = try tenant.cloud.leakedObjects(deleting: tenant.image)
        #expect(objects == [])
    }

    /// The request has cancelled the server's other operations, so a deletion that gave up would leave their remains.
    @Test func aDeletionGoesOnAfterAFailure() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        var failed: Set<String?> = []
        cloud.inject = { point, _ in
            if point.kind == DeleteServer.kind, failed.insert(point.step).inserted { throw Fault(500, "Injected.") }
        }
        try cloud.act(on: server, "rebuild", ["imageRef": .string(tenant.image)])
        try cloud.send("compute", "DELETE", "v2.1/servers/\(server)")
        try cloud.finishOperations()
        #expect(failed.contains("release") && !failed.contains(nil))
        #expect(try cloud.servers().isEmpty)
        #expect(try cloud.leaks(keeping: tenant.image) == [])
    }

    @Test func aGuestThatHasMigratedStaysWhenItsStepFailsAgain() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try cloud.server(tenant.newServer())
        var failures = 0
        cloud.inject = { point, _ in
            // First when the guest has moved, and then before the next attempt has looked where it is.
            guard point.step == "transfer", failures == (point.hasActed ? 0 : 1) else { return }
            failures += 1
            throw Fault(500, "Injected.")
        }
        try cloud.act(on: server.id, "os-migrateLive", Scenario.liveMigration)
        try cloud.finishOperations()
        #expect(failures == 2)
        #expect(try cloud.server(server.id).host != server.host)
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func everyOperationHasAScenario() {
        let kinds = ServerOperations.all.map { $0.kind } + VolumeOperations.all.map { $0.kind }
        #expect(Set(kinds) == Set(Scenario.all.map(\.kind)))
    }
}
