import PlatformKit
import SQL
import ServiceAPI

/// Empties the hosts whose nodes are in maintenance, and brings their servers back afterwards.
struct Maintenance: Sendable {
    /// Marks a host that this has disabled, and will enable again.
    static let reason = "ringfort node maintenance"
    /// From or to one host at a time. More would slow each other down.
    private static let maxMoves = 2

    private let context: Context
    private let moves: OwnMoves

    init(context: Context) {
        self.context = context
        moves = OwnMoves(context: context)
    }

    static func canMove(_ server: Server) -> Bool { [.active, .paused, .stopped].contains(server.vmState) }

    /// Whether the server waits for the confirmation of a cold migration that this has requested.
    static func awaitsConfirmation(_ server: Server, in rows: SQLConnection) throws -> Bool {
        try server.vmState == .resized && OwnMoves.migrations(of: server, in: rows).first?.userID == OwnMoves.user
    }

    func run() throws {
        let nodes = context.configuration.cluster.nodesInMaintenance
        let hasWork = try context.read { rows in
            try !nodes.isEmpty || Host.count(where: "disabled_reason = ?", [.text(Self.reason)], in: rows) > 0
                || rows.row("SELECT 1 FROM server WHERE returns_to > '' LIMIT 1") != nil
        }
        guard hasWork, let lease = try context.leases.acquire("maintenance") else { return }
        defer { lease.release() }
        let (hosts, away) = try context.read {
            (try Host.all(in: $0), try Server.all(where: "returns_to > '' ORDER BY number", in: $0))
        }
        for server in away where server.lastJobID == nil {
            if try context.read({ try Self.awaitsConfirmation(server, in: $0) }) {
                try moves.confirmMigration(of: server)
            } else if server.deletedAt != nil || !hosts.contains(where: { $0.name == server.returnsTo }) {
                try note(server, returnsTo: nil)
            }
        }
        for host in hosts {
            if nodes.contains(host.nodeID) {
                try empty(host)
            } else if host.disabledReason == Self.reason {
                try moves.set(host, to: .enabled)
            } else if host.isUp(at: context.world.now) {
                try bringBack(away.filter { $0.returnsTo == host.name }, to: host)
            }
        }
    }

    private func empty(_ host: Host) throws {
        guard host.isDisabled else {
            return try moves.set(host, to: .disabled, because: Self.reason)
        }
        guard host.isUp(at: context.world.now) else { return }
        let servers = try context.read {
            try Server.all(
                where: "deleted_at IS NULL AND host = ? ORDER BY ram DESC, number", [.text(host.name)], in: $0)
        }
        var room = Self.maxMoves - servers.count { $0.lastJobID != nil && $0.migrationID != nil }
        for server in servers where room > 0 && server.lastJobID == nil && Self.canMove(server) {
            guard try moves.isDue(server) else { continue }
            try note(server, returnsTo: server.returnsTo ?? host.name)
            if try move(server, to: nil) { room -= 1 }
        }
    }

    /// Each server gets one attempt. One that somebody else has moved meanwhile stays where it is.
    private func bringBack(_ servers: [Server], to host: Host) throws {
        var room = Self.maxMoves - servers.count { $0.lastJobID != nil }
        for server in servers where room > 0 && server.lastJobID == nil {
            let (last, isUnconfirmed) = try context.read {
                (try OwnMoves.migrations(of: server, in: $0).first, try Self.awaitsConfirmation(server, in: $0))
            }
            guard !isUnconfirmed else { continue }
            let isAway = server.host != host.name && last?.userID == OwnMoves.user && last?.status != .error
            if isAway, !host.isDisabled, Self.canMove(server), try move(server, to: host.name) {
                room -= 1
            } else {
                try note(server, returnsTo: nil)
            }
        }
    }

    private func move(_ server: Server, to host: String?) throws -> Bool {
        try server.vmState == .stopped
            ? moves.request(MigrateRequest(host: host), on: server)
            : moves.request(LiveMigrateRequest(host: host), on: server)
    }

    private func note(_ server: Server, returnsTo host: String?) throws {
        try context.write(locking: [.server(server.id)]) { change in
            try change.rows.run("UPDATE server SET returns_to = ? WHERE id = ?", [SQLValue(host), server.id.sql])
        }
    }
}
