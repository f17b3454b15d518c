import JSON
import PlatformKit
import SQL
import ServiceAPI

// Creating, updating and deleting with all rules: access, quotas, the resource's own, and events. The limits of the
// fields have been checked when the request was decoded.
extension Transaction {
    /// `preset` sets what the service chooses itself, whatever the caller may set. A restore gives a free `id`.
    @discardableResult
    func create<Rules: Resource>(
        _ type: Rules.Type, _ request: Rules.Item, id: Rules.ID? = nil, preset: ((inout Rules.Item) -> Void)? = nil
    ) throws -> Rules.Item {
        try authorize(type, request, over: nil)
        var item = request
        let owner = request.common.$projectID.isGiven ? request.projectID : project
        guard isAdmin || owner == project else { throw Fault.notAuthorized("create_\(type.table)") }
        item.projectID = owner
        preset?(&item)
        guard !item.projectID.isEmpty || allowsOwnResources else {
            throw Fault.malformed("project_id is required with a token that has no project.")
        }
        stamp(&item)
        if let id { item.id = id }
        try type.prepare(&item, self)
        if !item.projectID.isEmpty { try locks.require(Lock.project(item.projectID)) }
        if type.hasQuota { try NetworkQuotas.requireRoom(for: type.table, in: item.projectID, self) }
        try insert(type, item)
        if let shared = type.sharing, item[keyPath: shared] {
            try RBACPolicies.setWildcard(.shared, true, on: type, item, self)
        }
        try type.created(item, self)
        item = try get(type, item.id)
        try record("create", type, item)
        return item
    }

    /// Takes over the given fields of `request`. `old` must be as it was read.
    @discardableResult
    func update<Rules: Resource>(_ type: Rules.Type, _ old: Rules.Item, _ request: Rules.Item) throws -> Rules.Item {
        try authorize(type, request, over: old)
        var item = old
        item.merge(request)
        if let shared = type.sharing, item[keyPath: shared] != old[keyPath: shared] {
            try RBACPolicies.setWildcard(.shared, item[keyPath: shared], on: type, old, self)
        }
        try type.update(&item, from: old, self)
        item = try save(type, item, over: old)
        try record("update", type, item)
        return item
    }

    func delete<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item) throws {
        try record("delete", type, item)
        try type.delete(item, self)
        try remove(type, item)
        if type.sharing != nil { try rows.run("DELETE FROM rbac_policy WHERE object_id = ?", [item.id.sql]) }
    }

    /// Deletes all that meet a condition.
    func deleteAll(_ type: (some Resource).Type, _ condition: String, _ value: some RecordID) throws {
        for item in try all(type, condition, value) { try elevated.delete(type, item) }
    }

    /// Gives a new resource its id and its times.
    func stamp(_ item: inout some NetworkResource) {
        item.id = ResourceID(world.newID())
        item.common.createdAt = Moment.text(now)
        item.common.updatedAt = item.common.createdAt
    }

    /// Others than administrators may name an `.admin` field only with the value that it has.
    private func authorize<Rules: Resource>(_ type: Rules.Type, _ request: Rules.Item, over old: Rules.Item?) throws {
        guard !isAdmin else { return }
        for (index, (field, value, isGiven)) in request.fieldValues.enumerated()
        where isGiven && field.declaration.isAdminOnly {
            let isDefault = value == field.defaultValue
            let isCurrent = old.map { field.declaration.isStored && $0.fieldValues[index].value == value } ?? isDefault
            // To accept the current value of a field that they cannot see would confirm a guess, such as a host's name.
            guard isCurrent, isDefault || field.declaration.isVisible == nil else {
                throw Fault.notAuthorized("\(old == nil ? "create" : "update")_\(type.table):\(field.name)")
            }
        }
    }

    /// Adds an event such as `port.create.end` to the outbox.
    private func record<Rules: Resource>(_ verb: String, _ type: Rules.Type, _ item: Rules.Item) throws {
        var payload = ResourceEvent<Rules>()
        payload.view = try elevated.view(type, item)
        if verb == "delete" { payload.deletedID = item.id }
        workload.add(statements: 3)
        let event = Event("\(Rules.Item.name).\(verb).end", payload.json(Coding(.response, dialect: .neutron)))
        try Outbox.add(event, from: publisher, world, in: rows)
    }
}
