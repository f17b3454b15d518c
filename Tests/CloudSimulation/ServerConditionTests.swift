import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import Testing

@testable import Compute

/// What a server shows while its guest does not work. Requests go to node a, and the guest runs on b.
final class ServerConditionTests {
    private let tenant: Tenant
    private let id: String
    private var cloud: SimulatedCloud { tenant.cloud }
    private var other: SimulatedNode { cloud.nodes[1] }

    init() throws {
        tenant = try Tenant(seed: 1)
        id = try tenant.launch(with: ["host": "b"])
        try tenant.cloud.finishOperations()
    }

    deinit { cloud.close() }

    private func pass(_ seconds: Int) { cloud.time.run(upTo: .seconds(seconds)) }
    private func shown() throws -> JSONValue {
        try #require(try cloud.send("compute", "GET", "v2.1/servers/\(id)")["server"])
    }
    private func condition() throws -> String? { try shown()["fault"]?["details"]?.string }

    private func findings() throws -> [Finding] {
        try #require(cloud.node.run).compute.context.conditions.healthCheck.run().findings
    }

    private var events: [String] {
        cloud.events.filter { $0.field("event_type").hasPrefix("compute.instance.condition") }.map {
            "\($0.field("priority")) \($0["payload"]?.field("condition") ?? "")"
        }
    }

    @Test(arguments: [(GuestCondition.outOfSpace, 3), (.panicked, 6), (.crashed, 6), (.hypervisorUnavailable, 0)])
    func whatTheHostFindsIsShownOnceAndEnds(found: GuestCondition, power: Int) throws {
        other.host.load.conditions = [id: found]
        pass(10)
        let server = try shown()
        #expect(server.field("status") == "ACTIVE" && server["OS-EXT-STS:power_state"] == .integer(power))
        #expect(server["fault"]?.field("message") == found.message)
        #expect(try findings().map { $0.message.contains(id) } == [true])
        #expect(try findings().map(\.isProblem) == [found != .panicked])
        pass(20)
        #expect(events == ["ERROR \(found.rawValue)"])

        other.host.load.conditions = nil
        pass(10)
        #expect(try shown()["fault"] == nil && shown()["OS-EXT-STS:power_state"] == .integer(1))
        #expect(try findings().isEmpty)
        #expect(events == ["ERROR \(found.rawValue)", "INFO "])
    }

    @Test(arguments: MachineFault.allCases)
    func aHostThatIsLostShowsWithoutAFailover(fault: MachineFault) throws {
        try other.suffer(fault)
        pass(12)
        #expect(try condition() == "host_unreachable")
        #expect(try findings().map(\.check) == ["server-host-unreachable"])
        try other.recover()
        pass(20)
        #expect(try condition() == nil)
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func aNodeThatIsStoppedCountsOnlyOnceItsHostIsDown() throws {
        other.stop()
        pass(50)
        #expect(events.isEmpty)
        pass(15)
        #expect(try condition() == "host_unreachable")
    }

    @Test func aHostWithRelease1EndsItsConditionWithoutAReport() throws {
        other.stop()
        pass(65)
        #expect(try condition() == "host_unreachable")
        let context = try #require(cloud.node.run).compute.context
        _ = try context.database.write {
            try $0.run("UPDATE compute_host SET updated_at = ? WHERE name = 'b'", [.integer(context.world.now)])
        }
        pass(3)
        #expect(try condition() == nil)
    }

    @Test func aStoppedServerHasNoCondition() throws {
        other.host.load.conditions = [id: .panicked]
        pass(10)
        try cloud.act(on: id, "os-stop")
        try cloud.finishOperations()
        pass(10)
        #expect(try condition() == nil)
    }

    @Test func aHostSpeaksOnlyForItsOwnGuests() throws {
        cloud.node.host.load.conditions = [id: .crashed, "unknown": .panicked]
        pass(12)
        #expect(try condition() == nil)
    }
}
