import PlatformKit
import SQL
import ServiceAPI

/// `/ringfort/nodes`: the real load of the nodes' hosts, and how far one has been emptied or filled again.
struct NodeHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/ringfort/nodes", .admin("os-hypervisors"), run: list),
            Route(.get, "/ringfort/nodes/{node}/maintenance", .admin("os-services"), run: show),
        ]
    }

    private func list(_ call: Call) throws -> [NodeView] {
        let (hosts, counts) = try context.read { rows in
            (
                try Host.all(where: "1 = 1 ORDER BY name", in: rows),
                try rows.rows(
                    "SELECT host, count(*) AS n, sum(ram) AS ram FROM server WHERE deleted_at IS NULL GROUP BY host")
            )
        }
        let servers = Dictionary(counts.map { ($0.text("host"), $0) }) { first, _ in first }
        return hosts.map { host in
            let isUp = host.isUp(at: context.world.now)
            let state: NodeView.State =
                host.disabledReason == Maintenance.reason
                ? .maintenance : host.lostAt != nil ? .lost : !isUp ? .down : host.isDisabled ? .disabled : .up
            let allocated = (servers[host.name]?.number("ram") ?? 0) + Host.reservedMemory(of: host.ram)
            return NodeView(
                id: host.nodeID, host: host.name, state: state, servers: servers[host.name]?.number("n") ?? 0,
                cpus: host.vcpus, cpuPercent: isUp ? host.cpuPercent : nil, usedMemoryMB: isUp ? host.usedRam : nil,
                memoryMB: host.ram, allocatedMemoryMB: allocated)
        }
    }

    private func show(_ call: Call) throws -> MaintenanceProgress {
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
        var progress = MaintenanceProgress()
        progress.enabled = isOn
        progress.applied = host.map { isOn ? $0.isDisabled : $0.disabledReason != Maintenance.reason } ?? true
        progress.host = host?.name
        progress.hostUp = host?.isUp(at: context.world.now) ?? false
        progress.servers = servers.count
        progress.serversToReturn = away
        for server in servers.filter({ isOn && $0.lastJobID == nil }).prefix(MaintenanceProgress.maxStuckServers) {
            guard let reason = try obstacle(to: server, on: host) else { continue }
            var stuck = MaintenanceProgress.StuckServer()
            stuck.id = server.id
            stuck.name = server.name
            stuck.reason = reason
            progress.stuckServers.append(stuck)
        }
        return progress
    }

    private func obstacle(to server: Server, on host: Host?) throws -> String? {
        let (last, isUnconfirmed, problem) = try context.read { rows in
            (
                try OwnMoves.migrations(of: server, in: rows).prefix(2),
                try Maintenance.awaitsConfirmation(server, in: rows),
                try ServerAction.all(
                    where: "server_id = ? ORDER BY created_at DESC LIMIT 1", [server.id.sql], in: rows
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

/// A node's host with its load.
struct NodeView: Document {
    /// The first of these that applies.
    enum State: String, FieldChoice { case maintenance, lost, down, disabled, up }

    static let envelope: Envelope = "node"

    var id = ""
    var host = ""
    var state = State.up
    var servers = 0
    var cpus = 0
    /// `nil` unless it is up.
    var cpuPercent, usedMemoryMB: Int?
    var memoryMB = 0
    var allocatedMemoryMB = 0
}
