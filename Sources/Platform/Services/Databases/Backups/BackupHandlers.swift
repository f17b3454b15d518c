import JSON
import PlatformKit
import SQL
import ServiceAPI

struct BackupHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/backups", .reader("backup:index"), list),
            Route("GET", "/instances/{id}/backups", .reader("instance:backups")) { call in
                try context.read { rows in
                    let instance = try call.find(Instance.self, in: rows)
                    var filter = Page.Filter("project_id", is: instance.projectID)
                    filter.add("instance_id = ?", [.text(instance.id)])
                    return try page(filter, call, rows)
                }
            },
            Route("POST", "/backups", .member("backup:create"), create),
            Route("GET", "/backups/{id}", .reader("backup:show")) { call in
                try context.read { rows in
                    let backup = try call.find(Backup.self, in: rows)
                    return Reply(200, ["backup": backup.view(of: try .require(backup.versionID, in: rows))])
                }
            },
            Route("DELETE", "/backups/{id}", .member("backup:delete"), delete),
        ]
    }

    private func list(_ call: Call) throws -> Reply {
        let project = call.query("project_id") ?? (call.isWanted("all_projects") ? nil : call.projectID)
        guard call.isAdmin || project == call.projectID else { throw Fault.forbidden("backup:index:all_projects") }
        return try context.read { rows in
            var filter = Page.Filter("project_id", is: project)
            if let id = call.query("instance_id") { filter.add("instance_id = ?", [.text(id)]) }
            if let name = call.query("datastore") {
                guard let store = try Datastore.named(name, in: rows) else { throw Fault.notFound("Datastore", name) }
                filter.add("version_id IN (SELECT id FROM datastore_version WHERE datastore_id = ?)", [.text(store.id)])
            }
            return try page(filter, call, rows)
        }
    }

    private func page(_ filter: Page.Filter, _ call: Call, _ rows: SQLConnection) throws -> Reply {
        var versions: [String: DatastoreVersion] = [:]
        return try call.page("backups", where: filter, in: rows) { (backup: Backup) in
            let version = try versions[backup.versionID] ?? .require(backup.versionID, in: rows)
            versions[version.id] = version
            return backup.view(of: version)
        }
    }

    private func create(_ call: Call) throws -> Reply {
        enum Driver: String, Decodable { case cinder }
        struct Request: Decodable {
            let name, instance: String
            let description, parentID, target: String?
            let incremental: Bool?
            let storageDriver: Driver?
        }
        let request: Request = try call.decode("backup")
        if let target = request.target,
            try !context.cloud(call).volumes.backupTargets().contains(where: { $0.name == target })
        {
            throw Fault.invalid("There is no backup target \(target.prefix(64)).")
        }
        var view = JSONValue.null
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, request.instance, in: rows)
            let version = try instance.version(in: rows)
            try version.engine.require(.backup, for: "create_backup")
            try instance.requireIdle(healthy: true)
            try Usage.require(["backups": 1], in: instance.projectID, rows)
            let backup = Backup(
                id: context.world.newID(), projectID: instance.projectID, userID: call.userID,
                name: try Validation.name(request.name), description: try Validation.description(request.description),
                instanceID: instance.id, versionID: version.id,
                parentID: try parent(request.parentID, isIncremental: request.incremental == true, of: instance, rows),
                volumeSize: instance.size, usedBytes: instance.health.usedBytes ?? 0, createdAt: context.now,
                updatedAt: context.now, access: instance.access)
            let header = OperationHeader(for: instance, call.id, context.world)
            try backup.insert(in: rows)
            try instance.begin(header, as: .backup, at: context.now, in: rows)
            view = backup.view(of: version)
            return [CreateBackup(header: header, backupID: backup.id, target: request.target)]
        }
        return Reply(202, ["backup": view])
    }

    /// The backup that a request names, or else the newest one for an incremental backup.
    private func parent(_ named: String?, isIncremental: Bool, of instance: Instance, _ rows: SQLConnection) throws
        -> String?
    {
        if let named {
            guard let parent = try Backup.find(named, in: rows), parent.instanceID == instance.id,
                parent.status == .completed
            else { throw Fault.invalid("The parent must be a completed backup of the same instance.") }
            return parent.id
        }
        guard isIncremental else { return nil }
        return try Backup.all(
            where: "project_id = ? AND instance_id = ? AND status = 'completed' ORDER BY created_at DESC LIMIT 1",
            [.text(instance.projectID), .text(instance.id)], in: rows
        ).first?.id
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.start(in: call.scope) { rows in
            var backup = try call.find(Backup.self, in: rows)
            guard backup.status != .deleting else { return [] }
            guard backup.status != .new, backup.status != .saving else {
                throw Fault(422, "Backup \(backup.id) cannot be deleted because it is running.")
            }
            guard try Instance.count(where: "backup_id = ?", [.text(backup.id)], in: rows) == 0 else {
                throw Fault(422, "Backup \(backup.id) cannot be deleted because it is being restored.")
            }
            (backup.status, backup.updatedAt) = (.deleting, context.now)
            try backup.update(in: rows)
            let header = OperationHeader(instance: backup.instanceID, project: backup.projectID, call.id, context.world)
            return [DeleteBackup(header: header, backupID: backup.id)]
        }
        return .accepted
    }
}
