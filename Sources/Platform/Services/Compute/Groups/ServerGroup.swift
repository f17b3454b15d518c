import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Servers that are kept on one host, or apart.
struct ServerGroup: Record {
    enum Policy: String, StoredValue {
        case affinity
        case antiAffinity = "anti-affinity"
        case softAffinity = "soft-affinity"
        case softAntiAffinity = "soft-anti-affinity"
    }

    static let table = "server_group"

    let id, projectID, userID, name: String
    let policy: Policy
    let maxPerHost: Int?
    let createdAt: Int64

    static func find(_ id: String, for call: Call, in rows: SQLConnection) throws -> ServerGroup {
        guard let group = try find(id, in: rows), call.isAdmin || group.projectID == call.caller?.project?.id else {
            throw Fault.notFound("Instance group", id)
        }
        return group
    }

    func members(in rows: SQLConnection) throws -> [SQLRow] {
        try rows.rows(
            "SELECT id, host, other_host FROM server WHERE group_id = ? AND deleted_at IS NULL ORDER BY number",
            [.text(id)])
    }

    /// How many members other than `server` each host has, including those that are moving to or from it.
    func occupancy(without server: String, in rows: SQLConnection) throws -> [String: Int] {
        var counts: [String: Int] = [:]
        for member in try members(in: rows) where member.text("id") != server {
            for host in Set([member.text("host"), member.text("other_host")].compactMap { $0 }) {
                counts[host, default: 0] += 1
            }
        }
        return counts
    }

    func allows(_ host: String, occupancy: [String: Int]) -> Bool {
        switch policy {
        case .affinity: occupancy.isEmpty || occupancy[host] != nil
        case .antiAffinity: occupancy[host, default: 0] < maxPerHost ?? 1
        case .softAffinity, .softAntiAffinity: true
        }
    }

    func view(_ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        let rules: JSONValue = maxPerHost.map { ["max_server_per_host": $0.stored] } ?? [:]
        let view: JSONValue = [
            "id": id.stored, "name": name.stored, "members": .array(try members(in: rows).map { $0.text("id").stored }),
            "policies": [policy.stored], "metadata": [:], "policy": policy.stored, "rules": rules,
            "project_id": projectID.stored, "user_id": userID.stored,
        ]
        return call.versioned(view, Self.members)
    }

    static let members: Call.Members = [
        "policies": 1...63, "metadata": 1...63, "policy": 64...latest, "rules": 64...latest,
        "project_id": 13...latest, "user_id": 13...latest,
    ]
}

struct GroupHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/os-server-groups", .reader("os-server-groups:index"), list),
            Route("POST", "/os-server-groups", .writer("os-server-groups:create"), create),
            Route("GET", "/os-server-groups/{id}", .reader("os-server-groups:show")) { call in
                try context.read { rows in
                    Reply(200, ["server_group": try ServerGroup.find(call["id"], for: call, in: rows).view(call, rows)])
                }
            },
            Route("DELETE", "/os-server-groups/{id}", .writer("os-server-groups:delete")) { call in
                let locks = try context.read { rows in
                    let group = try ServerGroup.find(call["id"], for: call, in: rows)
                    let members = try group.members(in: rows).compactMap { $0.text("id") }
                    return members.sorted().map(Lock.server) + [.project(group.projectID)]
                }
                func delete(_ change: Change) throws {
                    try ServerGroup.find(call["id"], for: call, in: change.rows).delete(in: change.rows)
                    try change.rows.run("UPDATE server SET group_id = NULL WHERE group_id = ?", [.text(call["id"])])
                }
                // PostgreSQL's table of locks is small.
                try locks.count > 64 ? context.write(delete) : context.write(locking: locks, delete)
                return .done
            },
        ]
    }

    private func list(_ call: Call) throws -> Reply {
        try call.allowQuery(["all_projects", "limit", "offset"])
        var filter = Page.Filter()
        if try !(call.isAdmin && call.flag("all_projects") ?? false) {
            filter.add("project_id = ?", [.text(try call.projectID)])
        }
        return try context.read { rows in
            let order = "ORDER BY created_at, id LIMIT \(try call.limit) OFFSET \(try call.number("offset") ?? 0)"
            let groups = try ServerGroup.all(where: "\(filter.sql) \(order)", filter.values, in: rows)
            return call.list("server_groups", try groups.map { try $0.view(call, rows) })
        }
    }

    private func create(_ call: Call) throws -> Reply {
        struct Rules: Decodable { let maxServerPerHost: Int? }
        struct Request: Decodable {
            let name: String
            let policy: String?
            let policies: [String]?
            let rules: Rules?
        }
        let request: Request = try call.request("server_group", ServerGroup.members)
        let names = request.policies ?? [request.policy ?? ""]
        guard names.count == 1, let policy = ServerGroup.Policy(rawValue: names[0]),
            call.minor >= 15 || !names[0].hasPrefix("soft")
        else { throw Fault.invalid("policy", "There must be exactly one valid policy.") }
        let most = try request.rules?.maxServerPerHost.map { try Validation.number($0, "max_server_per_host", min: 1) }
        guard most == nil || policy == .antiAffinity else { throw Fault.invalid("Only anti-affinity supports rules.") }
        return try context.write(locking: [.project(call.projectID)]) { change in
            let group = try ServerGroup(
                id: change.newID(), projectID: call.projectID, userID: call.userID,
                name: Validation.name(request.name), policy: policy, maxPerHost: most, createdAt: change.now)
            try Usage.require(["server_groups": 1], in: group.projectID, user: group.userID, change.rows)
            try group.insert(in: change.rows)
            return Reply(200, ["server_group": try group.view(call, change.rows)])
        }
    }
}
