import Daemon
import Hypervisor
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Records the conditions that heartbeats report, and finds the servers whose host has gone silent. Any node may run it.
final class ConditionWatch: Sendable {
    private struct Heartbeat: Sendable {
        let host, nodeID: String
        let time: Int64
    }

    private struct State {
        var lastPass: Int64?
        /// By host: its last heartbeat, and since when this node has known it. Other nodes' clocks play no part.
        var heartbeats: [String: (time: Int64, knownSince: Int64)] = [:]
    }

    /// A host is probed when a heartbeat is overdue.
    private static let probeAge = 7 * Moment.second
    /// A longer time between two passes means that the database was away, and heartbeats with it.
    private static let maxGap = 8 * Moment.second

    private let context: Context
    private let state = Mutex(State())

    init(context: Context) { self.context = context }

    func run() throws {
        for (host, reported) in context.conditions.takeReports().sorted(by: { $0.key < $1.key }) {
            let recorded = try context.conditions.affected().filter { $0.host == host }
            let known = Dictionary(recorded.map { ($0.id.text, $0.condition) }) { first, _ in first }
            for id in Set(known.keys).union(reported.keys).sorted() where known[id] != reported[id] {
                try record(reported[id], of: ServerID(id), on: host)
            }
        }
        let before = state.withLock { $0.heartbeats }
        let overdue = try overdue()
        // A host with release 1.0 stores its own heartbeats, so no report of it arrives here.
        let alive = state.withLock { $0.heartbeats }.filter { $0.value.time > before[$0.key]?.time ?? .max }
        for server in alive.isEmpty ? [] : try context.conditions.affected() where alive[server.host] != nil {
            if server.condition == .hostUnreachable { try record(nil, of: server.id, on: server.host) }
        }
        try markSilentHosts(among: overdue)
    }

    /// A machine that only refuses the probe has stopped its node, as for an upgrade. It counts once it is down.
    private func markSilentHosts(among overdue: [Heartbeat]) throws {
        let occupied = try overdue.map { (heartbeat: $0, servers: try unmarkedServers(on: $0.host)) }
            .filter { !$0.servers.isEmpty }
        guard !occupied.isEmpty else { return }
        let silent = context.configuration.cluster.silentNodes(among: occupied.map(\.heartbeat.nodeID))
        for (heartbeat, servers) in occupied {
            guard let host = try context.read({ try Host.find(named: heartbeat.host, in: $0) }),
                host.updatedAt == heartbeat.time,
                silent.contains(host.nodeID) || host.silence(at: context.world.now) >= Host.timeout
            else { continue }
            for id in servers { try record(.hostUnreachable, of: id, on: host.name) }
        }
    }

    private func overdue() throws -> [Heartbeat] {
        let all = try context.read { try $0.rows("SELECT name, node_id, updated_at FROM compute_host ORDER BY name") }
            .map {
                Heartbeat(host: try $0.value("name"), nodeID: try $0.value("node_id"), time: try $0.value("updated_at"))
            }
        let now = Int64(context.world.monotonic.nanoseconds / 1000)
        return state.withLock { state in
            let known = now - (exchange(&state.lastPass, with: now) ?? now) > Self.maxGap ? [:] : state.heartbeats
            state.heartbeats = [:]
            return all.filter { heartbeat in
                let since = known[heartbeat.host].flatMap { $0.time == heartbeat.time ? $0.knownSince : nil } ?? now
                state.heartbeats[heartbeat.host] = (heartbeat.time, since)
                return now - since >= Self.probeAge
            }
        }
    }

    private func unmarkedServers(on host: String) throws -> [ServerID] {
        let condition = """
            host = ? AND deleted_at IS NULL AND power_state <> \(ServerPower.shutDown.rawValue)
            AND (fault IS NULL OR fault <> ?) ORDER BY number
            """
        let values: [SQLValue] = [.text(host), .text(GuestCondition.hostUnreachable.rawValue)]
        return try context.read { try Server.all(where: condition, values, in: $0) }.filter(\.isMeantToRun).map(\.id)
    }

    private func record(_ condition: GuestCondition?, of id: ServerID, on host: String) throws {
        func changed(in rows: SQLConnection) throws -> Server? {
            guard let server = try Server.find(id, in: rows), server.host == host, server.condition != condition,
                condition == nil || server.isMeantToRun
            else { return nil }
            return server
        }
        guard try context.read(changed) != nil else { return }
        try context.write(locking: [.server(id)]) { change in
            guard var server = try changed(in: change.rows) else { return }
            server.fault = condition?.rawValue
            server.faultAt = condition == nil ? nil : change.now
            // `save` would make it a new generation, and so cancel a start that its host has begun.
            try server.update(in: change.rows)
            try change.notify(condition == nil ? "condition.end" : "condition.error", of: server)
        }
    }
}
