import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The snapshots or the backups of servers. See Documentation/server-snapshots.md.
struct RestorePointHandlers: Sendable {
    let context: Context
    let kind: RestorePointKind

    var routes: [Route] {
        let path = "/os-server-\(kind)s"
        func writer(_ action: String) -> Rule { .writer("os-server-\(kind)s:\(action)") }
        let reader = Rule.reader("os-server-\(kind)s:show")
        let shared = [
            Route("POST", "/servers/{id}/os-\(kind)s", writer("create"), create),
            Route("GET", path, reader, list),
            Route("GET", path + "/{point}", reader) { Reply(200, [kind.rawValue: try view(find($0))]) },
            Route("DELETE", path + "/{point}", writer("delete"), delete),
            Route("POST", path + "/{point}/servers", .writer("servers:create")) { call in
                try ServerOrigin(find(call), context, call).createServer()
            },
            Route("POST", path + "/{point}/volumes", writer("restore"), createVolume),
        ]
        guard kind == .backup else { return shared }
        return shared + [
            Route("POST", path + "/{point}/verify", writer("verify")) { call in
                try volumes(call).perform(.verify, on: find(call).id)
                return .accepted
            },
            Route("POST", path + "/import", .admin("os-server-backups:import")) { call in
                Reply(200, ["import": try volumes(call).importBackups(call.body).stored])
            },
        ]
    }

    private func volumes(_ call: Call) throws -> VolumeClient { try context.volumes(as: call.user, call.id) }

    /// The one with this id, or the one in the path. Block storage hides those of other projects.
    func find(_ call: Call, _ id: String? = nil) throws -> RestorePointView {
        guard let point = try volumes(call).find(RestorePointView.self, id ?? call["point"]), point.kind == kind else {
            throw Fault.notFound("Server \(kind)", id ?? call["point"])
        }
        return point
    }

    func view(_ point: RestorePointView) throws -> JSONValue {
        let server = try ServerDescription(of: point)
        let disks = try server.disks.filter { $0.role != .firmware }.map { disk -> JSONValue in
            [
                "device": disk.device.stored, "size": try point.size(of: disk.volumeID).stored,
                "volume_id": disk.isLocal ? .null : disk.volumeID.stored,
            ]
        }
        let names: JSONValue = [
            "id": point.id.stored, "name": point.name.stored, "description": point.description.stored,
            "project_id": point.projectID.stored, "server_id": point.serverID.stored,
            "server_name": point.serverName.stored,
        ]
        let state: JSONValue = [
            "status": point.status.stored, "fail_reason": point.failReason.stored,
            "flavor_name": server.flavorName.stored,
            "size": point.parts.map(\.size).reduce(0, +).stored, "disks": .array(disks),
            "created_at": Timestamp.brief(point.createdAt),
        ]
        guard kind == .backup else { return names + state }
        let backup: JSONValue = [
            "target": point.target.stored, "progress": point.condition == .busy ? point.percent.stored : .null,
            "verified_at": point.verifiedAt == nil ? .null : Timestamp.brief(point.verifiedAt),
        ]
        return names + state + backup
    }

    private func list(_ call: Call) throws -> Reply {
        let filters: Set = ["server_id", "server_name", "name", "status", "marker", "all_tenants"]
        try call.allowQuery(filters.union(["limit"]))
        var query = call.query.filter { filters.contains($0.name) }
        // An administrator sees any server, and so its snapshots.
        if call.query("server_id") != nil, call.query("all_tenants") == nil { query.append(("all_tenants", "true")) }
        let limit = try call.limit
        let points = try volumes(call).restorePoints(
            query + [("kind", kind.rawValue), ("is_temporary", "false"), ("limit", "\(limit)")])
        return call.list("\(kind)s", try points.map(view), next: points.count == limit ? points.last?.id : nil)
    }

    private func create(_ call: Call) throws -> Reply {
        struct Request: Decodable { let name, description, target: String? }
        let request: Request = try call.request(kind.rawValue)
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
        let id = context.world.newID()
        let name = try Validation.name(request.name.nonEmpty ?? Self.name(kind.rawValue, at: context.world.now, id))
        var new = known.restorePoint(kind, id: id, named: name, ports: try context.describePorts(of: known, call.id))
        new.description = request.description
        new.target = request.target.nonEmpty
        let type: any RestorePointOperation.Type = kind == .snapshot ? TakeServerSnapshot.self : TakeServerBackup.self
        let points = try context.start(call, creating: [new], in: known.projectID) { server, header, _ in
            try check(server)
            return type.init(header: header, pointID: id)
        }
        return Reply(202, [kind.rawValue: try view(points[0]), "request_id": call.id.stored])
    }

    /// Such as `snapshot-20300131T140500Z-3f2a`.
    static func name(_ prefix: String, at time: Int64, _ id: String) -> String {
        "\(prefix)-\(Moment.text(time / Timestamp.second).filter { !"-:".contains($0) })-\(id.prefix(4))"
    }

    private func delete(_ call: Call) throws -> Reply {
        try call.allowQuery(["force"])
        let point = try find(call)
        guard try kind == .backup || context.read({ try Server.find(point.serverID, in: $0) })?.taskState != .rebuilding
        else {
            throw Fault.conflict("Instance \(point.serverID) is being rolled back or rebuilt.").with(ServerFault.busy)
        }
        try volumes(call).delete(RestorePointView.self, point.id, isForced: call.flag("force") ?? false)
        return .accepted
    }

    private func createVolume(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let device: String
            let name, volumeType: String?
        }
        let request: Request = try call.request("volume")
        let point = try find(call)
        let disk = try ServerDescription(of: point).disk(at: request.device)
        var volume = NewVolume(
            id: context.world.newID(), name: request.name ?? point.name, size: try point.size(of: disk.volumeID),
            volumeType: request.volumeType)
        volume.restorePoint = RestorePointDisk(pointID: point.id, volumeID: disk.volumeID)
        return Reply(202, ["volume": ["id": try volumes(call).ensure(volume).id.stored]])
    }
}

extension Context {
    /// Creates restore points, so that the request hears of an exceeded quota, and starts the operation that fills them.
    func start(
        _ call: Call, creating points: [NewRestorePoint], in project: String,
        _ prepare: (inout Server, OperationHeader, Change) throws -> any ServerOperation
    ) throws -> [RestorePointView] {
        let volumes = try volumes(as: .member(call.userID, of: project, isAdmin: call.isAdmin), call.id)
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
        let all = (name: "all_tenants", value: "true")
        let points =
            try volumes.restorePoints([all, ("status", "creating")]).filter(\.isPending)
            + volumes.restorePoints([all, ("is_temporary", "true")])
        // A younger one may belong to a request that has not started its operation yet.
        for point in points where world.now - point.createdAt > 60 * Timestamp.second {
            guard try read({ try Server.find(point.serverID, in: $0) })?.lastJobID == nil else { continue }
            try volumes.perform(.abandon, on: point.id)
        }
    }
}
