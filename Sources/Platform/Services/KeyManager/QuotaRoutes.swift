import JSON
import PlatformKit
import SQL

/// How many secrets and containers a project may have, and how many consumers each of them.
struct QuotaRoutes: Sendable {
    let context: Context

    /// Clients also set and read the last two, but there are no such resources.
    private static let defaults = ["secrets": 1000, "containers": 1000, "consumers": 100, "orders": -1, "cas": -1]

    static func requireRoom(for resource: String, used: Int, in project: String, _ rows: SQLConnection) throws {
        let limit = try Quotas(of: project, builtIn: defaults, in: rows)[resource]
        guard limit != Quotas.unlimited, used >= limit else { return }
        throw Fault(403, "Quota reached for project \(project). Only \(limit) \(resource) are allowed.")
    }

    var all: [Route] {
        let path = "/project-quotas/{project}"
        return [
            Route("GET", "/quotas", .anybody("quotas:get")) { call in
                let project = try context.owner(call).project
                let quotas = try context.database.read { try Quotas(of: project, builtIn: Self.defaults, in: $0) }
                return Reply(200, ["quotas": Self.view { quotas[$0] }])
            },
            Route("GET", "/project-quotas", Rule("project_quotas:get")) { call in
                let views: [JSONValue] = try context.database.read { rows in
                    try rows.rows("SELECT DISTINCT project_id FROM quota ORDER BY project_id").map {
                        let project = $0.text("project_id") ?? ""
                        return ["project_id": .string(project), "project_quotas": try own(of: project, rows)]
                    }
                }
                return try Window(call).reply("project_quotas", from: views, call)
            },
            Route("GET", path, Rule("project_quotas:get")) { call in
                Reply(200, ["project_quotas": try context.database.read { try own(of: call["project"], $0) }])
            },
            Route("PUT", path, Rule("project_quotas:put")) { call in
                let limits: [String: Int] = try call.decode("project_quotas")
                try requireShort(["A project's id": call["project"]])
                guard limits.allSatisfy({ Self.defaults[$0] != nil && $1 >= Quotas.unlimited }) else {
                    throw Fault.invalid(
                        "The quotas are \(Self.defaults.keys.sorted().joined(separator: ", ")), each -1 or more.")
                }
                try context.database.write(locking: ["project \(call["project"])"]) { rows in
                    try Quotas.reset(call["project"], in: rows)
                    try Quotas.set(limits, of: call["project"], in: rows)
                }
                return .done
            },
            Route("DELETE", path, Rule("project_quotas:delete")) { call in
                try context.database.write(locking: ["project \(call["project"])"]) { rows in
                    _ = try own(of: call["project"], rows)
                    try Quotas.reset(call["project"], in: rows)
                }
                return .done
            },
        ]
    }

    private static func view(_ limit: (String) -> Int?) -> JSONValue {
        .object(defaults.keys.sorted().map { JSONMember($0, limit($0).stored) })
    }

    /// What an administrator has set for a project.
    private func own(of project: String, _ rows: SQLConnection) throws -> JSONValue {
        let stored = try rows.rows("SELECT * FROM quota WHERE project_id = ?", [.text(project)])
        guard !stored.isEmpty else { throw Fault(404, "The project has no quotas of its own.") }
        return Self.view { name in stored.first { $0.text("resource") == name }?.integer("hard_limit").map { Int($0) } }
    }
}
