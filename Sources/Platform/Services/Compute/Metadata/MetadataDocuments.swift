import HostNetwork
import Encoding
import JSON
import ServiceAPI
import PlatformKit

/// What a guest learns about its server, from the metadata service or its config drive.
struct MetadataDocuments: GuestDocuments {
    let context: Context
    let server: Server

    var projectID: String { server.projectID }
    var portIDs: [String] { server.portIDs }
    var keyName: String? { server.keyName }
    var postedPassword: String? { server.postedPassword }
    var userData: [UInt8]? { server.userData.flatMap(Validation.base64) }

    func file(_ name: String) throws -> [UInt8]? { try file(name, isForDrive: false) }

    private func file(_ name: String, isForDrive: Bool) throws -> [UInt8]? {
        switch name {
        case "meta_data.json": try metaData(isForDrive: isForDrive).encoded
        case "network_data.json": try networkData().encoded
        case "vendor_data.json", "vendor_data2.json": Array("{}".utf8)
        case "user_data": userData
        default: nil
        }
    }

    func configDrive() throws -> [String: [UInt8]] {
        var files = ["ec2/latest/meta-data.json": try ec2().encoded]
        files["ec2/latest/user-data"] = userData
        for name in names {
            let bytes = try file(name, isForDrive: true)
            for version in ["2012-08-10", "2018-08-27", "latest"] { files["openstack/\(version)/\(name)"] = bytes }
        }
        return files
    }

    private func zone() throws -> String { try context.read { try Zones(in: $0)[server.host ?? ""] } }

    private func metaData(isForDrive: Bool) throws -> JSONValue {
        let seed = ByteText.base64((0..<512).map { _ in UInt8.random(in: .min ... .max) })
        let interfaces: [JSONValue] = server.interfaces.filter { $0.tag != nil }.map {
            ["type": "nic", "bus": "none", "mac": $0.macAddress.stored, "tags": [$0.tag.stored]]
        }
        let disks: [JSONValue] = server.disks.filter { $0.tag != nil && $0.isInGuest }.map {
            ["type": "disk", "bus": "none", "serial": $0.volumeID.stored, "tags": [$0.tag.stored]]
        }
        var document: JSONValue = [
            "uuid": server.id.stored, "name": server.name.stored, "hostname": server.hostname.stored,
            "project_id": server.projectID.stored, "launch_index": server.launchIndex.stored,
            "availability_zone": try zone().stored, "meta": server.metadata.stored,
            "devices": .array(interfaces + disks),
            "random_seed": String(decoding: seed, as: UTF8.self).stored,
        ]
        if let name = server.keyName {
            let key: JSONValue = ["name": name.stored, "type": server.keyType.stored, "data": server.publicKey.stored]
            document = document + ["public_keys": [name: server.publicKey.stored], "keys": [key]]
        }
        guard isForDrive, let password = try server.password(with: context.passwords) else { return document }
        return document + ["admin_pass": password.stored]
    }

    func ec2() throws -> JSONValue {
        func address(_ kind: ServerAddress.Kind) -> JSONValue {
            (server.addresses.all.first { $0.version == 4 && $0.kind == kind }?.address ?? "").stored
        }
        let groups = server.securityGroups.map(\.name).joined(separator: "\n")
        let tree: JSONValue = [
            "ami-launch-index": .string("\(server.launchIndex)"), "instance-type": server.flavor.name.stored,
            "instance-id": .string("i-\(Server.instanceName(server.number).suffix(8))"), "instance-action": "none",
            "hostname": server.hostname.stored, "local-hostname": server.hostname.stored,
            "public-hostname": server.hostname.stored, "local-ipv4": address(.fixed),
            "public-ipv4": address(.floating),
            "reservation-id": server.reservationID.stored, "security-groups": groups.stored,
            "placement": ["availability-zone": try zone().stored],
            "block-device-mapping": ["ami": "vda", "root": DiskPlan.rootDevice.stored],
        ]
        return server.keyName == nil ? tree : tree + ["public-keys": ["0": ["openssh-key": server.publicKey.stored]]]
    }

    private func networkData() throws -> JSONValue {
        let client = context.networks("")
        let ports = try client.list(PortView.self, where: "id", in: server.portIDs)
        let subnets = try client.list(SubnetView.self, where: "id", in: ports.flatMap(\.fixedIPs).map(\.subnetID))
        let bridged = try NetworkPlan.networksWithExternalDHCP(
            ports.filter(\.fixedIPs.isEmpty).map(\.networkID), client)
        var (links, networks, services) = ([JSONValue](), [JSONValue](), [JSONValue]())
        for interface in server.interfaces {
            guard let port = ports.first(where: { $0.id == interface.portID }) else { continue }
            let link = "tap\(port.id.prefix(11))"
            links.append([
                "id": link.stored, "vif_id": interface.portID.stored, "type": "ovs", "mtu": interface.mtu.stored,
                "ethernet_mac_address": interface.macAddress.stored,
            ])
            func add(_ configuration: JSONValue) {
                let names: JSONValue = [
                    "id": .string("network\(networks.count)"), "link": link.stored,
                    "network_id": interface.networkID.stored,
                ]
                networks.append(names + configuration)
            }
            if bridged.contains(port.networkID) { add(["type": "ipv4_dhcp"]) }
            for fixed in port.fixedIPs {
                guard let subnet = subnets.first(where: { $0.id == fixed.subnetID }) else {
                    continue
                }
                let servers: [JSONValue] = subnet.dnsNameservers.map { ["type": "dns", "address": $0.stored] }
                services += servers.filter { !services.contains($0) }
                add(Self.configuration(fixed.ipAddress, in: subnet, servers: servers))
            }
        }
        return ["links": .array(links), "networks": .array(networks), "services": .array(services)]
    }

    private static func configuration(_ address: String, in subnet: SubnetView, servers: [JSONValue]) -> JSONValue {
        let isV6 = address.contains(":")
        if subnet.enableDHCP {
            return ["type": .string(isV6 ? "ipv6_\(subnet.ipv6AddressMode ?? "dhcp")" : "ipv4_dhcp")]
        }
        let gateway = subnet.gatewayIP.map { [(isV6 ? "::/0" : "0.0.0.0/0", $0)] } ?? []
        let routes = (gateway + subnet.hostRoutes.map { ($0.destination, $0.nexthop) })
            .map { range, hop -> JSONValue in
                [
                    "network": String(range.prefix { $0 != "/" }).stored, "netmask": netmask(range).stored,
                    "gateway": hop.stored,
                ]
            }
        return [
            "type": .string(isV6 ? "ipv6" : "ipv4"), "ip_address": address.stored,
            "netmask": netmask(subnet.cidr).stored, "routes": .array(routes), "services": .array(servers),
        ]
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
