import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import Testing

@testable import BlockStorage
@testable import Compute

/// Brings a deleted server with two disks back, with a fault at each step.
struct RestoreTests {
    enum Source: CaseIterable { case trash, backup }

    /// A server that has run, and what it must have again.
    private struct Machine {
        let tenant: Tenant
        let id, volume: String
        let backup: String?
        let port: JSONValue
        var cloud: SimulatedCloud { tenant.cloud }

        init(_ source: Source, _ tenant: Tenant) throws {
            self.tenant = tenant
            volume = try tenant.newVolume()
            id = try tenant.newServer(attaching: volume)
            try tenant.cloud.write(1, to: id)
            backup = try source == .backup ? tenant.cloud.new(.backup, of: id) : nil
            if source == .trash { _ = try tenant.cloud.new(.snapshot, of: id) }
            try tenant.cloud.write(2, to: id)
            port = try Self.port(in: tenant.cloud)
        }

        private static func port(in cloud: SimulatedCloud) throws -> JSONValue {
            let ports = try cloud.send("networking", "GET", "v2.0/ports").items("ports")
            return .array(ports.flatMap { port in ["id", "mac_address", "fixed_ips"].compactMap { port[$0] } })
        }

        func delete() throws {
            try cloud.send("compute", "DELETE", "v2.1/servers/\(id)")
            try cloud.finishOperations()
        }

        func restore() throws {
            if let backup {
                try cloud.create("compute", "v2.1/os-server-backups/\(backup)/servers", "server", [:])
            } else {
                try cloud.restore(fromTrash: #require(try cloud.trash().first))
            }
        }

        func expectWhole(_ comment: Comment) throws {
            let inconsistencies = try cloud.inconsistencies()
            #expect(inconsistencies == [], comment)
            #expect(try cloud.servers().map { "\($0.id) \($0.vmState)" } == ["\(id) active"], comment)
            #expect(try Self.port(in: cloud) == port, comment)
            #expect(try cloud.server(id).disks.last?.volumeID.text == volume, comment)
            #expect(try cloud.firstBytes(of: id) == [backup == nil ? 2 : 1, 2], comment)
            guard backup == nil else { return }
            #expect(try cloud.restorePoints().map(\.serverID.text) == [id], comment)
            #expect(try cloud.trash().isEmpty, comment)
        }

        func expectNoLeaks() throws {
            #expect(try cloud.leaks(keeping: tenant.image) == [])
            #expect(try cloud.leakedObjects(deleting: tenant.image) == [])
        }
    }

    @Test(arguments: Source.allCases)
    func aRestoreThatFailsLeavesItsSourceWhole(_ source: Source) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let machine = try Machine(source, tenant)
        try StepFaults.everywhere(in: CreateServer.kind) { faults in
            try machine.delete()
            cloud.inject = faults.inject
            try machine.restore()
            try cloud.finishOperations()
            cloud.inject = { _, _ in }
            if try cloud.server(machine.id).vmState == .error {
                let inconsistencies = try cloud.inconsistencies()
                #expect(inconsistencies == [], faults.comment)
                try machine.restore()
            }
            try machine.expectWhole(faults.comment)
        }
        try machine.expectNoLeaks()
    }

    @Test func aDeletionOrAnotherRequestDuringARestoreLosesNothing() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let machine = try Machine(.trash, tenant)
        try machine.delete()
        for step in ["create ports", "take out of trash", "boot", "adopt disks", "forget trash item"] {
            var hasPassed = false
            cloud.inject = { point, _ in
                guard point.kind == CreateServer.kind else { return }
                if hasPassed, !point.hasActed { throw SQLFailure(kind: .unreachable, message: "injected") }
                if point.step == step, point.hasActed { hasPassed = true }
            }
            try machine.restore()
            if step == "create ports" { #expect(throws: Fault.self) { try machine.restore() } }
            cloud.time.run(upTo: .seconds(2))
            #expect(try hasPassed && cloud.server(machine.id).vmState == .building)
            cloud.inject = { _, _ in }
            try machine.delete()
            #expect(try cloud.trash().count == 1, "\(step)")
        }

        // An address that is taken after the request fails the restore, whose response has promised it.
        try machine.restore()
        let other = try cloud.create("networking", "v2.0/ports", "port", ["network_id": .string(tenant.network)])
        try cloud.finishOperations()
        #expect(try cloud.server(machine.id).fault?.contains("is no longer free") == true)
        try cloud.send("networking", "DELETE", "v2.0/ports/\(other)")
        try machine.restore()
        try machine.expectWhole("")
        try machine.expectNoLeaks()
    }

    @Test func aRestoreIsOneThatRelease1CanResumeUntilTheUpgradeIsFinished() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        cloud.isUpgradeFinished = false
        let machine = try Machine(.backup, tenant)
        try machine.delete()
        try machine.restore()
        // That release does not know these members.
        try #require(cloud.node.run).compute.context.database.write { rows in
            for row in try rows.rows("SELECT id, input FROM workflow") {
                let input = (try row.value("input") as JSONValue).with([JSONMember("restoration", .null)])
                try rows.run("UPDATE workflow SET input = ? WHERE id = ?", [.text(input.text), row["id"]])
            }
        }
        let node = cloud.node
        try node.kill()
        try node.start()
        try cloud.finishOperations()
        #expect(try cloud.inconsistencies() == [])
        #expect(try cloud.servers().map(\.vmState) == [.active])
    }

    @Test func aStoppedServerComesBackStoppedAndIsNotBilledMeanwhile() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let machine = try Machine(.trash, tenant)
        try cloud.act(on: machine.id, "os-stop")
        try cloud.finishOperations()
        try machine.delete()
        cloud.time.run(upTo: .seconds(60))
        try machine.restore()
        #expect(try cloud.inconsistencies() == [])
        #expect(try cloud.server(machine.id).vmState == .stopped)
        let lives = try cloud.readCompute { try Server.all(where: "1 = 1 ORDER BY launched_at", in: $0) }
        let end = try #require(lives.first?.deletedAt)
        #expect(lives.count == 2 && (lives.last?.launchedAt ?? 0) - end >= 60 * Moment.second)
        try cloud.act(on: machine.id, "os-start")
        try machine.expectWhole("")
    }
}
