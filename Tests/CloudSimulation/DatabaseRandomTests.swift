import JSON
import PlatformKit
import TestRun
import TestWorld
import Testing

@testable import Databases

/// Mixes requests to the database service with failing steps and calls, and with lost processes, hosts and leases.
struct DatabaseRandomTests {
    private static let requests = TestRun.isFull ? 25 : 12

    @Test(arguments: SimulatedCloud.seeds(quick: 1, full: 20))
    func theInstancesRecover(seed: UInt64) throws {
        let owner = try DatabaseOwner(seed: seed, archives: true)
        defer { owner.databases.close() }
        let (cloud, time) = (owner.cloud, owner.cloud.time)
        _ = try owner.newPair()
        owner.databases.engines.delay = { .milliseconds([50, 100, 500, 6000][time.random(below: 4)]) }
        cloud.isUnlucky = { time.random(below: 100) == 0 }
        cloud.inject = cloud.randomFaults(oneIn: 200)
        owner.databases.inject = cloud.randomFaults(oneIn: 200)
        for _ in 0..<Self.requests {
            // Many requests are refused, because their instance is busy or in another state.
            do { try request(owner) } catch is Fault {}
            time.run(upTo: .milliseconds([0, 10, 200, 2000, 2000, 8000][time.random(below: 6)]))
            if time.random(below: cloud.nodes.allSatisfy(\.isUp) ? 20 : 3) == 0 { try cloud.toggleHost() }
        }
        cloud.isUnlucky = { false }
        cloud.inject = { _, _ in }
        owner.databases.inject = { _, _ in }
        if !cloud.nodes.allSatisfy(\.isUp) { try cloud.toggleHost() }
        let damage = try owner.inconsistencies(areRunning: false)
        #expect(damage == [])
        let leaks = try owner.leaks()
        try #require(leaks == [])
        let objects = try cloud.leakedObjects(deleting: owner.tenant.image)
        #expect(objects == [])
    }

    private func request(_ owner: DatabaseOwner) throws {
        let cloud = owner.cloud
        let instances = try owner.databases.instances()
        guard !instances.isEmpty else {
            try owner.create()
            return
        }
        let instance = try cloud.pick(instances)
        let id = instance.id.text
        switch cloud.time.random(below: instances.count < 4 ? 17 : 14) {
        case 0: try owner.delete(id)
        case 1: try owner.backUp(id)
        case 2: try owner.databases.send("DELETE", "backups/\(cloud.pick(owner.databases.backups()).id)")
        case 3: try owner.change(id, ["replica_of": ""])
        case 4: try owner.act(on: id, "resize", ["flavorRef": instance.flavor.id.text == "1" ? "2" : "1"])
        case 5: try owner.act(on: id, "resize", ["volume": ["size": .integer(instance.size + 1)]])
        case 6: try owner.act(on: id, "rebuild", ["image_id": .string(owner.tenant.image)])
        case 7, 8: try owner.act(on: id, "promote_to_replica_source")
        case 9...11: try owner.act(on: id, cloud.pick(["restart", "reboot", "reset_status", "stop"]))
        case 12: try owner.act(on: id, "restore", ["time": "latest"])
        case 13: try owner.act(on: id, "restore", ["backup": cloud.pick(owner.databases.backups()).id.stored])
        case 14: try owner.restoreFromTrash(cloud.pick(cloud.trash()))
        case 15: try owner.create(["replica_of": .string(id)])
        default: try owner.create(["restorePoint": ["backupRef": cloud.pick(owner.databases.backups()).id.stored]])
        }
    }
}
