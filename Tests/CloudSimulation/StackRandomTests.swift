import JSON
import PlatformKit
import TestRun
import TestWorld
import Testing

@testable import Compute
@testable import Orchestration

/// Mixes stack updates with users' requests, failing steps and calls, and lost processes, hosts, leases and signals.
struct StackRandomTests {
    private static let requests = TestRun.isFull ? 25 : 8
    private static let seeds = SimulatedCloud.seeds(quick: 1, full: 20)

    @Test(arguments: seeds)
    func aStackRecovers(seed: UInt64) throws {
        let owner = try StackOwner(seed: seed)
        defer { owner.stacks.close() }
        let cloud = owner.cloud
        let time = cloud.time
        try owner.create(StackDesign())
        try #require(try owner.finish().state == "CREATE_COMPLETE")
        cloud.isUnlucky = { time.random(below: 100) == 0 }
        let fault = cloud.randomFaults(oneIn: 200)
        cloud.inject = { point, node in
            if point.kind.hasPrefix("stack ") { try owner.observe() }
            try fault(point, node)
        }
        for _ in 0..<Self.requests {
            // Many requests are refused, because the stack or the server is busy or in another state.
            do { try request(owner) } catch is Fault {}
            time.run(upTo: .milliseconds([0, 10, 50, 200, 2000, 5000][time.random(below: 6)]))
            if time.random(below: cloud.nodes.allSatisfy(\.isUp) ? 20 : 3) == 0 {
                try cloud.toggleHost(mayLosePower: false)
            }
        }
        cloud.isUnlucky = { false }
        cloud.inject = { point, _ in
            if point.kind.hasPrefix("stack ") { try owner.observe() }
        }
        if !cloud.nodes.allSatisfy(\.isUp) { try cloud.toggleHost(mayLosePower: false) }
        try owner.finish()
        try cloud.finishOperations()
        for server in try cloud.servers() where server.name == "server" {
            try cloud.send("compute", "DELETE", "v2.1/servers/\(server.id)")
        }
        try cloud.finishOperations()
        let leaks = try owner.leaks()
        try #require(leaks == [])
        let objects = try cloud.leakedObjects(deleting: owner.tenant.image)
        #expect(objects == [])
    }

    private func request(_ owner: StackOwner) throws {
        let cloud = owner.cloud
        switch cloud.time.random(below: 10) {
        case 0: try owner.act(cloud.pick(["cancel_update", "cancel_without_rollback", "check"]))
        case 1: try owner.tenant.launch()
        case 2:
            let actions: [(String, JSONValue)] = [
                ("os-stop", .null), ("os-start", .null), ("reboot", ["type": "HARD"]),
                ("os-migrateLive", Scenario.liveMigration),
            ]
            let (name, arguments) = try cloud.pick(actions)
            try cloud.act(on: cloud.pick(cloud.servers()).id.text, name, arguments)
        default:
            var design = owner.design
            for _ in 0...cloud.time.random(below: 2) { change(&design, cloud.time) }
            design.fails = cloud.time.random(below: 4) == 0
            try owner.update(to: design, rollsBack: cloud.time.random(below: 2) == 0)
        }
    }

    private func change(_ design: inout StackDesign, _ time: SimulatedTime) {
        switch time.random(below: 8) {
        case 0: design.label = "label \(time.random(below: 100))"
        case 1: design.volumeSize += 1
        case 2: design.flavor = "2"
        case 3: design.spareVolumes = time.random(below: 3)
        case 4: design.volumeHasImage.toggle()
        case 5: design.portIsOnOtherNetwork.toggle()
        default:
            design.userData = "data \(time.random(below: 3))"
            design.rebuilds = time.random(below: 3) == 0
        }
    }
}
