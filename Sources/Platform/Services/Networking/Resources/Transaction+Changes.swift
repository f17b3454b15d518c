import JSON
import PlatformKit
import SQL

// Creating, updating and deleting with all rules: validation, access, quotas, the resource's own, and events.
extension Transaction {
    /// `preset` holds attributes that the service chooses itself, also read-only ones.
    @discardableResult
    func create(_ type: any Resource.Type, _ body: JSONValue, preset: [String: JSONValue] = [:]) throws -> Entity {
        var entity = Entity(type.kind)
        entity["project_id"] = .string(project)
        try assign(body, to: &entity, isNew: true)
        guard isAdmin || entity.project == project else { throw Fault.notAuthorized("create_\(type.kind.table)") }
        guard !entity.project.isEmpty || preset["project_id"] != nil else {
            throw Fault.named(400, "HTTPBadRequest", "project_id is required with a token that has no project.")
        }
        entity.values.merge(preset) { $1 }
        entity.given.formUnion(preset.keys)
        for attribute in type.kind.attributes where attribute.options.contains(.required) {
            guard entity.given.contains(attribute.name) else {
                throw Fault.named(
                    400, "HTTPBadRequest",
                    "Failed to parse request. Required attribute '\(attribute.name)' not specified")
            }
        }
        if entity["id"] == .null { entity["id"] = .string(world.newID()) }
        (entity["created_at"], entity["updated_at"]) = (.string(Moment.text(now)), .string(Moment.text(now)))
        try type.prepare(&entity, self)
        if !entity.project.isEmpty { try locks.require(Lock.project(entity.project)) }
        try NetworkQuotas.requireRoom(for: type, in: entity.project, self)
        try insert(type, entity)
        if type.isShareable, entity.flag("shared") { try RBACPolicies.setWildcard(.shared, true, on: entity, self) }
        try type.created(entity, self)
        entity = try get(type, entity.id)
        try record("create", type, entity)
        return entity
    }

    @discardableResult
    func update(_ type: any Resource.Type, _ old: Entity, _ body: JSONValue) throws -> Entity {
        var entity = old
        try assign(body, to: &entity, isNew: false)
        if type.isShareable, entity.changes("shared", from: old) {
            try RBACPolicies.setWildcard(.shared, entity.flag("shared"), on: old, self)
        }
        try type.update(&entity, from: old, self)
        entity = try save(type, entity, over: old)
        try record("update", type, entity)
        return entity
    }

    func delete(_ type: any Resource.Type, _ entity: Entity) throws {
        try record("delete", type, entity)
        try type.delete(entity, self)
        try remove(type, entity)
        if type.isShareable { try rows.run("DELETE FROM rbac_policy WHERE object_id = ?", [.text(entity.id)]) }
    }

    /// Deletes all that meet a condition.
    func deleteAll(_ type: any Resource.Type, _ condition: String, _ value: String) throws {
        for entity in try all(type, condition, value) { try elevated.delete(type, entity) }
    }

    private func assign(_ body: JSONValue, to entity: inout Entity, isNew: Bool) throws {
        let kind = entity.kind
        guard let members = body.members else {
            throw Fault.named(400, "HTTPBadRequest", "Unable to find '\(kind.member)' in request body")
        }
        let unknown = members.map(\.name).filter { kind[$0] == nil }
        guard unknown.isEmpty else {
            throw Fault.named(
                400, "HTTPBadRequest", "Unrecognized attribute(s) '\(unknown.joined(separator: ", ").prefix(255))'")
        }
        if let tenant = body["tenant_id"], let project = body["project_id"], tenant != project {
            throw Fault.named(400, "HTTPBadRequest", "'project_id' and 'tenant_id' do not match")
        }
        for member in members {
            guard let attribute = kind[member.name] else { continue }
            guard !attribute.options.contains(.readOnly), isNew || !attribute.options.contains(.fixed) else {
                throw Fault.named(
                    400, "HTTPBadRequest",
                    isNew
                        ? "Attribute '\(member.name)' not allowed in POST"
                        : "Cannot update read-only attribute \(member.name)")
            }
            if member.value == .null, attribute.options.contains(.ignoresNull) { continue }
            let value = try attribute.type.convert(member.value, of: member.name)
            // To accept the current value of a hidden attribute would confirm a guess, such as a hypervisor's name.
            let isKnown = !attribute.options.contains(.adminView) || value == attribute.initial
            guard isAdmin || !attribute.options.contains(.admin) || isKnown && value == entity[attribute.name] else {
                throw Fault.notAuthorized("\(isNew ? "create" : "update")_\(kind.table):\(member.name)")
            }
            entity[attribute.name] = value
            entity.given.insert(attribute.name)
        }
    }

    /// Adds an event such as `port.create.end` to the outbox.
    private func record(_ verb: String, _ type: any Resource.Type, _ entity: Entity) throws {
        let name = type.kind.member
        var payload = [JSONMember(name, try elevated.view(type, entity))]
        if verb == "delete" { payload.append(JSONMember("\(name)_id", entity["id"])) }
        workload.add(statements: 3)
        try Outbox.add(Event("\(name).\(verb).end", .object(payload)), from: publisher, world, in: rows)
    }
}
