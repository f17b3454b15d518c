import PlatformKit
import SQL
import ServiceAPI

/// Which instances of all projects to list.
struct AllInstancesQuery: Query {
    var projectID: String?
    @Field(.trueUnlessNo) var deleted = false
    @Field(.inline) var list: ListQuery
}

/// A new name for an instance, one other change, or both.
struct InstanceChanges: Document {
    @Field(.troveName) var name: String?
    @Field(.emptyIsNil) var configuration: DatabaseConfigurationID?
    @Field(.alias("slave_of")) var replicaOf: DatabaseInstanceID?
    @Field var datastoreVersion: String?
    @Field var access: DatabaseAccess?

    mutating func validate(_ coding: Coding) throws {
        // As in Trove, an empty object detaches the configuration group.
        if !fieldValues.contains(where: { $0.isGiven }) { configuration = nil }
        let changes = [$replicaOf.isGiven, $configuration.isGiven, access != nil, datastoreVersion != nil]
        guard changes.count(where: { $0 }) == 1 || name != nil && !changes.contains(true) else {
            throw Fault.invalid(
                "Change the name, one of configuration, access, replica_of and datastore_version, or both.")
        }
    }
}

/// The body of an update. An `Envelope` would read null as an empty object, which is a change here.
struct UpdateInstanceRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field var instance: InstanceChanges
}

/// The settings that an instance should have, with its port.
struct InstanceSettingsView: Document {
    static let envelope: Envelope = "instance"

    var configuration = EngineSettings()
}

/// Lists, shows, changes and deletes instances.
struct InstanceHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/instances", .reader("instance:index"), run: listOwn),
            Route(.get, "/instances/detail", .reader("instance:index"), run: listOwn),
            Route(.get, "/mgmt/instances", .admin("instance:index:all_projects"), run: listAll),
            Route(.post, "/instances", .member("instance:create"), run: create),
            Route(.get, "/instances/{id}", .reader("instance:show"), run: show),
            Route(.get, "/mgmt/instances/{id}", .admin("instance:show:all_projects"), run: show),
            Route(.put, "/instances/{id}", .member("instance:update"), 202, run: update),
            Route(.patch, "/instances/{id}", .member("instance:edit"), 202, run: update),
            Route(.delete, "/instances/{id}", .member("instance:delete"), 202, run: delete),
            Route(.get, "/instances/{id}/configuration", .reader("instance:show"), run: showSettings),
        ]
    }

    private func create(_ call: Call, _ request: CreateDatabaseInstanceRequest) throws -> DatabaseInstanceView {
        // A restored instance belongs to the project that owns the backup.
        let owner = try request.restorePoint.map { point in
            try context.read { rows in
                try point.backupRef.map {
                    try call.find(Backup.self, DatabaseBackupID(idOrURL: $0), in: rows).projectID
                }
                    ?? call.find(Instance.self, point.instance, in: rows).projectID
            }
        }
        let acting = try owner.flatMap { try call.acting(in: $0, context.world) } ?? call
        return try InstanceCreation(context: context, call: acting, cloud: context.cloud(call), request: request).run()
    }

    private func listOwn(_ call: Call, _ query: ListQuery) throws -> PageView<DatabaseInstanceView> {
        try list(call, query, of: call.projectID)
    }

    private func listAll(_ call: Call, _ query: AllInstancesQuery) throws -> PageView<DatabaseInstanceView> {
        guard !query.deleted else { throw Fault.invalid("Deleted instances are not kept.") }
        return try list(call, query.list, of: query.projectID)
    }

    private func list(_ call: Call, _ query: ListQuery, of project: String?) throws -> PageView<DatabaseInstanceView> {
        try context.read { rows in
            var versions: [DatastoreVersionID: DatastoreVersion] = [:]
            return try call.page(query, where: Page.Filter("project_id", is: project), in: rows) {
                (instance: Instance) in
                let version = try versions[instance.versionID] ?? instance.version(in: rows)
                versions[version.id] = version
                return try instance.view(of: version, call, rows)
            }
        }
    }

    private func show(_ call: Call) throws -> DatabaseInstanceView {
        let (instance, view) = try context.read { rows in
            let instance = try call.find(Instance.self, in: rows)
            return (instance, try instance.view(of: instance.version(in: rows), call, rows))
        }
        Monitor(context: context).refresh(instance)
        return view
    }

    private func showSettings(_ call: Call) throws -> InstanceSettingsView {
        try context.read { rows in
            let instance = try call.find(Instance.self, in: rows)
            let fixed = EngineSettings([("port", try instance.version(in: rows).engine.port.stored)])
            return InstanceSettingsView(configuration: fixed.merging(try instance.settings(in: rows)))
        }
    }

    private func update(_ call: Call, _ body: UpdateInstanceRequest) throws -> NoContent {
        let request = body.instance
        let instance = try context.read { try call.find(Instance.self, in: $0) }
        if request.$replicaOf.isGiven {
            guard request.replicaOf?.text.isEmpty ?? true else {
                throw Fault.invalid("replica_of", "An existing instance cannot become a replica.")
            }
            try InstanceActions(context: context).detach(call)
        } else if let access = request.access {
            try context.waitingForGuest(call) { try change(access, of: instance, call) }
        } else if let version = request.datastoreVersion {
            try InstanceActions(context: context).upgrade(instance, to: version, call)
        } else if request.$configuration.isGiven {
            try ConfigurationHandlers(context: context).attach(request.configuration, call)
        }
        if let name = request.name { try Fence(context).update(instance.id) { $0.name = name } }
        return .done
    }

    private func change(_ request: DatabaseAccess, of known: Instance, _ call: Call) throws {
        if request.isPublic {
            _ = try context.cloud(for: known.projectID, call.id).externalNetwork(behind: known.nic.networkID)
        }
        let header = OperationHeader(for: known, call.id, context.world)
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            try instance.requireIdle()
            let operation = ChangeAccess(header: header, previousAccess: instance.access)
            try instance.access.apply(request)
            try instance.begin(header, as: .update, at: context.now, in: rows)
            return [operation]
        }
        // No status shows this operation, so clients expect it to be done. A slow one goes on in the background.
        var instance: Instance?
        _ = try context.world.block(on: .operation, upTo: .seconds(20)) {
            instance = try context.read { try Instance.find(known.id, in: $0) }
            return instance?.jobID != header.id
        }
        if let problem = instance?.fault { throw Fault.conflict(problem) }
    }

    private func delete(_ call: Call) throws -> NoContent {
        var cancelled: String?
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            guard instance.task != .delete else { return [] }
            guard ![.promote, .eject, .restore].contains(instance.task) else { throw instance.notReady }
            guard try instance.replicas(in: rows).isEmpty else {
                throw Fault(403, "Instance \(instance.id) has replicas. Detach or delete them first.")
            }
            let header = OperationHeader(for: instance, call.id, context.world)
            let operation = DeleteInstance(
                header: header, predecessor: instance.jobID, userID: call.caller?.user.id, addresses: instance.addresses
            )
            cancelled = instance.jobID
            try instance.begin(header, as: .delete, at: context.now, in: rows)
            return [operation]
        }
        if let cancelled { context.operations.wake(cancelled) }
        return .done
    }
}
