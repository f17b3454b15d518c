import PlatformKit
import SQL
import ServiceAPI

/// The snapshots or the backups of servers. See Documentation/guides/server-snapshots.md.
struct RestorePointHandlers: Sendable {
    let context: Context
    let kind: RestorePointKind

    var routes: [Route] {
        let path = "/os-server-\(kind)s"
        func writer(_ action: String) -> Rule { .writer("os-server-\(kind)s:\(action)") }
        let reader = Rule.reader("os-server-\(kind)s:show")
        let envelope = kind.serverEnvelope
        // Block storage's quotas apply.
        let creates: RouteOption = [202, .errors(413)]
        let shared = [
            Route(.post, "/servers/{id}/os-\(kind)s", writer("create"), [creates, .takes(envelope)], run: create),
            Route(.get, path, reader, .returns(envelope.ofList), run: list),
            Route(.get, "\(path)/{point}", reader, .returns(envelope), run: show),
            Route(.delete, "\(path)/{point}", writer("delete"), 202, run: delete),
            Route(.post, "\(path)/{point}/servers", .writer("servers:create"), creates, run: createServer),
            Route(.post, "\(path)/{point}/volumes", writer("restore"), creates, run: createVolume),
        ]
        guard kind == .backup else { return shared }
        return shared + [
            Route(.post, "\(path)/{point}/verify", writer("verify"), 202) { try perform(.verify, $0) },
            Route(.put, "\(path)/{point}/protection", writer("protect"), 204) { try perform(.protect, $0) },
            Route(.delete, "\(path)/{point}/protection", writer("protect"), 204) { try perform(.unprotect, $0) },
            Route(.post, "\(path)/{point}/forget", .admin("os-server-backups:forget"), 202) {
                try perform(.forget, $0)
            },
            Route(.post, "\(path)/import", .admin("os-server-backups:import"), run: importBackups),
        ]
    }

    private func volumes(_ call: Call) throws -> VolumeClient { try context.volumes(as: call.user, call.id) }

    /// The one with this id, or the one in the path. Block storage hides those of other projects.
    func find(_ call: Call, _ named: RestorePointID? = nil) throws -> RestorePointView {
        let id: RestorePointID = try named ?? call.pathID("point")
        guard let point = try volumes(call).find(RestorePointView.self, id), point.kind == kind else {
            throw Fault.notFound("Server \(kind)", id)
        }
        return point
    }

    private func show(_ call: Call) throws -> ServerPointView {
        let point = try find(call)
        return try context.read { try view(point, in: $0) }
    }

    private func view(_ point: RestorePointView, in rows: SQLConnection) throws -> ServerPointView {
        var view = try ServerPointView(point)
        if try ScheduleRun.isOperators(point, in: rows) { view.isOperators = true }
        return view
    }

    private func list(_ call: Call, _ given: ServerPointQuery) throws -> Paged<ServerPointView> {
        let limit = min(given.limit.flatMap { $0 == 0 ? nil : $0 } ?? .max, ServerLimits.maxItems)
        var query = RestorePointQuery()
        query.kind = [kind]
        query.isTemporary = [false]
        query.serverID = given.serverID
        query.serverName = given.serverName
        query.name = given.name
        query.status = given.status
        // An administrator sees any server, and so its snapshots.
        query.list.allTenants = given.allTenants ?? !given.serverID.isEmpty
        if let restored = given.restoredAs {
            guard let original = try original(of: restored, call) else { return Paged([], next: nil, call) }
            query.serverID = [original]
            query.list.allTenants = true
        }
        query.list.page.marker = given.marker
        query.list.page.limit = limit
        let points = try volumes(call).restorePoints(query)
        let views = try context.read { rows in try points.map { try view($0, in: rows) } }
        return Paged(views, next: views.count == limit ? views.last?.id.text : nil, call)
    }

    /// The other server whose snapshot or backup a server's disks were copied from.
    private func original(of id: ServerID, _ call: Call) throws -> ServerID? {
        let server = try context.server(call.with(parameters: ["id": id.text]))
        guard let source = server.protectedDisks.lazy.compactMap(\.restorePointSource).first,
            let point = try volumes(call).find(RestorePointView.self, source.pointID), point.kind == kind
        else { return nil }
        return point.serverID == id ? nil : point.serverID
    }

    private func create(_ call: Call, _ request: CreateServerPointRequest) throws -> StartedServerPointView {
        guard request.target == nil || kind == .backup else { throw Fault.invalid("target", "Only a backup has one.") }
        let known = try context.server(call)
        func check(_ server: Server) throws {
            // A lock protects a server from changes, and this makes none.
            var unlocked = server
            unlocked.lockedBy = nil
            try unlocked.require(
                [.active, .stopped, .paused, .suspended, .shelved, .error], to: "take a \(kind) of", call)
            try server.requireSettled(as: known)
        }
        try check(known)
        let id = RestorePointID(context.world.newID())
        let name = request.name ?? Self.name(kind.rawValue, at: context.world.now, id)
        var new = known.restorePoint(kind, id: id, named: name, ports: try context.describePorts(of: known, call.id))
        new.description = request.description
        new.target = request.target.nonEmpty
        let type: any RestorePointOperation.Type = kind == .snapshot ? TakeServerSnapshot.self : TakeServerBackup.self
        let points = try context.start(call, creating: [new], in: known.projectID) { server, header, _ in
            try check(server)
            return type.init(header: header, pointID: id)
        }
        return try StartedServerPointView(points[0], call)
    }

    /// Such as `snapshot-20300131T140500Z-3f2a`.
    static func name(_ prefix: String, at time: Int64, _ id: some RecordID) -> String {
        "\(prefix)-\(Moment.text(time / Moment.second).filter { !"-:".contains($0) })-\(id.description.prefix(4))"
    }

    private func delete(_ call: Call, _ query: DeleteServerPointQuery) throws -> NoContent {
        let point = try find(call)
        guard try kind == .backup || context.read({ try Server.find(point.serverID, in: $0) })?.taskState != .rebuilding
        else {
            throw Fault.conflict("Instance \(point.serverID) is being rolled back or rebuilt.").with(ServerFault.busy)
        }
        if try context.read({ try ScheduleRun.isOperators(point, in: $0) }) {
            try OperatorBackup.requireAccess(call, toBackupOf: OperatorBackup.user)
        }
        try volumes(call).delete(RestorePointView.self, point.id, isForced: query.force)
        return .done
    }

    private func perform(_ action: RestorePointAction, _ call: Call) throws -> NoContent {
        try volumes(call).perform(action, on: find(call).id)
        return .done
    }

    private func importBackups(_ call: Call, _ request: BackupImportRequest) throws -> BackupImport {
        try volumes(call).importBackups(request)
    }

    private func createServer(_ call: Call, _ body: Deferred<RestoreServerBody>) throws -> ServerCreation.Response {
        let point = try find(call)
        try point.requireReadable()
        let body = try body.decode()
        return try ServerOrigin(point, body, context, restoring(point, to: body.projectID, call)).creation().run()
    }

    /// The request in the project that gets the result: the named one, the owner, or the caller's if the owner is gone.
    private func restoring(_ point: RestorePointView, to project: String?, _ call: Call) throws -> Call {
        guard let project else { return try call.acting(in: point.projectID, context.world) ?? call }
        guard let acting = try call.acting(in: project, context.world) else {
            throw Fault.invalid("project_id", "There is no such project.")
        }
        return acting
    }

    private func createVolume(_ call: Call, _ request: RestoreDiskRequest) throws -> RestoredDiskView {
        let point = try find(call)
        let disk = try ServerDescription(of: point).disk(at: request.device)
        var volume = NewVolume(
            id: VolumeID(context.world.newID()), name: request.name ?? point.name,
            size: try point.size(of: disk.volumeID),
            volumeType: request.volumeType)
        if request.skipDamaged == true, kind == .backup { volume.metadata = [BackupProperty.skipDamaged: "true"] }
        volume.restorePoint = RestorePointDisk(pointID: point.id, volumeID: disk.volumeID)
        let client = try volumes(restoring(point, to: request.projectID, call))
        return try RestoredDiskView { $0.id = try client.ensure(volume).id }
    }
}

extension Context {
    /// Creates restore points, so that the request hears of an exceeded quota, and starts the operation that fills them.
    func start(
        _ call: Call, creating points: [NewRestorePoint], in project: String,
        _ prepare: (inout Server, OperationHeader, Change) throws -> any ServerOperation
    ) throws -> [RestorePointView] {
        let user = points.contains { $0.kind == .backup } ? OperatorBackup.user(for: call, in: project) : call.userID
        let volumes = try volumes(as: .member(user, of: project, isAdmin: call.isAdmin), call.id)
        do {
            let views = try points.map { try volumes.ensure($0) }
            try start(call, prepare)
            return views
        } catch let fault as Fault {
            for point in points { try? volumes.perform(.abandon, on: point.id) }
            throw fault
        }
    }

    /// Deletes the restore points of requests and operations that have ended without cleaning up.
    func sweepRestorePoints() throws {
        let volumes = try volumes(as: .nova, "")
        func all(_ select: (inout RestorePointQuery) -> Void) throws -> [RestorePointView] {
            var query = RestorePointQuery(select)
            query.list.allTenants = true
            return try volumes.restorePoints(query)
        }
        let pending = try all { $0.status = [RestorePointStatus.creating.rawValue] }.filter(\.isPending)
        let points = try pending + all { $0.isTemporary = [true] }
        // A younger one may belong to a request that has not started its operation yet.
        for point in points where world.now - point.createdAt > 60 * Moment.second {
            guard try read({ try Server.find(point.serverID, in: $0) })?.lastJobID == nil else { continue }
            try volumes.perform(.abandon, on: point.id)
        }
    }
}
