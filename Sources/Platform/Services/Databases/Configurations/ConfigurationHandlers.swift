import JSON
import PlatformKit
import SQL

struct ConfigurationHandlers: Sendable {
    private struct Fields: Decodable {
        let name, description: String?
        let values: JSONValue
        let datastore: DatastoreVersion.Choice?
    }

    let context: Context

    var routes: [Route] {
        let (path, read, edit) = ("/configurations/{id}", Rule.reader("configuration:show"), "configuration:update")
        return [
            Route("GET", "/configurations", read) { call in
                try context.read { rows in
                    try call.page("configurations", where: Page.Filter("project_id", is: call.projectID), in: rows) {
                        try ($0 as ConfigurationGroup).view(in: rows)
                    }
                }
            },
            Route("POST", "/configurations", .member("configuration:create"), create),
            Route("GET", path, read) { call in
                try context.read { Reply(200, ["configuration": try group(call, $0).view(in: $0)]) }
            },
            Route("GET", path + "/instances", read) { call in
                try context.read { rows in
                    let group = try group(call, rows)
                    var filter = Page.Filter("project_id", is: group.projectID)
                    filter.add("configuration_id = ?", [.text(group.id)])
                    return try call.page("instances", where: filter, in: rows) { (instance: Instance) in
                        ["id": instance.id.stored, "name": instance.name.stored]
                    }
                }
            },
            Route("PUT", path, .member(edit)) { try update($0, merges: false) },
            Route("PATCH", path, .member(edit)) { try update($0, merges: true) },
            Route("DELETE", path, .member("configuration:delete"), delete),
        ]
    }

    private func group(_ call: Call, _ rows: SQLConnection) throws -> ConfigurationGroup {
        try call.find(ConfigurationGroup.self, in: rows)
    }

    private func create(_ call: Call) throws -> Reply {
        let fields: Fields = try call.decode("configuration")
        return try context.write(in: call.scope) { rows in
            let version = try DatastoreVersion.chosen(fields.datastore, in: rows)
            let count = try ConfigurationGroup.count(where: "project_id = ?", [.text(call.projectID)], in: rows)
            guard count < Limits.configurationGroups else {
                throw Fault(413, "A project has at most \(Limits.configurationGroups) configuration groups.")
            }
            let group = ConfigurationGroup(
                id: context.world.newID(), projectID: call.projectID, name: try Validation.name(fields.name ?? ""),
                description: try Validation.description(fields.description), versionID: version.id,
                settings: try version.engine.settings(fields.values), createdAt: context.now, updatedAt: context.now)
            try group.insert(in: rows)
            return Reply(200, ["configuration": try group.view(in: rows)])
        }
    }

    private func update(_ call: Call, merges: Bool) throws -> Reply {
        let fields: Fields = try call.decode("configuration")
        guard fields.datastore == nil else { throw Fault.invalid("datastore", "It cannot change.") }
        let instances = try context.write(in: call.scope) { rows in
            var group = try group(call, rows)
            let engine = try DatastoreVersion.require(group.versionID, in: rows).engine
            let given = try engine.settings(fields.values)
            group.settings = merges ? try engine.settings(group.settings.with(given.members ?? [])) : given
            group.name = try Validation.name(fields.name ?? group.name)
            (group.description, group.updatedAt) = (
                try Validation.description(fields.description ?? group.description), context.now
            )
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
        return Reply(merges ? 200 : 202)
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.write(in: call.scope) { rows in
            let group = try group(call, rows)
            guard try group.instances(in: rows).isEmpty else {
                throw Fault.invalid("A configuration group cannot be deleted while it is attached to instances.")
            }
            try group.delete(in: rows)
        }
        return .accepted
    }

    /// Attaches a group to the instance in the path, or detaches its group if `id` is empty.
    func attach(_ id: String, _ call: Call) throws {
        try context.write(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            guard instance.isServing else { throw instance.notReady }
            guard id.isEmpty || instance.configurationID ?? id == id else {
                throw Fault.invalid("Instance \(instance.id) already has a configuration group. Detach it first.")
            }
            instance.configurationID = id.isEmpty ? nil : try ConfigurationGroup.usable(id, by: instance, rows)
            try instance.save(at: context.now, in: rows)
        }
        guard let refusal = apply(to: call["id"], call), !id.isEmpty else { return }
        try Fence(context).update(call["id"]) {
            if $0.configurationID == id {
                ($0.configurationID, $0.appliedSettings, $0.settingsRefusal) = (nil, nil, nil)
            }
        }
        throw Fault.invalid(refusal)
    }

    /// Returns the engine's refusal. A guest that does not respond is left to the monitor.
    private func apply(to instance: String, _ call: Call) -> String? {
        try? context.waitingForGuest(call) { try Fence(context).applySettings(to: instance, call.id) }
    }
}
