import Addressing
import JSON
import NIOCore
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
            Route("GET", "/floatingip-pools", .reader("get_floatingip_pool"), floatingIPPools),
            // The path in Neutron's API reference.
            Route("GET", "/floatingip_pools", .reader("get_floatingip_pool"), floatingIPPools),
            Route("GET", "/network-ip-availabilities", .auditor("get_network_ip_availability"), availabilities),
            Route("GET", "/network-ip-availabilities/{id}", .auditor("get_network_ip_availability")) { call in
                let view = try context.read(call) { tx in try availability(tx.visible(Networks.self, call["id"]), tx) }
                return Self.replyWithTotals(["network_ip_availability": view])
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
        return try ComputedList(collection: "availability_zones", filters: ["name", "resource", "state"])
            .reply(zones, to: call)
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
            let filters: Set = ["subnet_id", "subnet_name", "network_id", "cidr", "project_id", "tenant_id"]
            return try ComputedList(collection: "floatingip_pools", filters: filters).reply(pools, to: call)
        }
    }

    private func availabilities(_ call: Call) throws -> Reply {
        try context.read(call) { tx in
            let version = call.query("ip_version").flatMap { Int($0) }
            let columns = [
                "network_id": "id", "network_name": "name", "project_id": "project_id", "tenant_id": "project_id",
            ]
            var conditions: [Condition] = [("1 = 1", [])]
            for (name, column) in columns {
                let values = call.values(name).map(SQLValue.text)
                if !values.isEmpty { conditions.append(("\(column) IN (\(marks(values.count)))", values)) }
            }
            let sql = conditions.map(\.sql).joined(separator: " AND ") + " ORDER BY created_at, id"
            let wanted = try tx.all(Networks.self, where: (sql, conditions.flatMap(\.values)))
                .map { try availability($0, version: version, tx) }
                .filter { version == nil || $0["subnet_ip_availability"]?.array?.isEmpty == false }
            return Self.replyWithTotals(["network_ip_availabilities": .array(wanted)])
        }
    }

    private func availability(_ network: Entity, version: Int? = nil, _ tx: Transaction) throws -> JSONValue {
        // The subnets of a network overlap neither each other nor the reserved ranges, so their sum fits.
        var total: UInt128 = 0
        var used = 0
        let subnets: [JSONValue] = try tx.all(Subnets.self, "network_id = ?", network.id).compactMap { subnet in
            guard version ?? subnet.cidr.version == subnet.cidr.version else { return nil }
            let size = Subnets.pools(of: subnet).reduce(UInt128(0)) { $0 + ($1.upperBound - $1.lowerBound) + 1 }
            let count = try tx.count("allocation", "subnet_id = ?", subnet.id)
            total += size
            used += count
            return [
                "subnet_id": subnet["id"], "subnet_name": subnet["name"], "cidr": subnet["cidr"],
                "ip_version": subnet["ip_version"],
                "total_ips": .string("\(size)"), "used_ips": .integer(count),
            ]
        }
        return [
            "network_id": network["id"], "network_name": network["name"], "project_id": network["project_id"],
            "tenant_id": network["project_id"], "total_ips": .string("\(total)"), "used_ips": .integer(used),
            "subnet_ip_availability": .array(subnets),
        ]
    }

    /// Sends each `total_ips` as an integer. They are strings in `body`, whose integers cannot hold the size of a /64.
    private static func replyWithTotals(_ body: JSONValue) -> Reply {
        func text(_ value: JSONValue) -> String {
            if let elements = value.array { return "[" + elements.map(text).joined(separator: ", ") + "]" }
            guard let members = value.members else { return value.text }
            let pairs = members.map { member in
                let digits = member.name == "total_ips" ? member.value.string : nil
                return "\(JSONValue.string(member.name).text): \(digits ?? text(member.value))"
            }
            return "{" + pairs.joined(separator: ", ") + "}"
        }
        let bytes = ByteBuffer(string: text(body))
        var reply = Reply(200, headers: [("Content-Type", "application/json")])
        reply.stream = Reply.Stream(length: Int64(bytes.readableBytes)) { write in try write(bytes) }
        return reply
    }
}
