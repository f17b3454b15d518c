import Glibc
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
    private static let seeds: [UInt64] = {
        let count = getenv("SEEDS").flatMap { UInt64(String(cString: $0)) } ?? (TestRun.isFull ? 20 : 1)
        return (0..<count).map { TestRun.seed + $0 }
    }()

    @Test(arguments: seeds)
    func aStackRecovers(seed: UInt64) throws {
        let owner = try StackOwner(seed: seed)
        defer { owner.stacks.close() }
        let cloud = owner.cloud
        let time = cloud.time
        try owner.create(StackDesign())
        try #require(try owner.finish().state == "CREATE_COMPLETE")
        cloud.isUnlucky = { time.random(below: 100) == 0 }
        cloud.inject = { point, node in
            if point.kind.hasPrefix("stack ") { try owner.observe() }
            switch time.random(below: 200) {
            case 0: if !point.isUndoing { throw Fault(500, "Injected.") }
            case 1: try node.loseLeases()
            case 2:
                try node.kill()
                try node.start()
                throw Fault.ending
            default: break
            }
        }
        for _ in 0..<Self.requests {
            // Many requests are refused, because the stack or the server is busy or in another state.
            do { try request(owner) } catch is Fault {}
            time.run(upTo: .milliseconds([0, 10, 50, 200, 2000, 5000][time.random(below: 6)]))
            if time.random(below: cloud.nodes.allSatisfy(\.isUp) ? 20 : 3) == 0 { try toggleHost(cloud) }
        }
        cloud.isUnlucky = { false }
        cloud.inject = { point, _ in
            if point.kind.hasPrefix("stack ") { try owner.observe() }
        }
        if !cloud.nodes.allSatisfy(\.isUp) { try toggleHost(cloud) }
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

    /// Brings back the host that is down, or else cuts one off.
    private func toggleHost(_ cloud: SimulatedCloud) throws {
        let node = cloud.nodes.first { !$0.isUp } ?? cloud.nodes[cloud.time.random(below: cloud.nodes.count)]
        cloud.trace("host \(node.name) \(node.isUp ? "is cut off" : "is back")")
        try node.isUp ? node.kill() : node.start()
        try cloud.force(node.name, down: !node.isUp)
    }

    private func request(_ owner: StackOwner) throws {
        let cloud = owner.cloud
        func pick<Item>(_ items: [Item]) throws -> Item {
            guard !items.isEmpty else { throw Fault.invalid("There is none.") }
            return items[cloud.time.random(below: items.count)]
        }
        switch cloud.time.random(below: 10) {
        case 0: try owner.act(pick(["cancel_update", "cancel_without_rollback", "check"]))
        case 1: try owner.tenant.launch()
        case 2:
            let actions: [(String, JSONValue)] = [
                ("os-stop", .null), ("os-start", .null), ("reboot", ["type": "HARD"]),
                ("os-migrateLive", Scenario.liveMigration),
            ]
            let (name, arguments) = try pick(actions)
            try cloud.act(on: pick(cloud.servers()).id, name, arguments)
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
