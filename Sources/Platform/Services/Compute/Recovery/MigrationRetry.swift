import PlatformKit
import SQL
import ServiceAPI

/// Tries the next host for a live migration that named none and has failed.
struct MigrationRetry: Sendable {
    private static let maxAttempts = 3

    private let context: Context
    private let moves: OwnMoves

    init(context: Context) {
        self.context = context
        moves = OwnMoves(context: context)
    }

    func run() throws {
        for failed in try context.read({ try Migration.all(where: "may_retry = 1", in: $0) }) {
            let server = try context.write(locking: [.server(failed.serverID)]) { change -> Server? in
                let taken = try change.rows.run(
                    "UPDATE server_migration SET may_retry = NULL WHERE id = ? AND may_retry = 1", [failed.id.sql])
                guard taken > 0, let server = try Server.find(failed.serverID, in: change.rows),
                    server.deletedAt == nil, server.lastJobID == nil,
                    try OwnMoves.migrations(of: server, in: change.rows).first?.id == failed.id
                else { return nil }
                return server
            }
            guard let server, try hasUntriedHost(server) else { continue }
            try moves.request(LiveMigrateRequest(host: nil), on: server)
        }
    }

    private func hasUntriedHost(_ server: Server) throws -> Bool {
        let scheduler = Scheduler(
            context: context, placement: try context.placement(""), server: server, flavor: server.flavor,
            excluded: server.host)
        let tried = try context.read(scheduler.failedDestinations)
        do {
            return try tried.count < Self.maxAttempts && scheduler.rank().contains { !tried.contains($0.name) }
        } catch let fault as Fault where fault.status == 409 { return false }
    }
}
