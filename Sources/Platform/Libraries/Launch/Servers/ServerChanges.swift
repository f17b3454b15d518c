import JSON
import Login
import PlatformKit
import ServiceAPI

/// `ringfort server rename`, `clone` and `migrate`.
package struct ServerChanges {
    private let session: CloudSession
    private let log: ProgressLog
    private let server: ServerView

    package init(of server: String, _ session: CloudSession, log: ProgressLog) throws {
        self.session = session
        self.log = log
        self.server = try session.server(server)
    }

    /// The guest keeps its host name.
    package func rename(to name: String) throws -> CommandResult {
        if name != server.name { try requireUnused(name) }
        var request = UpdateServerRequest()
        request.name = name
        try session.submit(.compute, "PUT", "/servers/\(server.id)", request)
        return CommandResult(try session.server(id: server.id).document, "\(server.name) is now named \(name).")
    }

    /// Goes through a snapshot, on which the clone does not depend.
    package func clone(as name: String) throws -> CommandResult {
        try requireUnused(name)
        let snapshots = RestorePointClient(session, .snapshot)
        let taken = try snapshots.create(of: server.id.text, name: nil, description: "Taken by ringfort server clone")
        let id: Identified = try taken.document.decoded()
        let point = try snapshots.find(id.id, of: server.id.text)
        defer {
            do { _ = try snapshots.delete(point) } catch {
                log.step("Warning: the snapshot \(point.name) of \(server.name) could not be deleted: \(error)")
            }
        }
        // That a clone has copies of the volumes goes without saying.
        let result = try snapshots.createServer(from: point, name: name)
        return CommandResult(result.document, lines: Array(result.lines.prefix(1)))
    }

    /// A running or paused guest moves live, unless `restarting`. A stopped one stays stopped.
    ///
    /// - Parameter host: `nil` lets the scheduler choose.
    package func migrate(to host: String?, restarting: Bool) throws -> CommandResult {
        guard session.isAdministrator else { throw LaunchError("only an administrator can migrate a server") }
        if host == nil || host != server.host {
            log.step("Migrating \(server.name)")
            if restarting || server.state == .stopped {
                try session.perform(MigrateRequest(host: host), on: server.id)
                try session.awaitAction(on: server.id, id: session.begin(.confirmResize, on: server.id))
            } else {
                try session.perform(LiveMigrateRequest(host: host), on: server.id)
            }
        }
        let now = try session.server(id: server.id)
        guard let place = now.host, place == host || place != server.host else {
            throw LaunchError("\(server.name) has not moved; see its history in the dashboard")
        }
        return CommandResult(now.document, "\(now.name) is on \(place).")
    }

    /// The API allows twins, but then neither can be named in a command.
    private func requireUnused(_ name: String) throws {
        guard (1...255).contains(name.unicodeScalars.count), name == name.printable, name.first != " ", name.last != " "
        else { throw LaunchError("a name has 1 to 255 printable characters, without spaces at its ends") }
        let namesakes = try session.servers(named: name, in: session.scope(of: server.projectID))
        guard namesakes.isEmpty else { throw LaunchError("a server named \(name) exists") }
    }
}
