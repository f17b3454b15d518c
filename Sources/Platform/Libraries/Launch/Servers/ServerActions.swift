import JSON
import PlatformKit
import ServiceAPI

/// Starts, stops, reboots and deletes servers, all at once. One that fails does not hold back the others.
package struct ServerActions {
    private static let maxServers = 1000
    private static let deletionTimeout = Duration.seconds(900)

    private let session: CloudSession
    private let log: ProgressLog
    private let servers: [ServerView]

    /// Finds every server first, so that a wrong name changes nothing.
    package init(on names: [String], _ session: CloudSession, log: ProgressLog) throws {
        guard names.count <= Self.maxServers else { throw LaunchError("name at most \(Self.maxServers) servers") }
        self.session = session
        self.log = log
        var seen: Set<ServerID> = []
        servers = try names.map(session.server(_:)).filter { seen.insert($0.id).inserted }
    }

    /// Also resumes a paused, suspended or shelved server.
    package func start() throws -> CommandResult {
        let resumptions: [ServerState: BareServerAction] = [
            .paused: .unpause, .suspended: .resume, .shelved: .unshelve,
        ]
        return try act("Starting", unless: .active) { try session.begin(resumptions[$0.state] ?? .start, on: $0.id) }
    }

    /// Shuts the guests down. A hard stop cuts their power instead.
    package func stop(hard: Bool) throws -> CommandResult {
        try act("Stopping", unless: .stopped) { try session.begin(hard ? .forceStop : .stop, on: $0.id) }
    }

    /// A hard reboot does not ask the guest.
    package func reboot(hard: Bool) throws -> CommandResult {
        try act("Rebooting", unless: nil) { try session.begin(RebootRequest(hard ? .hard : .soft), on: $0.id) }
    }

    /// Says what will be lost before it calls `confirm`.
    package func delete(confirm: (_ projects: Set<String>) throws -> Void) throws -> CommandResult {
        // The API would let an administrator ignore the lock.
        if let locked = servers.first(where: \.locked) {
            throw LaunchError("the server \(locked.name) is locked; nothing was deleted")
        }
        for server in servers {
            let doomed = server.volumes.filter(\.deleteOnTermination).map(\.id)
            let volumes = try session.drives(of: server).filter { doomed.contains($0.id) }
            // Other clouds have no such snapshots.
            let snapshots = (try? RestorePointClient(session, .snapshot).points(of: server.id.text)) ?? []
            var losses =
                (server.bootsFromVolume ? [] : ["its root disk"]) + volumes.map { "the volume \($0.name)" }
            losses += snapshots.map { "the snapshot \($0.view.name)" }
            let title = "\(server.name) (\(server.id))\(try session.mention(server.projectID))"
            log.step("To be deleted: " + ([title] + losses).joined(separator: ", "))
        }
        try confirm(Set(servers.map(\.projectID)))
        try forEach(servers) { server in
            try session.send(.compute, "DELETE", "/servers/\(server.id)")
            return {
                try LaunchCompute(session: session, log: log).waitUntilDeleted(
                    server.id, deadline: .now + Self.deletionTimeout)
            }
        }
        let views = servers.map { server -> JSONValue in
            ["id": server.id.stored, "name": server.name.stored, "status": "DELETED"]
        }
        let lines = TrashClient(session, log: log).report(deleted: servers.map { ($0.id.text, $0.name, $0.projectID) })
        return CommandResult(["servers": .array(views)], lines: lines)
    }

    private func act(_ verb: String, unless goal: ServerState?, begin: (ServerView) throws -> String) throws
        -> CommandResult
    {
        try forEach(servers.filter { $0.state != goal || $0.isBusy }) { server in
            log.step("\(verb) \(server.name)")
            if goal != .stopped { AttachedBackupClient.warnOfCopies(on: server, session, log) }
            let action = try begin(server)
            return { try session.awaitAction(on: server.id, id: action) }
        }
        let results = try servers.map { try session.server(id: $0.id) }
        return CommandResult(
            ["servers": .array(results.map(\.document))], lines: results.map { "\($0.name) is \($0.status)." })
    }

    /// - Parameter begin: starts the work on a server, and returns a function that waits for it.
    private func forEach(_ servers: [ServerView], begin: (ServerView) throws -> () throws -> Void) throws {
        let started = servers.map { server in Result { try begin(server) } }
        var failures: [String] = []
        for (server, wait) in zip(servers, started) {
            do { try wait.get()() } catch { failures.append("\(server.name): \(error)") }
        }
        guard failures.isEmpty else { throw LaunchError(failures.joined(separator: "; ")) }
    }
}
