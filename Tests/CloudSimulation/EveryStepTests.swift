import JSON
import PlatformKit
import ServiceAPI
import TestRun
import TestWorld
import Testing

@testable import BlockStorage
@testable import Compute
@testable import SQL

/// Fails, crashes and repeats every step of every operation, including those that it starts in other services.
struct EveryStepTests {
    @Test(arguments: SimulatedCloud.chosen(Scenario.all))
    func anOperationSurvivesAFaultAtEachStep(_ scenario: Scenario) throws {
        let tenant = try Tenant(seed: TestRun.seed)
        let cloud = tenant.cloud
        defer { cloud.close() }
        try StepFaults.everywhere(in: scenario.kind) { faults in
            let request = try scenario.prepare(tenant)
            cloud.inject = faults.inject
            try request()
            try cloud.finishOperations()
            cloud.inject = { _, _ in }
            let inconsistencies = try cloud.inconsistencies()
            #expect(inconsistencies == [], faults.comment)
            // Few rules hold for a server in `ERROR`. All of them must once it has been repaired.
            for server in try cloud.servers() where server.vmState == .error && server.host != nil {
                try cloud.act(on: server.id.text, "reboot", ["type": "HARD"])
                let remaining = try cloud.inconsistencies()
                #expect(remaining == [], faults.comment)
            }
            let leaks = try cloud.leaks(keeping: tenant.image)
            try #require(leaks == [], faults.comment)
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

    @Test func aDeletionWaitsForAllEarlierOperationsWhenOneBetweenFails() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let volume = try tenant.newVolume()
        let server = try tenant.newServer(attaching: volume)
        cloud.inject = { point, _ in
            if point.kind == MigrateServer.kind { throw SQLFailure(kind: .unreachable, message: "injected") }
            if point.kind == "extendVolume", !point.isUndoing { throw Fault(500, "Injected.") }
        }
        try cloud.act(on: server, "migrate")
        try cloud.act(onVolume: volume, "os-extend", ["new_size": 2])
        cloud.time.run(upTo: .seconds(2))
        try cloud.send("compute", "DELETE", "v2.1/servers/\(server)")
        cloud.time.run(upTo: .seconds(2))
        #expect(try cloud.servers().count == 1)
        cloud.inject = { _, _ in }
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
        try cloud.act(on: server.id.text, "os-migrateLive", Scenario.liveMigration)
        try cloud.finishOperations()
        #expect(failures == 2)
        #expect(try cloud.server(server.id.text).host != server.host)
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func aRevertGivesTheClaimBackAfterAFailure() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let request = try #require(Scenario.all.first { $0.kind == RevertResize.kind }).prepare(tenant)
        var hasFailed = false
        cloud.inject = { point, _ in
            guard point.step == "restore claim", !hasFailed else { return }
            hasFailed = true
            throw Fault(500, "Injected.")
        }
        try request()
        try cloud.finishOperations()
        #expect(hasFailed)
        #expect(try cloud.servers().map(\.vmState) == [.active])
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func everyOperationHasAScenario() {
        let kinds = ServerOperations.all.map { $0.kind } + VolumeOperations.all.map { $0.kind }
        #expect(Set(kinds) == Set(Scenario.all.map(\.kind) + Scenario.otherProtectionKinds))
    }
}
