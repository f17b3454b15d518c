import PlatformKit
import SQL
import ServiceAPI

/// The life of encryption keys, for which Barbican has no API.
struct KeyRoutes: Sendable {
    /// A part of the project's keys.
    struct KeyListQuery: Query {
        var name: [String] = []
        @Field(.inline) var window: Window
    }

    let context: Context
    let reconciler: KeyReconciler

    var all: [Route] {
        [
            Route(.get, "/keys", .member("keys:get"), run: list),
            Route(.post, "/keys", .member("keys:post"), 201, run: create),
            Route(.get, "/keys/{id}", .member("key:get"), run: show),
            Route(.post, "/keys/{id}/enable", .member("key:enable"), run: enable),
            Route(.post, "/keys/{id}/disable", .member("key:disable"), run: disable),
            Route(.post, "/keys/{id}/rotate", .member("key:rotate"), run: rotate),
            Route(.post, "/keys/{id}/schedule-deletion", .member("key:delete"), run: delete),
        ]
    }

    private func list(_ call: Call, _ query: KeyListQuery) throws -> WindowView<KeyView> {
        let owner = try context.owner(call)
        var filter = Page.Filter()
        filter.add("project_id = ? AND key_usage IS NOT NULL AND is_released = 0", [.text(owner.project)])
        filter.require("name", toEqual: query.name)
        let range = " ORDER BY key_usage, created_at, id LIMIT \(query.window.limit) OFFSET \(query.window.offset)"
        return try context.database.read { rows in
            try query.window.page(
                Secret.all(where: filter.sql + range, filter.values, in: rows).map(\.keyView),
                total: Secret.count(where: filter.sql, filter.values, in: rows), call)
        }
    }

    private func create(_ call: Call, _ request: CreateKeyRequest) throws -> KeyView {
        guard KeyReference(request.name) == .name(request.name), !request.name.hasPrefix("aws/") else {
            throw Fault.invalid("A key's name cannot look like an id, or begin with alias/ or aws/.")
        }
        let owner = try context.owner(call)
        try context.requireUpgrade()
        try context.announceKeys()
        let id = Secret.ID(context.world.newID())
        let key = Secret.key(id, name: request.name, usage: .objects, owner: owner, now: context.world.now)
        return try context.create(key) { key, rows in
            guard try KeyStore.keys(named: request.name, of: owner.project, in: rows).isEmpty else {
                throw Fault.conflict("The project already has a key named \(request.name).")
            }
            try key.addKeyVersion(nil, context.root, in: rows)
        }.keyView
    }

    private func show(_ call: Call) throws -> KeyView { try context.database.read { try find(call, in: $0).keyView } }

    /// Also cancels a deletion.
    private func enable(_ call: Call) throws -> KeyView {
        try change(call) { key, _ in
            key.isDisabled = false
            key.isReleased = false
            key.deleteAt = nil
        }
    }

    private func disable(_ call: Call) throws -> KeyView { try change(call) { key, _ in key.isDisabled = true } }

    private func rotate(_ call: Call) throws -> KeyView {
        try change(call) { key, rows in
            guard key.deleteAt == nil else { throw Fault.conflict("The key is pending deletion.") }
            key.rotatedAt = context.world.now
            try context.changeMaterial(of: &key, in: rows) { try $0.addKeyVersion(nil, context.root, in: rows) }
        }
    }

    private func delete(_ call: Call, _ request: DeleteKeyRequest) throws -> KeyView {
        try change(call) { key, _ in
            guard key.deleteAt == nil else { throw Fault.conflict("The key is already pending deletion.") }
            key.scheduleDeletion(inDays: request.days, context.world)
        }
    }

    private func find(_ call: Call, in rows: SQLConnection) throws -> Secret {
        guard let key = try Secret.find(Secret.id(in: call), in: rows), key.keyUsage != nil,
            call.caller?.project?.id == key.projectID
        else { throw Fault(404, "The project that you are signed in to has no such key.") }
        return key
    }

    private func change(_ call: Call, _ body: (inout Secret, SQLConnection) throws -> Void) throws -> KeyView {
        let view = try context.database.write(locking: ["project \(context.owner(call).project)"]) { rows in
            var key = try find(call, in: rows)
            try body(&key, rows)
            key.updatedAt = context.world.now
            try key.update(in: rows)
            return key.keyView
        }
        // A key must be revocable while the store is down.
        try? reconciler.saveCopy(of: ResourceID(view.id))
        return view
    }
}
