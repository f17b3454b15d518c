import Addressing
import PlatformKit
import ServiceAPI

/// `network_data.json`, from which a guest configures its interfaces.
struct GuestNetworkData: Document {
    struct Link: Document {
        var id = ""
        var vifID = PortID.blank
        var type = "ovs"
        var mtu = 0
        var ethernetMacAddress = ""
    }

    /// One address of a link. Only one without DHCP has the optional members.
    struct Network: Document {
        var id = ""
        var link = ""
        var networkID = NetworkID.blank
        var type = "ipv4_dhcp"
        @Field(.omitsNil) var ipAddress: IPAddress?
        @Field(.omitsNil) var netmask: String?
        @Field(.omitsNil) var routes: [StaticRoute]?
        @Field(.omitsNil) var services: [NameServer]?
    }

    struct StaticRoute: Document {
        var network = ""
        var netmask = ""
        var gateway = IPAddress.blank
    }

    struct NameServer: Document, Equatable {
        var type = "dns"
        var address = IPAddress.blank
    }

    var links: [Link] = []
    var networks: [Network] = []
    var services: [NameServer] = []
}

extension GuestNetworkData {
    init(_ server: Server, _ client: NetworkClient) throws {
        self.init()
        let ports = try client.list(PortView.self, where: \.id, in: server.portIDs)
        let subnets = try client.list(SubnetView.self, where: \.id, in: ports.flatMap(\.fixedIPs).map(\.subnetID))
        let bridged = try NetworkPlan.networksWithExternalDHCP(
            ports.filter(\.fixedIPs.isEmpty).map(\.networkID), client)
        for interface in server.interfaces {
            guard let port = ports.first(where: { $0.id == interface.portID }) else { continue }
            let link = "tap\(port.id.text.prefix(11))"
            links.append(Link(id: link, vifID: port.id, mtu: interface.mtu, ethernetMacAddress: interface.macAddress))
            var own = bridged.contains(port.networkID) ? [Network()] : []
            for fixed in port.fixedIPs {
                guard let subnet = subnets.first(where: { $0.id == fixed.subnetID }) else { continue }
                let servers = subnet.dnsNameservers.map { NameServer(address: $0) }
                services += servers.filter { !services.contains($0) }
                own.append(Self.network(fixed.ipAddress, in: subnet, servers: servers))
            }
            for var network in own {
                network.id = "network\(networks.count)"
                network.link = link
                network.networkID = interface.networkID
                networks.append(network)
            }
        }
    }

    private static func network(_ address: IPAddress, in subnet: SubnetView, servers: [NameServer]) -> Network {
        var network = Network()
        let isV6 = address.version == 6
        if subnet.enableDHCP {
            if isV6 { network.type = "ipv6_\(subnet.ipv6AddressMode?.rawValue ?? "dhcp")" }
            return network
        }
        let gateway = subnet.gatewayIP.map { [(isV6 ? "::/0" : "0.0.0.0/0", $0)] } ?? []
        let routes = gateway + subnet.hostRoutes.map { ($0.destination.description, $0.nexthop) }
        network.type = "ipv\(address.version)"
        network.ipAddress = address
        network.netmask = netmask(subnet.cidr.description)
        network.routes = routes.map { range, hop in
            StaticRoute(network: String(range.prefix { $0 != "/" }), netmask: netmask(range), gateway: hop)
        }
        network.services = servers
        return network
    }

    private static func netmask(_ cidr: String) -> String {
        let length = Int(cidr.split(separator: "/").last ?? "") ?? 0
        let (width, count, radix, separator) = cidr.contains(":") ? (16, 8, 16, ":") : (8, 4, 10, ".")
        let parts = (0..<count).map { index -> String in
            let ones: Int = min(width, max(0, length - index * width))
            return String(((1 << ones) - 1) << (width - ones), radix: radix)
        }
        return parts.joined(separator: separator)
    }
}
