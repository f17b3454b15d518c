import Addressing
import JSON
import PlatformKit
import SQL

/// Which port has which address. A write holds the network's lock, and the table's key refuses a second holder.
struct Allocations {
    private let tx: Transaction

    init(_ tx: Transaction) { self.tx = tx }

    func holder(of address: IPAddress, in subnet: String) throws -> String? {
        try tx.texts(
            "SELECT port_id FROM allocation WHERE subnet_id = ? AND number = ?", subnet, Self.key(address.value)
        ).first
    }

    /// The port that has an address on a network.
    func holder(of address: IPAddress, onNetwork network: String) throws -> String? {
        try tx.texts(
            """
            SELECT port_id FROM allocation WHERE number = ? AND address = ?
            AND subnet_id IN (SELECT id FROM subnet WHERE network_id = ?)
            """, Self.key(address.value), address.description, network
        ).first
    }

    func release(of port: String) throws { try tx.rows.run("DELETE FROM allocation WHERE port_id = ?", [.text(port)]) }

    /// Gives a port the addresses that `requests` asks for, or for `nil` one of each IP version. Of its `previous`
    /// addresses it keeps those that fit a request.
    func assign(_ requests: [JSONValue]?, to port: Entity, previous: [FixedIP] = []) throws -> [FixedIP] {
        let subnets = try tx.all(Subnets.self, "network_id = ?", port.text("network_id"))
        let eligible = subnets.filter {
            $0.list("service_types").isEmpty || $0.texts("service_types").contains(port.text("device_owner"))
        }
        try release(of: port.id)
        var result: [FixedIP] = []
        if let requests {
            result = try take(requests, among: subnets, for: port, previous: previous)
        } else {
            for version in [4, 6] {
                let candidates = eligible.filter { $0.cidr.version == version && !Subnets.isAutomatic($0) }
                if !candidates.isEmpty { result += try takeFree(1, in: candidates, for: port) }
            }
        }
        // A guest configures these itself, whatever was requested.
        let isGateway = port.text("device_owner") == DeviceOwner.gateway
        for subnet in eligible where Subnets.isAutomatic(subnet) && !result.contains(where: { $0.subnet == subnet.id })
        {
            let isKept = previous.contains { $0.subnet == subnet.id } && requests?.isEmpty == false
            guard requests == nil || isKept, isGateway || DeviceOwner.getsAutomaticAddresses(port) else { continue }
            result.append(try takeAutomatic(in: subnet, for: port))
        }
        return result
    }

    func takeAutomatic(in subnet: Entity, for port: Entity) throws -> FixedIP {
        try take(automaticAddress(of: port, in: subnet), in: subnet, for: port)
    }

    private func automaticAddress(of port: Entity, in subnet: Entity) -> IPAddress {
        (MACAddress(port.text("mac_address")) ?? MACAddress(bytes: [])).eui64(in: subnet.cidr)
    }

    private func take(
        _ requests: [JSONValue], among subnets: [Entity], for port: Entity, previous: [FixedIP]
    ) throws -> [FixedIP] {
        var taken: [Int: FixedIP] = [:]
        // Named addresses first, then kept ones, so that a new one cannot take their place.
        for (index, request) in requests.enumerated() {
            let subnet = try subnet(for: request, among: subnets, of: port)
            guard let address = IPAddress(request.text("ip_address")) else { continue }
            if Subnets.isAutomatic(subnet), !DeviceOwner.isRouter(port),
                address != automaticAddress(of: port, in: subnet)
            {
                guard previous.contains(FixedIP(subnet: subnet.id, address: address)) else {
                    throw Fault.invalidInput(
                        "IPv6 address \(address) cannot be assigned to a port: subnet \(subnet.id) is configured for "
                            + "automatic addresses")
                }
                // The MAC address has changed.
                continue
            }
            taken[index] = try take(address, in: subnet, for: port)
        }
        var unserved: [String: [Int]] = [:]
        for (index, request) in requests.enumerated() where taken[index] == nil {
            let subnet = try subnet(for: request, among: subnets, of: port)
            if Subnets.isAutomatic(subnet) {
                taken[index] = try takeAutomatic(in: subnet, for: port)
            } else if let kept = previous.first(where: { $0.subnet == subnet.id && !taken.values.contains($0) }) {
                taken[index] = try take(kept.address, in: subnet, for: port)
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

    private func subnet(for request: JSONValue, among subnets: [Entity], of port: Entity) throws -> Entity {
        let (id, address) = (request.text("subnet_id"), IPAddress(request.text("ip_address")))
        tx.workload.add(values: subnets.count)
        func fits(_ subnet: Entity) -> Bool {
            address.map { subnet.cidr.contains($0) && ($0.version == 6 || subnet.cidr.hosts.contains($0.value)) }
                ?? true
        }
        guard !id.isEmpty else {
            guard let address else { throw Fault.invalidInput("IP allocation requires subnet_id or ip_address") }
            if let subnet = subnets.first(where: fits) { return subnet }
            throw Fault.named(
                400, "InvalidIpForNetwork",
                "IP address \(address) is not a valid IP for any of the subnets on the specified network.")
        }
        guard let subnet = subnets.first(where: { $0.id == id }) else {
            _ = try tx.visible(Subnets.self, id)
            throw Fault.invalidInput("subnet \(id) is not on network \(port.text("network_id"))")
        }
        guard fits(subnet) else {
            throw Fault.named(
                400, "InvalidIpForSubnet",
                "IP address \(request.text("ip_address")) is not a valid IP for the specified subnet.")
        }
        return subnet
    }

    private func take(_ address: IPAddress, in subnet: Entity, for port: Entity) throws -> FixedIP {
        guard try holder(of: address, in: subnet.id) == nil else {
            throw Fault.named(
                409, "IpAddressAlreadyAllocated", "IP address \(address) already allocated in subnet \(subnet.id)")
        }
        try tx.rows.run(
            "INSERT INTO allocation VALUES (?, ?, ?, ?)",
            [subnet.id, Self.key(address.value), address.description, port.id].map(SQLValue.text))
        return FixedIP(subnet: subnet.id, address: address)
    }

    /// The addresses after the highest one in use. Gaps are searched only once every pool's last address is taken.
    private func takeFree(_ count: Int, in subnets: [Entity], for port: Entity) throws -> [FixedIP] {
        var result: [FixedIP] = []
        for searchesGaps in [false, true] {
            for subnet in subnets {
                for pool in Subnets.pools(of: subnet) {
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
            409, "IpAddressGenerationFailure", "No more IP addresses available on network \(port.text("network_id")).")
    }

    /// Sorts as the number does.
    private static func key(_ value: UInt128) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }
}
