import Addressing
import OVSDB
import PlatformKit
import ServiceAPI

/// Routers and floating IPs as OVN's logical routers, routes and NAT rules.
enum RouterTranslation {
    /// Hosts that can take over a gateway.
    private static let maxGatewayHosts = 5

    static func portKey(_ id: some RecordID) -> RowKey { RowKey(.routerPort, "lrp-\(id)") }

    static func rows(ofRouter router: RouterView, _ tx: Transaction) throws -> [DesiredRow] {
        let key = RowKey.router(router.id)
        // These options keep the flows of many routers on one external network from growing with the square.
        let options = ["always_learn_from_arp_request": "false", "dynamic_neigh_routers": "true"]
        var rows = [DesiredRow(key, ["enabled": Datum(router.adminStateUp), "options": Datum(options)])]
        let ports = try Routers.ports(of: router.id, tx).filter { !$0.fixedIPs.isEmpty }
        let gateway = ports.first { $0.id == router.gatewayPortID }
        let networks = try ports.map { try tx.get(Networks.self, $0.networkID) }
        let gatewayMTU = gateway == nil ? nil : networks.map(\.mtu).min()
        rows += try zip(ports, networks).map { try row(of: $0, on: $1, in: key, gatewayMTU: gatewayMTU, tx) }
        var routes = router.routes.map { ($0.destination.description, $0.nexthop.description) }
        // OVN finds the port by the next hop, unless that is outside the port's subnets.
        var outputPorts: [String: Datum] = [:]
        if let gateway {
            rows += try gatewayHosts(of: gateway, tx)
            for (version, everything) in [(4, "0.0.0.0/0"), (6, "::/0")]
            where !routes.contains(where: { $0.0 == everything }) {
                let subnet = try gateway.fixedIPs.first { $0.ipAddress.version == version }.map {
                    try tx.get(Subnets.self, $0.subnetID)
                }
                guard let subnet, let hop = subnet.gatewayIP else { continue }
                routes.append((everything, hop.description))
                if !subnet.cidr.contains(hop) { outputPorts[everything] = Datum(portKey(gateway.id).name) }
            }
            if router.enableSnat {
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

    static func rows(ofFloatingIP floating: FloatingIPView, _ tx: Transaction) throws -> [DesiredRow] {
        guard let router = floating.routerID else { return [] }
        return try translations(of: floating, in: router, tx) + limits(of: floating, in: router, tx)
    }

    /// On the external network, at the router's port, on the host that has the gateway.
    private static func limits(of floating: FloatingIPView, in router: RouterID, _ tx: Transaction) throws
        -> [DesiredRow]
    {
        guard let policy = floating.qosPolicyID,
            let gateway = try tx.get(Routers.self, router).gatewayPortID
        else { return [] }
        let rest = " == \(floating.address) && is_chassis_resident(\"cr-\(portKey(gateway).name)\")"
        return try QoSTranslation.rows(
            of: policy, for: floating, on: floating.floatingNetworkID,
            egress: "inport == \"\(gateway)\" && ip4.src" + rest,
            ingress: "outport == \"\(gateway)\" && ip4.dst" + rest, tx)
    }

    private static func translations(of floating: FloatingIPView, in router: RouterID, _ tx: Transaction) throws
        -> [DesiredRow]
    {
        let external = floating.address
        if let port = floating.portID, let fixed = floating.fixedAddress?.description {
            // A load balancer takes the floating IP of its VIP as a second VIP.
            guard try tx.count("loadbalancer", "vip_port_id = ? AND vip_address = ?", port, fixed) == 0 else {
                return []
            }
            return [nat(floating.id.text, "dnat_and_snat", external, fixed, in: .router(router))]
        }
        let rules = Dictionary(grouping: try tx.all(PortForwardings.self, "floatingip_id = ?", floating.id)) {
            $0.protocol.rawValue
        }
        return rules.map { name, rules in
            let targets = rules.flatMap { rule in
                rule.pairs.map {
                    (external.with(port: $0), "\(rule.address):\($1)")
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
        of port: PortView, on network: NetworkView, in router: RowKey, gatewayMTU: Int?, _ tx: Transaction
    ) throws -> DesiredRow {
        let subnets = try port.fixedIPs.map { try tx.get(Subnets.self, $0.subnetID) }
        var columns = [
            "mac": Datum(port.macAddress.description), "enabled": Datum(port.adminStateUp),
            "networks": Datum(zip(port.fixedIPs, subnets).map { "\($0.ipAddress)/\($1.cidr.length)" }),
        ]
        if port.deviceOwner == DeviceOwner.interface {
            // Packets to the outside then reach the gateway's host on the physical network, at its full MTU.
            if gatewayMTU != nil, network.physicalNetwork != nil {
                columns["options"] = Datum(["reside-on-redirect-chassis": "true"])
            }
            if let mode = subnets.compactMap({ $0.ipv6RAMode }).first {
                columns["ipv6_ra_configs"] = Datum([
                    "address_mode": mode.rawValue.replacing("-", with: "_"), "send_periodic": "true",
                    "mtu": "\(network.mtu)",
                ])
            }
        } else if let gatewayMTU {
            // The router answers larger packets with "fragmentation needed" (RFC 1191), as Neutron's does.
            columns["options"] = Datum(["gateway_mtu": "\(gatewayMTU)"])
        }
        return DesiredRow(portKey(port.id), columns, in: [(router, "ports")])
    }

    /// OVN uses the live host with the highest priority.
    private static func gatewayHosts(of gateway: PortView, _ tx: Transaction) throws -> [DesiredRow] {
        let network = try tx.get(Networks.self, gateway.networkID)
        var hosts = try tx.all(Agent.self, "admin_state_up = 1").filter { $0.reaches(network) }
        // A host without any live tunnel takes itself to be cut off, and stays passive unless no other is listed.
        let reachable = hosts.filter { $0.unreachableAt == nil }
        if reachable.count == 1, !reachable[0].isUnplugged(from: network) { hosts = reachable }
        let resting = Set(hosts.filter(\.isInMaintenance).map(\.chassis))
        let unplugged = Set(hosts.filter { $0.isUnplugged(from: network) }.map(\.chassis))
        func order(_ chassis: String) -> (Int, UInt64) {
            (
                unplugged.contains(chassis) ? 2 : resting.contains(chassis) ? 1 : 0,
                Agent.rank(of: chassis, for: gateway.id.text)
            )
        }
        return Set(hosts.map(\.chassis)).sorted { order($0) < order($1) }.prefix(maxGatewayHosts)
            .enumerated()
            .map {
                DesiredRow(
                    RowKey(.gatewayChassis, "lrp-\(gateway.id)_\($1)"),
                    ["chassis_name": Datum($1), "priority": Datum(maxGatewayHosts - $0)],
                    in: [(portKey(gateway.id), "gateway_chassis")])
            }
    }

    private static func sourceNAT(
        for interfaces: [PortView], at gateway: PortView, in router: RowKey, _ tx: Transaction
    ) throws -> [DesiredRow] {
        guard let external = gateway.fixedIPs.first(where: { $0.ipAddress.version == 4 }) else { return [] }
        let scope = try SubnetPools.addressScope(of: tx.get(Subnets.self, external.subnetID), tx)
        return try Routers.subnets(of: interfaces, tx)
            .filter { try $0.cidr.version == 4 && (scope == nil || SubnetPools.addressScope(of: $0, tx) != scope) }
            .map { nat("\(router.name) \($0.id)", "snat", external.ipAddress, $0.cidr.description, in: router) }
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
