import PlatformKit
import SQL

/// The database, and what the routes of secrets and containers share.
struct Context: Sendable {
    let database: Database
    let root: RootKey
    let copies: KeyCopies
    let world: World
    /// Tells the store that there are keys for objects.
    let announceKeys: @Sendable () throws -> Void

    /// Changes a secret's encrypted values. If it is a key, its copy in the store changes first.
    func changeMaterial(of secret: inout Secret, in rows: SQLConnection, _ body: (inout Secret) throws -> Void) throws {
        if secret.keyUsage != nil { try copies.catchUp(&secret, root, in: rows) }
        try body(&secret)
        if secret.keyUsage != nil { try copies.save(secret) }
    }

    /// An item that the caller may read.
    func readable<Value: Item>(_ type: Value.Type, _ id: Value.ID, _ call: Call, in rows: SQLConnection) throws -> Value
    {
        guard let item = try Value.find(id, in: rows), item.isVisible(at: world.now) else {
            throw Fault(404, "The \(Value.table) was not found.")
        }
        let state = try state(ofOwnerOf: item, call)
        guard state != .deleted else { throw Fault(404, "The \(Value.table) was not found.") }
        guard state == .enabled, call.caller.map(item.mayBeRead) == true else {
            throw Fault.forbidden("\(Value.table):get")
        }
        return item
    }

    /// An access list counts only while its project is enabled. The caller's own project is, or it had no token.
    private func state(ofOwnerOf item: some Item, _ call: Call) throws -> ProjectState {
        try call.caller?.project?.id == item.projectID ? .enabled : world.projectState(item.projectID)
    }

    /// The item in the path.
    func read<Value: Item>(_ type: Value.Type, _ call: Call) throws -> Value {
        try database.read { try readable(type, Value.id(in: call), call, in: $0) }
    }

    /// The same for the members of its project alone.
    func owned<Value: Item>(_ type: Value.Type, _ call: Call, in rows: SQLConnection) throws -> Value {
        let item = try readable(type, Value.id(in: call), call, in: rows)
        guard call.caller.map(item.mayBeChanged) == true else { throw Fault.forbidden("\(Value.table):put") }
        return item
    }

    /// A write to the item in the path, under the lock of its project.
    func write<Value: Item, Result: Sendable>(
        _ type: Value.Type, _ call: Call, _ body: (SQLConnection) throws -> Result
    ) throws -> Result {
        try database.write(locking: ["project \(read(type, call).projectID)"], body)
    }

    /// Changes the item in the path, and returns it.
    @discardableResult
    func change<Value: Item>(
        _ type: Value.Type, _ call: Call, isOpenToReaders: Bool = false,
        _ body: (inout Value, SQLConnection) throws -> Void
    ) throws -> Value {
        try write(type, call) { rows in
            let id = Value.id(in: call)
            var item = try isOpenToReaders ? readable(type, id, call, in: rows) : owned(type, call, in: rows)
            try body(&item, rows)
            item.updatedAt = world.now
            try item.update(in: rows)
            return item
        }
    }

    /// The caller's project and user.
    func owner(_ call: Call) throws -> (project: String, user: String) {
        guard let caller = call.caller, let project = caller.project else {
            throw Fault(403, "The key manager needs a token for a project.")
        }
        return (project.id, caller.user.id)
    }

    /// Stores a new item within its project's quota.
    @discardableResult
    func create<Value: Item>(_ item: Value, preparing: (inout Value, SQLConnection) throws -> Void) throws -> Value {
        try database.write(locking: ["project \(item.projectID)"]) { rows in
            var item = item
            try preparing(&item, rows)
            try item.requireRoom(in: rows)
            try item.insert(in: rows)
            if let key = item as? Secret, key.keyUsage != nil { try copies.save(key) }
            return item
        }
    }

    /// Deletes the item in the path. An administrator can also delete one of a deleted project.
    func delete<Value: Item>(_ type: Value.Type, _ call: Call) throws -> NoContent {
        if call.caller?.isAdmin == true, let item = try database.read({ try Value.find(Value.id(in: call), in: $0) }),
            try state(ofOwnerOf: item, call) == .deleted
        {
            try database.write(locking: ["project \(item.projectID)"]) { try item.remove(world, in: $0) }
            return .done
        }
        try write(type, call) { try owned(type, call, in: $0).remove(world, in: $0) }
        return .done
    }

    /// One page of the items that match both `query` and `filter`.
    func list<Value: Item>(
        _ type: Value.Type, _ call: Call, _ query: ItemQuery, where filter: Page.Filter, order: [String] = []
    ) throws -> WindowView<Value.View> {
        let owner = try owner(call)
        var filter = filter
        filter.require("name", toEqual: query.name)
        if query.aclOnly {
            filter.add("json_contains(acl, ?)", [SQLValue(json: ["users": [owner.user]].stored)])
        } else {
            filter.add("project_id = ?", [.text(owner.project)])
            if call.caller?.isAdmin != true { filter.add("is_private = 0 OR creator_id = ?", [.text(owner.user)]) }
        }
        let sorting = (order + ["created_at", "id"]).joined(separator: ", ")
        let range = " ORDER BY \(sorting) LIMIT \(query.window.limit) OFFSET \(query.window.offset)"
        return try database.read { rows in
            let items = try Value.all(where: filter.sql + range, filter.values, in: rows).filter {
                try call.caller.map($0.mayBeRead) == true && state(ofOwnerOf: $0, call) == .enabled
            }
            let total = try Value.count(where: filter.sql, filter.values, in: rows)
            return query.window.page(items.map { $0.view(for: call) }, total: total, call)
        }
    }
}
