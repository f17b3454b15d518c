import PlatformKit
import SQL
import ServiceAPI

/// Lists, shows, creates and deletes backups.
struct BackupHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/backups", .reader("backup:index"), run: list),
            Route(.get, "/instances/{id}/backups", .reader("instance:backups"), run: listOfInstance),
            Route(.post, "/backups", .member("backup:create"), 202, run: create),
            Route(.get, "/backups/{id}", .reader("backup:show"), run: show),
            Route(.delete, "/backups/{id}", .member("backup:delete"), 202, run: delete),
        ]
    }

    private func show(_ call: Call) throws -> DatabaseBackupView {
        try context.read { rows in
            let backup = try call.find(Backup.self, in: rows)
            return backup.view(of: try .require(backup.versionID, in: rows))
        }
    }

    private func listOfInstance(_ call: Call, _ query: ListQuery) throws -> PageView<DatabaseBackupView> {
        try context.read { rows in
            let instance = try call.find(Instance.self, in: rows)
            var filter = Page.Filter("project_id", is: instance.projectID)
            filter.add("instance_id = ?", [instance.id.sql])
            return try page(query, filter, call, rows)
        }
    }

    private func list(_ call: Call, _ query: DatabaseBackupQuery, _ paging: ListQuery) throws -> PageView<
        DatabaseBackupView
    > {
        let project = query.projectID ?? (query.allProjects ? nil : call.projectID)
        guard call.isAdmin || project == call.projectID else { throw Fault.forbidden("backup:index:all_projects") }
        return try context.read { rows in
            var filter = Page.Filter("project_id", is: project)
            if let id = query.instanceID { filter.add("instance_id = ?", [id.sql]) }
            if let name = query.datastore {
                guard let store = try Datastore.named(name, in: rows) else { throw Fault.notFound("Datastore", name) }
                filter.add("version_id IN (SELECT id FROM datastore_version WHERE datastore_id = ?)", [store.id.sql])
            }
            return try page(paging, filter, call, rows)
        }
    }

    private func page(_ query: ListQuery, _ filter: Page.Filter, _ call: Call, _ rows: SQLConnection) throws
        -> PageView<DatabaseBackupView>
    {
        var versions: [DatastoreVersionID: DatastoreVersion] = [:]
        var filter = filter
        filter.add("user_id <> ?", [.text(Backup.baseUser)])
        return try call.page(query, where: filter, in: rows) { (backup: Backup) in
            let version = try versions[backup.versionID] ?? .require(backup.versionID, in: rows)
            versions[version.id] = version
            return backup.view(of: version)
        }
    }

    private func create(_ call: Call, _ request: CreateDatabaseBackupRequest) throws -> DatabaseBackupView {
        if let target = request.target,
            try !context.cloud(call).volumes.backupTargets().contains(where: { $0.name == target })
        {
            throw Fault.invalid("There is no backup target \(target.prefix(64)).")
        }
        var view = DatabaseBackupView()
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, request.instance, in: rows)
            let version = try instance.version(in: rows)
            try version.engine.require(.backup, for: "create_backup")
            try instance.requireIdle(healthy: true)
            let user = OperatorBackup.user(for: call, in: instance.projectID)
            if user != OperatorBackup.user { try Usage.require(["backups": 1], in: instance.projectID, rows) }
            let backup = Backup(
                id: DatabaseBackupID(context.world.newID()), projectID: instance.projectID, userID: user,
                name: request.name, description: request.description,
                instanceID: instance.id, versionID: version.id,
                parentID: try parent(request.parentID, isIncremental: request.incremental, of: instance, rows),
                volumeSize: instance.size, usedBytes: instance.health.usedBytes ?? 0, createdAt: context.now,
                updatedAt: context.now, access: instance.origin(context.world))
            let header = OperationHeader(for: instance, call.id, context.world)
            try backup.insert(in: rows)
            try instance.begin(header, as: .backup, at: context.now, in: rows)
            view = backup.view(of: version)
            return [CreateBackup(header: header, backupID: backup.id, target: request.target)]
        }
        return view
    }

    /// The backup that a request names, or else the newest one for an incremental backup.
    private func parent(_ named: DatabaseBackupID?, isIncremental: Bool, of instance: Instance, _ rows: SQLConnection)
        throws
        -> DatabaseBackupID?
    {
        if let named {
            guard let parent = try Backup.find(named, in: rows), parent.instanceID == instance.id,
                parent.status == .completed
            else { throw Fault.invalid("The parent must be a completed backup of the same instance.") }
            return parent.id
        }
        guard isIncremental else { return nil }
        return try Backup.all(
            where: """
                project_id = ? AND instance_id = ? AND status = 'completed' AND user_id <> ?
                ORDER BY created_at DESC LIMIT 1
                """, [.text(instance.projectID), instance.id.sql, .text(Backup.baseUser)], in: rows
        ).first?.id
    }

    /// A deletion that fails would leave the backup in a status in which it cannot be restored.
    private func requireDeletableCopies(_ call: Call) throws {
        let backup = try context.read { try call.find(Backup.self, in: $0) }
        try OperatorBackup.requireAccess(call, toBackupOf: backup.userID)
        guard try context.isDeletable(backup) else {
            throw Fault(422, "Backup \(backup.id) cannot be deleted because it is locked, protected or read-only.")
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try requireDeletableCopies(call)
        try context.start(in: call.scope) { rows in
            let backup = try call.find(Backup.self, in: rows)
            guard backup.status != .deleting else { return [] }
            guard backup.status != .new, backup.status != .saving else {
                throw Fault(422, "Backup \(backup.id) cannot be deleted because it is running.")
            }
            guard try Instance.count(where: "backup_id = ?", [backup.id.sql], in: rows) == 0 else {
                throw Fault(422, "Backup \(backup.id) cannot be deleted because it is being restored.")
            }
            return [try DeleteBackup(beginning: backup, call.id, context, in: rows)]
        }
        return .done
    }
}
