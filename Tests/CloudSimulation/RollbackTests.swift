import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import Testing
import VirtualDisk

@testable import BlockStorage
@testable import Compute

/// Rolls a server with two disks back, with a fault at each step.
struct RollbackTests {
    enum Source: CaseIterable { case snapshotBeforeRebuild, backup, time }

    @Test(arguments: Source.allCases)
    func allDisksAreOldOrAllAreNew(_ source: Source) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        try cloud.send("volume", "PUT", "v3/os-quota-sets/project", ["quota_set": ["snapshots": -1, "backups": -1]])
        let server = try tenant.newServer(attaching: tenant.newVolume())
        try cloud.setWindow(of: server, seconds: 86_400)
        try cloud.write(1, to: server)
        let request = try prepare(source, server, tenant)
        try StepFaults.everywhere(in: RollBackServer.kind) { faults in
            try cloud.write(2, to: server)
            let known = try cloud.restorePoints().map(\.id)
            cloud.inject = { point, node in
                if cloud.nodes.contains(where: { $0.host.domains[server]?.isAlive == true }) {
                    #expect(Set(try cloud.firstBytes(of: server)).count == 1, faults.comment)
                }
                try faults.inject(point, node)
            }
            try cloud.rollBack(server, request)
            try cloud.finishOperations()
            cloud.inject = { _, _ in }
            #expect(try cloud.inconsistencies() == [], faults.comment)
            #expect(try cloud.server(server).vmState == .active, faults.comment)
            let action = try cloud.readCompute { try ServerAction.all(where: "1 = 1 ORDER BY created_at", in: $0).last }
            guard try action?.problem == nil || cloud.firstBytes(of: server) != [2, 2] else { return }
            #expect(try cloud.firstBytes(of: server) == [1, 1], faults.comment)
            let present = try #require(try cloud.restorePoints().first { !known.contains($0.id) })
            try cloud.rollBack(server, ["snapshot_id": present.id.stored])
            try cloud.finishOperations()
            #expect(try cloud.firstBytes(of: server) == [2, 2], faults.comment)
        }
        #expect(try cloud.leaks(keeping: tenant.image) == [])
        #expect(try cloud.leakedObjects(deleting: tenant.image) == [])
    }

    @Test func aRootVolumeKeepsItsContentsUnlessTheRebuildSucceeds() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer(fromVolume: true)
        let (root, fresh) = (try cloud.server(server).rootDisk?.volumeID, try cloud.firstBytes(of: server))
        try StepFaults.everywhere(in: RebuildServer.kind) { faults in
            try cloud.write(200, to: server)
            cloud.inject = faults.inject
            try cloud.act(on: server, "rebuild", ["imageRef": tenant.image.stored], minor: 93)
            try cloud.finishOperations()
            cloud.inject = { _, _ in }
            let isRebuilt = try cloud.server(server).vmState == .active
            try cloud.act(on: server, "reboot", ["type": "HARD"])
            try cloud.finishOperations()
            #expect(try cloud.firstBytes(of: server) == (isRebuilt ? fresh : [200]), faults.comment)
            #expect(try cloud.server(server).rootDisk?.volumeID == root, faults.comment)
        }
        #expect(try cloud.leaks(keeping: tenant.image) == [])
        #expect(try cloud.leakedObjects(deleting: tenant.image) == [])
    }

    @Test func aRootVolumeGetsItsContentsBackAlthoughThatFailsAtFirst() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer(fromVolume: true)
        try cloud.write(200, to: server)
        var refusals = 0
        cloud.inject = { point, _ in
            guard !point.hasActed else { return }
            if point.step == "restart", !point.isUndoing { throw Fault(500, "The guest does not start.") }
            guard point.step == "exchange root disk", point.isUndoing, refusals < 2 else { return }
            refusals += 1
            throw Fault(500, "The exchange failed.")
        }
        try cloud.act(on: server, "rebuild", ["imageRef": tenant.image.stored], minor: 93)
        try cloud.finishOperations()
        try cloud.act(on: server, "reboot", ["type": "HARD"])
        try cloud.finishOperations()
        #expect(refusals == 2)
        #expect(try cloud.firstBytes(of: server) == [200])
    }

    private func prepare(_ source: Source, _ server: String, _ tenant: Tenant) throws -> JSONValue {
        let cloud = tenant.cloud
        switch source {
        case .snapshotBeforeRebuild:
            let id = try cloud.new(.snapshot, of: server)
            try cloud.act(on: server, "rebuild", ["imageRef": tenant.image.stored])
            try cloud.finishOperations()
            return ["snapshot_id": id.stored]
        case .backup: return ["backup_id": try cloud.new(.backup, of: server).stored]
        case .time:
            cloud.time.run(upTo: .seconds(2))
            defer { cloud.time.run(upTo: .seconds(1)) }
            return ["time": cloud.moment]
        }
    }

    @Test(arguments: ["switch disks", "restore disks"])
    func crashesInARowDoNotStopARollbackHalfway(step: String) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer(attaching: tenant.newVolume())
        try cloud.write(1, to: server)
        let request = try prepare(.snapshotBeforeRebuild, server, tenant)
        try cloud.write(2, to: server)
        cloud.inject = { point, node in
            guard point.step == step, point.hasActed, !point.isUndoing else { return }
            try node.kill()
            try node.start()
            throw Fault.ending
        }
        try cloud.rollBack(server, request)
        #expect(try cloud.inconsistencies() == [])
        #expect(try cloud.firstBytes(of: server) == [1, 1])
    }

    @Test func aRollbackDoesNotRegainSpaceThatAnotherServerHasTaken() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        func newLargeServer() throws -> String {
            let server = try tenant.newServer()
            try cloud.send("compute", "PUT", "v2.1/servers/\(server)/os-root-disk", ["root_disk": ["size": 900]])
            try cloud.finishOperations()
            return server
        }
        let server = try newLargeServer()
        let request = try prepare(.backup, server, tenant)
        try cloud.act(on: server, "rebuild", ["imageRef": tenant.image.stored])
        try cloud.finishOperations()
        let other = try newLargeServer()
        let refusal = #expect(throws: Fault.self) { try cloud.rollBack(server, request) }
        #expect(refusal?.status == 403)
        try cloud.send("compute", "DELETE", "v2.1/servers/\(other)")
        try cloud.finishOperations()
        try cloud.rollBack(server, request)
        #expect(try cloud.inconsistencies() == [] && cloud.server(server).rootDisk?.size == 900)
    }

    @Test(arguments: ["fetchServerBackup", "discard source"])
    func aHostThatIsLostEndsARollback(at step: String) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        cloud.inject = { point, _ in
            guard point.step == step else { return }
            try cloud.force(cloud.server(server).host, down: true)
            if point.kind == FetchServerBackup.kind, point.hasActed { throw Wait(for: "a slow target") }
        }
        try cloud.rollBack(server, prepare(.backup, server, tenant))
        cloud.time.run(upTo: .seconds(20))
        #expect(try cloud.server(server).lastJobID == nil)
        let saysDisksHaveChanged = try cloud.server(server).fault?.hasPrefix("The disks have been rolled back") == true
        #expect(saysDisksHaveChanged == (step == "discard source"))
    }

    @Test func aDamagedIndexStopsNeitherLaterBackupsNorDeletions() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        let backups = try (0..<2).map { _ in try cloud.new(.backup, of: server) }
        try cloud.backups.delete(cloud.backups.names.filter { $0.contains("/chunks/") || $0.contains("/spares/") })
        try cloud.send("compute", "DELETE", "v2.1/os-server-backups/\(backups[0])")
        try cloud.finishOperations()
        try cloud.send("compute", "POST", "v2.1/os-server-backups/\(cloud.new(.backup, of: server))/verify")
        try cloud.finishOperations()
        #expect(try cloud.restorePoints().map(\.status) == [.available, .available])
    }

    @Test(arguments: [false, true])
    func theOldestHistoryGoesWhenTheStoreFills(isFull: Bool) throws {
        let tenant = try Tenant(seed: 1, nodes: ["a"])
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        try cloud.setWindow(of: server, seconds: 3600)
        var moments: [JSONValue] = []
        for byte in UInt8(1)...8 {
            try cloud.write(byte, count: 1 << 20, to: server)
            cloud.time.run(upTo: .seconds(5))
            moments.append(cloud.moment)
            cloud.time.run(upTo: .seconds(1))
        }
        let before = cloud.disks.storedBytes
        cloud.freeShare = 0.09
        cloud.disks.isFull = isFull
        cloud.time.run(upTo: .seconds(30))
        #expect(cloud.disks.storedBytes < before)
        cloud.freeShare = 1
        cloud.disks.isFull = false
        #expect(throws: Fault.self) { try cloud.rollBack(server, ["time": moments[0]]) }
        cloud.time.run(upTo: .seconds(7))
        try cloud.rollBack(server, ["time": isFull ? cloud.moment : moments[6]])
        #expect(try cloud.inconsistencies() == [])
        #expect(try cloud.firstBytes(of: server) == [isFull ? 8 : 7])
    }

    @Test func theProjectWithTheLargestHistoryLosesFirst() throws {
        let tenant = try Tenant(seed: 1, nodes: ["a"])
        let cloud = tenant.cloud
        defer { cloud.close() }
        let (quiet, busy) = (try tenant.newServer(), try tenant.newServer())
        try cloud.setWindow(of: busy, seconds: 3600)
        try cloud.node.run?.volumes.context.write {
            try $0.rows.run("UPDATE server_window SET project_id = 'other'")
        }
        try cloud.setWindow(of: quiet, seconds: 3600)
        try cloud.write(1, to: quiet)
        let request = try prepare(.time, quiet, tenant)
        for byte in UInt8(2)...9 {
            try cloud.write(byte, to: quiet)
            try cloud.write(byte, count: 1 << 20, to: busy)
        }
        let before = cloud.disks.storedBytes
        cloud.freeShare = 0.09
        cloud.time.run(upTo: .seconds(300))
        #expect(cloud.disks.storedBytes < before - (4 << 20))
        try cloud.rollBack(quiet, request)
        #expect(try cloud.inconsistencies() == [] && cloud.firstBytes(of: quiet) == [1])
    }

    @Test func aRollbackToASnapshotCanBeRewound() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer(attaching: tenant.newVolume())
        try cloud.setWindow(of: server, seconds: 3600)
        try cloud.write(1, to: server)
        let snapshot: JSONValue = ["snapshot_id": try cloud.new(.snapshot, of: server).stored]
        try cloud.write(2, to: server)
        let moment = try prepare(.time, server, tenant)
        for (request, byte) in [(snapshot, UInt8(1)), (moment, 2)] {
            try cloud.rollBack(server, request)
            try cloud.finishOperations()
            cloud.time.run(upTo: .seconds(90))
            #expect(try cloud.firstBytes(of: server) == [byte, byte])
        }
    }

    @Test(arguments: [false, true])
    func aRewindLeavesAVolumeThatWasAttachedLater(byEarlierRelease: Bool) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let type: JSONValue = ["name": "gold", "extra_specs": ["ringfort:rewind_window": "6h"]]
        try cloud.send("volume", "POST", "v3/types", ["volume_type": type])
        let server = try tenant.newServer()
        let volume = try cloud.new("volume", ["size": 1, "volume_type": "gold"])
        try cloud.setWindow(of: server, seconds: 3600)
        cloud.time.run(upTo: .seconds(90))
        try cloud.write(1, to: server)
        let before = try prepare(.time, server, tenant)
        try cloud.create(
            "compute", "v2.1/servers/\(server)/os-volume_attachments", "volumeAttachment", ["volumeId": .string(volume)]
        )
        try cloud.finishOperations()
        try cloud.write(2, to: server)
        let after = try prepare(.time, server, tenant)
        try cloud.write(3, to: server)
        func rewind(_ request: JSONValue) throws -> [UInt8] {
            try cloud.rollBack(server, request)
            try cloud.finishOperations()
            return try cloud.firstBytes(of: server)
        }
        if byEarlierRelease {
            try cloud.node.run?.compute.context.database.write { rows in
                try rows.run("UPDATE server SET disks = json_remove(disks, '$[1].added_at')")
            }
            let refusal = #expect(throws: Fault.self) { try rewind(before) }
            #expect(refusal?.status == 409)
        } else {
            #expect(try rewind(before) == [1, 3])
        }
        #expect(try rewind(after) == [2, 2])
    }

    @Test func aYoungHistoryMakesRoomAtOnce() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        try cloud.setWindow(of: server, seconds: 86_400)
        for byte in UInt8(1)...8 { try cloud.write(byte, count: 1 << 20, to: server) }
        let before = cloud.disks.storedBytes
        cloud.freeShare = 0.09
        cloud.time.run(upTo: .seconds(30))
        #expect(cloud.disks.storedBytes < before)
        #expect(try cloud.firstBytes(of: server) == [8])
    }

    @Test func aRollbackOnAFullStoreLeavesTheGuestRunning() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try tenant.newServer()
        let snapshot = try cloud.new(.snapshot, of: server)
        try cloud.write(1, to: server)
        var steps: Set<String?> = []
        cloud.inject = { point, _ in steps.insert(point.step) }
        cloud.disks.isFull = true
        try cloud.send(
            "compute", "POST", "v2.1/servers/\(server)/os-rollback", ["rollback": ["snapshot_id": snapshot.stored]])
        cloud.time.run(upTo: .seconds(20))
        cloud.disks.isFull = false
        try cloud.finishOperations()
        #expect(steps.contains("try present") && !steps.contains("shut down"))
        #expect(try cloud.firstBytes(of: server) == [1])
        #expect(try cloud.inconsistencies() == [])
    }
}
