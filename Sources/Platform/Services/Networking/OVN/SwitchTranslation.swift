import Addressing
import HostNetwork
import OVSDB
import PlatformKit
import ServiceAPI

/// Networks, subnets and ports as OVN's logical switches, DHCP options and switch ports.
enum SwitchTranslation {
    /// Of the DHCP server and the metadata service, on every network.
    static let serviceMAC = HostPlan.metadataMAC
    private static let leaseSeconds = 43_200

    static func rows(ofNetwork network: NetworkView) -> [DesiredRow] {
        let key = RowKey.network(network.id)
        // A local port exists on every host, and its packets never leave the host.
        let metadata = DesiredRow(
            RowKey(.switchPort, HostPlan.metadataPort(of: network.id.text)),
            ["type": Datum("localport"), "addresses": Datum(["\(serviceMAC) \(HostPlan.metadataAddress)"])],
            in: [(key, "ports")])
        guard let physical = network.physicalNetwork else { return [DesiredRow(key), metadata] }
        var uplink = DesiredRow(
            RowKey(.switchPort, "provnet-\(network.id)"),
            ["type": Datum("localnet"), "addresses": Datum(["unknown"]), "options": Datum(["network_name": physical])],
            in: [(key, "ports")])
        uplink.columns["tag_request"] = (network.greTag ?? network.segment.id).map { Datum($0) }
        return [DesiredRow(key), metadata, uplink]
    }

    static func rows(ofSubnet subnet: SubnetView, _ tx: Transaction) throws -> [DesiredRow] {
        let network = try tx.get(Networks.self, subnet.networkID)
        return dhcpOptions(of: subnet, on: network).map { [dhcpRow(subnet.id.text, subnet, $0)] } ?? []
    }

    static func rows(ofPort port: PortView, _ tx: Transaction) throws -> [DesiredRow] {
        // These only reserve an address. A switch port would answer ARP requests in place of the router.
        guard ![DeviceOwner.floatingIP, DeviceOwner.healthMonitor].contains(port.deviceOwner),
            try tx.count("loadbalancer", "vip_port_id = ?", port.id) == 0
        else { return [] }
        let network = try tx.get(Networks.self, port.networkID)
        let key = RowKey.network(network.id)
        let isEnabled = port.adminStateUp && network.adminStateUp
        var row = DesiredRow(RowKey(.switchPort, port.id.text), ["enabled": Datum(isEnabled)], in: [(key, "ports")])
        guard !port.isRouterPort else {
            var options = ["router-port": RouterTranslation.portKey(port.id).name]
            if port.deviceOwner == DeviceOwner.gateway { options["nat-addresses"] = "router" }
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

    private static func setAddresses(of port: PortView, in row: inout DesiredRow) {
        let mac = port.macAddress.description
        let own = port.fixedIPs.map(\.ipAddress.description)
        // Without any address, OVN would let the port use all.
        var allowed = [mac: own.isEmpty ? ["0.0.0.0"] : own]
        for pair in port.allowedAddressPairs {
            // With host bits, OVN would allow only that one address of the range.
            let text = pair.ipAddress
            let range = text.contains("/") ? IPPrefix(text)?.description : nil
            allowed[pair.macAddress?.description ?? mac, default: []].append(range ?? text)
        }
        let isProxy = port.deviceOwner == DeviceOwner.proxy
        let isSecured = port.portSecurityEnabled || isProxy
        let others = !isSecured || allowed.count > 1 ? ["unknown"] : []
        row.columns["addresses"] = Datum([([mac] + own).joined(separator: " ")] + others)
        guard isSecured else { return }
        row.columns["port_security"] = Datum(allowed.map { ([$0] + $1).joined(separator: " ") })
        guard !isProxy else { return }
        row.parents +=
            ([SecurityTranslation.dropGroup] + port.securityGroups.map(SecurityTranslation.portGroup))
            .map { ($0, "ports") }
    }

    private static func setBinding(of port: PortView, in row: inout DesiredRow, _ tx: Transaction) throws {
        let hosts = PortBindings.hosts(of: port)
        if port.deviceOwner == DeviceOwner.subport, let trunk = try tx.find(Trunks.self, port.trunkID) {
            let entry = trunk.subPorts.first { $0.portID == port.id }
            row.columns["parent_name"] = Datum(trunk.portID.text)
            row.columns["tag_request"] = entry?.segmentationID.map { Datum($0) }
        } else if !hosts.isEmpty {
            row.columns["options"] = Datum(["requested-chassis": hosts.joined(separator: ",")])
        } else if port.deviceID.isEmpty, let address = port.fixedIPs.first?.ipAddress.description {
            // A port that only reserves an address which other ports pass between them, as with VRRP.
            let parents = try tx.texts(
                """
                SELECT source_id FROM link JOIN port ON port.id = source_id WHERE relation = 'allowed_address_pairs'
                AND target = ? AND network_id = ? AND source_id <> ? ORDER BY source_id
                """, address, port.networkID, port.id)
            guard !parents.isEmpty else { return }
            row.columns["type"] = Datum("virtual")
            row.columns["options"] = Datum(["virtual-ip": address, "virtual-parents": parents.joined(separator: ",")])
        }
    }

    /// Points a port to its subnets' DHCP options, or returns a copy of them with the port's own.
    private static func dhcpRows(
        of port: PortView, on network: NetworkView, for row: inout DesiredRow, _ tx: Transaction
    ) throws -> [DesiredRow] {
        var rows: [DesiredRow] = []
        for fixed in port.fixedIPs {
            let version = fixed.ipAddress.version
            let subnet = try tx.get(Subnets.self, fixed.subnetID)
            let column = "dhcpv\(version)_options"
            guard row.references[column] == nil, let options = dhcpOptions(of: subnet, on: network) else { continue }
            let extra = DHCPOptions.translated(port, version: version)
            row.references[column] = RowKey(.dhcpOptions, subnet.id.text)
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

    private static func dhcpRow(_ name: String, _ subnet: SubnetView, _ options: [String: String]) -> DesiredRow {
        DesiredRow(RowKey(.dhcpOptions, name), ["cidr": Datum(subnet.cidr.description), "options": Datum(options)])
    }

    private static func dhcpOptions(of subnet: SubnetView, on network: NetworkView) -> [String: String]? {
        guard subnet.enableDHCP, subnet.mode != .slaac else { return nil }
        let version = subnet.cidr.version
        var servers = subnet.dnsNameservers.filter { $0.version == version }.map(\.description)
        // The host's agent resolves the names of ports. It forwards others to the subnet's servers if it can reach them.
        if version == 4, servers.isEmpty || !network.dnsDomain.isEmpty {
            servers.insert(HostPlan.metadataAddress, at: 0)
        }
        var options = servers.isEmpty ? [:] : ["dns_server": "{\(servers.joined(separator: ", "))}"]
        guard version == 4 else {
            options["server_id"] = serviceMAC
            options["dhcpv6_stateless"] = subnet.isAutomatic ? "true" : nil
            return options
        }
        let domain = PortNames.domain(network.dnsDomain)
        options["router"] = subnet.gatewayIP?.description
        return options.merging([
            "server_id": HostPlan.metadataAddress, "server_mac": serviceMAC, "lease_time": "\(leaseSeconds)",
            "mtu": "\(network.mtu)", "domain_name": "\"\(domain.dropLast())\"",
            "classless_static_route": routes(of: subnet, gateway: subnet.gatewayIP?.description),
        ]) { $1 }
    }

    /// Clients that take these routes ignore the router option (RFC 3442), so the default route is among them.
    private static func routes(of subnet: SubnetView, gateway: String?) -> String {
        var routes = subnet.hostRoutes.map { "\($0.destination),\($0.nexthop)" }
        if let gateway, !routes.contains(where: { $0.hasPrefix("0.0.0.0/0,") }) {
            // A gateway outside the subnet needs a route of its own first.
            if IPAddress(gateway).map(subnet.cidr.contains) == false { routes.append("\(gateway)/32,0.0.0.0") }
            routes.append("0.0.0.0/0,\(gateway)")
        }
        return "{" + (["\(HostPlan.metadataAddress)/32,0.0.0.0"] + routes).joined(separator: ", ") + "}"
    }

    private static func qosRows(of port: PortView, on network: NetworkView, _ tx: Transaction) throws -> [DesiredRow] {
        try QoSTranslation.rows(
            of: port.qosPolicyID ?? network.qosPolicyID, for: port, on: network.id,
            egress: "inport == \"\(port.id)\"",
            ingress: "outport == \"\(port.id)\"", flavor: PortLimits(profile: port.profile), tx)
    }
}
