import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestRun
import TestWorld
import Testing

@testable import Compute

/// Who is declared lost, what moves, and when nothing does.
final class FailoverTests {
    private var tenant: Tenant
    private var cloud: SimulatedCloud { tenant.cloud }

    init() throws { tenant = try Tenant(seed: 1, nodes: ["a", "b", "c"]) }
    deinit { cloud.close() }

    private func node(_ name: String) -> SimulatedNode { cloud.nodes.first { $0.name == name } ?? cloud.node }
    private func pass(_ seconds: Int) { cloud.time.run(upTo: .seconds(seconds)) }
    private func server(_ id: String) throws -> Server { try #require(try cloud.servers().first { $0.id.text == id }) }

    private func launch(on host: String, _ more: JSONValue = [:]) throws -> String {
        let id = try tenant.launch(with: more.with([JSONMember("host", .string(host))]))
        try cloud.finishOperations()
        // The nodes have seen each other since they started.
        pass(6)
        return id
    }

    private func launch(on host: String, then action: String) throws -> String {
        let id = try launch(on: host)
        try cloud.act(on: id, action, .null)
        try cloud.finishOperations()
        return id
    }

    /// Two servers in a new group. Each is on the host named for it.
    private func pair(_ policy: String, on hosts: [String]) throws -> [String] {
        let group = try cloud.create(
            "compute", "v2.1/os-server-groups", "server_group", ["name": "pair", "policy": .string(policy)])
        let ids = try hosts.map { try launch(on: $0) }
        try cloud.node.run?.compute.context.database.write { rows in
            for id in ids { try rows.run("UPDATE server SET group_id = ? WHERE id = ?", [.text(group), .text(id)]) }
        }
        return ids
    }

    private func migrationCount() throws -> Int { try cloud.readCompute { try Migration.all(in: $0).count } }

    @Test(arguments: MachineFault.allCases)
    func theServersOfALostHostRestartElsewhere(fault: MachineFault) throws {
        let running = try launch(on: "a")
        let stopped = try launch(on: "a", then: "os-stop")
        let paused = try launch(on: "a", then: "pause")
        try node("a").suffer(fault)
        pass(14)
        #expect(try migrationCount() == 0)
        pass(14)
        #expect(try [running, stopped, paused].map { try server($0).vmState } == [.active, .stopped, .active])
        #expect(try cloud.servers().allSatisfy { $0.host != "a" })
        let actions = try cloud.send("compute", "GET", "v2.1/servers/\(running)/os-instance-actions")
        #expect(actions.items("instanceActions").first?.field("action") == "evacuate")
        try node("a").recover()
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func aServerThatHasOptedOutStaysAndKeepsItsLinks() throws {
        let id = try launch(on: "a", ["metadata": ["HA_Enabled": "False"]])
        pass(16)
        try node("a").suffer(.cutOff)
        pass(40)
        #expect(try server(id).host == "a")
        #expect(node("a").host.isolated.isEmpty)
    }

    @Test func aCloudThatHasOptedOutMovesNothing() throws {
        _ = try launch(on: "a")
        cloud.restartsServers = false
        try node("a").suffer(.cutOff)
        pass(40)
        #expect(try migrationCount() == 0)
        #expect(node("a").host.isolated.isEmpty)
    }

    @Test func aMachineWhoseNodeIsOnlyStoppedKeepsItsServers() throws {
        _ = try launch(on: "a")
        try node("a").kill()
        pass(90)
        #expect(try migrationCount() == 0)
    }

    @Test func aShortCutTakesTheLinksDownAndUpAgain() throws {
        let id = try launch(on: "a")
        let boot = node("a").host.boots[id]
        try node("a").suffer(.cutOff)
        pass(12)
        #expect(node("a").host.isolated == [id])
        try node("a").recover()
        pass(7)
        #expect(node("a").host.isolated.isEmpty)
        #expect(node("a").host.boots[id] == boot)
        #expect(try migrationCount() == 0)
    }

    @Test func furtherNodesTellTheLossOfTwoVotersFromACut() throws {
        cloud.close()
        tenant = try Tenant(seed: 1, nodes: ["a", "b", "c", "d", "e"])
        cloud.maxVoters = 3
        let id = try launch(on: "e")
        let (host, voter) = (ModelCluster(cloud: cloud, node: "e"), ModelCluster(cloud: cloud, node: "a"))
        // One voter's broken link is not enough.
        #expect(voter.confirmed(silent: ["e"], by: "a").isEmpty)
        try node("e").suffer(.cutOff)
        pass(28)
        #expect(try host.isCutOff() && server(id).host != "e")
        try node("e").recover()
        for name in ["a", "b"] { try node(name).suffer(.powerOff) }
        #expect(!host.isCutOff())
        try node("d").suffer(.powerOff)
        #expect(host.isCutOff())
    }

    @Test func withoutAMajorityNothingMoves() throws {
        _ = try ["a", "b"].map { try launch(on: $0) }
        for name in ["a", "b"] { try node(name).suffer(.powerOff) }
        pass(60)
        #expect(try migrationCount() == 0)
    }

    @Test func afterAPowerCutASlowHostGetsTimeToBoot() throws {
        let id = try launch(on: "a")
        for node in cloud.nodes { try node.suffer(.powerOff) }
        pass(100)
        for name in ["b", "c"] { try node(name).recover() }
        pass(170)
        #expect(try server(id).host == "a")
        pass(20)
        #expect(try server(id).host != "a")
    }

    @Test func manyHostsThatGoSilentTogetherAreAFaultOfTheNetwork() throws {
        cloud.close()
        tenant = try Tenant(seed: 1, nodes: ["a", "b", "c", "d", "e"])
        let id = try launch(on: "a")
        for name in ["a", "b"] { try node(name).suffer(.cutOff) }
        pass(45)
        #expect(try migrationCount() == 0)
        try node("b").recover()
        pass(15)
        #expect(try server(id).host != "a")
    }

    @Test func groupsAreKept() throws {
        let together = try pair("affinity", on: ["a", "a"])
        let apart = try pair("anti-affinity", on: ["a", "b"])
        try node("a").suffer(.powerOff)
        pass(30)
        #expect(try Set(together.map { try server($0).host }).count == 1)
        #expect(try server(together[0]).host != "a")
        #expect(try server(apart[0]).host == "c")
    }

    @Test func aServerWithoutRoomWaitsForItAndItsHistoryStaysShort() throws {
        let apart = try pair("anti-affinity", on: ["a", "b", "c"])
        try node("a").suffer(.powerOff)
        pass(60)
        #expect(try migrationCount() == 0)
        try cloud.send("compute", "DELETE", "v2.1/servers/\(apart[2])")
        pass(15)
        #expect(try server(apart[0]).host == "c")
    }

    @Test func maintenanceEmptiesAHostAndFillsItAgainWithoutARestart() throws {
        let running = try (0..<3).map { _ in try launch(on: "a") }
        let stopped = try launch(on: "a", then: "os-stop")
        let together = try pair("affinity", on: ["a", "a"])
        let boots = node("a").host.boots
        cloud.nodesInMaintenance = ["a"]
        pass(20)
        let progress = try cloud.send("compute", "GET", "v2.1/ringfort/nodes/a/maintenance")["maintenance"]
        #expect(progress?["servers"] == 0 && progress?["applied"] == true && progress?["servers_to_return"] == 6)
        #expect(try server(stopped).vmState == .stopped)
        #expect(try Set(together.map { try server($0).host }).count == 1)
        cloud.nodesInMaintenance = []
        pass(20)
        #expect(try (running + [stopped] + together).allSatisfy { try server($0).host == "a" })
        #expect(running.allSatisfy { node("a").host.boots[$0] == boots[$0] })
        #expect(try cloud.servers().allSatisfy { $0.returnsTo == nil })
        #expect(try cloud.inconsistencies() == [])
    }

    @Test(arguments: ["b", "c"])
    func aRefusedMigrationTriesTheNextHost(refusing: String) throws {
        let id = try launch(on: "a")
        node(refusing).host.refusesMigrations = true
        try cloud.act(on: id, "os-migrateLive", Scenario.liveMigration)
        pass(20)
        #expect(try !["a", refusing].contains(server(id).host))
        for other in cloud.nodes { other.host.refusesMigrations = true }
        let before = try migrationCount()
        try cloud.act(on: id, "os-migrateLive", Scenario.liveMigration)
        pass(60)
        #expect(try migrationCount() <= before + 2)
        #expect(try cloud.inconsistencies() == [])
    }

    @Test func serversLeaveAHostThatStaysBusyIfTheOperatorWantsThat() throws {
        for _ in 0..<4 { _ = try launch(on: "a") }
        node("a").host.load.cpuPercent = 90
        node("b").host.load.cpuPercent = 70
        pass(120)
        cloud.balancesServers = true
        pass(9 * 60 - 10)
        #expect(try migrationCount() == 0)
        pass(130)
        #expect(try cloud.servers().compactMap(\.host).sorted() == ["a", "a", "a", "c"])
    }

    @Test func maintenanceNamesTheServersThatCannotLeave() throws {
        let id = try launch(on: "a", then: "suspend")
        cloud.nodesInMaintenance = ["a"]
        pass(6)
        let progress = try cloud.send("compute", "GET", "v2.1/ringfort/nodes/a/maintenance")["maintenance"]
        #expect(
            progress?.items("stuck_servers").map { [$0.field("id"), $0.field("reason")] } == [[id, "It is SUSPENDED."]])
    }
}

struct HeadroomTests {
    private func amount(_ ram: Int, _ vcpus: Int = 1) -> Headroom.Amount { .init(ram: ram, vcpus: vcpus) }

    @Test func freeMemoryThatIsSplitBetweenHostsFitsNoLargeServer() {
        let free = ["a": amount(0, 8), "b": amount(3, 8), "c": amount(3, 8)]
        #expect(Headroom(servers: ["a": [amount(4)]], free: free).irreplaceableHosts == ["a"])
        #expect(Headroom(servers: ["a": [amount(3), amount(2), amount(1)]], free: free).irreplaceableHosts == [])
        #expect(Headroom(servers: ["a": [amount(1, 9)]], free: free).irreplaceableHosts == ["a"])
    }
}
