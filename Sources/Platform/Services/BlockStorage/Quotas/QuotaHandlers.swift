import JSON
import PlatformKit
import ServiceAPI
import SQL

/// Shows and sets quotas.
struct QuotaHandlers: Sendable {
    private typealias Shown = EitherResponse<VolumeQuotaSet<Int>, VolumeQuotaSet<VolumeQuotaUsage>>

    let context: Context

    var routes: [Route] {
        let read = Rule("volume_extension:quotas:show") { caller, call in
            Rule.reader("").allows(caller, call) && caller.project?.id == call["id"]
        }
        let write = Rule.admin("volume_extension:quotas:update")
        let classes = Rule.admin("volume_extension:quota_classes")
        let ofClass: RouteOption = [.takes("quota_class_set"), .returns("quota_class_set")]
        return [
            Route(.get, "/limits", .reader("limits_extension:used_limits"), run: limits),
            Route(.get, "/os-quota-sets/{id}", read) { try show($0, $1, of: $0["id"], as: $0["id"]) },
            Route(.get, "/os-quota-sets/{id}/defaults", read) { try show($0, $1, of: Quotas.defaults, as: $0["id"]) },
            Route(.put, "/os-quota-sets/{id}", write) {
                try update($0, $1, of: FieldOption.volumeName.check($0["id"], named: "project_id"))
            },
            Route(.delete, "/os-quota-sets/{id}", write, 200, run: reset),
            Route(.get, "/os-quota-class-sets/default", classes, ofClass) {
                try show($0, $1, of: Quotas.defaults, as: "default")
            },
            Route(.put, "/os-quota-class-sets/default", classes, ofClass) { try update($0, $1, of: Quotas.defaults) },
        ]
    }

    /// The names of all quotas in the API, with the keys that they are stored under.
    private func keys(for call: Call, _ rows: SQLConnection) throws -> [String: String] {
        let visible = VolumeType.visible(to: call)
        let types = try VolumeType.all(where: "\(visible.sql) ORDER BY name", visible.values, in: rows)
        let ofTypes = types.flatMap { type in
            Usage.resourcesOfTypes.map { ("\($0)_\(type.name)", Usage.key($0, type.id)) }
        }
        return Dictionary(Usage.builtInLimits.keys.map { ($0, $0) } + ofTypes) { first, _ in first }
    }

    private func view<Quota>(
        _ call: Call, of project: String, as id: String?, _ rows: SQLConnection,
        quota: (_ key: String, _ limit: Int) -> Quota
    ) throws -> VolumeQuotaSet<Quota> {
        let limits = try Quotas(of: project, builtIn: Usage.builtInLimits, in: rows)
        var view = VolumeQuotaSet<Quota>()
        view.id = id
        view.quotas = try keys(for: call, rows).mapValues { quota($0, limits[$0]) }
        return view
    }

    private func show(_ call: Call, _ query: VolumeQuotaQuery, of project: String, as id: String) throws -> Shown {
        guard query.usage else {
            return .first(try context.read { rows in try view(call, of: project, as: id, rows) { _, limit in limit } })
        }
        let detailed = try context.read { rows in
            let used = try Usage.of(project, in: rows)
            return try view(call, of: project, as: id, rows) { key, limit in
                VolumeQuotaUsage {
                    $0.limit = limit
                    $0.inUse = used[key] ?? 0
                }
            }
        }
        return .second(detailed)
    }

    private func update(_ call: Call, _ request: VolumeQuotaRequest, of project: String) throws -> VolumeQuotaSet<Int> {
        try context.write(expecting: [Lock.project(project)]) { change in
            let keys = try keys(for: call, change.rows)
            var limits: [String: Int] = [:]
            for (name, limit) in request.quotas {
                guard let key = keys[name] else { throw Fault.invalid("Bad key(s) in quota set: \(name.prefix(300))") }
                limits[key] = limit
            }
            try Quotas.set(limits, of: project, in: change.rows)
            return try view(call, of: project, as: nil, change.rows) { _, limit in limit }
        }
    }

    private func reset(_ call: Call) throws -> NoContent {
        try context.write(expecting: [Lock.project(call["id"])]) { try Quotas.reset(call["id"], in: $0.rows) }
        return .done
    }

    private func limits(_ call: Call, _ query: LimitsQuery) throws -> LimitsView {
        let project = try (call.isAdmin ? query.projectID : nil) ?? call.projectID
        let (quotas, used) = try context.read {
            (try Quotas(of: project, builtIn: Usage.builtInLimits, in: $0), try Usage.of(project, in: $0))
        }
        var view = LimitsView()
        view.absolute.volumes = quotas["volumes"]
        view.absolute.volumesUsed = used["volumes"] ?? 0
        view.absolute.snapshots = quotas["snapshots"]
        view.absolute.snapshotsUsed = used["snapshots"] ?? 0
        view.absolute.gigabytes = quotas["gigabytes"]
        view.absolute.gigabytesUsed = used["gigabytes"] ?? 0
        view.absolute.backups = quotas["backups"]
        view.absolute.backupsUsed = used["backups"] ?? 0
        view.absolute.backupGigabytes = quotas["backup_gigabytes"]
        view.absolute.backupGigabytesUsed = used["backup_gigabytes"] ?? 0
        return view
    }
}

/// Lets an administrator ask for another project's limits.
private struct LimitsQuery: Query {
    @Field(.since(39)) var projectID: String?
}

/// The main quotas of a project, and its usage.
private struct LimitsView: Document {
    static let envelope: Envelope = "limits"

    /// The limits on amounts.
    struct Absolute: Document {
        @Field("maxTotalVolumes") var volumes = 0
        @Field("totalVolumesUsed") var volumesUsed = 0
        @Field("maxTotalSnapshots") var snapshots = 0
        @Field("totalSnapshotsUsed") var snapshotsUsed = 0
        @Field("maxTotalVolumeGigabytes") var gigabytes = 0
        @Field("totalGigabytesUsed") var gigabytesUsed = 0
        @Field("maxTotalBackups") var backups = 0
        @Field("totalBackupsUsed") var backupsUsed = 0
        @Field("maxTotalBackupGigabytes") var backupGigabytes = 0
        @Field("totalBackupGigabytesUsed") var backupGigabytesUsed = 0
    }

    var rate: [EmptyDocument] = []
    var absolute = Absolute()
}
