import Addressing
import JSON
import PlatformKit
import SQL

/// The network and router that a project gets on request.
enum AutomaticTopology {
    /// Where no default subnet pool exists, a project's network has the first of these that the external one leaves free.
    private static let fallbackRanges = ["10.100.0.0/24", "172.30.100.0/24"].compactMap { IPPrefix($0) }

    /// `GET /auto-allocated-topology/{project}`: a network with a subnet, routed to the default external network if
    /// there is one. A network from a time when there was none gets its router now.
    static func allocate(for project: String, _ tx: Transaction) throws -> Entity {
        var own = tx.elevated
        own.project = project
        let usable = RBACPolicies.grants("network.id", to: project, action: .external)
        let external = try tx.all(Networks.self, where: ("is_default = 1 AND \(usable.sql)", usable.values)).first
        let network =
            try tx.first(Networks.self, "project_id = ? AND is_automatic = 1", project) ?? create(beside: external, own)
        guard let external, try Routers.ports(on: network.id, tx).isEmpty else { return network }
        let router = try own.create(
            Routers.self, ["name": "auto_allocated_router", "external_gateway_info": ["network_id": external["id"]]])
        for subnet in try tx.all(Subnets.self, "network_id = ?", network.id) {
            _ = try Routers.addInterface(router, ["subnet_id": subnet["id"]], own)
        }
        return network
    }

    private static func create(beside external: Entity?, _ tx: Transaction) throws -> Entity {
        let network = try tx.create(Networks.self, ["name": "auto_allocated_network"], preset: ["is_automatic": true])
        let versions = try tx.all(SubnetPools.self, "is_default = 1").map { $0.number("ip_version") }
        let taken = try external.map { try tx.all(Subnets.self, "network_id = ?", $0.id).map(\.cidr) } ?? []
        let fallbackRange = fallbackRanges.first { !taken.contains(where: $0.overlaps) } ?? fallbackRanges[0]
        for version in Set(versions + [4]).sorted() {
            let range =
                versions.contains(version)
                ? JSONMember("use_default_subnetpool", true) : JSONMember("cidr", JSONValue(fallbackRange))
            let body: JSONValue = [
                "name": .string("auto_allocated_subnet_v\(version)"), "network_id": network["id"],
                "ip_version": .integer(version),
            ]
            _ = try tx.create(Subnets.self, body.with([range]))
        }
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
}
