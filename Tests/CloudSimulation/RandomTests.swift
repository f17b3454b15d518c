import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestRun
import TestWorld
import Testing

@testable import BlockStorage
@testable import Compute

/// Mixes users' requests with failing steps and calls, and with lost processes, hosts, leases and signals.
struct RandomTests {
    private static let requests = 60
    private static let seeds = SimulatedCloud.seeds(quick: 3, full: 100)

    @Test(arguments: seeds)
    func theCloudRecovers(seed: UInt64) throws {
        let tenant = try Tenant(seed: seed)
        let (cloud, time) = (tenant.cloud, tenant.cloud.time)
        defer { cloud.close() }
        cloud.isUnlucky = { time.random(below: 60) == 0 }
        cloud.inject = cloud.randomFaults(oneIn: 100)
        for _ in 0..<Self.requests {
            // Many requests are refused, because their server is busy or in another state.
            do { try request(tenant) } catch is Fault {}
            time.run(upTo: .milliseconds([0, 2, 10, 100, 100, 2000][time.random(below: 6)]))
            if time.random(below: 25) == 0 { try cloud.toggleHost() }
        }
        cloud.isUnlucky = { false }
        cloud.inject = { _, _ in }
        if cloud.nodes.contains(where: { !$0.isUp }) { try cloud.toggleHost() }
        let inconsistencies = try cloud.inconsistencies()
        #expect(inconsistencies == [])
        let leaks = try cloud.leaks(keeping: tenant.image)
        try #require(leaks == [])
        let objects = try cloud.leakedObjects(deleting: tenant.image)
        #expect(objects == [])
    }

    @Test func aLostSignalDelaysAServerByOnlySeconds() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        cloud.losesPortSignals = true
        try tenant.launch(fromVolume: false)
        cloud.time.run(upTo: .seconds(20))
        #expect(try cloud.servers().map(\.vmState) == [.active])
    }

    @Test func aGuestThatCrashesWhileItIsResumedBootsAgain() throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let server = try cloud.server(tenant.newServer())
        try cloud.act(on: server.id.text, "suspend")
        try cloud.finishOperations()
        // As after a resume that was undone while its host had no power.
        try #require(cloud.nodes.first { $0.name == server.host }).host.set(server.id.text, to: .crashed)
        #expect(try cloud.inconsistencies() == [])
        #expect(try cloud.server(server.id.text).vmState == .active)
    }

    /// Three machines, of which one at a time is lost, cut off or in maintenance. No operator forces a host down.
    @Test(arguments: SimulatedCloud.seeds(quick: 1, full: 30))
    func lostMachinesNeedNoPerson(seed: UInt64) throws {
        let tenant = try Tenant(seed: seed, nodes: ["a", "b", "c"])
        let (cloud, time) = (tenant.cloud, tenant.cloud.time)
        defer { cloud.close() }
        func work(_ count: Int) throws {
            for _ in 0..<count {
                do { try request(tenant) } catch is Fault {}
                time.run(upTo: .milliseconds([0, 2, 10, 100, 2000][time.random(below: 5)]))
            }
        }
        for _ in 0..<3 {
            time.run(upTo: .seconds(6))
            try work(8)
            let node = try cloud.pick(cloud.nodes)
            cloud.nodesInMaintenance = time.random(below: 3) == 0 ? [try cloud.pick(cloud.nodes).name] : []
            time.run(upTo: .milliseconds(time.random(below: 2) * time.random(below: 4000)))
            try node.suffer(cloud.pick(MachineFault.allCases))
            try work(3)
            let seconds = try cloud.pick([3, 14, 19, 22, 90])
            time.run(upTo: .seconds(seconds))
            let left = try cloud.servers().filter { $0.host == node.name && HostRecovery.exemption(of: $0) == nil }
            #expect(seconds < 90 || left.isEmpty)
            try node.recover()
        }
        cloud.nodesInMaintenance = []
        time.run(upTo: .seconds(20))
        let inconsistencies = try cloud.inconsistencies()
        #expect(inconsistencies == [])
        #expect(cloud.nodes.allSatisfy { $0.host.isolated.isDisjoint(with: $0.host.domains.keys) })
        let leaks = try cloud.leaks(keeping: tenant.image)
        #expect(leaks == [])
    }

    private func request(_ tenant: Tenant) throws {
        let (cloud, time) = (tenant.cloud, tenant.cloud.time)
        let servers = try cloud.servers()
        let volumes = try cloud.readVolumes {
            try Volume.all(where: "project_id = ? ORDER BY id", [.text(SimulatedCloud.project)], in: $0)
        }
        guard servers.count >= 3 else {
            try tenant.launch(fromVolume: time.random(below: 3) == 0)
            return
        }
        let server = try cloud.pick(servers)
        let path = "v2.1/servers/\(server.id)"
        switch time.random(below: 28) {
        case 25...: try cloud.useTrashAtRandom(volumes)
        case 20...: try cloud.protectAtRandom(server)
        case 0: try cloud.send("compute", "DELETE", path)
        case 1: try cloud.create("volume", "v3/volumes", "volume", ["size": 1])
        case 2:
            let fields: JSONValue = ["volumeId": .string(try cloud.pick(volumes).id.text)]
            try cloud.create("compute", "\(path)/os-volume_attachments", "volumeAttachment", fields)
        case 3:
            try cloud.send(
                "compute", "DELETE", "\(path)/os-volume_attachments/\(cloud.pick(Array(server.disks)).volumeID)")
        case 4:
            try cloud.create(
                "compute", "\(path)/os-interface", "interfaceAttachment", ["net_id": .string(tenant.network)])
        case 5: try cloud.send("compute", "DELETE", "\(path)/os-interface/\(cloud.pick(server.portIDs))")
        case 6:
            let volume = try cloud.pick(volumes)
            try cloud.act(onVolume: volume.id.text, "os-extend", ["new_size": .integer(volume.size + 1)])
        default:
            let (name, arguments) = try cloud.pick(actions(for: server, tenant))
            try cloud.act(on: server.id.text, name, arguments)
        }
    }

    /// Those that the server's state allows.
    private func actions(for server: Server, _ tenant: Tenant) -> [(String, JSONValue)] {
        let repairs: [(String, JSONValue)] = [
            ("reboot", ["type": "HARD"]), ("rebuild", ["imageRef": .string(tenant.image)]),
        ]
        let moves: [(String, JSONValue)] = [
            ("resize", Scenario.resize), ("migrate", .null), ("shelve", .null), ("rescue", [:]),
            ("createImage", ["name": "snapshot"]),
        ]
        if tenant.cloud.nodes.contains(where: { $0.name == server.host && !$0.isUp }) {
            return [("evacuate", [:]), ("evacuate", [:])] + repairs
        }
        switch server.vmState {
        case .active:
            let power: [(String, JSONValue)] = [("os-stop", .null), ("pause", .null), ("suspend", .null)]
            return repairs + moves + power + [("os-migrateLive", Scenario.liveMigration)]
        case .stopped: return repairs + moves + [("os-start", .null)]
        case .paused: return [("unpause", .null), ("os-migrateLive", Scenario.liveMigration), ("shelve", .null)]
        case .suspended: return [("resume", .null), ("shelve", .null)]
        case .rescued: return [("unrescue", .null)]
        case .resized: return [("confirmResize", .null), ("revertResize", .null)]
        case .shelved: return [("unshelve", .null)]
        case .error, .building, .deleted: return repairs
        }
    }
}
