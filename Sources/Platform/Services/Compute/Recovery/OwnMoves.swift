import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import Throttling

/// Moves servers on the service's own initiative. It uses the API, so owners see the usual actions and events.
final class OwnMoves: Sendable {
    /// The user in those actions and migrations.
    static let user = "ringfort"

    /// Before a server for which no host was found is looked at again.
    private static let searchPause = 10 * Moment.second
    /// After a move that has failed. It doubles with each failure in a row.
    private static let backoff = Backoff(first: 15 * Moment.second, limit: 1800 * Moment.second)

    private let context: Context
    private let searchedAt = Mutex<[ServerID: Int64]>([:])

    init(context: Context) { self.context = context }

    /// The server's latest migrations, newest first.
    static func migrations(of server: Server, in rows: SQLConnection) throws -> [Migration] {
        try Migration.all(where: "server_id = ? ORDER BY number DESC LIMIT 8", [server.id.sql], in: rows)
    }

    /// Why no other host can take the server; `nil` if one can.
    static func obstacle(to server: Server, _ context: Context) throws -> String? {
        let scheduler = Scheduler(
            context: context, placement: try context.placement(""), server: server, flavor: server.flavor,
            excluded: server.host)
        do { _ = try scheduler.rank() } catch let fault as Fault where fault.status == 409 { return fault.message }
        return nil
    }

    /// Whether a move is worth trying now. Asking first keeps hopeless attempts out of the server's history.
    func isDue(_ server: Server) throws -> Bool {
        let now = context.world.now
        let isResting = searchedAt.withLock { times in
            times = times.filter { abs(now - $0.value) < Self.searchPause }
            return times[server.id] != nil
        }
        guard !isResting else { return false }
        let failures = try context.read { try Self.migrations(of: server, in: $0) }.prefix {
            $0.status == .error && $0.userID == Self.user
        }
        if let last = failures.first, now - last.updatedAt < Self.backoff.delay(afterFailures: failures.count) {
            return false
        }
        guard try Self.obstacle(to: server, context) != nil else { return true }
        searchedAt.withLock { $0[server.id] = now }
        return false
    }

    /// Returns false if the server no longer allows the action.
    @discardableResult
    func request(_ action: some ServerActionRequest, on server: Server) throws -> Bool {
        try isAccepted(for: server) { try $0.act(on: server.id, action) }
    }

    func confirmMigration(of server: Server) throws {
        _ = try isAccepted(for: server) { try $0.act(on: server.id, .confirmResize) }
    }

    func set(_ host: Host, to status: HostStatus, because reason: String? = nil) throws {
        var changes = HostServiceChanges()
        changes.status = status
        changes.disabledReason = reason
        _ = try context.service("compute").send(
            "PUT", ["v2.1", "os-services", host.id.text], body: changes.requestBody(),
            as: .service(Self.user, in: VolumeClient.serverDiskProject), requestID: newRequestID())
    }

    private func isAccepted(for server: Server, _ send: (ComputeClient) throws -> Void) throws -> Bool {
        let caller = Caller.service(Self.user, in: server.projectID)
        let client = ComputeClient(try context.service("compute"), as: caller, requestID: newRequestID())
        do { try send(client) } catch let fault as Fault where [400, 404, 409].contains(fault.status) { return false }
        return true
    }

    private func newRequestID() -> String { "req-" + context.world.newID() }
}
