import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// The network and router that a project gets on request.
enum AutomaticTopology {
    /// Where no default subnet pool exists, a project's network has the first of these that the external one leaves free.
    private static let fallbackRanges = ["10.100.0.0/24", "172.30.100.0/24"].compactMap { IPPrefix($0) }

    /// `GET /auto-allocated-topology/{project}`: a network with a subnet, routed to the default external network if
    /// there is one. A network from a time when there was none gets its router now.
    static func allocate(for project: String, _ tx: Transaction) throws -> NetworkView {
        var own = tx.elevated
        own.project = project
        let usable = RBACPolicies.grants("network.id", to: project, action: .external)
        let external = try tx.all(Networks.self, where: ("is_default = 1 AND \(usable.sql)", usable.values)).first
        let network =
            try tx.first(Networks.self, "project_id = ? AND is_automatic = 1", project) ?? create(beside: external, own)
        guard let external, try Routers.ports(on: network.id, tx).isEmpty else { return network }
        var request = RouterView()
        request.name = "auto_allocated_router"
        request.requestedGateway = .init(networkID: external.id)
        let router = try own.create(Routers.self, request)
        for subnet in try tx.all(Subnets.self, "network_id = ?", network.id) {
            _ = try Routers.addInterface(router, RouterInterfaceRequest { $0.subnetID = subnet.id }, own)
        }
        return network
    }

    private static func create(beside external: NetworkView?, _ tx: Transaction) throws -> NetworkView {
        var request = NetworkView()
        request.name = "auto_allocated_network"
        request.isAutomatic = true
        let network = try tx.create(Networks.self, request)
        let versions = try tx.all(SubnetPools.self, "is_default = 1").map { $0.ipVersion }
        let taken = try external.map { try tx.all(Subnets.self, "network_id = ?", $0.id).map(\.cidr) } ?? []
        let fallbackRange = fallbackRanges.first { !taken.contains(where: $0.overlaps) } ?? fallbackRanges[0]
        for version in Set(versions + [4]).sorted() {
            var subnet = SubnetView()
            subnet.name = "auto_allocated_subnet_v\(version)"
            subnet.networkID = network.id
            subnet.ipVersion = version
            if versions.contains(version) { subnet.useDefaultSubnetpool = true } else { subnet.cidr = fallbackRange }
            try tx.create(Subnets.self, subnet)
        }
        return network
    }

    /// Deletes that network, and its router unless it has other interfaces by now.
    static func release(for project: String, _ tx: Transaction) throws {
        guard let network = try tx.first(Networks.self, "project_id = ? AND is_automatic = 1", project) else { return }
        for port in try Routers.ports(on: network.id, tx) where port.projectID == project {
            let router = try tx.get(Routers.self, RouterID(port.deviceID))
            _ = try Routers.removeInterface(router, RouterInterfaceRequest { $0.portID = port.id }, tx)
            let isUnused = try Routers.ports(of: router.id, tx).allSatisfy { $0.id == router.gatewayPortID }
            if isUnused, router.name == "auto_allocated_router" { try tx.delete(Routers.self, router) }
        }
        try tx.delete(Networks.self, network)
    }
}
