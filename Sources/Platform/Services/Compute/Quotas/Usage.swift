import PlatformKit
import SQL

/// What a project uses, counted from its rows, and whether more fits.
enum Usage {
    /// The last seven belong to features that the networking service has taken over, or that do not exist. Old
    /// microversions show them.
    static let builtInLimits = [
        "instances": 10, "cores": 20, "ram": 51200, "metadata_items": 128, "key_pairs": 100, "server_groups": 10,
        "server_group_members": 10, "fixed_ips": -1, "floating_ips": -1, "security_groups": -1,
        "security_group_rules": -1, "injected_files": 0, "injected_file_content_bytes": 0,
        "injected_file_path_bytes": 0,
    ]
    /// Servers whose creation has failed use no quota, so their number has a limit of its own.
    static let maxFailedServers = 1000

    /// The limits of one user in a project are stored like those of a project with this id.
    static func scope(_ project: String, user: String) -> String { "\(project)/\(user)" }

    static func limits(of project: String, user: String? = nil, in rows: SQLConnection) throws -> [String: Int] {
        let quotas = try Quotas(of: project, builtIn: builtInLimits, in: rows)
        let limits = Dictionary(uniqueKeysWithValues: builtInLimits.keys.map { ($0, quotas[$0]) })
        return try user.map { try limits.merging(ownLimits(of: $0, in: project, rows)) { $1 } } ?? limits
    }

    private static func ownLimits(of user: String, in project: String, _ rows: SQLConnection) throws -> [String: Int] {
        let found = try rows.rows("SELECT * FROM quota WHERE project_id = ?", [.text(scope(project, user: user))])
        return Dictionary(found.map { ($0.text("resource") ?? "", $0.number("hard_limit")) }) { $1 }
    }

    static func of(_ project: String, user: String? = nil, in rows: SQLConnection) throws -> [String: Int] {
        var filter = Page.Filter()
        filter.add("project_id = ?", [.text(project)])
        if let user { filter.add("user_id = ?", [.text(user)]) }
        let sums = try rows.row(
            """
            SELECT count(*) AS instances, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE \(filter.sql) AND deleted_at IS NULL AND cores > 0
            """, filter.values)
        var used = ["server_groups": try ServerGroup.count(where: filter.sql, filter.values, in: rows)]
        for name in ["instances", "cores", "ram"] { used[name] = sums?.number(name) }
        return used
    }

    /// Throws 403 unless the amounts fit beside what the project and the user have.
    static func require(_ requested: [String: Int], in project: String, user: String, _ rows: SQLConnection) throws {
        try require(requested, used: of(project, in: rows), limits: limits(of: project, in: rows))
        let own = try ownLimits(of: user, in: project, rows)
        if !own.isEmpty { try require(requested, used: of(project, user: user, in: rows), limits: own) }
    }

    /// Throws 403 if a count that is not summed over the project exceeds its limit.
    static func require(_ resource: String, total: Int, in project: String, _ rows: SQLConnection) throws {
        try require([resource: total], used: [:], limits: limits(of: project, in: rows))
    }

    private static func require(_ requested: [String: Int], used: [String: Int], limits: [String: Int]) throws {
        for (resource, amount) in requested.sorted(by: { $0.key < $1.key }) where amount > 0 {
            let (limit, used) = (limits[resource] ?? Quotas.unlimited, used[resource] ?? 0)
            guard limit != Quotas.unlimited, amount > limit - used else { continue }
            throw Fault(
                403,
                "Quota exceeded for \(resource): Requested \(amount), but already used \(used) of \(limit) \(resource)")
        }
    }
}
