import Addressing
import HostNetwork
import JSON
import OVSDB
import ServiceAPI

/// Networks, subnets and ports as OVN's logical switches, DHCP options and switch ports.
enum SwitchTranslation {
    /// Of the DHCP server and the metadata service, on every network.
    static let serviceMAC = HostPlan.metadataMAC
    private static let leaseSeconds = 43_200

    static func rows(ofNetwork network: Entity) -> [DesiredRow] {
        let key = RowKey.network(network.id)
        // A local port exists on every host, and its packets never leave the host.
        let metadata = DesiredRow(
            RowKey(.switchPort, HostPlan.metadataPort(of: network.id)),
            ["type": Datum("localport"), "addresses": Datum(["\(serviceMAC) \(HostPlan.metadataAddress)"])],
            in: [(key, "ports")])
        guard let physical = Networks.physicalNetwork(of: network) else { return [DesiredRow(key), metadata] }
        var uplink = DesiredRow(
            RowKey(.switchPort, "provnet-\(network.id)"),
            ["type": Datum("localnet"), "addresses": Datum(["unknown"]), "options": Datum(["network_name": physical])],
            in: [(key, "ports")])
        uplink.columns["tag_request"] = (network["gre_tag"].integer ?? network["provider:segmentation_id"].integer).map
        { Datum($0) }
        return [DesiredRow(key), metadata, uplink]
    }

    static func rows(ofSubnet subnet: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        let network = try tx.get(Networks.self, subnet.text("network_id"))
        return dhcpOptions(of: subnet, on: network).map { [dhcpRow(subnet.id, subnet, $0)] } ?? []
    }

    static func rows(ofPort port: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        // These only reserve an address. A switch port would answer ARP requests in place of the router.
        guard ![DeviceOwner.floatingIP, DeviceOwner.healthMonitor].contains(port.text("device_owner")),
            try tx.count("loadbalancer", "vip_port_id = ?", port.id) == 0
        else { return [] }
        let network = try tx.get(Networks.self, port.text("network_id"))
        let key = RowKey.network(network.id)
        let isEnabled = port.flag("admin_state_up") && network.flag("admin_state_up")
        var row = DesiredRow(RowKey(.switchPort, port.id), ["enabled": Datum(isEnabled)], in: [(key, "ports")])
        guard !DeviceOwner.isRouter(port) else {
            var options = ["router-port": RouterTranslation.portKey(port.id).name]
            if port.text("device_owner") == DeviceOwner.gateway { options["nat-addresses"] = "router" }
            row.columns.merge(["type": Datum("router"), "addresses": Datum(["router"]), "options": Datum(options)]) {
                $1
            }
            return [row]
        }
        setAddresses(of: port, in: &row)
        try setBinding(of: port, in: &row, tx)
        let options = try dhcpRows(of: port, on: network, for: &row, tx)
        return try options + [row] + qosRows(of: port, on: network, tx)
    }

    private static func setAddresses(of port: Entity, in row: inout DesiredRow) {
        let (mac, own) = (port.text("mac_address"), port.fixedIPs.map(\.address.description))
        // Without any address, OVN would let the port use all.
        var allowed = [mac: own.isEmpty ? ["0.0.0.0"] : own]
        for pair in port.list("allowed_address_pairs") {
            // With host bits, OVN would allow only that one address of the range.
            let text = pair.text("ip_address")
            let range = text.contains("/") ? IPPrefix(text)?.description : nil
            allowed[pair.text("mac_address"), default: []].append(range ?? text)
        }
        let isProxy = port.text("device_owner") == DeviceOwner.proxy
        let isSecured = port.flag("port_security_enabled") || isProxy
        let others = !isSecured || allowed.count > 1 ? ["unknown"] : []
        row.columns["addresses"] = Datum([([mac] + own).joined(separator: " ")] + others)
        guard isSecured else { return }
        row.columns["port_security"] = Datum(allowed.map { ([$0] + $1).joined(separator: " ") })
        guard !isProxy else { return }
        row.parents +=
            ([SecurityTranslation.dropGroup] + port.texts("security_groups").map(SecurityTranslation.portGroup))
            .map { ($0, "ports") }
    }

    private static func setBinding(of port: Entity, in row: inout DesiredRow, _ tx: Transaction) throws {
        let hosts = PortBindings.hosts(of: port)
        if port.text("device_owner") == DeviceOwner.subport, let trunk = try tx.find(Trunks.self, port.text("trunk_id"))
        {
            let entry = trunk.list("sub_ports").first { $0.text("port_id") == port.id }
            row.columns["parent_name"] = Datum(trunk.text("port_id"))
            row.columns["tag_request"] = entry?["segmentation_id"]?.integer.map { Datum($0) }
        } else if !hosts.isEmpty {
            row.columns["options"] = Datum(["requested-chassis": hosts.joined(separator: ",")])
        } else if port.text("device_id").isEmpty, let address = port.fixedIPs.first?.address.description {
            // A port that only reserves an address which other ports pass between them, as with VRRP.
            let parents = try tx.texts(
                """
                SELECT source_id FROM link JOIN port ON port.id = source_id WHERE relation = 'allowed_address_pairs'
                AND target = ? AND network_id = ? AND source_id <> ? ORDER BY source_id
                """, address, port.text("network_id"), port.id)
            guard !parents.isEmpty else { return }
            row.columns["type"] = Datum("virtual")
            row.columns["options"] = Datum(["virtual-ip": address, "virtual-parents": parents.joined(separator: ",")])
        }
    }

    /// Points a port to its subnets' DHCP options, or returns a copy of them with the port's own.
    private static func dhcpRows(of port: Entity, on network: Entity, for row: inout DesiredRow, _ tx: Transaction)
        throws -> [DesiredRow]
    {
        var rows: [DesiredRow] = []
        for fixed in port.fixedIPs {
            let (version, subnet) = (fixed.address.version, try tx.get(Subnets.self, fixed.subnet))
            let column = "dhcpv\(version)_options"
            guard row.references[column] == nil, let options = dhcpOptions(of: subnet, on: network) else { continue }
            let extra = DHCPOptions.translated(port, version: version)
            row.references[column] = RowKey(.dhcpOptions, subnet.id)
            guard !extra.isEmpty else { continue }
            var own = options.merging(extra) { $1 }
            if let router = extra["router"]?.dropFirst().prefix(while: { !",}".contains($0) }),
                extra["classless_static_route"] == nil
            {
                own["classless_static_route"] = routes(of: subnet, gateway: String(router))
            }
            rows.append(dhcpRow("\(port.id)-v\(version)", subnet, own))
            row.references[column] = rows.last?.key
        }
        return rows
    }

    private static func dhcpRow(_ name: String, _ subnet: Entity, _ options: [String: String]) -> DesiredRow {
        DesiredRow(RowKey(.dhcpOptions, name), ["cidr": Datum(subnet.text("cidr")), "options": Datum(options)])
    }

    private static func dhcpOptions(of subnet: Entity, on network: Entity) -> [String: String]? {
        guard subnet.flag("enable_dhcp"), Subnets.mode(of: subnet) != "slaac" else { return nil }
        let version = subnet.cidr.version
        var servers = subnet.texts("dns_nameservers").filter { IPAddress($0)?.version == version }
        // The host's agent resolves the names of ports. It forwards others to the subnet's servers if it can reach them.
        if version == 4, servers.isEmpty || !network.text("dns_domain").isEmpty {
            servers.insert(HostPlan.metadataAddress, at: 0)
        }
        var options = servers.isEmpty ? [:] : ["dns_server": "{\(servers.joined(separator: ", "))}"]
        guard version == 4 else {
            options["server_id"] = serviceMAC
            options["dhcpv6_stateless"] = Subnets.isAutomatic(subnet) ? "true" : nil
            return options
        }
        let domain = PortNames.domain(network.text("dns_domain"))
        options["router"] = subnet["gateway_ip"].string
        return options.merging([
            "server_id": HostPlan.metadataAddress, "server_mac": serviceMAC, "lease_time": "\(leaseSeconds)",
            "mtu": "\(network.number("mtu"))", "domain_name": "\"\(domain.dropLast())\"",
            "classless_static_route": routes(of: subnet, gateway: subnet["gateway_ip"].string),
        ]) { $1 }
    }

    /// Clients that take these routes ignore the router option (RFC 3442), so the default route is among them.
    private static func routes(of subnet: Entity, gateway: String?) -> String {
        var routes = subnet.list("host_routes").map { "\($0.text("destination")),\($0.text("nexthop"))" }
        if let gateway, !routes.contains(where: { $0.hasPrefix("0.0.0.0/0,") }) {
            // A gateway outside the subnet needs a route of its own first.
            if IPAddress(gateway).map(subnet.cidr.contains) == false { routes.append("\(gateway)/32,0.0.0.0") }
            routes.append("0.0.0.0/0,\(gateway)")
        }
        return "{" + (["\(HostPlan.metadataAddress)/32,0.0.0.0"] + routes).joined(separator: ", ") + "}"
    }

    private static func qosRows(of port: Entity, on network: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        try QoSTranslation.rows(
            of: port["qos_policy_id"].string ?? network["qos_policy_id"].string, for: port, on: network.id,
            egress: "inport == \"\(port.id)\"",
            ingress: "outport == \"\(port.id)\"", flavor: PortLimits(profile: port["binding:profile"]), tx)
    }
}
