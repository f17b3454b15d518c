import PlatformKit
import SQL
import ServiceAPI

/// What a project uses, counted from its rows, and whether more fits.
enum Usage {
    typealias Amounts = [ComputeQuota: Int]

    /// The others are unlimited.
    private static let builtInLimits: Amounts = [
        .instances: 10, .cores: 20, .ram: 51200, .metadataItems: 128, .keyPairs: 100, .serverGroups: 10,
        .serverGroupMembers: 10, .injectedFiles: 0, .injectedFileContentBytes: 0, .injectedFilePathBytes: 0,
    ]
    /// Servers whose creation has failed use no quota, so their number has a limit of its own.
    static let maxFailedServers = 1000

    /// The limits of one user in a project are stored like those of a project with this id.
    static func scope(_ project: String, user: String) -> String { "\(project)/\(user)" }

    static func limits(of project: String, user: String? = nil, in rows: SQLConnection) throws -> Amounts {
        let quotas = try Quotas(of: project, builtIn: builtInLimits.byName, in: rows)
        let limits = Dictionary(uniqueKeysWithValues: ComputeQuota.allCases.map { ($0, quotas[$0.rawValue]) })
        return try user.map { try limits.merging(ownLimits(of: $0, in: project, rows)) { $1 } } ?? limits
    }

    private static func ownLimits(of user: String, in project: String, _ rows: SQLConnection) throws -> Amounts {
        let found = try rows.rows("SELECT * FROM quota WHERE project_id = ?", [.text(scope(project, user: user))])
        return found.reduce(into: [:]) { limits, row in
            if let quota = row.text("resource").flatMap(ComputeQuota.init) { limits[quota] = row.number("hard_limit") }
        }
    }

    static func of(_ project: String, user: String? = nil, in rows: SQLConnection) throws -> Amounts {
        var filter = Page.Filter()
        filter.add("project_id = ?", [.text(project)])
        if let user { filter.add("user_id = ?", [.text(user)]) }
        let sums = try rows.row(
            """
            SELECT count(*) AS instances, sum(cores) AS cores, sum(ram) AS ram FROM server
            WHERE \(filter.sql) AND deleted_at IS NULL AND cores > 0
            """, filter.values)
        var used: Amounts = [.serverGroups: try ServerGroup.count(where: filter.sql, filter.values, in: rows)]
        for quota: ComputeQuota in [.instances, .cores, .ram] { used[quota] = sums?.number(quota.rawValue) }
        return used
    }

    /// Throws 403 unless the amounts fit beside what the project and the user have.
    static func require(_ requested: Amounts, in project: String, user: String, _ rows: SQLConnection) throws {
        try require(requested, used: of(project, in: rows), limits: limits(of: project, in: rows))
        let own = try ownLimits(of: user, in: project, rows)
        if !own.isEmpty { try require(requested, used: of(project, user: user, in: rows), limits: own) }
    }

    /// Throws 403 if a count that is not summed over the project exceeds its limit.
    static func require(_ quota: ComputeQuota, total: Int, in project: String, _ rows: SQLConnection) throws {
        try require([quota: total], used: [:], limits: limits(of: project, in: rows))
    }

    private static func require(_ requested: Amounts, used: Amounts, limits: Amounts) throws {
        for (quota, amount) in requested.sorted(by: { $0.key.rawValue < $1.key.rawValue }) where amount > 0 {
            let resource = quota.rawValue
            let limit = limits[quota] ?? Quotas.unlimited
            let used = used[quota] ?? 0
            guard limit != Quotas.unlimited, amount > limit - used else { continue }
            throw Fault(
                403,
                "Quota exceeded for \(resource): Requested \(amount), but already used \(used) of \(limit) \(resource)")
        }
    }
}

extension Usage.Amounts {
    /// As `Quotas` stores them.
    var byName: [String: Int] { reduce(into: [:]) { $0[$1.key.rawValue] = $1.value } }
}
