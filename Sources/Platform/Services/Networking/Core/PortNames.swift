import Addressing
import HostNetwork
import PlatformKit
import SQL
import ServiceAPI

/// The DNS names of ports. A network's guests resolve them through their host's agent.
enum PortNames {
    static let defaultDomain = NamePolicy.defaultDomain

    /// The first label of the port's name.
    static func hostName(of port: PortView) -> String? {
        port.dnsName.split(separator: ".").first.map(String.init)
    }

    static func domain(_ candidates: String...) -> String {
        (candidates.first { !$0.isEmpty } ?? defaultDomain).lowercased()
    }

    static func checkDomain(_ domain: String) throws {
        guard domain.isEmpty || domain.hasSuffix(".") && isName(domain.dropLast()) else {
            throw Fault.invalidInput("dns_domain must be a domain name that ends with a dot")
        }
    }

    /// On someone else's network, a port can have neither a domain of its own nor a name that another project has.
    static func settle(_ port: inout PortView, from old: PortView, on network: NetworkView, _ tx: Transaction) throws {
        guard port.dnsName != old.dnsName || port.dnsDomain != old.dnsDomain else { return }
        try checkDomain(port.dnsDomain)
        guard tx.owns(network) || port.dnsDomain == old.dnsDomain else {
            throw Fault.notAuthorized("update_port:dns_domain")
        }
        let name = port.dnsName.lowercased()
        port.dnsName = name
        guard !name.isEmpty else { return }
        let full = fullName(of: port, on: network)
        guard name == full || !name.contains("."), isName(full.dropLast()) else {
            throw Fault.invalidInput("dns_name must be one DNS label, or a full name in the port's domain")
        }
        guard try named(hostName(of: port) ?? "", full, on: network, tx).allSatisfy({ $0.projectID == port.projectID })
        else {
            throw Fault.named(409, "DuplicateRecordSet", "Another project has the name \(name) on this network.")
        }
    }

    /// `dns_assignment`
    static func assignments(of port: PortView, networkDomain: String) -> [PortView.DNSAssignment] {
        let domain = domain(port.dnsDomain, networkDomain)
        let name = hostName(of: port)
        return port.addresses.map { address in
            var entry = PortView.DNSAssignment()
            entry.hostname = name ?? "host-" + String(address.map { $0 == "." || $0 == ":" ? "-" : $0 })
            entry.ipAddress = address
            entry.fqdn = "\(entry.hostname).\(domain)"
            return entry
        }
    }

    /// What to do with a guest's query. `name` is in lower case, without a final dot.
    static func lookUp(_ name: String, on networkID: NetworkID, from guest: IPAddress, _ tx: Transaction) throws
        -> NameLookup
    {
        guard let network = try tx.find(Networks.self, networkID) else { return .refuse }
        let records = try resolve(name, on: network, tx)
        return try records.isEmpty ? policy(of: network, tx).lookUp(name, from: guest) : .records(records)
    }

    static func policy(of network: NetworkView, _ tx: Transaction) throws -> NamePolicy {
        let subnets = try tx.all(Subnets.self, "network_id = ?", network.id).map { subnet in
            NamePolicy.Subnet(subnet.cidr, servers: subnet.dnsNameservers)
        }
        return NamePolicy(subnets: subnets, reachesOutside: try reachesOutside(network, tx))
    }

    private static func reachesOutside(_ network: NetworkView, _ tx: Transaction) throws -> Bool {
        if network.segment.physicalNetwork != nil { return true }
        if network.isExternal { return !network.common.tags.contains(NetworkRecovery.drillTag) }
        let hasWayOut = """
            id IN (SELECT device_id FROM port WHERE device_owner = ? AND network_id = ?) AND EXISTS (
                SELECT 1 FROM port WHERE port.id = router.gateway_port_id AND NOT EXISTS (
                    SELECT 1 FROM link WHERE source_id = port.network_id AND relation = 'tags' AND target = ?))
            """
        return try tx.count("router", hasWayOut, DeviceOwner.interface, network.id, NetworkRecovery.drillTag) > 0
    }

    /// The addresses of a name, or the name behind an IPv4 reverse name.
    private static func resolve(_ name: String, on network: NetworkView, _ tx: Transaction) throws -> [String] {
        guard isName(name[...]) else { return [] }
        let labels = name.split(separator: ".")
        if name.hasSuffix(".in-addr.arpa"),
            let address = IPAddress(labels.dropLast(2).reversed().joined(separator: "."))
        {
            let port = try tx.find(Ports.self, Allocations(tx).holder(of: address, onNetwork: network.id))
            return port.flatMap { hostName(of: $0) == nil ? nil : [fullName(of: $0, on: network)] } ?? []
        }
        let full = labels.count == 1 ? "\(name).\(domain(network.dnsDomain))" : name + "."
        return try named(String(labels.first ?? ""), full, on: network, tx)
            .filter { labels.count == 1 || fullName(of: $0, on: network) == full }.flatMap(\.addresses)
    }

    static func fullName(of port: PortView, on network: NetworkView) -> String {
        "\(hostName(of: port) ?? "").\(domain(port.dnsDomain, network.dnsDomain))"
    }

    private static func named(_ host: String, _ full: String, on network: NetworkView, _ tx: Transaction) throws
        -> [PortView]
    {
        try tx.all(
            Ports.self,
            where: ("network_id = ? AND dns_name IN (?, ?) LIMIT 32", [network.id.sql, .text(host), .text(full)]))
    }

    private static func isName(_ name: Substring) -> Bool {
        name.count <= 253
            && name.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
                (1...63).contains(label.count) && label.first != "-" && label.last != "-"
                    && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == "-" }
            }
    }
}
