import Addressing
import HAProxy
import HostNetwork
import JSON
import PlatformKit
import ServiceAPI
import TestWorld
import Testing

@testable import Networking

/// Which hosts run a load balancer's HAProxy, and what they are told.
struct ProxyTests {
    private let cloud: TranslatedCloud
    private let subnet: String

    init() throws {
        cloud = try TranslatedCloud()
        subnet = try cloud.network("10.0.0.0/24").subnet
    }

    private func sendHeartbeat(_ host: String, isResting: Bool = false) throws {
        var heartbeat = HostReport(
            host: host, nodeID: host, chassis: host, address: "192.0.2.1", tunnelAddress: "192.0.2.1",
            physicalNetworks: [], underlayMTU: nil, usesSiteDatabases: true, startedAt: 0)
        heartbeat.isInMaintenance = isResting
        _ = try cloud.service.receive(heartbeat)
    }

    /// A host reports, and carries out what it is told. Returns its plans.
    @discardableResult
    private func visit(_ host: String, hasHAProxy: Bool = true, isResting: Bool = false) throws -> [BalancerPlan] {
        try sendHeartbeat(host, isResting: isResting)
        var report = BalancerReport(host: host, hasHAProxy: hasHAProxy)
        var plans: [BalancerPlan] = []
        for case (let id, .plan(let plan)) in try cloud.service.exchange(report) {
            // As it travels to a host that runs no services.
            let sent = ValueEncoder.encode(plan)
            #expect(try ValueDecoder.decode(BalancerPlan.self, from: sent, named: "", source: .lenientRequest) == plan)
            var process = BalancerReport.Process()
            (process.serial, process.listeners) = (plan.serial, Set(plan.listeners.map(\.id)))
            report.processes[id] = process
            plans.append(plan)
        }
        _ = try cloud.service.exchange(report)
        return plans
    }

    private func create(_ listener: JSONValue) throws -> String {
        try cloud.create("lbaas/loadbalancers", ["vip_subnet_id": .string(subnet), "listeners": [listener]])
    }

    private func hosts(of balancer: String) throws -> Set<String> {
        Set(try cloud.service.context.read { try ProxyPorts.all(of: ResourceID(balancer), $0) }.map(\.boundHost))
    }

    private func serving(_ balancer: String) throws -> Set<String> {
        Set(try cloud.service.context.read { try ProxyState(of: ResourceID(balancer), $0).processes.map(\.host) })
    }

    @Test func aLostHostIsLeftAtOnceAndReplacedLater() throws {
        let all: Set = ["a", "b", "c"]
        for host in all { try visit(host) }
        let balancer = try create(["protocol": "HTTP", "protocol_port": 80])
        let first = try hosts(of: balancer)
        let lost = try #require(first.min())
        let watch = cloud.service.balancerHostsChore { _ in [lost] }
        for host in all { try visit(host) }
        #expect(try first.count == 2 && serving(balancer) == first)
        try watch.run { true }
        #expect(try serving(balancer) == first.subtracting([lost]))
        for _ in 0..<8 {
            cloud.time.run(upTo: .seconds(10))
            for host in all.subtracting([lost]) { try visit(host) }
            try watch.run { true }
        }
        #expect(try [hosts(of: balancer), serving(balancer)].allSatisfy { $0 == all.subtracting([lost]) })
    }

    /// Host "b" is lost, the load balancer changes, and the heartbeats of "b" resume. Returns the plan that it still runs.
    private func returnAfterMissingAChange(of balancer: String, others: [String], thenLost: Set<String> = []) throws
        -> BalancerPlan
    {
        for host in others { try visit(host) }
        let old = try #require(visit("b").first)
        try cloud.service.balancerHostsChore { _ in ["b"] }.run { true }
        try cloud.update("lbaas/loadbalancers", balancer, ["admin_state_up": false])
        cloud.time.run(upTo: .seconds(11))
        for host in others { try visit(host) }
        try sendHeartbeat("b")
        try cloud.service.balancerHostsChore { _ in thenLost }.run { true }
        return old
    }

    @Test func aReturningHostServesOnlyOnceItHasTheLastChange() throws {
        for host in ["a", "b"] { try visit(host) }
        let balancer = try create(["protocol": "HTTP", "protocol_port": 80])
        let old = try returnAfterMissingAChange(of: balancer, others: ["a"])
        #expect(try serving(balancer) == ["a"])
        // A host reports what it runs before it learns the new plan.
        var process = BalancerReport.Process()
        (process.serial, process.listeners) = (old.serial, Set(old.listeners.map(\.id)))
        var report = BalancerReport(host: "b", hasHAProxy: true)
        report.processes[balancer] = process
        _ = try cloud.service.exchange(report)
        #expect(try serving(balancer) == ["a"])
        try visit("b")
        #expect(try serving(balancer) == ["a", "b"])
    }

    @Test func aReturningHostServesItsOldPlanIfTheOtherIsLost() throws {
        for host in ["a", "b"] { try visit(host) }
        let balancer = try create(["protocol": "HTTP", "protocol_port": 80])
        _ = try returnAfterMissingAChange(of: balancer, others: ["a"], thenLost: ["a"])
        #expect(try serving(balancer) == ["b"])
    }

    @Test func theOnlyHostKeepsServingWhileItCatchesUp() throws {
        try visit("b")
        let balancer = try create(["protocol": "HTTP", "protocol_port": 80])
        _ = try returnAfterMissingAChange(of: balancer, others: [])
        #expect(try serving(balancer) == ["b"])
    }

    @Test func aHostInMaintenanceServesUntilItsReplacementDoes() throws {
        for host in ["a", "b"] { try visit(host) }
        let balancer = try create(["protocol": "HTTP", "protocol_port": 80])
        let watch = cloud.service.balancerHostsChore { _ in [] }
        try visit("a")
        try visit("b", isResting: true)
        try visit("c")
        try watch.run { true }
        #expect(try hosts(of: balancer) == ["a", "b", "c"])
        try visit("c")
        try watch.run { true }
        #expect(try hosts(of: balancer) == ["a", "c"])
    }

    @Test func withoutHAProxyOnlyWhatOVNServesIsAccepted() throws {
        try visit("a", hasHAProxy: false)
        #expect(try hosts(of: create(["protocol": "TCP", "protocol_port": 80])).isEmpty)
        let fault = #expect(throws: Fault.self) { try create(["protocol": "HTTP", "protocol_port": 80]) }
        #expect(fault?.status == 409)
    }

    @Test func aRulesValueStaysOneWord() throws {
        try visit("a")
        let value = (0x20..<0x7F).map { String(UnicodeScalar(UInt8($0))) }.joined() + "é\u{2028}"
        let rule: JSONValue = ["type": "PATH", "compare_type": "EQUAL_TO", "value": .string(value)]
        _ = try create([
            "protocol": "HTTP", "protocol_port": 80, "l7policies": [["action": "REJECT", "rules": [rule]]],
        ])
        let plan = try #require(visit("a").first)
        let text = try #require(HAProxyConfiguration(plan, directory: "/d").files[HAProxyConfiguration.mainFile])
        let line = try #require(text.split(separator: "\n").first { $0.contains("acl ") })
        #expect(line.split(separator: " ").dropLast() == ["acl", "rule0.0", "path", "-m", "str", "--"])
        #expect(line.allSatisfy { $0.isASCII && !"\"'#${}%".contains($0) })
    }

    @Test func membersAreCheckedOnceHoweverManyListenersUseThem() throws {
        try visit("a")
        let balancer = try cloud.create("lbaas/loadbalancers", ["vip_subnet_id": .string(subnet)]).stored
        let pool = try cloud.create(
            "lbaas/pools", ["loadbalancer_id": balancer, "protocol": "HTTP", "lb_algorithm": "ROUND_ROBIN"])
        _ = try cloud.create("lbaas/pools/\(pool)/members", ["address": "10.0.0.99", "protocol_port": 80])
        _ = try cloud.create(
            "lbaas/healthmonitors",
            ["pool_id": pool.stored, "type": "PING", "delay": 5, "timeout": 1, "max_retries": 1])
        for port in 1...3 {
            _ = try cloud.create(
                "lbaas/listeners",
                [
                    "loadbalancer_id": balancer, "protocol": "HTTP", "protocol_port": port.stored,
                    "default_pool_id": pool.stored, "timeout_member_data": (port * 1000).stored,
                ])
        }
        let plan = try #require(visit("a").first)
        let text = try #require(HAProxyConfiguration(plan, directory: "/d").files[HAProxyConfiguration.mainFile])
        #expect([" check inter ", " track "].map { text.ranges(of: $0).count } == [1, 2])
    }

    @Test func statisticsAreReadByTheNamesOfTheirColumns() {
        let statistics = HAProxyStatistics(
            csv: """
                # pxname,svname,scur,stot,bin,bout,ereq,status,check_status,
                web,FRONTEND,1,2,3,4,5,OPEN,,
                pool.1,a.1f,0,0,0,0,,UP 1/3,L4CON,
                pool.1,b.1f,0,0,0,0,,DOWN 1/2,L7OK,
                pool.2,b.1f,0,0,0,0,,UP,* L7OK,
                pool.1,c.1f,0,0,0,0,,UP 1/3,* INI,
                pool.1,d.1f,0,0,0,0,,no check,,
                """)
        #expect(statistics.health == ["a": true, "b": false])
        #expect(
            statistics.traffic.mapValues { [$0.openConnections, $0.connections, $0.errors] } == ["web": [1, 2, 5]])
    }
}
