import PlatformKit
import SQL
import ServiceAPI

/// `os-server-groups`.
struct GroupHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/os-server-groups", .reader("os-server-groups:index"), run: list),
            Route(.post, "/os-server-groups", .writer("os-server-groups:create"), run: create),
            Route(.get, "/os-server-groups/{id}", .reader("os-server-groups:show"), run: show),
            Route(.delete, "/os-server-groups/{id}", .writer("os-server-groups:delete"), run: delete),
        ]
    }

    private func list(_ call: Call, _ query: ServerGroupQuery) throws -> [ServerGroupView] {
        var filter = Page.Filter()
        if query.allProjects != true { filter.add("project_id = ?", [.text(try call.projectID)]) }
        let condition = "\(filter.sql) ORDER BY created_at, id LIMIT \(query.part.size) OFFSET \(query.part.offset)"
        return try context.read { rows in
            try ServerGroup.all(where: condition, filter.values, in: rows).map { try ServerGroupView($0, rows) }
        }
    }

    private func show(_ call: Call) throws -> ServerGroupView {
        try context.read { try ServerGroupView(ServerGroup.find(call.pathID(), for: call, in: $0), $0) }
    }

    private func create(_ call: Call, _ request: CreateServerGroupRequest) throws -> ServerGroupView {
        try context.write(locking: [.project(call.projectID)]) { change in
            let group = ServerGroup(
                id: ServerGroupID(change.newID()), projectID: try call.projectID, userID: call.userID,
                name: request.name, policy: request.policy, maxPerHost: request.rules?.maxServerPerHost,
                createdAt: change.now)
            try Usage.require([.serverGroups: 1], in: group.projectID, user: group.userID, change.rows)
            try group.insert(in: change.rows)
            return try ServerGroupView(group, change.rows)
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        let id: ServerGroupID = try call.pathID()
        let locks = try context.read { rows in
            let group = try ServerGroup.find(id, for: call, in: rows)
            return try group.members(in: rows).map(\.id).sorted().map(Lock.server) + [.project(group.projectID)]
        }
        func delete(_ change: Change) throws {
            try ServerGroup.find(id, for: call, in: change.rows).delete(in: change.rows)
            try change.rows.run("UPDATE server SET group_id = NULL WHERE group_id = ?", [id.sql])
        }
        // PostgreSQL's table of locks is small.
        try locks.count > 64 ? context.write(delete) : context.write(locking: locks, delete)
        return .done
    }
}

/// `GET /os-server-groups`.
struct ServerGroupQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field([.ignored { $0.isAdmin }, .computeFlag]) var allProjects: Bool?
    @Field(.inline) var part: SliceQuery
}

extension ServerGroupView {
    init(_ group: ServerGroup, _ rows: SQLConnection) throws {
        self.init()
        id = group.id
        name = group.name
        members = try group.members(in: rows).map(\.id)
        policies = [group.policy]
        policy = group.policy
        rules.maxServerPerHost = group.maxPerHost
        projectID = group.projectID
        userID = group.userID
    }
}
