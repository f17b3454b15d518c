import Access
import PlatformKit
import SQL
import ServiceAPI

/// The life of encryption keys, for which Barbican has no API.
struct KeyRoutes: Sendable {
    /// A part of the project's keys.
    struct KeyListQuery: Query {
        var name: [String] = []
        /// For administrators.
        var allProjects = false
        @Field(.inline) var window: Window
    }

    let context: Context
    let reconciler: KeyReconciler
    let guardian: KeyGuardian

    private static let missing = Fault(404, "The project that you are signed in to has no such key.")

    var all: [Route] {
        [
            Route(.get, "/keys", .member("keys:get"), run: list),
            Route(.post, "/keys", .member("keys:post"), 201, run: create),
            Route(.get, "/keys/{id}", .member("key:get"), run: show),
            Route(.post, "/keys/{id}/enable", .member("key:enable"), run: enable),
            Route(.post, "/keys/{id}/disable", .member("key:disable"), run: disable),
            Route(.post, "/keys/{id}/rotate", .member("key:rotate"), run: rotate),
            Route(.post, "/keys/{id}/schedule-deletion", .member("key:delete"), run: delete),
            Route(.post, "/keys/{id}/destroy", Rule("key:destroy"), run: destroy),
        ]
    }

    private func list(_ call: Call, _ query: KeyListQuery) throws -> WindowView<KeyView> {
        let isAdmin = call.caller?.isAdmin == true
        var filter = Page.Filter()
        filter.add("key_usage IS NOT NULL AND is_released = 0", [])
        if query.allProjects {
            guard isAdmin else { throw Fault.forbidden("keys:get_all_projects") }
        } else {
            let owner = try context.owner(call)
            filter.add("project_id = ?", [.text(owner.project)])
            if !isAdmin { filter.add("is_private = 0 OR creator_id = ?", [.text(owner.user)]) }
        }
        filter.require("name", toEqual: query.name)
        let range = " ORDER BY key_usage, created_at, id LIMIT \(query.window.limit) OFFSET \(query.window.offset)"
        return try context.database.read { rows in
            try query.window.page(
                Secret.all(where: filter.sql + range, filter.values, in: rows).map(\.keyView),
                total: Secret.count(where: filter.sql, filter.values, in: rows), call)
        }
    }

    private func create(_ call: Call, _ request: CreateKeyRequest) throws -> KeyView {
        let isID = request.name.split(separator: "/").last.map { UUIDText.isOne(String($0)) } == true
        guard !isID, !["alias/", "aws/"].contains(where: request.name.hasPrefix) else {
            throw Fault.invalid("A key's name cannot look like an id, or begin with alias/ or aws/.")
        }
        let owner = try context.owner(call)
        try context.announceKeys()
        if let claimed = try claimImplicitKey(named: request.name, for: owner) { return claimed }
        let id = Secret.ID(context.world.newID())
        let key = Secret.key(id, name: request.name, usage: .objects, owner: owner, now: context.world.now)
        return try context.create(key) { key, rows in
            guard try KeyStore.keys(named: request.name, of: owner.project, in: rows).isEmpty else {
                throw Fault.conflict("The project already has a key named \(request.name).")
            }
            try key.addKeyVersion(nil, context.root, in: rows)
        }.keyView
    }

    /// Clients may have named a key before it is created. Their objects then belong under it. It keeps its state,
    /// because creating a key must not undo a revocation.
    private func claimImplicitKey(named name: String, for owner: (project: String, user: String)) throws -> KeyView? {
        try context.database.write(locking: ["project \(owner.project)"]) { rows -> KeyView? in
            let keys = try Secret.all(named: name, of: owner.project, where: "key_usage = 'objects'", in: rows)
            guard keys.count == 1, var key = keys.first, key.isImplicitKey, !key.isPrivate else { return nil }
            try key.requireRoom(in: rows)
            key.creatorID = owner.user
            key.name = name
            key.updatedAt = context.world.now
            try context.changeMaterial(of: &key, in: rows) { _ in }
            try key.update(in: rows)
            return key.keyView
        }
    }

    private func show(_ call: Call) throws -> KeyView {
        try context.database.read { try find(call, for: .reading, in: $0).keyView }
    }

    /// Also cancels a deletion.
    private func enable(_ call: Call) throws -> KeyView {
        try change(call, for: .switching) { key, rows in
            if key.isReleased, !key.isKeptKey {
                // From now on it counts against the quota of secrets.
                if call.caller?.isAdmin != true { try key.requireRoom(in: rows) }
                key.name = Secret.keptKeyPrefix + (key.name ?? "")
            }
            key.isDisabled = false
            key.isReleased = false
            key.deleteAt = nil
        }
    }

    private func disable(_ call: Call) throws -> KeyView {
        try change(call, for: .switching) { key, _ in key.isDisabled = true }
    }

    private func rotate(_ call: Call) throws -> KeyView {
        try change(call, for: .managing) { key, rows in
            guard key.deleteAt == nil else { throw Fault.conflict("The key is pending deletion.") }
            key.rotatedAt = context.world.now
            try context.changeMaterial(of: &key, in: rows) { try $0.addKeyVersion(nil, context.root, in: rows) }
        }
    }

    private func delete(_ call: Call, _ request: DeleteKeyRequest) throws -> KeyView {
        try change(call, for: .managing) { key, _ in
            guard key.deleteAt == nil else { throw Fault.conflict("The key is already pending deletion.") }
            key.scheduleDeletion(inDays: request.days, context.world)
        }
    }

    /// Confirms the end of a key that is still needed.
    private func destroy(_ call: Call) throws -> NoContent {
        let key = try context.database.read { try find(call, for: .switching, in: $0) }
        guard let due = key.deleteAt else { throw Fault.conflict("The key is not pending deletion.") }
        guard due <= context.world.trusted else {
            throw Fault.conflict("The key's waiting period lasts until \(Moment.text(due / Moment.second)).")
        }
        guard try guardian.destroy(key) else { throw Fault.conflict("The key has changed meanwhile.") }
        return .done
    }

    /// What a request does with a key. Only `managing` is closed to administrators of other projects.
    private enum Purpose { case reading, switching, managing }

    /// The key in the path. Every route passes this check.
    private func find(_ call: Call, for purpose: Purpose, in rows: SQLConnection) throws -> Secret {
        guard let caller = call.caller, let key = try resolve(call, in: rows), key.keyUsage != nil else {
            throw Self.missing
        }
        if caller.isAdmin, purpose != .managing { return key }
        guard caller.project?.id == key.projectID else { throw Self.missing }
        guard purpose == .reading ? key.mayBeRead(by: caller) : key.mayBeChanged(by: caller) else {
            throw Fault(403, "The key is private. Only its creator and administrators can use this route.")
        }
        return key
    }

    /// The path can have any spelling that S3 takes. Names are those of the caller's project.
    private func resolve(_ call: Call, in rows: SQLConnection) throws -> Secret? {
        let reference = KeyReference(call["id"])
        if let id = reference.id, let key = try Secret.find(ResourceID(id), in: rows) { return key }
        guard let project = call.caller?.project?.id else { return nil }
        do {
            for name in reference.names {
                if let key = try Secret.key(named: name, of: project, in: rows) { return key }
            }
        } catch KeyRefusal.unsuitable { throw Fault.conflict("Several keys have that name. Use the id.") }
        return nil
    }

    private func change(
        _ call: Call, for purpose: Purpose, _ body: (inout Secret, SQLConnection) throws -> Void
    ) throws -> KeyView {
        let project = try context.database.read { try find(call, for: purpose, in: $0).projectID }
        let view = try context.database.write(locking: ["project \(project)"]) { rows in
            var key = try find(call, for: purpose, in: rows)
            guard key.projectID == project else { throw Fault.conflict("The key has moved to another project.") }
            try body(&key, rows)
            key.updatedAt = context.world.now
            try key.update(in: rows)
            return key.keyView
        }
        // The path may have another spelling than the id.
        call.noteTarget(AuditTarget(type: "secret", id: view.id, name: view.name, project: project))
        // A key must be revocable while the store is down.
        try? reconciler.saveCopy(of: ResourceID(view.id))
        return view
    }
}
