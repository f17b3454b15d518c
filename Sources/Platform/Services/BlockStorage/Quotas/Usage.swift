import ServiceAPI
import PlatformKit
import SQL

/// What a project uses, counted from its rows, and whether more fits.
enum Usage {
    /// Unlike Cinder's, they leave room for a week of nightly snapshots and backups of a project's ten servers.
    static let builtInLimits = [
        "volumes": 10, "snapshots": 100, "gigabytes": 1000, "backups": 100, "backup_gigabytes": 10_000,
        "per_volume_gigabytes": Quotas.unlimited, "groups": 10,
    ]
    /// These can also be limited for each volume type.
    static let resourcesOfTypes = ["volumes", "snapshots", "gigabytes"]

    /// Limits are stored by the id of the type, so that they survive a new name.
    static func key(_ resource: String, _ typeID: VolumeTypeID) -> String { "\(resource) \(typeID)" }

    static func of(_ project: String, in rows: SQLConnection) throws -> [String: Int] {
        var used: [String: Int] = [:]
        func add(_ resource: String, _ select: String, toTotals: Bool = true) throws {
            for row in try rows.rows(select, [.text(project)]) {
                for (name, column) in [(resource, "n"), ("gigabytes", "total")] {
                    let amount = Int(row.integer(column) ?? 0)
                    if toTotals { used[name, default: 0] += amount }
                    used[key(name, try row.value("type_id")), default: 0] += amount
                }
            }
        }
        let sums = "count(*) AS n, sum(size) AS total"
        try add(
            "volumes",
            """
            SELECT type_id, count(*) AS n, sum(coalesce(reserved_size, size)) AS total FROM volume
            WHERE project_id = ? GROUP BY type_id
            """)
        try add(
            "volumes",
            """
            SELECT reserved_type_id AS type_id, \(sums) FROM volume
            WHERE project_id = ? AND reserved_type_id IS NOT NULL GROUP BY reserved_type_id
            """, toTotals: false)
        try add("snapshots", "SELECT type_id, \(sums) FROM snapshot WHERE project_id = ? GROUP BY type_id")
        let own = "project_id = ? AND user_id <> '\(OperatorBackup.user)'"
        let backups = try rows.row("SELECT \(sums) FROM backup WHERE \(own)", [.text(project)])
        used["backups"] = Int(backups?.integer("n") ?? 0)
        used["backup_gigabytes"] = Int(backups?.integer("total") ?? 0)
        let points = "SELECT kind, \(sums) FROM restore_point WHERE \(own) AND is_temporary = 0 GROUP BY kind"
        for row in try rows.rows(points, [.text(project)]) {
            let (count, size) = resources(of: try row.value("kind"))
            used[count, default: 0] += Int(row.integer("n") ?? 0)
            used[size, default: 0] += Int(row.integer("total") ?? 0)
        }
        return used
    }

    /// A snapshot or a backup of a server counts like one of a volume with the size of all its disks.
    static func resources(of kind: RestorePointKind) -> (count: String, size: String) {
        kind == .snapshot ? ("snapshots", "gigabytes") : ("backups", "backup_gigabytes")
    }

    /// Throws 413 unless the amounts fit. With `onlyType` they move between types, and the totals stay the same.
    static func require(
        volumes: Int = 0, snapshots: Int = 0, gigabytes: Int, volumeSize: Int = 0, of type: VolumeType,
        onlyType: Bool = false, in project: String, _ change: Change
    ) throws {
        var requested = ["per_volume_gigabytes": volumeSize]
        for (resource, amount) in zip(resourcesOfTypes, [volumes, snapshots, gigabytes]) {
            requested[key(resource, type.id)] = amount
            if !onlyType { requested[resource] = amount }
        }
        try require(requested, in: project, change) { $0.replacing(" \(type.id)", with: "_\(type.name)") }
    }

    /// One of these quotas that the project is over already, for what may exceed them once.
    static func firstExceeded(of resources: [String], in project: String, _ change: Change) throws -> String? {
        try change.locks.require(Lock.project(project))
        let quotas = try Quotas(of: project, builtIn: builtInLimits, in: change.rows)
        let used = try of(project, in: change.rows)
        return resources.first { quotas[$0] != Quotas.unlimited && used[$0, default: 0] > quotas[$0] }
    }

    static func require(
        _ requested: [String: Int], in project: String, _ change: Change, name: (String) -> String = { $0 }
    ) throws {
        // The compute service's quotas limit the disks of servers.
        guard project != VolumeClient.serverDiskProject else { return }
        try change.locks.require(Lock.project(project))
        let rows = change.rows
        let quotas = try Quotas(of: project, builtIn: builtInLimits, in: rows)
        let used = try of(project, in: rows)
        do { try quotas.require(requested, used: used) } catch {
            throw Fault(
                413,
                "Quota exceeded for \(name(error.resource)): requested \(error.requested), but \(error.used) of "
                    + "\(error.limit) are used.")
        }
    }
}
