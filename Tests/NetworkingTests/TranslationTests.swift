import JSON
import OVSDB
import PlatformKit
import ServiceAPI
import Testing

@testable import Networking

/// Networks, subnets and ports.
struct SwitchTranslationTests {
    private static let mac = "fa:16:3e:00:00:05"

    @Test func onlyAProviderNetworkHasAnUplink() throws {
        let cloud = try TranslatedCloud()
        let plain = try cloud.create("networks", [:])
        #expect(try cloud.rows(.network, plain).compactMap { $0.columns["type"]?.string } == ["localport"])
        let vlan = try cloud.create(
            "networks",
            ["provider:network_type": "vlan", "provider:physical_network": "public", "provider:segmentation_id": 7])
        let uplink = try #require(cloud.rows(.network, vlan).first { $0.columns["type"] == Datum("localnet") })
        #expect(uplink["options", "network_name"] == "public")
        #expect(uplink.columns["tag_request"] == Datum(7))
        try cloud.send("DELETE", "networks/\(vlan)")
        #expect(try cloud.rows(.network, vlan).isEmpty)
    }

    @Test func dhcpOffersTheMetadataRouteAndTheDefaultRoute() throws {
        let cloud = try TranslatedCloud()
        let subnet = try cloud.network("10.0.0.0/24").subnet
        try cloud.update("subnets", subnet, ["host_routes": [["destination": "10.9.0.0/16", "nexthop": "10.0.0.9"]]])
        let row = try cloud.row(.subnet, subnet, in: .dhcpOptions)
        #expect(row["options", "router"] == "10.0.0.1")
        let routes = "{169.254.169.254/32,0.0.0.0, 10.9.0.0/16,10.0.0.9, 0.0.0.0/0,10.0.0.1}"
        #expect(row["options", "classless_static_route"] == routes)
        try cloud.update("subnets", subnet, ["enable_dhcp": false])
        #expect(try cloud.rows(.subnet, subnet).isEmpty)
    }

    @Test func aPortsOwnRouterOptionAlsoChangesItsDefaultRoute() throws {
        let cloud = try TranslatedCloud()
        let options: JSONValue = ["extra_dhcp_opts": [["opt_name": "router", "opt_value": "10.0.0.254"]]]
        let port = try cloud.port(on: cloud.network("10.0.0.0/24").id, at: "10.0.0.5", options)
        let own = try cloud.row(.port, port, in: .dhcpOptions)
        #expect(own["options", "classless_static_route"]?.hasSuffix("0.0.0.0/0,10.0.0.254}") == true)
        #expect(try cloud.row(.port, port, in: .switchPort).references == ["dhcpv4_options": own.key])
        try cloud.checkConsistency()
    }

    @Test func aSecuredPortMayUseOnlyItsAddresses() throws {
        let cloud = try TranslatedCloud()
        let network = try cloud.network("10.0.0.0/24").id
        let group = try cloud.create("security-groups", ["name": "web"])
        let port = try cloud.port(
            on: network, at: "10.0.0.5",
            [
                "mac_address": .string(Self.mac), "security_groups": [.string(group)],
                "allowed_address_pairs": [["ip_address": "10.1.0.0/24"]],
            ])
        let row = try cloud.row(.port, port, in: .switchPort)
        #expect(row.columns["addresses"] == Datum(["\(Self.mac) 10.0.0.5"]))
        #expect(row.columns["port_security"] == Datum(["\(Self.mac) 10.0.0.5 10.1.0.0/24"]))
        #expect(
            row.parentKeys == [
                .network(NetworkID(network)), SecurityTranslation.dropGroup,
                SecurityTranslation.portGroup(SecurityGroupID(group)),
            ])
        try cloud.checkConsistency()

        try cloud.update("ports", port, ["fixed_ips": [], "allowed_address_pairs": []])
        #expect(try cloud.row(.port, port, in: .switchPort).columns["port_security"] == Datum(["\(Self.mac) 0.0.0.0"]))

        try cloud.update("ports", port, ["port_security_enabled": false, "security_groups": []])
        let open = try cloud.row(.port, port, in: .switchPort)
        #expect(open.columns["addresses"] == Datum([Self.mac, "unknown"]))
        #expect(open.columns["port_security"] == nil)
        #expect(open.parentKeys == [.network(NetworkID(network))])
    }

    @Test func aPortIsDisabledWithItsNetwork() throws {
        let cloud = try TranslatedCloud()
        let network = try cloud.network("10.0.0.0/24").id
        let port = try cloud.port(on: network, at: "10.0.0.5")
        #expect(try cloud.row(.port, port, in: .switchPort).columns["enabled"] == Datum(true))
        try cloud.update("networks", network, ["admin_state_up": false])
        #expect(try cloud.row(.port, port, in: .switchPort).columns["enabled"] == Datum(false))
    }
}

/// Security groups and their rules.
struct SecurityTranslationTests {
    @Test func rulesBecomeMatches() throws {
        let cloud = try TranslatedCloud()
        let group = try cloud.create("security-groups", ["name": "web"])
        let name = SecurityTranslation.portGroup(SecurityGroupID(group)).name
        let cases: [(fields: JSONValue, match: String)] = [
            (["protocol": "tcp", "port_range_min": 22, "port_range_max": 22], "ip4 && tcp && tcp.dst == 22"),
            (
                ["protocol": "17", "port_range_min": 5, "port_range_max": 9],
                "ip4 && udp && udp.dst >= 5 && udp.dst <= 9"
            ),
            (["protocol": "sctp", "port_range_min": 1, "port_range_max": 65_535], "ip4 && sctp"),
            (
                ["protocol": "icmp", "port_range_min": 8, "port_range_max": 0],
                "ip4 && icmp4 && icmp4.type == 8 && icmp4.code == 0"
            ),
            (["protocol": "icmp", "ethertype": "IPv6"], "ip6 && icmp6"),
            (["protocol": "gre", "remote_ip_prefix": "0.0.0.0/0"], "ip4 && ip.proto == 47"),
            (["remote_ip_prefix": "10.1.2.3/16"], "ip4 && ip4.src == 10.1.0.0/16"),
            (["remote_group_id": .string(group), "ethertype": "IPv6"], "ip6 && ip6.src == $\(name)_ip6"),
        ]
        for (fields, match) in cases {
            let own = [JSONMember("security_group_id", .string(group)), JSONMember("direction", "ingress")]
            let acl = try cloud.row(.rule, cloud.create("security-group-rules", fields.with(own)), in: .acl)
            #expect(acl.columns["match"]?.string == "outport == @\(name) && \(match)")
            #expect(acl.columns["direction"]?.string == "to-lport")
            #expect(acl.columns["action"]?.string == "allow-related")
        }
        try cloud.checkConsistency()
    }

    @Test func anEgressRuleOfAStatelessGroupNamesTheDestination() throws {
        let cloud = try TranslatedCloud()
        let group = try cloud.create("security-groups", ["name": "fast", "stateful": false])
        let peers = try cloud.create("address-groups", ["addresses": ["10.1.0.0/16", "2001:db8::/32"]])
        let rule = try cloud.create(
            "security-group-rules",
            ["security_group_id": .string(group), "direction": "egress", "remote_address_group_id": .string(peers)])
        let sets = try cloud.rows(.addressGroup, peers)
        try #require(sets.map { $0.columns["addresses"] } == [Datum(["10.1.0.0/16"]), Datum(["2001:db8::/32"])])
        let acl = try cloud.row(.rule, rule, in: .acl)
        let name = SecurityTranslation.portGroup(SecurityGroupID(group)).name
        #expect(acl.columns["match"]?.string == "inport == @\(name) && ip4 && ip4.dst == $\(sets[0].key.name)")
        #expect(acl.columns["direction"]?.string == "from-lport")
        #expect(acl.columns["action"]?.string == "allow-stateless")
    }
}

/// Routers and floating IPs.
struct RouterTranslationTests {
    private func summary(_ rows: [DesiredRow], in table: Table, _ columns: String...) -> [String] {
        rows.filter { $0.key.table == table }.map { row in
            columns.compactMap { row.columns[$0]?.string }.joined(separator: " ")
        }.sorted()
    }

    @Test func aGatewayBringsADefaultRouteAndSourceNAT() throws {
        let cloud = try TranslatedCloud()
        let router = try cloud.router(for: cloud.network("10.0.0.0/24").subnet)
        let rows = try cloud.rows(.router, router.id)
        #expect(summary(rows, in: .routerPort, "networks") == ["10.0.0.1/24", "203.0.113.2/24"])
        #expect(summary(rows, in: .staticRoute, "ip_prefix", "nexthop") == ["0.0.0.0/0 203.0.113.1"])
        #expect(summary(rows, in: .nat, "type", "logical_ip", "external_ip") == ["snat 10.0.0.0/24 203.0.113.2"])
        try cloud.checkConsistency()

        let gateway: JSONValue = ["network_id": .string(router.external), "enable_snat": false]
        try cloud.update("routers", router.id, ["external_gateway_info": gateway])
        #expect(summary(try cloud.rows(.router, router.id), in: .nat).isEmpty)
    }

    @Test func aUsersDefaultRouteReplacesTheGateways() throws {
        let cloud = try TranslatedCloud()
        let router = try cloud.router(for: cloud.network("10.0.0.0/24").subnet).id
        try cloud.update("routers", router, ["routes": [["destination": "0.0.0.0/0", "nexthop": "10.0.0.9"]]])
        let rows = try cloud.rows(.router, router)
        #expect(summary(rows, in: .staticRoute, "ip_prefix", "nexthop") == ["0.0.0.0/0 10.0.0.9"])
    }

    @Test func aFloatingIPIsNATOrForwardsPorts() throws {
        let cloud = try TranslatedCloud()
        let network = try cloud.network("10.0.0.0/24")
        let router = try cloud.router(for: network.subnet)
        let port = try cloud.port(on: network.id, at: "10.0.0.5")
        let floating = try cloud.create(
            "floatingips", ["floating_network_id": .string(router.external), "floating_ip_address": "203.0.113.7"])
        #expect(try cloud.rows(.floatingIP, floating).isEmpty)

        try cloud.update("floatingips", floating, ["port_id": .string(port)])
        let rows = try cloud.rows(.floatingIP, floating)
        #expect(summary(rows, in: .nat, "type", "logical_ip", "external_ip") == ["dnat_and_snat 10.0.0.5 203.0.113.7"])
        #expect(rows.map(\.parentKeys) == [[.router(RouterID(router.id))]])

        try cloud.update("floatingips", floating, ["port_id": .null])
        try cloud.create(
            "floatingips/\(floating)/port_forwardings",
            [
                "protocol": "tcp", "external_port": 2222, "internal_port": 22, "internal_port_id": .string(port),
                "internal_ip_address": "10.0.0.5",
            ])
        let forwarding = try cloud.row(.floatingIP, floating, in: .loadBalancer)
        #expect(forwarding.columns["vips"] == Datum(["203.0.113.7:2222": "10.0.0.5:22"]))
        try cloud.checkConsistency()
    }
}

/// A load balancer at 10.0.0.100:80 with members at 10.0.0.5:8080 and 10.0.0.6:8080.
struct BalancerTranslationTests {
    private let cloud: TranslatedCloud
    private let network: (id: String, subnet: String)
    private let balancer, pool: String
    /// Both by address.
    private var members: [String: String] = [:]
    private var ports: [String: String] = [:]

    init() throws {
        cloud = try TranslatedCloud()
        network = try cloud.network("10.0.0.0/24")
        balancer = try cloud.create(
            "lbaas/loadbalancers", ["vip_subnet_id": .string(network.subnet), "vip_address": "10.0.0.100"])
        let listener = try cloud.create(
            "lbaas/listeners", ["loadbalancer_id": .string(balancer), "protocol": "TCP", "protocol_port": 80])
        pool = try cloud.create(
            "lbaas/pools", ["listener_id": .string(listener), "protocol": "TCP", "lb_algorithm": "SOURCE_IP_PORT"])
        for address in ["10.0.0.5", "10.0.0.6"] {
            ports[address] = try cloud.port(on: network.id, at: address)
            members[address] = try cloud.create(
                "lbaas/pools/\(pool)/members", ["address": .string(address), "protocol_port": 8080])
        }
    }

    private func backends() throws -> [String] {
        let text = try #require(cloud.row(.loadBalancer, balancer, in: .loadBalancer)["vips", "10.0.0.100:80"])
        return text.split(separator: ",").map { String($0) }.sorted()
    }

    @Test func onlyEnabledMembersWithWeightGetConnections() throws {
        #expect(try backends() == ["10.0.0.5:8080", "10.0.0.6:8080"])
        try cloud.update("lbaas/pools/\(pool)/members", #require(members["10.0.0.5"]), ["weight": 0])
        #expect(try backends() == ["10.0.0.6:8080"])
        try cloud.update("lbaas/pools/\(pool)/members", #require(members["10.0.0.6"]), ["admin_state_up": false])
        #expect(try backends().isEmpty)
        try cloud.update("lbaas/loadbalancers", balancer, ["admin_state_up": false])
        #expect(try cloud.rows(.loadBalancer, balancer).isEmpty)
    }

    @Test func itHasARouterOfItsOwnUntilTheSubnetHasOne() throws {
        let own = try cloud.row(.loadBalancer, balancer, in: .routerPort)
        #expect(own.columns["networks"] == Datum(["10.0.0.100/24"]))
        try cloud.checkConsistency()
        let router = try cloud.router(for: network.subnet).id
        let rows = try cloud.rows(.loadBalancer, balancer)
        #expect(rows.map(\.parentKeys) == [[.network(NetworkID(network.id)), .router(RouterID(router))]])
        try cloud.checkConsistency()
    }

    @Test func aFloatingIPIsASecondVIPAndNoNATRule() throws {
        let external = try cloud.router(for: network.subnet).external
        let port = try #require(cloud.send("GET", "lbaas/loadbalancers/\(balancer)")["loadbalancer"]?["vip_port_id"])
        let floating = try cloud.create(
            "floatingips",
            ["floating_network_id": .string(external), "floating_ip_address": "203.0.113.7", "port_id": port])
        #expect(try cloud.rows(.floatingIP, floating).isEmpty)
        #expect(try cloud.rows(.loadBalancer, balancer).map { $0["vips", "203.0.113.7:80"] != nil } == [false, true])
        try cloud.checkConsistency()
    }

    @Test func healthChecksDecideTheStatus() throws {
        try cloud.create(
            "lbaas/healthmonitors",
            ["pool_id": .string(pool), "type": "TCP", "delay": 5, "timeout": 3, "max_retries": 2])
        let check = try cloud.row(.loadBalancer, balancer, in: .healthCheck)
        #expect(["interval", "timeout", "success_count"].map { check["options", $0] } == ["5", "3", "2"])
        try cloud.checkConsistency()
        let cases = [("online", "online", "ONLINE"), ("online", "offline", "DEGRADED"), ("offline", "error", "ERROR")]
        for (first, second, status) in cases {
            let statuses = try cloud.statuses(
                of: balancer, health: ["10.0.0.5": first, "10.0.0.6": second], ports: ports)
            #expect([statuses[pool], statuses[balancer]] == [status, status])
        }
    }
}
