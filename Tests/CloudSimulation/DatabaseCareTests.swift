import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import Testing
import VirtualDisk

@testable import Databases

/// Addresses, certificates, archives and conditions of database instances.
final class DatabaseCareTests {
    private let owner: DatabaseOwner
    private var cloud: SimulatedCloud { owner.cloud }

    init() throws { owner = try DatabaseOwner(seed: 1, archives: true) }
    deinit { owner.databases.close() }

    private func address(_ id: String) throws -> String? { try owner.show(id)["ip"]?.array?.first?.string }

    private func problem(_ id: String) throws -> String? {
        let (instance, now) = (try owner.instance(id), Int(cloud.time.now / 1000))
        return try owner.databases.read { try Archiver.problem(of: instance, at: now, in: $0) }
    }

    private func archives(_ id: String) throws -> [Archive] {
        try owner.databases.read { try Archive.all(of: DatabaseInstanceID(id), in: $0) }
    }

    @Test func theAddressFollowsThePrimaryAndSurvivesTheTrashAndABackup() throws {
        let (first, second) = try owner.newPair()
        let stable = try #require(try address(first))
        try owner.change(first, ["access": ["allowed_cidrs": ["10.1.0.0/16"]]])
        try owner.act(on: second, "promote_to_replica_source")
        try cloud.finishOperations()
        #expect(try address(second) == stable && address(first) != stable)
        #expect(try owner.instance(second).access.allowedCIDRs == ["10.1.0.0/16"])
        try owner.breakEngine(of: second)
        try owner.act(on: second, "eject_replica_source")
        try cloud.finishOperations()
        #expect(try address(first) == stable && owner.instance(first).access.allowedCIDRs == ["10.1.0.0/16"])
        #expect(try owner.inconsistencies(areRunning: true) == [])

        let backup = try owner.backUp(first)
        try cloud.finishOperations()
        let restore: JSONValue = ["restorePoint": ["backupRef": .string(backup)]]
        let copy = try owner.newInstance(restore)
        #expect(try address(copy) != stable && owner.instance(copy).fault == nil)
        try owner.restoreFromTrash(owner.trashed(first))
        try cloud.finishOperations()
        #expect(try address(first) == stable && owner.instance(first).status == "ACTIVE")
        let item = try owner.trashed(first)
        #expect(try address(owner.newInstance(restore)) == stable)
        #expect(try owner.restoreFromTrash(item).items("notes").count == 1)
        try cloud.finishOperations()
        #expect(try address(first) != stable && owner.instance(first).fault?.contains(stable) == true)
        #expect(try owner.leaks() == [])
    }

    @Test func aReplicaSetOfRelease1GetsItsAddressWithNewImages() throws {
        cloud.isUpgradeFinished = false
        let (primary, replica) = try owner.newPair()
        try owner.backUp(primary)
        cloud.time.run(upTo: .seconds(15))
        #expect(try owner.instance(primary).nic.extras == nil && archives(primary).isEmpty)
        #expect(try owner.databases.backups().map { $0.access?.stored.members?.count } == [2])
        cloud.isUpgradeFinished = true
        for id in [primary, replica] {
            #expect(try owner.instance(primary).endpoint == nil)
            try owner.act(on: id, "rebuild", ["image_id": .string(owner.tenant.image)])
            try cloud.finishOperations()
        }
        #expect(try cloud.time.run(upTo: .seconds(30)) { try owner.instance(primary).endpoint?.isRouted == true })
        #expect(try owner.inconsistencies(areRunning: true) == [])
    }

    @Test func aCertificateIsDueAfterHalfOfItsLifeOrIfItIsFromTheFuture() throws {
        let instance = try owner.instance(owner.newInstance())
        let provision = try #require(try owner.databases.read { try Provision(for: instance, in: $0) })
        let label = instance.health.provision
        let issued = try #require(Provision.time(of: label))
        let days = [-2, 0, 198, 199].map { provision.isDue(after: label, at: issued + $0 * Archive.day) }
        #expect(days == [true, false, false, true])
        owner.databases.engines.volumes[instance.volumeID.text]?.provision = "0 old"
        #expect(try owner.inconsistencies(areRunning: true) == [])
    }

    @Test func aLostVolumeCostsLessThanAMinuteAndAStalledArchiveIsReported() throws {
        let id = try owner.newArchivedInstance()
        #expect(try owner.databases.send("GET", "backups").items("backups").isEmpty)
        for _ in 0..<12 {
            cloud.time.run(upTo: .seconds(5))
            #expect(try Int(cloud.time.now / 1000) - (archives(id).last?.completeUntil ?? 0) < 60_000)
        }
        owner.databases.logs.isFull = true
        #expect(try cloud.time.run(upTo: .seconds(150)) { try problem(id) != nil })
        owner.databases.logs.isFull = false
        #expect(try cloud.time.run(upTo: .seconds(15)) { try problem(id) == nil })

        let (stable, files) = (try address(id), try archives(id).last?.files ?? 0)
        try owner.breakEngine(of: id)
        #expect(throws: Fault.self) { try owner.act(on: id, "restore", ["time": "2001-01-01T00:00:00Z"]) }
        try owner.act(on: id, "restore", ["time": "latest"])
        try cloud.finishOperations()
        let instance = try owner.instance(id)
        #expect(try instance.status == "ACTIVE" && instance.fault == nil && address(id) == stable)
        #expect(owner.databases.engines.volumes[instance.volumeID.text]?.archive.replayed.last ?? 0 >= files)
        #expect(try cloud.trash().map { $0.field("name") } == ["database-before-restore"])
        #expect(try owner.leaks() == [])
    }

    @Test func aMissingFileFailsTheRestoreAndLeavesTheInstanceWhole() throws {
        let id = try owner.newArchivedInstance()
        cloud.time.run(upTo: .seconds(40))
        let volume = try owner.instance(id).volumeID
        try owner.databases.logs.delete(Array(owner.databases.logs.names.suffix(1)))
        try owner.act(on: id, "restore", ["time": "latest"])
        try cloud.finishOperations()
        #expect(try owner.instance(id).fault?.contains("missing") == true && owner.instance(id).volumeID == volume)
        #expect(try owner.inconsistencies(areRunning: true) == [] && cloud.trash().isEmpty)
    }

    @Test func oldBasesAndTheirFilesExpireAndTheTrashKeepsAnArchive() throws {
        let id = try owner.newArchivedInstance()
        func age(_ days: Int) throws {
            var archive = try #require(try archives(id).last)
            archive.bases = archive.bases.map { base in
                Archive.Base(
                    backupID: base.backupID, firstFile: base.firstFile, bytes: base.bytes,
                    begunAt: base.begunAt - days * Archive.day, time: base.time.map { $0 - days * Archive.day })
            }
            try owner.databases.services[cloud.node.name]?.context.write { [archive] in try archive.update(in: $0) }
            cloud.time.run(upTo: .seconds(70))
        }
        try age(5)
        #expect(try archives(id).map(\.bases.count) == [2])
        // The second base now covers the whole week.
        try age(8)
        let archive = try #require(try archives(id).last)
        #expect(try archive.bases.count == 2 && owner.databases.backups().count == 2)
        #expect(archive.firstKept > 0 && owner.databases.logs.names.first == archive.objectName(archive.firstKept))

        _ = try owner.trashed(id)
        cloud.time.run(upTo: .seconds(45))
        #expect(try archives(id).map(\.bases.count) == [2])
        #expect(try owner.leaks() == [])
    }

    @Test(arguments: [-30, 30])
    func aWrongClockExpiresNoBaseAndStopsNoArchiving(daysAhead: Int) throws {
        let id = try owner.newArchivedInstance()
        let first = try #require(try archives(id).last?.bases.first)
        let context = try #require(owner.databases.services[cloud.node.name]).context
        let retention = ArchiveRetention(context: context)
        // The jump makes a second base due, without which the first would stay in any case.
        for error in [daysAhead, 0] {
            cloud.clockError = Int64(error * Archive.day) * 1000
            // Until the guest is next asked, the archive has the offset of the other clock.
            try retention.run { true }
            cloud.time.run(upTo: .seconds(70))
            try retention.run { true }
            #expect(try Int(cloud.time.now / 1000) - (archives(id).last?.completeUntil ?? 0) < 60_000)
        }
        let archive = try #require(try archives(id).last)
        #expect(archive.bases.count > 1 && archive.bases.first?.backupID == first.backupID && archive.firstKept == 0)
        #expect(try owner.databases.read { try archive.window(in: $0) }?.lowerBound == first.time)
    }

    @Test func anArchiveCountsForItsProjectUntilItIsInTheTrash() throws {
        let id = try owner.newArchivedInstance()
        let service = try #require(owner.databases.services[cloud.node.name])
        cloud.time.run(upTo: .seconds(70))
        let before = try service.archiveBytes()[SimulatedCloud.project, default: 0]
        cloud.time.run(upTo: .seconds(70))
        #expect(try before > 0 && service.archiveBytes()[SimulatedCloud.project, default: 0] > before)
        _ = try owner.trashed(id)
        #expect(try service.archiveBytes().isEmpty && archives(id).count == 1)
    }

    @Test func aFormerPrimaryKeepsItsArchiveInTheTrashAndComesBackWritable() throws {
        let former = try owner.newArchivedInstance()
        try owner.act(on: owner.newInstance(["replica_of": .string(former)]), "promote_to_replica_source")
        try cloud.finishOperations()
        try owner.restoreFromTrash(owner.trashed(former))
        try cloud.finishOperations()
        #expect(try owner.instance(former).status == "ACTIVE" && owner.instance(former).replicaOf == nil)
        #expect(try archives(former).first?.bases.count == 1 && owner.inconsistencies(areRunning: true) == [])
    }

    @Test func anInstanceComesBackClosedOnAnotherNetworkOnceItsOwnIsDeleted() throws {
        let id = try owner.newInstance()
        let item = try owner.trashed(id)
        try cloud.send("networking", "DELETE", "v2.0/networks/\(owner.tenant.network)")
        #expect(throws: Fault.self) { try owner.restoreFromTrash(item) }
        let network = try cloud.create("networking", "v2.0/networks", "network", ["name": "other"])
        let subnet: JSONValue = ["network_id": .string(network), "cidr": "10.9.0.0/24", "ip_version": 4]
        _ = try cloud.create("networking", "v2.0/subnets", "subnet", subnet)
        #expect(try owner.restoreFromTrash(item).items("notes").count == 1)
        try cloud.finishOperations()
        #expect(try address(id)?.hasPrefix("10.9.") == true && owner.instance(id).status == "ACTIVE")
        #expect(try owner.instance(id).access.allowedCIDRs == DatabaseAccess.closed.allowedCIDRs)
    }

    @Test func aConditionShowsAtOnceAndOutlastsProbes() throws {
        let id = try owner.newInstance()
        let server = try #require(try owner.instance(id).serverID)
        for (condition, status) in [(GuestCondition.outOfSpace, "BLOCKED"), (.panicked, "ERROR"), (.crashed, "REBOOT")]
        {
            owner.databases.conditions = [server: condition]
            for seconds in [2, 11] {
                cloud.time.run(upTo: .seconds(seconds))
                let shown = try owner.show(id)
                #expect(shown.field("status") == status && shown["fault"]?.field("message") == condition.message)
            }
        }
        owner.databases.conditions = [:]
        #expect(try cloud.time.run(upTo: .seconds(3)) { try owner.instance(id).health.state == .healthy })
    }

    @Test func aSilentGuestIsAnErrorOnlyOnceItIsNotBooting() {
        var health = Health(state: .healthy)
        let states = [true, true, true, false, false].map { isBooting in
            health.observe(nil, isBooting: isBooting, at: 0)
            return health.state.statuses.instance
        }
        #expect(states == ["REBOOT", "REBOOT", "REBOOT", "REBOOT", "ERROR"])
    }
}
