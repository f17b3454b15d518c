import JSON
import PlatformKit
package import ServiceAPI

/// The commands on the snapshots or the backups of servers. Each returns when its work is done.
package struct RestorePointClient {
    private let session: CloudSession
    private let kind: RestorePointKind
    private let scope: ProjectScope
    private let log = ProgressLog()

    /// - Parameter scope: where it looks for servers and their snapshots or backups. Defaults to the session's.
    package init(_ session: CloudSession, _ kind: RestorePointKind, in scope: ProjectScope? = nil) {
        self.scope = scope ?? session.scope
        self.session = session
        self.kind = kind
    }

    private var path: String { "/os-server-\(kind)s" }

    package func create(of server: String, name: String?, description: String?, target: String? = nil) throws
        -> CommandResult
    {
        let id = try session.serverID(server)
        var request = CreateServerPointRequest()
        request.name = name
        request.description = description
        request.target = target
        let response = try session.submit(
            .compute, "POST", "/servers/\(id)/os-\(kind)s", request, in: kind.serverEnvelope)
        let point = try response.view(ServerPointView.self, in: kind.serverEnvelope)
        try session.awaitAction(on: id, response)
        if let target = point.target { log.step("Copying the disks to \(target). The server is free again.") }
        return CommandResult(try settle(point), "Created \(kind) \(point.name) of \(point.serverName).")
    }

    package func list(of server: String?) throws -> CommandResult {
        let received = try self.points(of: server)
        let points = received.map(\.view)
        let headings =
            ["SERVER", "NAME", "TAKEN", "STATUS", "SIZE", "DISKS"]
            + (kind == .backup ? ["TARGET", "VERIFIED", "KEPT"] : [])
        let rows = points.map { point in
            let disks = point.disks.map { $0.device.trimmingPrefix("/dev/") }.joined(separator: ",")
            let more =
                kind == .backup
                ? [point.target ?? "-", point.verifiedAt?.text(.secondsWithZone) ?? "-", point.hold] : []
            return [point.serverName, point.name, point.taken, point.status.rawValue, "\(point.size) GiB", disks]
                + more
        }
        let notes = points.compactMap { point in point.failReason.map { "\(point.name): \($0)" } }
        let table = try session.table([headings] + rows, ownedBy: points.map(\.projectID), in: scope)
        return CommandResult(.array(received.map(\.document)), table: table, notes: notes)
    }

    /// Without a name, the newest that has been completed. If that is damaged, the user has to choose.
    ///
    /// - Parameter orElsewhere: whether an administrator's search goes on in all projects if their own lacks the server.
    package func find(_ name: String?, of server: String, orElsewhere: Bool = false) throws -> ServerPointView {
        if orElsewhere, scope == .own, session.isAdministrator, try !isKnown(server) {
            return try RestorePointClient(session, kind, in: .all).find(name, of: server)
        }
        let points = try points(of: server).map(\.view)
        let projects = Set(points.map(\.projectID))
        guard projects.count <= 1 || name.map(UUIDText.isOne) == true else {
            let names = try projects.map(session.projectName).sorted().joined(separator: ", ")
            throw LaunchError("several projects have \(kind)s of \(server); choose one with --project: \(names)")
        }
        let servers = Set(points.map(\.serverID.text)).sorted()
        guard name != nil || servers.count <= 1 else {
            throw LaunchError(
                "several servers were named \(server); name the \(kind), or use an id: \(servers.joined(separator: ", "))"
            )
        }
        let named: [(RestorePointID, String?)] = points.map { ($0.id, $0.name) }
        let id = try name.map { try CloudSession.choose($0, among: named, kind.rawValue) }
        let completed: [RestorePointStatus] = [.available, .verifying, .restoring, .damaged]
        guard let point = points.first(where: { id == nil ? completed.contains($0.status) : $0.id == id }) else {
            throw LaunchError("\(server) has no available \(kind)")
        }
        guard id != nil || point.status != .damaged else {
            let older = points.first { $0.status == .available }.map { ", such as \($0.name) of \($0.taken)" }
            throw LaunchError("the newest \(kind), \(point.name), is damaged; name the one that you want\(older ?? "")")
        }
        return point
    }

    package func rollBack(to point: ServerPointView, disks: [String]) throws -> CommandResult {
        do { try session.send(.compute, "GET", "/servers/\(point.serverID)") } catch let refusal as CloudSession.Refusal
            where refusal.status == 404
        {
            throw LaunchError("the server of \(kind) \(point.name) no longer exists; restore it with --new-server NAME")
        }
        var request = RollbackRequest()
        if kind == .backup { request.backupID = point.id } else { request.snapshotID = point.id }
        return try RewindClient(session).rollBack(point.serverID, to: request, named: point.name, disks: disks)
    }

    /// The new server gets a floating IP if the old one had one. The result's first line names it.
    ///
    /// - Parameters:
    ///   - copying: the devices, or `all`, that get a copy although their volume still exists.
    ///   - project: a name or an id. Defaults to the owner of `point`.
    package func createServer(
        from point: ServerPointView, name: String, flavor: String? = nil, networks: [String] = [],
        macAddress: String? = nil, copying: [String] = [], project: String? = nil
    ) throws -> CommandResult {
        let flavors = FlavorChoice(session: session, log: log)
        var body = RestoreServerBody()
        body.server.name = name
        if !copying.isEmpty { body.copyVolumes = copying }
        if let project { body.projectID = try projectID(project) }
        if let flavor { body.server.flavorRef = try flavors.flavor(named: flavor).id.text }
        if let macAddress { body.server.hardware = ServerHardwareRequest { $0.macAddress = macAddress } }
        if !networks.isEmpty {
            let known = LaunchNetwork(session: session, log: log, owner: body.projectID ?? point.projectID)
            body.server.networks =
                try networks == ["none"]
                ? .second(.unconnected)
                : .first(networks.compactMap(known.find).map { CreateServerRequest.Network(uuid: $0.id) })
        }
        let created: CreatedServerView
        do {
            created = try session.submit(.compute, "POST", "\(path)/\(point.id)/servers", body).view()
        } catch let refusal as CloudSession.Refusal where refusal.status == 409 {
            let text = refusal.description.replacing("copy_volumes", with: "--copy-volume")
            throw LaunchError(text.replacing("one in networks", with: "one with --network"))
        }
        log.step("Creating server \(name) from \(kind) \(point.name).")
        let server = try session.wait { () -> ServerView? in
            let server = try session.server(id: created.id)
            return server.status == "BUILD" ? nil : server
        }
        guard server.launchedAt != nil else {
            try session.send(.compute, "DELETE", "/servers/\(server.id)")
            throw LaunchError(server.fault?.message ?? "the server could not be created")
        }
        // A node of 1.0 ignores `project_id`, and creates the server in the caller's project.
        if let asked = body.projectID, server.projectID != asked {
            throw LaunchError(
                "server \(name) (\(server.id)) was created in another project than \(try session.projectName(asked)); "
                    + "delete it, and restore again when all nodes are upgraded")
        }
        let address = ServerAddressing(of: server, session, log: log).follow(point.serverID)
        let place = address.map { " with the floating IP \($0)" } ?? ""
        let present = (try? session.server(id: server.id)) ?? server
        let document: JSONValue = [
            "id": server.id.stored, "name": server.name.stored, "address": address.stored,
            "addresses": present.allAddresses.stored,
            "project_id": server.projectID.stored, "restore": created.restore.stored,
        ]
        let verb = server.id == point.serverID ? "Restored" : "Created"
        let first = "\(verb) server \(name) (\(server.id))\(try session.mention(server.projectID))\(place)."
        guard let notes = created.restore?.message, !notes.isEmpty else { return CommandResult(document, first) }
        return CommandResult(document, lines: [first, notes, present.whereabouts].compactMap(\.self))
    }

    package func createVolume(
        from point: ServerPointView, disk: String, name: String, skipsDamage: Bool = false, project: String? = nil
    ) throws -> CommandResult {
        var request = RestoreDiskRequest()
        request.device = disk
        if skipsDamage { request.skipDamaged = true }
        request.name = name
        if let project { request.projectID = try projectID(project) }
        let response = try session.submit(.compute, "POST", "\(path)/\(point.id)/volumes", request)
        log.step("Creating volume \(name) from \(kind) \(point.name).")
        let id = try response.view(RestoredDiskView.self).id
        let result = try session.awaitVolume(id)
        guard skipsDamage else { return result }
        let query = VolumeMessageQuery { $0.resourceUUID = [id.text] }
        for message in try session.get([VolumeMessageView].self, .volume, "/messages", query) {
            log.step(message.userMessage)
        }
        return result
    }

    package func setProtection(of point: ServerPointView, to isProtected: Bool) throws -> CommandResult {
        try session.send(.compute, isProtected ? "PUT" : "DELETE", "\(path)/\(point.id)/protection")
        return CommandResult(
            ["id": point.id.stored, "protected": .bool(isProtected)],
            "Backup \(point.name) of \(point.serverName) is \(isProtected ? "now" : "no longer") protected.")
    }

    /// The project's backups at a target. Throws if there are none.
    package func all(at target: String) throws -> [ServerPointView] {
        let found = try points(of: nil).map(\.view).filter { $0.target == target }
        guard !found.isEmpty else { throw LaunchError("the project has no backups at \(target)") }
        return found
    }

    package func forget(_ points: [ServerPointView]) throws -> CommandResult {
        for point in points { try session.send(.compute, "POST", "\(path)/\(point.id)/forget") }
        for point in points {
            do { _ = try settle(point) } catch let refusal as CloudSession.Refusal where refusal.status == 404 {}
        }
        return CommandResult(
            ["forgotten": points.map(\.id).stored],
            "Backups forgotten: \(points.count). They are still at their target.")
    }

    package func verify(_ point: ServerPointView) throws -> CommandResult {
        try session.send(.compute, "POST", "\(path)/\(point.id)/verify")
        return CommandResult(try settle(point), "Every chunk of backup \(point.name) is intact.")
    }

    package func delete(_ point: ServerPointView, isForced: Bool = false) throws -> CommandResult {
        let query = DeleteServerPointQuery { $0.force = isForced }
        try session.send(.compute, "DELETE", CloudSession.target("\(path)/\(point.id)", query.parameters))
        do { _ = try settle(point) } catch let refusal as CloudSession.Refusal where refusal.status == 404 {}
        return CommandResult(["id": point.id.stored], "Deleted \(kind) \(point.name) of \(point.serverName).")
    }

    package func importAll(from target: String, sourceProject: String?) throws -> CommandResult {
        var all = BackupImport()
        var request = BackupImportRequest()
        request.target = target
        request.sourceProjectID = sourceProject
        repeat {
            let page = try session.submit(.compute, "POST", "\(path)/import", request).view(BackupImport.self)
            all.imported += page.imported
            all.problems += page.problems
            all.inOtherProjects += page.inOtherProjects
            request.marker = page.marker
        } while request.marker != nil
        if !all.inOtherProjects.isEmpty {
            log.step(
                "Backups that other projects have already: \(all.inOtherProjects.count). To move them, first run "
                    + "`ringfort server backup forget` with --project.")
        }
        all.problems.forEach(log.step)
        guard all.problems.isEmpty else {
            throw LaunchError("backups imported: \(all.imported.count); unreadable: \(all.problems.count)")
        }
        return CommandResult(
            ["imported": all.imported.stored],
            "Backups imported: \(all.imported.count). `ringfort server backup list --all-projects` shows them.")
    }

    /// Waits for its operation to end, and throws if that has failed.
    private func settle(_ point: ServerPointView) throws -> JSONValue {
        defer { log.clear() }
        return try session.wait { () -> JSONValue? in
            let received = try session.get(
                Received<ServerPointView>.self, .compute, "\(path)/\(point.id)", in: kind.serverEnvelope)
            let current = received.view
            if let problem = current.failReason { throw LaunchError(problem) }
            guard [.busy, .deleting].contains(current.status.condition) else {
                guard current.status == .available else {
                    throw LaunchError("the \(kind) has the status \(current.status.rawValue)")
                }
                return received.document
            }
            if let percent = current.progress, percent > 0 { log.progress(percent: percent) }
            return .none
        }
    }

    func points(in project: String) throws -> [ServerPointView] {
        try pages { $0.allTenants = project != session.project }.map(\.view).filter { $0.projectID == project }
    }

    /// Newest first. A backup outlives its server, so a name also stands for the servers that once had it.
    func points(of server: String?) throws -> [Received<ServerPointView>] {
        guard let server else { return try pages { $0.allTenants = scope != .own } }
        guard kind == .backup, !UUIDText.isOne(server) else {
            return try pages { $0.serverID = [try session.serverID(server, in: scope)] }
        }
        let present = try session.servers(named: server, in: scope).map(\.id)
        let former = try points(ofServersNamed: server).filter { !present.contains($0.view.serverID) }
        guard !present.isEmpty || !former.isEmpty else {
            let hint = scope == .own && session.isAdministrator ? " in the project; see --project" : ""
            throw LaunchError("there is no server \(server), and no backup of one\(hint)")
        }
        return try present.flatMap { id in try pages { $0.serverID = [id] } } + former
    }

    private func points(ofServersNamed name: String) throws -> [Received<ServerPointView>] {
        try pages {
            $0.serverName = [name]
            $0.allTenants = scope != .own
        }
    }

    /// Whether a server has or had this name. An id is looked up in every project anyway.
    private func isKnown(_ server: String) throws -> Bool {
        try UUIDText.isOne(server) || !session.servers(named: server, in: scope).isEmpty
            || !points(ofServersNamed: server).isEmpty
    }

    private func projectID(_ project: String) throws -> String {
        try session.scope(project: project).projectID ?? session.project
    }

    private func pages(where filter: (inout ServerPointQuery) throws -> Void) throws -> [Received<ServerPointView>] {
        var query = try ServerPointQuery(filter)
        var all: [Received<ServerPointView>] = []
        repeat {
            let page = try session.get(
                [Received<ServerPointView>].self, .compute, path, query, in: kind.serverEnvelope.ofList)
            all += page
            query.marker = page.count == Self.pageSize ? page.last?.view.id.text : nil
        } while query.marker != nil
        return all.filter { scope.includes($0.view.projectID) }
    }

    private static let pageSize = 1000
}

extension ServerPointView {
    fileprivate var hold: String {
        let lock = lockedUntil.map { "until \($0.text(.secondsWithZone))" }
        let reasons = [isOperators == true ? "by the operator" : nil, protected == true ? "protected" : nil, lock]
            .compactMap { $0 }
        return reasons.isEmpty ? "-" : reasons.joined(separator: ", ")
    }

    fileprivate var taken: String { createdAt.text(.secondsWithZone) }
}
