import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A new configuration group.
struct CreateConfigurationRequest: Document {
    static let envelope: Envelope = "configuration"

    @Field(.troveName) var name: String
    @Field(.troveDescription) var description: String?
    /// An object, which the engine's parameters give a meaning.
    @Field var values: JSONValue
    var datastore: DatastoreChoice?
}

/// New values for a configuration group, whose datastore cannot change.
struct UpdateConfigurationRequest: Document {
    static let envelope: Envelope = "configuration"

    @Field(.troveName) var name: String?
    @Field(.troveDescription) var description: String?
    @Field var values: JSONValue
    @Field(.only(.null, "It cannot change.")) var datastore: Null
}

/// An instance that uses a configuration group.
struct ConfiguredInstanceView: Document {
    static let envelope: Envelope = "instance"

    var id = DatabaseInstanceID.blank
    var name = ""
}

/// Manages configuration groups, and gives their settings to instances.
struct ConfigurationHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/configurations", .reader("configuration:show"), run: list),
            Route(.post, "/configurations", .member("configuration:create"), run: create),
            Route(.get, "/configurations/{id}", .reader("configuration:show"), run: show),
            Route(.get, "/configurations/{id}/instances", .reader("configuration:show"), run: listInstances),
            Route(.put, "/configurations/{id}", .member("configuration:update"), 202) {
                try update($0, $1, merges: false)
            },
            Route(.patch, "/configurations/{id}", .member("configuration:update"), 200) {
                try update($0, $1, merges: true)
            },
            Route(.delete, "/configurations/{id}", .member("configuration:delete"), 202, run: delete),
        ]
    }

    private func list(_ call: Call, _ query: ListQuery) throws -> PageView<ConfigurationView> {
        let filter = Page.Filter("project_id", is: call.projectID)
        return try context.read { rows in
            try call.page(query, where: filter, in: rows) { (group: ConfigurationGroup) in try group.view(in: rows) }
        }
    }

    private func show(_ call: Call) throws -> ConfigurationView {
        try context.read { try group(call, $0).view(in: $0) }
    }

    private func listInstances(_ call: Call, _ query: ListQuery) throws -> PageView<ConfiguredInstanceView> {
        try context.read { rows in
            let group = try group(call, rows)
            var filter = Page.Filter("project_id", is: group.projectID)
            filter.add("configuration_id = ?", [group.id.sql])
            return try call.page(query, where: filter, in: rows) { (instance: Instance) in
                ConfiguredInstanceView(id: instance.id, name: instance.name)
            }
        }
    }

    private func group(_ call: Call, _ rows: SQLConnection) throws -> ConfigurationGroup {
        try call.find(ConfigurationGroup.self, in: rows)
    }

    private func create(_ call: Call, _ request: CreateConfigurationRequest) throws -> ConfigurationView {
        try context.write(in: call.scope) { rows in
            let version = try DatastoreVersion.chosen(request.datastore, in: rows)
            let count = try ConfigurationGroup.count(where: "project_id = ?", [.text(call.projectID)], in: rows)
            guard count < DatabaseLimits.configurationGroups else {
                throw Fault(413, "A project has at most \(DatabaseLimits.configurationGroups) configuration groups.")
            }
            let group = ConfigurationGroup(
                id: DatabaseConfigurationID(context.world.newID()), projectID: call.projectID, name: request.name,
                description: request.description, versionID: version.id,
                settings: try version.engine.settings(request.values), createdAt: context.now, updatedAt: context.now)
            try group.insert(in: rows)
            return try group.view(in: rows)
        }
    }

    private func update(_ call: Call, _ request: UpdateConfigurationRequest, merges: Bool) throws -> NoContent {
        let instances = try context.write(in: call.scope) { rows in
            var group = try group(call, rows)
            let engine = try DatastoreVersion.require(group.versionID, in: rows).engine
            let given = try engine.settings(request.values)
            group.settings = merges ? try engine.settings(group.settings.merging(given).stored) : given
            group.name = request.name ?? group.name
            group.description = request.description ?? group.description
            group.updatedAt = context.now
            try group.update(in: rows)
            return try group.instances(in: rows)
        }
        // Clients expect the change at once. The monitor sees to the instances that are left out here.
        let deadline = context.monotonic + 20_000
        var refusal: String?
        for instance in instances where instance.isServing && context.monotonic < deadline {
            refusal = apply(to: instance.id, call) ?? refusal
        }
        if let refusal { throw Fault.invalid("The group has been saved. \(refusal)") }
        return .done
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write(in: call.scope) { rows in
            let group = try group(call, rows)
            guard try group.instances(in: rows).isEmpty else {
                throw Fault.invalid("A configuration group cannot be deleted while it is attached to instances.")
            }
            try group.delete(in: rows)
        }
        return .done
    }

    /// Attaches a group to the instance in the path, or detaches its group if `id` is `nil`.
    func attach(_ id: DatabaseConfigurationID?, _ call: Call) throws {
        try context.write(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            guard instance.isServing else { throw instance.notReady }
            guard id == nil || instance.configurationID ?? id == id else {
                throw Fault.invalid("Instance \(instance.id) already has a configuration group. Detach it first.")
            }
            instance.configurationID = try id.map { try ConfigurationGroup.usable($0, by: instance, rows) }
            try instance.save(at: context.now, in: rows)
        }
        guard let refusal = apply(to: try call.pathID(), call), let id else { return }
        try Fence(context).update(call.pathID()) {
            if $0.configurationID == id {
                $0.configurationID = nil
                $0.appliedSettings = nil
                $0.settingsRefusal = nil
            }
        }
        throw Fault.invalid(refusal)
    }

    /// Returns the engine's refusal. A guest that does not respond is left to the monitor.
    private func apply(to instance: DatabaseInstanceID, _ call: Call) -> String? {
        try? context.waitingForGuest(call) { try Fence(context).applySettings(to: instance, call.id) }
    }
}
