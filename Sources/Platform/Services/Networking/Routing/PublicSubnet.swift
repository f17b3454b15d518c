import Addressing
import HostNetwork
import JSON
import PlatformKit
import SQL

/// The flat network `public` and its subnet, as `--external-network` or `--lan` describes them.
enum PublicSubnet {
    private static let name = "public"
    /// Marks a subnet whose pool follows `--lan`.
    private static let lanDescription = "The LAN"
    /// How many of the addresses in the way an error names.
    private static let maxNamed = 5

    /// Creates them, or moves the subnet to other addresses. Routers' gateways move along; floating IPs and other ports
    /// have addresses that users know, so they stop the move.
    static func ensure(_ wanted: PublicNetwork, host: String, owner project: String, _ tx: Transaction) throws {
        var own = tx
        own.project = project
        let isOnLAN = wanted.lanInterface != nil
        let network = try ensureNetwork(own)
        if isOnLAN { try requireOnlyHost(host, of: network, tx) }
        let subnets = try tx.all(Subnets.self, "network_id = ? AND ip_version = 4", network.id)
        let pool: JSONValue = [["start": JSONValue(wanted.pool.lowerBound), "end": JSONValue(wanted.pool.upperBound)]]
        let settings: JSONValue = [
            "gateway_ip": JSONValue(wanted.gateway), "allocation_pools": pool,
            "description": .string(isOnLAN ? lanDescription : ""),
        ]
        let same = subnets.first { $0.cidr == wanted.subnet }
        // Behind NAT the whole range is routed, so an administrator's changes to the pools stay.
        if let same, isOnLAN ? same["allocation_pools"] == pool : same.text("description") != lanDescription { return }
        let old = same ?? subnets.first
        if old != nil { try requireOnlyHost(host, of: network, tx) }
        if same == nil, let other = subnets.first(where: { $0.text("name") != name }) ?? subnets.dropFirst().first {
            throw Fault.conflict(
                "the network \(network.text("name")) has the subnet \(other.cidr): delete it before you change the range"
            )
        }
        let routers = try old.map { try detachGateways(from: $0, keeping: same == nil ? nil : wanted.pool, own) } ?? []
        if let same {
            try own.update(Subnets.self, same, settings)
        } else {
            if let old { try own.delete(Subnets.self, old) }
            let identity = [
                JSONMember("name", .string(name)), JSONMember("network_id", network["id"]), JSONMember("ip_version", 4),
                JSONMember("cidr", JSONValue(wanted.subnet)),
            ]
            try own.create(Subnets.self, settings.with(identity))
        }
        for router in routers {
            let gateway: JSONValue = ["network_id": network["id"], "enable_snat": router["enable_snat"]]
            try own.update(Routers.self, own.get(Routers.self, router.id), ["external_gateway_info": gateway])
        }
    }

    private static func ensureNetwork(_ tx: Transaction) throws -> Entity {
        let physical = HostPlan.externalPhysicalNetwork
        return try tx.first(Networks.self, "provider_network_type = 'flat' AND provider_physical_network = ?", physical)
            ?? tx.create(
                Networks.self,
                [
                    "name": .string(name), "router:external": true, "provider:network_type": "flat",
                    "provider:physical_network": .string(physical),
                    "is_default": .bool(try tx.count("network", "is_default = 1 AND router_external = 1") == 0),
                ])
    }

    /// On a LAN, two hosts would both answer ARP for the pool. And no host may change a range that another routes.
    private static func requireOnlyHost(_ host: String, of network: Entity, _ tx: Transaction) throws {
        guard let other = try tx.all(Agents.self, "host <> ?", host).first(where: { Agents.reaches($0, network) })
        else { return }
        throw Fault.conflict(
            "the host \(other.text("host")) routes the network \(network.text("name")) already. Start one of the "
                + "two with --lan none --external-network none, or delete the other's network agent")
    }

    /// Removes the gateways whose addresses are outside `pool`, and returns their routers as they were.
    private static func detachGateways(
        from subnet: Entity, keeping pool: ClosedRange<IPAddress>?, _ tx: Transaction
    ) throws -> [Entity] {
        var routers: [Entity] = []
        var blocking: [IPAddress] = []
        for port in try tx.all(Ports.self, "id IN (SELECT port_id FROM allocation WHERE subnet_id = ?)", subnet.id) {
            let lost = port.fixedIPs.filter { $0.subnet == subnet.id && pool?.contains($0.address) != true }
            guard !lost.isEmpty else { continue }
            if port.text("device_owner") == DeviceOwner.gateway {
                routers.append(try tx.get(Routers.self, port.text("device_id")))
            } else {
                blocking += lost.map(\.address)
            }
        }
        guard blocking.isEmpty else {
            let named = blocking.sorted().prefix(maxNamed).map(\.description).joined(separator: ", ")
            throw Fault.conflict(
                "floating IPs or ports of the network \(name) have addresses outside the new range: \(named)"
                    + "\(blocking.count > maxNamed ? " and more" : ""). Delete them first, with the node running as before"
            )
        }
        // Not through the API's rules, which would keep a gateway for the floating IPs that stay.
        for router in routers {
            try tx.set(Routers.self, router, ["gateway_port_id": .null])
            try Ports.deleteManaged(router.text("gateway_port_id"), tx)
        }
        return routers
    }
}
