import JSON
import PlatformKit
import SQL

struct QuotaHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let show = Rule("volume_extension:quotas:show") { caller, call in
            Rule.reader("").allows(caller, call) && caller.project?.id == call["id"]
        }
        let (update, classes) = (
            Rule.admin("volume_extension:quotas:update"), Rule.admin("volume_extension:quota_classes")
        )
        return [
            Route("GET", "/limits", .reader("limits_extension:used_limits"), limits),
            Route("GET", "/os-quota-sets/{id}", show) { try self.show($0, of: $0["id"], as: "quota_set") },
            Route("GET", "/os-quota-sets/{id}/defaults", show) {
                try self.show($0, of: Quotas.defaults, as: "quota_set")
            },
            Route("PUT", "/os-quota-sets/{id}", update) {
                try self.update($0, of: Validation.requiredText($0["id"], "project_id"), as: "quota_set")
            },
            Route("DELETE", "/os-quota-sets/{id}", update) { call in
                try context.write(expecting: [Lock.project(call["id"])]) { try Quotas.reset(call["id"], in: $0.rows) }
                return Reply(200)
            },
            Route("GET", "/os-quota-class-sets/default", classes) {
                try self.show($0.with(parameters: ["id": "default"]), of: Quotas.defaults, as: "quota_class_set")
            },
            Route("PUT", "/os-quota-class-sets/default", classes) {
                try self.update($0, of: Quotas.defaults, as: "quota_class_set")
            },
        ]
    }

    /// The names of all quotas in the API, with the keys that they are stored under.
    private func names(for call: Call, _ rows: SQLConnection) throws -> [(name: String, key: String)] {
        let visible = VolumeType.visible(to: call)
        let types = try VolumeType.all(where: "\(visible.sql) ORDER BY name", visible.values, in: rows)
        return Usage.builtInLimits.keys.sorted().map { ($0, $0) }
            + types.flatMap { type in Usage.resourcesOfTypes.map { ("\($0)_\(type.name)", Usage.key($0, type.id)) } }
    }

    private func view(_ call: Call, of project: String, withUsage: Bool, _ rows: SQLConnection) throws -> JSONValue {
        let quotas = try Quotas(of: project, builtIn: Usage.builtInLimits, in: rows)
        let used = withUsage ? try Usage.of(project, in: rows) : [:]
        return .object(
            try names(for: call, rows).map { name, key in
                let limit = JSONValue.integer(quotas[key])
                return JSONMember(
                    name, withUsage ? ["limit": limit, "in_use": .integer(used[key] ?? 0), "reserved": 0] : limit)
            })
    }

    private func show(_ call: Call, of project: String, as name: String) throws -> Reply {
        let view = try context.read { try self.view(call, of: project, withUsage: call.flag("usage"), $0) }
        return Reply(200, [name: view.with([JSONMember("id", .string(call["id"]))])])
    }

    private func update(_ call: Call, of project: String, as name: String) throws -> Reply {
        let members = try call.object(name).members ?? []
        return try context.write(expecting: [Lock.project(project)]) { change in
            let keys = Dictionary(try names(for: call, change.rows)) { first, _ in first }
            var limits: [String: Int] = [:]
            for member in members where !["tenant_id", "id"].contains(member.name) {
                guard let key = keys[member.name] else {
                    throw Fault.invalid("Bad key(s) in quota set: \(member.name.prefix(300))")
                }
                let limit = try ValueDecoder.decode(Int.self, from: member.value, named: member.name)
                guard (Quotas.unlimited...Int(Int32.max)).contains(limit) else {
                    throw Fault.invalid("\(member.name) must be from -1 to \(Int32.max).")
                }
                limits[key] = limit
            }
            try Quotas.set(limits, of: project, in: change.rows)
            return Reply(200, [name: try view(call, of: project, withUsage: false, change.rows)])
        }
    }

    private func limits(_ call: Call) throws -> Reply {
        let project = try (call.isAdmin && call.speaks(39) ? call.query("project_id") : nil) ?? call.projectID
        let (quotas, used) = try context.read {
            (try Quotas(of: project, builtIn: Usage.builtInLimits, in: $0), try Usage.of(project, in: $0))
        }
        let names = [
            ("volumes", "maxTotalVolumes", "totalVolumesUsed"),
            ("snapshots", "maxTotalSnapshots", "totalSnapshotsUsed"),
            ("gigabytes", "maxTotalVolumeGigabytes", "totalGigabytesUsed"),
            ("backups", "maxTotalBackups", "totalBackupsUsed"),
            ("backup_gigabytes", "maxTotalBackupGigabytes", "totalBackupGigabytesUsed"),
        ]
        let absolute = names.flatMap { key, limit, usage in
            [JSONMember(limit, .integer(quotas[key])), JSONMember(usage, .integer(used[key] ?? 0))]
        }
        return Reply(200, ["limits": ["rate": [], "absolute": .object(absolute)]])
    }
}
