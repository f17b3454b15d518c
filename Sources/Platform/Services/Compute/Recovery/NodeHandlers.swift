import JSON
import PlatformKit
import SQL
import ServiceAPI

/// `/ringfort/nodes`: the real load of the nodes' hosts, and how far one has been emptied or filled again.
struct NodeHandlers: Sendable {
    /// Of the servers for which a reason is looked up.
    private static let maxExplained = 50

    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/ringfort/nodes", .admin("os-hypervisors"), list),
            Route("GET", "/ringfort/nodes/{node}/maintenance", .admin("os-services"), show),
        ]
    }

    private func list(_ call: Call) throws -> Reply {
        let (hosts, counts) = try context.read { rows in
            (
                try Host.all(where: "1 = 1 ORDER BY name", in: rows),
                try rows.rows(
                    "SELECT host, count(*) AS n, sum(ram) AS ram FROM server WHERE deleted_at IS NULL GROUP BY host")
            )
        }
        let servers = Dictionary(counts.map { ($0.text("host") ?? "", $0) }) { first, _ in first }
        let views = hosts.map { host -> JSONValue in
            let isUp = host.isUp(at: context.world.now)
            let state =
                host.disabledReason == Maintenance.reason
                ? "maintenance" : host.lostAt != nil ? "lost" : !isUp ? "down" : host.isDisabled ? "disabled" : "up"
            let allocated = (servers[host.name]?.number("ram") ?? 0) + Host.reservedMemory(of: host.ram)
            return [
                "id": host.nodeID.stored, "host": host.name.stored, "state": state.stored,
                "servers": (servers[host.name]?.number("n") ?? 0).stored,
                "cpus": host.vcpus.stored, "cpu_percent": (isUp ? host.cpuPercent : nil).stored,
                "used_memory_mb": (isUp ? host.usedRam : nil).stored, "memory_mb": host.ram.stored,
                "allocated_memory_mb": allocated.stored,
            ]
        }
        return Reply(200, ["nodes": .array(views)])
    }

    private func show(_ call: Call) throws -> Reply {
        let (host, servers, away) = try context.read { rows in
            let host = try Host.all(where: "node_id = ?", [.text(call["node"])], in: rows).first
            let name = [SQLValue.text(host?.name ?? "")]
            return (
                host,
                try Server.all(where: "deleted_at IS NULL AND (host = ?1 OR other_host = ?1)", name, in: rows),
                try Server.count(where: "deleted_at IS NULL AND returns_to = ?", name, in: rows)
            )
        }
        let isOn = context.configuration.cluster.nodesInMaintenance.contains(call["node"])
        let stuck = try servers.filter { isOn && $0.lastJobID == nil }.prefix(Self.maxExplained).compactMap { server in
            try obstacle(to: server, on: host).map { reason -> JSONValue in
                ["id": server.id.stored, "name": server.name.stored, "reason": reason.stored]
            }
        }
        let isApplied = host.map { isOn ? $0.isDisabled : $0.disabledReason != Maintenance.reason } ?? true
        let view: JSONValue = [
            "enabled": isOn.stored, "applied": isApplied.stored, "host": (host?.name).stored,
            "host_up": (host?.isUp(at: context.world.now) ?? false).stored, "servers": servers.count.stored,
            "servers_to_return": away.stored, "stuck_servers": .array(stuck),
        ]
        return Reply(200, ["maintenance": view])
    }

    private func obstacle(to server: Server, on host: Host?) throws -> String? {
        let (last, isUnconfirmed, problem) = try context.read { rows in
            (
                try OwnMoves.migrations(of: server, in: rows).prefix(2),
                try Maintenance.awaitsConfirmation(server, in: rows),
                try ServerAction.all(
                    where: "server_id = ? ORDER BY created_at DESC LIMIT 1", [.text(server.id)], in: rows
                )
                .first?.problem
            )
        }
        guard !isUnconfirmed else { return nil }
        guard host?.isUp(at: context.world.now) == true else { return "Its host is down." }
        guard Maintenance.canMove(server) else { return "It is \(server.status)." }
        if let obstacle = try OwnMoves.obstacle(to: server, context) { return obstacle }
        let keepsFailing = last.count == 2 && last.allSatisfy { $0.status == .error && $0.userID == OwnMoves.user }
        return keepsFailing ? "Its migration has failed twice: \(problem ?? "")" : nil
    }
}
