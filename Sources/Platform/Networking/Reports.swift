import Addressing
import JSON
import PlatformKit
import SQL

/// The routes that show something computed rather than a stored resource.
struct Reports: Sendable {
    let context: Context

    var routes: [Route] {
        var own = Rule.member("get_auto_allocated_topology")
        own.accepts = { caller, call in caller.isAdmin || caller.project?.id == call["project"] }
        return [
            Route("GET", "/availability_zones", .reader("get_availability_zone"), zones),
            Route("GET", "/floatingip_pools", .reader("get_floatingip_pool"), floatingIPPools),
            Route("GET", "/network-ip-availabilities", .auditor("get_network_ip_availability"), availabilities),
            Route("GET", "/network-ip-availabilities/{id}", .auditor("get_network_ip_availability")) { call in
                try context.read(call) {
                    Reply(200, ["network_ip_availability": try availability($0.visible(Networks.self, call["id"]), $0)])
                }
            },
            Route("GET", "/auto-allocated-topology/{project}", own, topology),
            Route("DELETE", "/auto-allocated-topology/{project}", own) { call in
                try context.write(call) { try AutomaticTopology.release(for: call["project"], $0) }
                return .done
            },
        ]
    }

    private func topology(_ call: Call) throws -> Reply {
        let project = try ValueType.hostName.convert(.string(call["project"]), of: "the project")
        // There are no requirements that a dry run could find missing.
        let id: JSONValue =
            call.query("fields") == "dry-run"
            ? "dry-run=pass"
            : try context.write(call) { try AutomaticTopology.allocate(for: call["project"], $0)["id"] }
        return Reply(200, ["auto_allocated_topology": ["id": id, "project_id": project, "tenant_id": project]])
    }

    private func zones(_ call: Call) throws -> Reply {
        let agents = try context.read { tx in
            try tx.all(Agents.self).map { Agents.isAlive($0, tx) && $0.flag("admin_state_up") }
        }
        let zones: [JSONValue] = (agents.isEmpty ? [] : ["network", "router"]).map {
            [
                "name": .string(Agents.zone), "resource": .string($0),
                "state": agents.contains(true) ? "available" : "unavailable",
            ]
        }
        let wanted = zones.filter { zone in
            ["name", "resource", "state"].allSatisfy { call.query($0) ?? zone.text($0) == zone.text($0) }
        }
        return Reply(200, ["availability_zones": .array(wanted)])
    }

    private func floatingIPPools(_ call: Call) throws -> Reply {
        try context.read(call) { tx in
            let usable = RBACPolicies.grants("subnet.network_id", to: tx.project, action: .external)
            let pools: [JSONValue] = try tx.all(
                Subnets.self, where: ("ip_version = 4 AND \(usable.sql) ORDER BY id", usable.values)
            ).map {
                [
                    "subnet_id": $0["id"], "subnet_name": $0["name"], "network_id": $0["network_id"],
                    "cidr": $0["cidr"],
                    "project_id": $0["project_id"], "tenant_id": $0["project_id"],
                ]
            }
            return Reply(200, ["floatingip_pools": .array(pools)])
        }
    }

    private func availabilities(_ call: Call) throws -> Reply {
        try context.read(call) { tx in
            let version = call.query("ip_version").flatMap { Int($0) }
            let wanted = try tx.all(Networks.self).map { try availability($0, version: version, tx) }.filter { view in
                ["network_id", "network_name", "project_id", "tenant_id"].allSatisfy {
                    call.query($0) ?? view.text($0) == view.text($0)
                }
                    && (version == nil || view["subnet_ip_availability"] != [])
            }
            return Reply(200, ["network_ip_availabilities": .array(wanted)])
        }
    }

    private func availability(_ network: Entity, version: Int? = nil, _ tx: Transaction) throws -> JSONValue {
        func number(_ value: Double) -> JSONValue { Int(exactly: value).map(JSONValue.integer) ?? .number(value) }
        var (total, used) = (0.0, 0)
        let subnets: [JSONValue] = try tx.all(Subnets.self, "network_id = ?", network.id).compactMap { subnet in
            guard version ?? subnet.cidr.version == subnet.cidr.version else { return nil }
            let size = Subnets.pools(of: subnet).reduce(0.0) { $0 + Double($1.upperBound - $1.lowerBound) + 1 }
            let count = try tx.count("allocation", "subnet_id = ?", subnet.id)
            (total, used) = (total + size, used + count)
            return [
                "subnet_id": subnet["id"], "subnet_name": subnet["name"], "cidr": subnet["cidr"],
                "ip_version": subnet["ip_version"],
                "total_ips": number(size), "used_ips": .integer(count),
            ]
        }
        return [
            "network_id": network["id"], "network_name": network["name"], "project_id": network["project_id"],
            "tenant_id": network["project_id"], "total_ips": number(total), "used_ips": .integer(used),
            "subnet_ip_availability": .array(subnets),
        ]
    }
}
