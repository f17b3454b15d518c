import Addressing
import PlatformKit
import ServiceAPI

/// The routes that show something computed rather than a stored resource.
struct Reports: Sendable {
    /// Whether networks or routers can be placed in a zone.
    struct ZoneView: ComputedItem {
        static let envelope: Envelope = "availability_zone"

        var name = NetworkZone.nova
        var resource = ""
        var state = ""
    }

    /// A subnet that the caller can take floating IPs from.
    struct FloatingIPPoolView: ComputedItem {
        static let envelope: Envelope = "floatingip_pool"

        var subnetID = SubnetID.blank
        var subnetName = ""
        var networkID = NetworkID.blank
        var cidr = IPPrefix.blank
        var projectID = ""
        var tenantID = ""
    }

    let context: Context

    var routes: [Route] {
        var own = Rule.member("get_auto_allocated_topology")
        own.accepts = { caller, call in caller.isAdmin || caller.project?.id == call["project"] }
        return [
            Route(.get, "/availability_zones", .reader("get_availability_zone"), run: zones),
            Route(.get, "/floatingip-pools", .reader("get_floatingip_pool"), run: floatingIPPools),
            // The path in Neutron's API reference.
            Route(.get, "/floatingip_pools", .reader("get_floatingip_pool"), run: floatingIPPools),
            Route(.get, "/auto-allocated-topology/{project}", own, run: topology),
            Route(.delete, "/auto-allocated-topology/{project}", own, run: releaseTopology),
        ]
    }

    private func topology(_ call: Call, _ query: FieldsQuery) throws -> AutomaticTopologyView {
        let project = try FieldOption.plainName.check(call["project"], named: "the project", in: .neutron)
        var view = AutomaticTopologyView()
        view.projectID = project
        view.tenantID = project
        // There are no requirements that a dry run could find missing.
        view.id =
            query.fields.first == "dry-run"
            ? NetworkID("dry-run=pass")
            : try context.write(call) { try AutomaticTopology.allocate(for: project, $0).id }
        return view
    }

    private func releaseTopology(_ call: Call) throws -> NoContent {
        try context.write(call) { try AutomaticTopology.release(for: call["project"], $0) }
        return .done
    }

    private func zones(_ call: Call, _ list: ComputedList<ZoneView>) throws -> [Selected<ZoneView>] {
        let agents = try context.read { tx in try tx.all(Agent.self).map { $0.isAlive(tx) && $0.adminStateUp } }
        guard !agents.isEmpty else { return [] }
        let state = agents.contains(true) ? "available" : "unavailable"
        return list.select(from: ["network", "router"].map { ZoneView(resource: $0, state: state) })
    }

    private func floatingIPPools(_ call: Call, _ list: ComputedList<FloatingIPPoolView>) throws -> [Selected<
        FloatingIPPoolView
    >] {
        let subnets = try context.read(call) { tx in
            let usable = RBACPolicies.grants("subnet.network_id", to: tx.project, action: .external)
            return try tx.all(Subnets.self, where: ("ip_version = 4 AND \(usable.sql) ORDER BY id", usable.values))
        }
        let pools = subnets.map {
            FloatingIPPoolView(
                subnetID: $0.id, subnetName: $0.name, networkID: $0.networkID, cidr: $0.cidr, projectID: $0.projectID,
                tenantID: $0.projectID)
        }
        return list.select(from: pools)
    }
}
