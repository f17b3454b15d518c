import ServiceAPI
import PlatformKit
import SQL

/// The steps that claim room on a host, and give it back.
extension ServerSteps {
    /// Hosts to try when others take their capacity between the search and the claim.
    private static let maxClaims = 20

    func placement() throws -> PlacementClient { try context.placement(header.requestID) }

    /// Finds a host for a server that has none. The undo gives the claim back before it runs `undo`.
    func schedule(on requested: String? = nil, undo: @escaping Work) -> ServerStep {
        ServerStep("schedule") { server in
            let placement = try placement()
            // An interrupted attempt may have claimed a host.
            try placement.release(ConsumerID(server.id))
            let scheduler = Scheduler(
                context: context, placement: placement, server: server, flavor: server.flavor, requested: requested,
                excluded: server.host)
            let host = try claimHost(scheduler) { try placement.claim([$0]) }
            return { server, change in
                try Self.requireAllowed(host, scheduler, change)
                server.host = host
            }
        } undo: { server in
            try placement().release(ConsumerID(server.id))
            return try undo(server)
        }
    }

    /// The best host on which `claim` succeeds.
    func claimHost(_ scheduler: Scheduler, claim: (PlacementClient.Allocation) throws -> Bool) throws -> String {
        let server = scheduler.server
        for host in try scheduler.rank().prefix(Self.maxClaims) {
            let allocation = PlacementClient.Allocation(
                consumer: ConsumerID(server.id), project: server.projectID, user: server.userID,
                resources: [host.provider: scheduler.resources])
            if try claim(allocation) { return host.name }
        }
        throw Wait(for: "a host")
    }

    /// Another member of the server's group may have been placed since the search.
    static func requireAllowed(_ host: String, _ scheduler: Scheduler, _ change: Change) throws {
        if let group = scheduler.server.groupID { try change.rows.lock(Lock.group(group).name) }
        guard try scheduler.groupAllows(host, in: change.rows) else { throw Wait(for: "a host") }
    }

    /// Releases the server's claim, and those of its unfinished moves. It is retried: a server that was left in `ERROR`
    /// without its claim could be rebuilt, and would then use room unnoticed.
    var releaseClaim: ServerStep {
        ServerStep("release claim") { server in
            let placement = try placement()
            let open = "server_id = ? AND status NOT IN ('confirmed', 'reverted')"
            for migration in try context.read({ try Migration.all(where: open, [server.id.sql], in: $0) }) {
                try placement.release(ConsumerID(migration.id))
            }
            try placement.release(ConsumerID(server.id))
            return nil
        }.failing(.retry)
    }
}
