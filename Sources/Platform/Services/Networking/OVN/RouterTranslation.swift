import Addressing
import JSON
import OVSDB

/// Routers and floating IPs as OVN's logical routers, routes and NAT rules.
enum RouterTranslation {
    /// Hosts that can take over a gateway.
    private static let maxGatewayHosts = 5

    static func portKey(_ id: String) -> RowKey { RowKey(.routerPort, "lrp-\(id)") }

    static func rows(ofRouter router: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        let key = RowKey.router(router.id)
        // These options keep the flows of many routers on one external network from growing with the square.
        let options = ["always_learn_from_arp_request": "false", "dynamic_neigh_routers": "true"]
        var rows = [DesiredRow(key, ["enabled": Datum(router.flag("admin_state_up")), "options": Datum(options)])]
        let ports = try Routers.ports(of: router.id, tx).filter { !$0.fixedIPs.isEmpty }
        let gateway = ports.first { $0.id == router.text("gateway_port_id") }
        let networks = try ports.map { try tx.get(Networks.self, $0.text("network_id")) }
        let gatewayMTU = gateway == nil ? nil : networks.map { $0.number("mtu") }.min()
        rows += try zip(ports, networks).map { try row(of: $0, on: $1, in: key, gatewayMTU: gatewayMTU, tx) }
        var routes = router.list("routes").map { ($0.text("destination"), $0.text("nexthop")) }
        // OVN finds the port by the next hop, unless that is outside the port's subnets.
        var outputPorts: [String: Datum] = [:]
        if let gateway {
            rows += try gatewayHosts(of: gateway, tx)
            for (version, everything) in [(4, "0.0.0.0/0"), (6, "::/0")]
            where !routes.contains(where: { $0.0 == everything }) {
                let subnet = try gateway.fixedIPs.first { $0.address.version == version }.map {
                    try tx.get(Subnets.self, $0.subnet)
                }
                guard let subnet, let hop = subnet.address("gateway_ip") else { continue }
                routes.append((everything, hop.description))
                if !subnet.cidr.contains(hop) { outputPorts[everything] = Datum(portKey(gateway.id).name) }
            }
            if router.flag("enable_snat") {
                rows += try sourceNAT(for: ports.filter { $0.id != gateway.id }, at: gateway, in: key, tx)
            }
        }
        return rows
            + routes.map { prefix, hop in
                var columns = ["ip_prefix": Datum(prefix), "nexthop": Datum(hop)]
                columns["output_port"] = outputPorts[prefix]
                return DesiredRow(
                    RowKey(.staticRoute, "\(router.id) \(prefix) \(hop)"), columns, in: [(key, "static_routes")])
            }
    }

    static func rows(ofFloatingIP floating: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        guard let router = floating["router_id"].string, let external = floating.address("floating_ip_address") else {
            return []
        }
        return try translations(of: floating, at: external, in: router, tx) + limits(of: floating, in: router, tx)
    }

    /// On the external network, at the router's port, on the host that has the gateway.
    private static func limits(of floating: Entity, in router: String, _ tx: Transaction) throws -> [DesiredRow] {
        guard let policy = floating["qos_policy_id"].string,
            let gateway = try tx.get(Routers.self, router)["gateway_port_id"].string
        else { return [] }
        let rest = " == \(floating.text("floating_ip_address")) && is_chassis_resident(\"cr-\(portKey(gateway).name)\")"
        return try QoSTranslation.rows(
            of: policy, for: floating, on: floating.text("floating_network_id"),
            egress: "inport == \"\(gateway)\" && ip4.src" + rest,
            ingress: "outport == \"\(gateway)\" && ip4.dst" + rest, tx)
    }

    private static func translations(of floating: Entity, at external: IPAddress, in router: String, _ tx: Transaction)
        throws -> [DesiredRow]
    {
        if let port = floating["port_id"].string {
            // A load balancer takes the floating IP of its VIP as a second VIP.
            let fixed = floating.text("fixed_ip_address")
            guard try tx.count("loadbalancer", "vip_port_id = ? AND vip_address = ?", port, fixed) == 0 else {
                return []
            }
            return [nat(floating.id, "dnat_and_snat", external, fixed, in: .router(router))]
        }
        let rules = Dictionary(grouping: try tx.all(PortForwardings.self, "floatingip_id = ?", floating.id)) {
            $0.text("protocol")
        }
        return rules.map { name, rules in
            let targets = rules.flatMap { rule in
                PortForwardings.pairs(of: rule).map {
                    (external.with(port: $0), "\(rule.text("internal_ip_address")):\($1)")
                }
            }
            return DesiredRow(
                RowKey(.loadBalancer, "pf-\(floating.id)-\(name)"),
                ["protocol": Datum(name), "vips": Datum(Dictionary(targets) { $1 })],
                in: [(.router(router), "load_balancer")])
        }
    }

    /// `gatewayMTU` is the smallest MTU of the router's networks, if it has a gateway.
    private static func row(
        of port: Entity, on network: Entity, in router: RowKey, gatewayMTU: Int?, _ tx: Transaction
    ) throws -> DesiredRow {
        let subnets = try port.fixedIPs.map { try tx.get(Subnets.self, $0.subnet) }
        var columns = [
            "mac": Datum(port.text("mac_address")), "enabled": Datum(port.flag("admin_state_up")),
            "networks": Datum(zip(port.fixedIPs, subnets).map { "\($0.address)/\($1.cidr.length)" }),
        ]
        if port.text("device_owner") == DeviceOwner.interface {
            // Packets to the outside then reach the gateway's host on the physical network, at its full MTU.
            if gatewayMTU != nil, Networks.physicalNetwork(of: network) != nil {
                columns["options"] = Datum(["reside-on-redirect-chassis": "true"])
            }
            if let mode = subnets.compactMap({ $0["ipv6_ra_mode"].string }).first {
                columns["ipv6_ra_configs"] = Datum([
                    "address_mode": mode.replacing("-", with: "_"), "send_periodic": "true",
                    "mtu": "\(network.number("mtu"))",
                ])
            }
        } else if let gatewayMTU {
            // The router answers larger packets with "fragmentation needed" (RFC 1191), as Neutron's does.
            columns["options"] = Datum(["gateway_mtu": "\(gatewayMTU)"])
        }
        return DesiredRow(portKey(port.id), columns, in: [(router, "ports")])
    }

    /// OVN uses the live host with the highest priority.
    private static func gatewayHosts(of gateway: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        let network = try tx.get(Networks.self, gateway.text("network_id"))
        var hosts = try tx.all(Agents.self, "admin_state_up = 1").filter { Agents.reaches($0, network) }
        // A host without any live tunnel takes itself to be cut off, and stays passive unless no other is listed.
        let reachable = hosts.filter { $0["unreachable_at"] == .null }
        if reachable.count == 1, !Agents.isUnplugged(reachable[0], from: network) { hosts = reachable }
        let resting = Set(hosts.filter { $0.flag("is_in_maintenance") }.map { $0.text("chassis") })
        let unplugged = Set(hosts.filter { Agents.isUnplugged($0, from: network) }.map { $0.text("chassis") })
        func order(_ chassis: String) -> (Int, UInt64) {
            (
                unplugged.contains(chassis) ? 2 : resting.contains(chassis) ? 1 : 0,
                Agents.rank(of: chassis, for: gateway.id)
            )
        }
        return Set(hosts.map { $0.text("chassis") }).sorted { order($0) < order($1) }.prefix(maxGatewayHosts)
            .enumerated()
            .map {
                DesiredRow(
                    RowKey(.gatewayChassis, "lrp-\(gateway.id)_\($1)"),
                    ["chassis_name": Datum($1), "priority": Datum(maxGatewayHosts - $0)],
                    in: [(portKey(gateway.id), "gateway_chassis")])
            }
    }

    private static func sourceNAT(for interfaces: [Entity], at gateway: Entity, in router: RowKey, _ tx: Transaction)
        throws -> [DesiredRow]
    {
        guard let external = gateway.fixedIPs.first(where: { $0.address.version == 4 }) else { return [] }
        let scope = try SubnetPools.addressScope(of: tx.get(Subnets.self, external.subnet), tx)
        return try Routers.subnets(of: interfaces, tx)
            .filter { try $0.cidr.version == 4 && (scope == nil || SubnetPools.addressScope(of: $0, tx) != scope) }
            .map { nat("\(router.name) \($0.id)", "snat", external.address, $0.text("cidr"), in: router) }
    }

    private static func nat(_ name: String, _ type: String, _ external: IPAddress, _ inner: String, in router: RowKey)
        -> DesiredRow
    {
        DesiredRow(
            RowKey(.nat, name),
            ["type": Datum(type), "external_ip": Datum(external.description), "logical_ip": Datum(inner)],
            in: [(router, "nat")])
    }
}
