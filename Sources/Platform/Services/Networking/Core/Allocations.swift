import Addressing
import PlatformKit
import SQL
import ServiceAPI

typealias FixedIP = PortView.FixedIP
typealias IPRequest = PortView.IPRequest

/// Which port has which address. A write holds the network's lock, and the table's key refuses a second holder.
struct Allocations {
    private let tx: Transaction

    init(_ tx: Transaction) { self.tx = tx }

    func holder(of address: IPAddress, in subnet: SubnetID) throws -> PortID? {
        try tx.texts(
            "SELECT port_id FROM allocation WHERE subnet_id = ? AND number = ?", subnet, Self.key(address.value)
        ).first.map { PortID($0) }
    }

    /// The port that has an address on a network.
    func holder(of address: IPAddress, onNetwork network: NetworkID) throws -> PortID? {
        try tx.texts(
            """
            SELECT port_id FROM allocation WHERE number = ? AND address = ?
            AND subnet_id IN (SELECT id FROM subnet WHERE network_id = ?)
            """, Self.key(address.value), address.description, network
        ).first.map { PortID($0) }
    }

    func release(of port: PortID) throws { try tx.rows.run("DELETE FROM allocation WHERE port_id = ?", [port.sql]) }

    /// Gives a port the addresses that `requests` asks for, or for `nil` one of each IP version. Of its `previous`
    /// addresses it keeps those that fit a request.
    func assign(_ requests: [IPRequest]?, to port: PortView, previous: [FixedIP] = []) throws -> [FixedIP] {
        let subnets = try tx.all(Subnets.self, "network_id = ?", port.networkID)
        let eligible = subnets.filter {
            $0.serviceTypes.isEmpty || $0.serviceTypes.contains(port.deviceOwner)
        }
        try release(of: port.id)
        var result: [FixedIP] = []
        if let requests {
            result = try take(requests, among: subnets, for: port, previous: previous)
        } else {
            for version in [4, 6] {
                let candidates = eligible.filter { $0.cidr.version == version && !$0.isAutomatic }
                if !candidates.isEmpty { result += try takeFree(1, in: candidates, for: port) }
            }
        }
        // A guest configures these itself, whatever was requested.
        let isGateway = port.deviceOwner == DeviceOwner.gateway
        for subnet in eligible where subnet.isAutomatic && !result.contains(where: { $0.subnetID == subnet.id }) {
            let isKept = previous.contains { $0.subnetID == subnet.id } && requests?.isEmpty == false
            guard requests == nil || isKept, isGateway || !port.isManaged else { continue }
            result.append(try takeAutomatic(in: subnet, for: port))
        }
        return result
    }

    func takeAutomatic(in subnet: SubnetView, for port: PortView) throws -> FixedIP {
        try take(port.macAddress.eui64(in: subnet.cidr), in: subnet, for: port)
    }

    private func take(
        _ requests: [IPRequest], among subnets: [SubnetView], for port: PortView, previous: [FixedIP]
    ) throws -> [FixedIP] {
        var taken: [Int: FixedIP] = [:]
        // Named addresses first, then kept ones, so that a new one cannot take their place.
        for (index, request) in requests.enumerated() {
            let subnet = try subnet(for: request, among: subnets, of: port)
            guard let address = request.ipAddress else { continue }
            if subnet.isAutomatic, !port.isRouterPort,
                address != port.macAddress.eui64(in: subnet.cidr)
            {
                guard previous.contains(FixedIP(subnetID: subnet.id, ipAddress: address)) else {
                    throw Fault.invalidInput(
                        "IPv6 address \(address) cannot be assigned to a port: subnet \(subnet.id) is configured for "
                            + "automatic addresses")
                }
                // The MAC address has changed.
                continue
            }
            taken[index] = try take(address, in: subnet, for: port)
        }
        var unserved: [SubnetID: [Int]] = [:]
        for (index, request) in requests.enumerated() where taken[index] == nil {
            let subnet = try subnet(for: request, among: subnets, of: port)
            if subnet.isAutomatic {
                taken[index] = try takeAutomatic(in: subnet, for: port)
            } else if let kept = previous.first(where: { $0.subnetID == subnet.id && !taken.values.contains($0) }) {
                taken[index] = try take(kept.ipAddress, in: subnet, for: port)
            } else {
                unserved[subnet.id, default: []].append(index)
            }
        }
        for subnet in subnets {
            guard let indices = unserved[subnet.id] else { continue }
            for (index, fixed) in zip(indices, try takeFree(indices.count, in: [subnet], for: port)) {
                taken[index] = fixed
            }
        }
        return requests.indices.compactMap { taken[$0] }
    }

    private func subnet(for request: IPRequest, among subnets: [SubnetView], of port: PortView) throws -> SubnetView {
        let address = request.ipAddress
        tx.workload.add(values: subnets.count)
        func fits(_ subnet: SubnetView) -> Bool {
            address.map { subnet.cidr.contains($0) && ($0.version == 6 || subnet.cidr.hosts.contains($0.value)) }
                ?? true
        }
        guard let id = request.subnetID else {
            guard let address else { throw Fault.invalidInput("IP allocation requires subnet_id or ip_address") }
            if let subnet = subnets.first(where: fits) { return subnet }
            throw Fault.named(
                400, "InvalidIpForNetwork",
                "IP address \(address) is not a valid IP for any of the subnets on the specified network.")
        }
        guard let subnet = subnets.first(where: { $0.id == id }) else {
            _ = try tx.visible(Subnets.self, id)
            throw Fault.invalidInput("subnet \(id) is not on network \(port.networkID)")
        }
        if let address, !fits(subnet) {
            throw Fault.named(
                400, "InvalidIpForSubnet",
                "IP address \(address) is not a valid IP for the specified subnet.")
        }
        return subnet
    }

    private func take(_ address: IPAddress, in subnet: SubnetView, for port: PortView) throws -> FixedIP {
        guard try holder(of: address, in: subnet.id) == nil else {
            throw Fault.named(
                409, "IpAddressAlreadyAllocated", "IP address \(address) already allocated in subnet \(subnet.id)")
        }
        try tx.rows.run(
            "INSERT INTO allocation VALUES (?, ?, ?, ?)",
            [subnet.id.sql, Self.key(address.value).sql, address.description.sql, port.id.sql])
        return FixedIP(subnetID: subnet.id, ipAddress: address)
    }

    /// The addresses after the highest one in use. Gaps are searched only once every pool's last address is taken.
    private func takeFree(_ count: Int, in subnets: [SubnetView], for port: PortView) throws -> [FixedIP] {
        var result: [FixedIP] = []
        for searchesGaps in [false, true] {
            for subnet in subnets {
                for pool in subnet.pools {
                    let used = try tx.texts(
                        "SELECT number FROM allocation WHERE subnet_id = ? AND number BETWEEN ? AND ? ORDER BY number"
                            + (searchesGaps ? "" : " DESC LIMIT 1"),
                        subnet.id, Self.key(pool.lowerBound), Self.key(pool.upperBound)
                    ).compactMap { UInt128($0, radix: 16) }
                    let start = searchesGaps ? pool.lowerBound : used.first ?? pool.lowerBound
                    let taken = Set(used)
                    for number in start...pool.upperBound where !taken.contains(number) {
                        result.append(try take(subnet.cidr.address(number), in: subnet, for: port))
                        if result.count == count { return result }
                    }
                }
            }
        }
        throw Fault.named(
            409, "IpAddressGenerationFailure", "No more IP addresses available on network \(port.networkID).")
    }

    /// Sorts as the number does.
    private static func key(_ value: UInt128) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }
}
