import PlatformKit
import SQL

/// Who may read an item.
struct SetAccessRequest: Document {
    /// What is left out is reset by `PUT`, and kept by `PATCH`.
    struct Readers: Document {
        @Field([.maxCount(100), .each([.length(1...64), .word(or: "-")])]) var users: [String]?
        @Field("project-access") var projectAccess: Bool?
    }

    var read: Readers?
}

/// An item without an access control list has only `project-access`.
struct AccessView: Document {
    static let envelope: Envelope = "read"

    @Field("project-access") var projectAccess = true
    @Field(.omitsNil) var users: [String]?
    @Field(.omitsNil) var created: Moment?
    @Field(.omitsNil) var updated: Moment?
}

/// The address of an access control list.
struct AccessReference: Document {
    var aclRef = ""
}

/// The access control list of a secret or container.
struct AccessRoutes<Value: Item>: Sendable {
    let context: Context

    var all: [Route] {
        let path = "/\(Value.collection)/{id}/acl"
        let name = "\(Value.table)_acls"
        return [
            Route(.get, path, .member("\(name):get"), run: show),
            Route(.put, path, .member("\(name):put_patch")) { try set($0, $1, isPartial: false) },
            Route(.patch, path, .member("\(name):put_patch")) { try set($0, $1, isPartial: true) },
            Route(.delete, path, .member("\(name):delete"), run: delete),
        ]
    }

    private func show(_ call: Call) throws -> AccessView {
        let item = try context.database.read { try context.owned(Value.self, call, in: $0) }
        guard let acl = item.acl else { return AccessView() }
        return AccessView {
            $0.projectAccess = !item.isPrivate
            $0.users = acl.users
            $0.created = Moment(wholeSecondsOf: acl.createdAt)
            $0.updated = Moment(wholeSecondsOf: acl.updatedAt)
        }
    }

    private func set(_ call: Call, _ request: SetAccessRequest, isPartial: Bool) throws -> AccessReference {
        let now = context.world.now
        let item = try context.change(Value.self, call) { item, _ in
            let users = request.read?.users ?? (isPartial ? item.acl?.users : nil) ?? []
            item.acl = AccessList(users: Set(users).sorted(), createdAt: item.acl?.createdAt ?? now, updatedAt: now)
            item.isPrivate = request.read?.projectAccess.map { !$0 } ?? (isPartial && item.isPrivate)
        }
        return AccessReference(aclRef: item.url(call) + "/acl")
    }

    private func delete(_ call: Call) throws -> EmptyDocument {
        try context.change(Value.self, call) { item, _ in
            item.acl = nil
            item.isPrivate = false
        }
        return EmptyDocument()
    }
}
