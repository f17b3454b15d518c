import Glibc
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import Testing
import VirtualDisk

@testable import BlockStorage
@testable import Compute

/// What the trash keeps, gives back and removes. The restore of servers and databases has tests of its own.
final class TrashTests {
    private let tenant: Tenant
    private var cloud: SimulatedCloud { tenant.cloud }

    init() throws { tenant = try Tenant(seed: 1, nodes: ["a"]) }
    deinit { tenant.cloud.close() }

    /// Makes a volume and deletes it.
    @discardableResult
    private func trashVolume(_ name: String, size: Int = 1) throws -> String {
        let id = try cloud.new("volume", ["size": .integer(size), "name": .string(name)])
        try delete(volume: id)
        cloud.time.run(upTo: .milliseconds(10))
        return id
    }

    private func delete(volume id: String) throws {
        try cloud.send("volume", "DELETE", "v3/volumes/\(id)", query: [("cascade", "true")])
    }

    private func item(_ name: String) throws -> JSONValue {
        try #require(try cloud.trash().first { $0.field("name") == name })
    }

    private func states() throws -> [String] { try cloud.trash().map { "\($0.field("name")) \($0.field("status"))" } }

    private func setLimits(_ fields: JSONValue) throws {
        try cloud.send("volume", "PUT", "v3/trash_limits", ["trash_limits": fields])
    }

    private func setQuota(_ fields: JSONValue) throws {
        try cloud.send("volume", "PUT", "v3/os-quota-sets/\(SimulatedCloud.project)", ["quota_set": fields])
    }

    private func findings() throws -> [String] {
        TrashExpiry(context: try #require(cloud.node.run).volumes.context).healthCheck.run().findings.map(\.check)
    }

    private func status(of request: () throws -> Void) -> UInt16? {
        do { try request() } catch { return (error as? Fault)?.status }
        return nil
    }

    @Test func aVolumeComesBackWithItsSnapshotsAndNoDataIsTouched() throws {
        let id = try cloud.new("volume", ["size": 1, "name": "data", "imageRef": .string(tenant.image)])
        let snapshot = try cloud.new("snapshot", ["volume_id": .string(id)])
        let objects = cloud.disks.names
        try delete(volume: id)
        #expect(status { try cloud.send("volume", "GET", "v3/volumes/\(id)") } == 404)
        #expect(try cloud.readVolumes { try Usage.of(SimulatedCloud.project, in: $0) }.values.allSatisfy { $0 == 0 })
        let times = try ["deleted_at", "expires_at"].compactMap { Moment.seconds(try item("data").field($0)) }
        #expect(times.count == 2 && times[1] - times[0] == 3 * 86_400)
        #expect(try cloud.restore(fromTrash: item("data")).field("resource_id") == id)
        #expect(cloud.disks.names == objects)
        #expect(try cloud.hasData(VolumeID(id)) && cloud.trash().isEmpty)
        #expect(try cloud.send("volume", "GET", "v3/snapshots/\(snapshot)")["snapshot"]?.field("status") == "available")
    }

    @Test func aRestoreBeyondTheQuotaLeavesTheItemWhole() throws {
        let id = try trashVolume("data", size: 3)
        try setQuota(["gigabytes": 2])
        #expect(status { try cloud.restore(fromTrash: item("data")) } == 413)
        #expect(try states() == ["data restorable"] && cloud.trashProblems() == [])
        try setQuota(["gigabytes": 3])
        try cloud.restore(fromTrash: item("data"), ["name": "again"])
        #expect(try cloud.send("volume", "GET", "v3/volumes/\(id)")["volume"]?.field("name") == "again")
    }

    @Test func aVolumeWhoseIDAndTypeAreGoneGetsOthers() throws {
        let type = try cloud.create("volume", "v3/types", "volume_type", ["name": "gone"])
        let id = try cloud.new("volume", ["size": 1, "name": "data", "volume_type": .string(type)])
        try delete(volume: id)
        try cloud.send("volume", "DELETE", "v3/types/\(type)")
        let volumes = VolumeClient(try #require(cloud.node.services["volume"]), as: SimulatedCloud.user, requestID: "")
        try volumes.ensure(NewVolume(id: VolumeID(id), name: "namesake", size: 1, volumeType: nil))
        let restored = try cloud.restore(fromTrash: item("data"))
        #expect(restored.field("resource_id") != id && restored.items("notes").count == 2)
        #expect(try cloud.hasData(VolumeID(restored.field("resource_id"))))
    }

    @Test func anImageComesBackWithItsBytesAndProperties() throws {
        let path = "v2/images/\(try cloud.newImage(properties: [JSONMember("os_distro", "debian")]))"
        try cloud.send("image", "PUT", "\(path)/tags/blue")
        let before = try cloud.send("image", "GET", path)
        try cloud.send("image", "DELETE", path)
        #expect(status { try cloud.send("image", "GET", path) } == 404)
        cloud.time.run(upTo: .seconds(11))
        try cloud.restore(fromTrash: item("image"))
        let unchanged = [JSONMember("updated_at", .null)]
        #expect(try cloud.send("image", "GET", path).with(unchanged) == before.with(unchanged))
        let volume = try cloud.new("volume", ["size": 1, "imageRef": .string(before.field("id"))])
        #expect(try cloud.send("volume", "GET", "v3/volumes/\(volume)")["volume"]?.field("status") == "available")
    }

    @Test func itemsExpireWithTheirData() throws {
        try setLimits(["seconds": 30])
        try trashVolume("data")
        try cloud.send("image", "DELETE", "v2/images/\(tenant.image)")
        cloud.time.run(upTo: .seconds(25))
        #expect(try cloud.trash().count == 2 && !cloud.disks.names.isEmpty)
        cloud.time.run(upTo: .seconds(30))
        #expect(try cloud.trash().isEmpty && findings().isEmpty)
        #expect(try cloud.settle { cloud.disks.names + cloud.imageObjects } == [])
    }

    @Test func aWrongClockExpiresNothingEarlyAndKeepsNothingForever() throws {
        let year = Duration.seconds(365 * 86_400).microseconds
        let expiry = TrashExpiry(context: try #require(cloud.node.run).volumes.context)
        try setLimits(["seconds": 60])
        try trashVolume("before")
        for (name, error) in [("behind", -year), ("ahead", year)] {
            cloud.clockError = error
            try trashVolume(name)
            try expiry.run { true }
        }
        cloud.clockError = 0
        try expiry.run { true }
        #expect(try states().sorted() == ["ahead restorable", "before restorable", "behind restorable"])
        cloud.time.run(upTo: .seconds(75))
        try expiry.run { true }
        #expect(try cloud.trash().isEmpty)
    }

    @Test func aProjectOverItsLimitLosesOnlyItsOwnOldestItems() throws {
        let others = VolumeClient(
            try #require(cloud.node.services["volume"]), as: .service("other", in: "other"), requestID: "")
        let theirs = try others.create(
            NewVolume(id: VolumeID(cloud.node.run?.world.newID() ?? ""), name: "theirs", size: 2, volumeType: nil))
        try cloud.finishOperations()
        try others.delete(VolumeView.self, theirs.id)
        try setLimits(["gigabytes": 2])
        for name in ["first", "second", "third"] { try trashVolume(name) }
        cloud.time.run(upTo: .seconds(11))
        #expect(try states() == ["third restorable", "second restorable", "first evicted"])
        #expect(status { try cloud.restore(fromTrash: item("first")) } == 409)
        try trashVolume("large", size: 5)
        cloud.time.run(upTo: .seconds(11))
        #expect(try states().filter { $0.hasSuffix("restorable") } == ["large restorable"])
        #expect(try others.trashItems(of: "other", kind: .volume).map(\.status) == [.restorable])
        #expect(try findings() == ["trash-over-limit"])
    }

    @Test func theOldestGoWhenSpaceRunsShort() throws {
        for name in ["first", "second"] { try trashVolume(name) }
        cloud.freeShare = 0.07
        cloud.time.run(upTo: .seconds(11))
        #expect(try findings() == [], "they are too young")
        cloud.freeShare = 0.04
        cloud.time.run(upTo: .seconds(40))
        #expect(try states() == ["second restorable", "first evicted"])
        #expect(try findings() == ["trash-short-of-space"])
    }

    @Test func deletionsAreFinalUntilTheUpgradeIsFinished() throws {
        cloud.isUpgradeFinished = false
        try cloud.send("compute", "DELETE", "v2.1/servers/\(try tenant.newServer())")
        try trashVolume("data")
        try cloud.finishOperations()
        #expect(try cloud.trash().isEmpty)
        #expect(try cloud.send("volume", "GET", "v3/trash_limits")["trash_limits"]?["seconds"] == 0)
        #expect(try cloud.leakedObjects(deleting: tenant.image) == [])
    }

    @Test func aRestoreThatIsUndoneLeavesTheItemAsItWas() throws {
        let server = try tenant.newServer()
        _ = try cloud.new(.snapshot, of: server)
        try cloud.send("compute", "DELETE", "v2.1/servers/\(server)")
        try cloud.finishOperations()
        let volumes = VolumeClient(try #require(cloud.node.services["volume"]), as: SimulatedCloud.user, requestID: "")
        let before = try volumes.trashItem(TrashItemID(item("server").field("id")))
        let ids = try volumes.checkRestore(of: before.id)
        #expect(try cloud.restorePoints().isEmpty, "a check changes nothing")
        let withdrawal = TrashWithdrawal(restoreID: "restore", resourceID: server, volumes: ids)
        for _ in 0..<2 { try volumes.takeOutOfTrash(before.id, withdrawal) }
        #expect(try cloud.restorePoints().count == 1 && ids.count == 1 && cloud.hasData(ids[0].volumeID))
        #expect(status { try cloud.send("volume", "DELETE", "v3/trash/\(before.id)") } == 409)
        #expect(status { _ = try volumes.checkRestore(of: before.id) } == 409)
        try volumes.finishRestore(of: before.id, restoreID: "another")
        for _ in 0..<2 { try volumes.returnToTrash(before.id, restoreID: "restore") }
        #expect(try volumes.trashItem(before.id).stored == before.stored)
        #expect(try cloud.send("volume", "GET", "v3/trash/\(before.id)")["item"]?["details"] ?? .null == .null)
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func aServerReturnsWithTheSnapshotThatExceededItsQuotaAndNamesALostType() throws {
        let type = try cloud.create("volume", "v3/types", "volume_type", ["name": "gone"])
        let volume = try cloud.new("volume", ["size": 1, "volume_type": .string(type)])
        let mapping: JSONValue = [
            "source_type": "volume", "destination_type": "volume", "uuid": .string(volume),
            "delete_on_termination": true,
        ]
        let server = try tenant.launch(with: ["block_device_mapping_v2": [mapping]])
        try cloud.finishOperations()
        try setQuota(["snapshots": 1])
        try cloud.rollBack(server, ["snapshot_id": .string(try cloud.new(.snapshot, of: server))])
        try cloud.finishOperations()
        try cloud.send("compute", "DELETE", "v2.1/servers/\(server)")
        try cloud.finishOperations()
        try cloud.send("volume", "DELETE", "v3/types/\(type)")
        try setQuota(["snapshots": 0])
        #expect(status { try cloud.restore(fromTrash: item("server")) } == 413)
        try setQuota(["snapshots": 1])
        #expect(
            try cloud.restore(fromTrash: item("server"))["notes"]?.text.contains("type of volume \(volume)") == true)
        try cloud.finishOperations()
        #expect(try cloud.restorePoints().count == 2 && cloud.server(server).vmState == .active)
    }

    /// No disk may end up both in use and in an item, whose expiry would delete it.
    @Test(arguments: [true, false]) func aRestoreOfTheCloudsDatabaseKeepsTheTrashAsItIs(isPresentLive: Bool) throws {
        let tables = BlockStorageService.tables { [disks = cloud.disks] in [0: disks] }
        func copy(_ name: String) throws -> String {
            let member = DatabaseSet.Member(
                name: name, path: "\(cloud.directory)/volumes.db", migrations: tables.migrations)
            try DatabaseSet([member]).copy(to: cloud.directory)
            return member.file(in: cloud.directory)
        }
        let deletedLater = try cloud.new("volume", ["size": 1, "name": "deleted later"])
        for name in ["restored later", "kept"] { try trashVolume(name) }
        let backup = try copy("backup")
        try delete(volume: deletedLater)
        try cloud.restore(fromTrash: item("restored later"))
        let present = try copy("present")
        defer { for file in [backup, present] { for suffix in ["", "-wal", "-shm"] { unlink(file + suffix) } } }
        let merge = try TableMerge(backup: backup, present: present, migrations: tables.migrations)
        let restoration = Restoration(now: 7)
        restoration.isPresentLive = isPresentLive
        try tables.prepare(merge, restoration)
        try tables.merge(merge, restoration)
        #expect(!restoration.hasLostRows)
        #expect(try merge.texts("SELECT name FROM volume") == ["restored later"])
        #expect(try merge.texts("SELECT name FROM trash ORDER BY name") == ["deleted later", "kept"])
        // Without the present rows, either may have been restored since.
        #expect(try merge.texts("SELECT name FROM trash WHERE updated_at = 7").count == (isPresentLive ? 0 : 2))
    }
}
