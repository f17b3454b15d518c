import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Probes the hosts that have stopped their heartbeats, and declares one lost when a majority of the voters agree.
final class HostVoting: Sendable {
    private static let voteLifetime = 10 * Moment.second

    private let context: Context
    private let watch = Mutex(HostWatch())

    init(context: Context) { self.context = context }

    func run() throws {
        let cluster = context.configuration.cluster
        guard cluster.canDeclareHostsLost, cluster.voters.contains(context.configuration.nodeID) else { return }
        let oldest = context.world.now - HostWatch.probeAge
        // An operator who has forced a host down evacuates it too.
        let (late, count) = try context.read { rows in
            (
                try Host.all(
                    where: "lost_at IS NULL AND is_forced_down = 0 AND (updated_at < ? OR updated_at > ?)",
                    [.integer(oldest), .integer(context.world.now + Host.maxLead)], in: rows),
                try Host.count(where: "lost_at IS NULL", [], in: rows)
            )
        }
        let silentNodes = late.isEmpty ? [] : cluster.silentNodes(among: late.map(\.nodeID))
        // A machine that has booted without its node has lost its guests.
        let running = "deleted_at IS NULL AND host = ? AND power_state = \(ServerPower.running.rawValue)"
        let occupied = try late.filter { host in
            try !silentNodes.contains(host.nodeID)
                && context.read { try Server.count(where: running, [.text(host.name)], in: $0) } > 0
        }
        let vacant = occupied.isEmpty ? [] : cluster.vacantNodes(among: occupied.map(\.nodeID))
        let silent = late.filter { silentNodes.contains($0.nodeID) || vacant.contains($0.nodeID) }
        let due = watch.withLock { $0.votes(silent: silent, among: count, now: context.world.now) }
        let confirmed = cluster.confirmed(
            silent: due.map(\.nodeID).filter(silentNodes.contains), by: context.configuration.nodeID)
        for host in due where confirmed.contains(host.nodeID) || vacant.contains(host.nodeID) {
            guard try context.write(locking: [.host(host.name)], { try vote(against: host, $0) }) else { continue }
            context.logger.error("A compute host is lost", metadata: ["host": "\(host.name)"])
        }
    }

    /// Returns whether this vote has made the majority.
    private func vote(against seen: Host, _ change: Change) throws -> Bool {
        guard var host = try Host.find(seen.id, in: change.rows), host.updatedAt == seen.updatedAt, host.lostAt == nil
        else { return false }
        let (name, heartbeat) = (SQLValue.text(host.name), SQLValue.integer(host.updatedAt))
        try change.rows.run(
            "INSERT OR REPLACE INTO host_vote (host, node, heartbeat, cast_at) VALUES (?, ?, ?, ?)",
            [name, .text(context.configuration.nodeID), heartbeat, .integer(change.now)])
        let nodes = try change.rows.rows(
            "SELECT node FROM host_vote WHERE host = ? AND heartbeat = ? AND cast_at > ?",
            [name, heartbeat, .integer(change.now - Self.voteLifetime)])
        let cluster = context.configuration.cluster
        guard cluster.isMajority(Set(cluster.voters).intersection(nodes.compactMap { $0.text("node") }).count) else {
            return false
        }
        host.lostAt = change.now
        // Twice, so that a node whose clock is behind sees it as down too.
        host.updatedAt = min(host.updatedAt, change.now - 2 * Host.timeout)
        try host.update(in: change.rows)
        try change.rows.run("DELETE FROM host_vote WHERE host = ?", [name])
        return true
    }
}
