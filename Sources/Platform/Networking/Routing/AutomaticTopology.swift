import Addressing
import HostNetwork
import JSON
import PlatformKit
import SQL

/// Networks that the service sets up itself.
enum AutomaticTopology {
    /// The range of a project's network where no default subnet pool exists.
    private static let fallbackRange: JSONValue = "10.100.0.0/24"

    /// `GET /auto-allocated-topology/{project}`: a network with a subnet, routed to the default external network if
    /// there is one.
    static func allocate(for project: String, _ tx: Transaction) throws -> Entity {
        if let network = try tx.first(Networks.self, "project_id = ? AND is_automatic = 1", project) { return network }
        var own = tx.elevated
        own.project = project
        let network = try own.create(Networks.self, ["name": "auto_allocated_network"], preset: ["is_automatic": true])
        let versions = try tx.all(SubnetPools.self, "is_default = 1").map { $0.number("ip_version") }
        var subnets: [Entity] = []
        for version in Set(versions + [4]).sorted() {
            let range =
                versions.contains(version)
                ? JSONMember("use_default_subnetpool", true) : JSONMember("cidr", fallbackRange)
            let body: JSONValue = [
                "name": .string("auto_allocated_subnet_v\(version)"), "network_id": network["id"],
                "ip_version": .integer(version),
            ]
            subnets.append(try own.create(Subnets.self, body.with([range])))
        }
        let usable = RBACPolicies.grants("network.id", to: project, action: .external)
        guard let external = try tx.all(Networks.self, where: ("is_default = 1 AND \(usable.sql)", usable.values)).first
        else { return network }
        let router = try own.create(
            Routers.self, ["name": "auto_allocated_router", "external_gateway_info": ["network_id": external["id"]]])
        for subnet in subnets { _ = try Routers.addInterface(router, ["subnet_id": subnet["id"]], own) }
        return network
    }

    /// Deletes that network, and its router unless it has other interfaces by now.
    static func release(for project: String, _ tx: Transaction) throws {
        guard let network = try tx.first(Networks.self, "project_id = ? AND is_automatic = 1", project) else { return }
        for port in try Routers.ports(on: network.id, tx) where port.project == project {
            let router = try tx.get(Routers.self, port.text("device_id"))
            _ = try Routers.removeInterface(router, ["port_id": port["id"]], tx)
            let isUnused = try Routers.ports(of: router.id, tx).allSatisfy { $0.id == router.text("gateway_port_id") }
            if isUnused, router.text("name") == "auto_allocated_router" { try tx.delete(Routers.self, router) }
        }
        try tx.delete(Networks.self, network)
    }

    /// Creates the flat network `public` for `--external-network`, unless it exists.
    static func ensureExternalNetwork(_ range: IPPrefix, owner project: String, _ tx: Transaction) throws {
        var own = tx
        own.project = project
        let physical = HostPlan.externalPhysicalNetwork
        let network =
            try tx.first(Networks.self, "provider_network_type = 'flat' AND provider_physical_network = ?", physical)
            ?? own.create(
                Networks.self,
                [
                    "name": "public", "router:external": true, "provider:network_type": "flat",
                    "provider:physical_network": .string(physical),
                    "is_default": .bool(try tx.count("network", "is_default = 1 AND router_external = 1") == 0),
                ])
        let subnets = try tx.all(Subnets.self, "network_id = ? AND ip_version = 4", network.id)
        guard !subnets.contains(where: { $0.cidr == range }) else { return }
        guard subnets.isEmpty else {
            throw Fault.conflict(
                "the network \(network.text("name")) has the subnet \(subnets[0].cidr): start with that as "
                    + "--external-network, or delete the subnet first")
        }
        try own.create(
            Subnets.self,
            [
                "name": "public", "network_id": network["id"], "ip_version": 4, "cidr": JSONValue(range),
                "enable_dhcp": false,
            ])
    }
}
