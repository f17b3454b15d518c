package import SQL

/// The limits of one project in one service.
///
/// There are no counters that could drift: a service counts its own rows, calls `require` and inserts the new row in one
/// write transaction. That row is the reservation, so limits are exact under races and across nodes.
package struct Quotas: Sendable {
    /// One of the migrations of a service that has quotas.
    package static let migration = """
        CREATE TABLE quota (
            project_id TEXT NOT NULL, resource TEXT NOT NULL, hard_limit INTEGER NOT NULL,
            PRIMARY KEY (project_id, resource));
        """

    /// Stands for a project to read or change the limits of all projects that have none of their own.
    package static let defaults = ""
    package static let unlimited = -1

    /// A request that does not fit.
    package struct Exceeded: Error, Equatable {
        package let resource: String
        package let limit: Int
        package let used: Int
        package let requested: Int
    }

    private var limits: [String: Int]

    /// Reads the limits of a project. `builtIn` applies where the administrator has set nothing.
    package init(of project: String, builtIn: [String: Int], in rows: SQLConnection) throws {
        limits = builtIn
        let stored = try rows.rows(
            "SELECT * FROM quota WHERE project_id = '' OR project_id = ? ORDER BY project_id", [.text(project)])
        for row in stored { limits[row.text("resource") ?? ""] = row.integer("hard_limit").map { Int($0) } }
    }

    package subscript(resource: String) -> Int { limits[resource] ?? Self.unlimited }

    /// Throws unless all that is requested fits beside what is used.
    package func require(_ requested: [String: Int], used: [String: Int]) throws(Exceeded) {
        for (resource, amount) in requested.sorted(by: { $0.key < $1.key }) where amount > 0 {
            let (limit, used) = (self[resource], used[resource] ?? 0)
            guard limit == Self.unlimited || amount <= limit - used else {
                throw Exceeded(resource: resource, limit: limit, used: used, requested: amount)
            }
        }
    }

    /// Sets some limits of a project.
    package static func set(_ limits: [String: Int], of project: String, in rows: SQLConnection) throws {
        for (resource, limit) in limits {
            try rows.run(
                """
                INSERT INTO quota VALUES (?, ?, ?)
                ON CONFLICT (project_id, resource) DO UPDATE SET hard_limit = excluded.hard_limit
                """, [.text(project), .text(resource), .integer(Int64(limit))])
        }
    }

    /// Returns a project to the defaults.
    package static func reset(_ project: String, in rows: SQLConnection) throws {
        try rows.run("DELETE FROM quota WHERE project_id = ?", [.text(project)])
    }
}
