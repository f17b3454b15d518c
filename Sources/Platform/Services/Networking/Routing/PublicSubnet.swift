import Addressing
import HostNetwork
import PlatformKit
import SQL
import ServiceAPI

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
        let pool = [SubnetView.AllocationPool(start: wanted.pool.lowerBound, end: wanted.pool.upperBound)]
        var settings = SubnetView()
        settings.gatewayIP = wanted.gateway
        settings.allocationPools = pool
        settings.description = isOnLAN ? lanDescription : ""
        let same = subnets.first { $0.cidr == wanted.subnet }
        // Behind NAT the whole range is routed, so an administrator's changes to the pools stay.
        if let same, isOnLAN ? same.allocationPools == pool : same.description != lanDescription { return }
        let old = same ?? subnets.first
        if old != nil { try requireOnlyHost(host, of: network, tx) }
        if same == nil, let other = subnets.first(where: { $0.name != name }) ?? subnets.dropFirst().first {
            throw Fault.conflict(
                "the network \(network.name) has the subnet \(other.cidr): delete it before you change the range"
            )
        }
        let routers = try old.map { try detachGateways(from: $0, keeping: same == nil ? nil : wanted.pool, own) } ?? []
        if let same {
            try own.update(Subnets.self, same, settings)
        } else {
            if let old { try own.delete(Subnets.self, old) }
            settings.name = name
            settings.networkID = network.id
            settings.ipVersion = 4
            settings.cidr = wanted.subnet
            try own.create(Subnets.self, settings)
        }
        for router in routers {
            var change = RouterView()
            change.requestedGateway = .init(networkID: network.id, enableSnat: router.enableSnat)
            try own.update(Routers.self, own.get(Routers.self, router.id), change)
        }
    }

    private static func ensureNetwork(_ tx: Transaction) throws -> NetworkView {
        let physical = HostPlan.externalPhysicalNetwork
        let same = "provider_network_type = 'flat' AND provider_physical_network = ?"
        if let network = try tx.first(Networks.self, same, physical) { return network }
        var network = NetworkView()
        network.name = name
        network.isExternal = true
        network.segment.type = .flat
        network.segment.physicalNetwork = physical
        network.isDefault = try tx.count("network", "is_default = 1 AND router_external = 1") == 0
        return try tx.create(Networks.self, network)
    }

    /// On a LAN, two hosts would both answer ARP for the pool. And no host may change a range that another routes.
    private static func requireOnlyHost(_ host: String, of network: NetworkView, _ tx: Transaction) throws {
        guard let other = try tx.all(Agent.self, "host <> ?", host).first(where: { $0.reaches(network) })
        else { return }
        throw Fault.conflict(
            "the host \(other.host) routes the network \(network.name) already. Start one of the "
                + "two with --lan none --external-network none, or delete the other's network agent")
    }

    /// Removes the gateways whose addresses are outside `pool`, and returns their routers as they were.
    private static func detachGateways(
        from subnet: SubnetView, keeping pool: ClosedRange<IPAddress>?, _ tx: Transaction
    ) throws -> [RouterView] {
        var routers: [RouterView] = []
        var blocking: [IPAddress] = []
        for port in try tx.all(Ports.self, "id IN (SELECT port_id FROM allocation WHERE subnet_id = ?)", subnet.id) {
            let lost = port.fixedIPs.filter { $0.subnetID == subnet.id && pool?.contains($0.ipAddress) != true }
            guard !lost.isEmpty else { continue }
            if port.deviceOwner == DeviceOwner.gateway {
                routers.append(try tx.get(Routers.self, RouterID(port.deviceID)))
            } else {
                blocking += lost.map(\.ipAddress)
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
            try tx.set(Routers.self, router) { $0.gatewayPortID = nil }
            try Ports.deleteManaged(router.gatewayPortID, tx)
        }
        return routers
    }
}
