import JSON
import PlatformKit
import SQL

struct QuotaHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (read, update) = (Rule.reader("os-quota-sets:show"), Rule.admin("os-quota-sets:update"))
        let classes = Rule.admin("os-quota-class-sets")
        return [
            Route("GET", "/limits", .anybody("os_compute_api:limits"), limits),
            Route("GET", "/os-quota-sets/{id}", read) { try show($0, inDetail: false) },
            Route("GET", "/os-quota-sets/{id}/detail", read) { try show($0, inDetail: true) },
            Route("GET", "/os-quota-sets/{id}/defaults", .anybody("os_compute_api:os-quota-sets:defaults")) { call in
                let limits = try context.read { try Usage.limits(of: Quotas.defaults, in: $0) }
                return Reply(200, ["quota_set": view(limits, call) + ["id": call["id"].stored]])
            },
            Route("PUT", "/os-quota-sets/{id}", update, set), Route("DELETE", "/os-quota-sets/{id}", update, reset),
            Route("GET", "/os-quota-class-sets/{id}", classes) { call in
                let limits = try context.read { try Usage.limits(of: scope(ofClass: call), in: $0) }
                return Reply(200, ["quota_class_set": view(limits, call, isClass: true) + ["id": call["id"].stored]])
            },
            Route("PUT", "/os-quota-class-sets/{id}", classes) { call in
                let limits = try context.write { change in
                    try Quotas.set(requested(call, isClass: true), of: scope(ofClass: call), in: change.rows)
                    return try Usage.limits(of: scope(ofClass: call), in: change.rows)
                }
                return Reply(200, ["quota_class_set": view(limits, call, isClass: true)])
            },
        ]
    }

    private func members(isClass: Bool) -> Call.Members {
        var members = Call.Members()
        for name in ["fixed_ips", "floating_ips", "security_groups", "security_group_rules"] {
            members[name] = 1...(isClass ? 49 : 35)
        }
        for name in Usage.builtInLimits.keys where name.hasPrefix("injected") { members[name] = 1...56 }
        return members
    }

    private func view(_ limits: [String: Int], _ call: Call, isClass: Bool = false, used: [String: Int]? = nil)
        -> JSONValue
    {
        let all = limits.sorted { $0.key < $1.key }.map { name, limit -> JSONMember in
            guard let used else { return JSONMember(name, limit.stored) }
            return JSONMember(name, ["limit": limit.stored, "in_use": (used[name] ?? 0).stored, "reserved": 0])
        }
        return call.versioned(.object(all), members(isClass: isClass))
    }

    /// As in Nova, only the class `default` has an effect.
    private func scope(ofClass call: Call) throws -> String {
        call["id"] == "default" ? Quotas.defaults : "class \(try Validation.name(call["id"], "id"))"
    }

    private func requested(_ call: Call, isClass: Bool) throws -> [String: Int] {
        var limits: [String: Int] = [:]
        let versions = members(isClass: isClass)
        for member in try call.object(isClass ? "quota_class_set" : "quota_set").members ?? []
        where isClass || member.name != "force" {
            guard Usage.builtInLimits[member.name] != nil, versions[member.name]?.contains(call.minor) ?? true else {
                throw Fault.invalid(member.name, "There is no such quota.")
            }
            let limit = try ValueDecoder.decode(Int.self, from: member.value, named: member.name)
            limits[member.name] = try Validation.number(limit, member.name, min: Quotas.unlimited)
        }
        return limits
    }

    private func user(_ call: Call) throws -> String? {
        try call.allowQuery(["user_id"])
        try Validation.name(call["id"], "project")
        return try call.query("user_id").nonEmpty.map { try Validation.name($0, "user_id") }
    }

    private func show(_ call: Call, inDetail: Bool) throws -> Reply {
        let (project, user) = (call["id"], try user(call))
        guard call.isAdmin || project == call.caller?.project?.id else {
            throw Fault.forbidden("os_compute_api:os-quota-sets:show")
        }
        return try context.read { rows in
            let limits = try Usage.limits(of: project, user: user, in: rows)
            let used = inDetail ? try Usage.of(project, user: user, in: rows) : nil
            return Reply(200, ["quota_set": view(limits, call, used: used) + ["id": project.stored]])
        }
    }

    private func set(_ call: Call) throws -> Reply {
        let (project, user, limits) = (call["id"], try user(call), try requested(call, isClass: false))
        let isForced = try ValueDecoder.decode(
            Bool.self, from: call.body["quota_set"]?["force"] ?? false, named: "force")
        return try context.write(locking: [.project(project)]) { change in
            let used = try Usage.of(project, user: user, in: change.rows)
            let ceilings = user == nil ? [:] : try Usage.limits(of: project, in: change.rows)
            for (name, limit) in limits where !isForced {
                guard limit == Quotas.unlimited || limit >= used[name] ?? 0 else {
                    throw Fault.invalid("Quota limit \(limit) for \(name) is less than what is in use.")
                }
                if let ceiling = ceilings[name], ceiling != Quotas.unlimited, !(0...ceiling).contains(limit) {
                    throw Fault.invalid("Quota limit \(limit) for \(name) exceeds the project's, \(ceiling).")
                }
            }
            try Quotas.set(limits, of: user.map { Usage.scope(project, user: $0) } ?? project, in: change.rows)
            return Reply(200, ["quota_set": view(try Usage.limits(of: project, user: user, in: change.rows), call)])
        }
    }

    private func reset(_ call: Call) throws -> Reply {
        let (project, user) = (call["id"], try user(call))
        try context.write(locking: [.project(project)]) { change in
            if let user { return try Quotas.reset(Usage.scope(project, user: user), in: change.rows) }
            let prefix = SQLValue.text(Usage.scope(project, user: ""))
            try change.rows.run("DELETE FROM quota WHERE replace(project_id, ?, '') <> project_id", [prefix])
            try Quotas.reset(project, in: change.rows)
        }
        return .accepted
    }

    private func limits(_ call: Call) throws -> Reply {
        try call.allowQuery(["tenant_id", "reserved"])
        let project = try call.query("tenant_id").nonEmpty ?? call.projectID
        guard call.isAdmin || project == call.caller?.project?.id else {
            throw Fault.forbidden("os_compute_api:limits:other_project")
        }
        let (limits, used) = try context.read { (try Usage.limits(of: project, in: $0), try Usage.of(project, in: $0)) }
        let table: [(resource: String, limit: String, used: String?, last: Int)] = [
            ("instances", "maxTotalInstances", "totalInstancesUsed", latest),
            ("cores", "maxTotalCores", "totalCoresUsed", latest), ("ram", "maxTotalRAMSize", "totalRAMUsed", latest),
            ("server_groups", "maxServerGroups", "totalServerGroupsUsed", latest),
            ("server_group_members", "maxServerGroupMembers", nil, latest),
            ("key_pairs", "maxTotalKeypairs", nil, latest), ("metadata_items", "maxServerMeta", nil, latest),
            ("metadata_items", "maxImageMeta", nil, 38), ("injected_files", "maxPersonality", nil, 56),
            ("injected_file_content_bytes", "maxPersonalitySize", nil, 56),
            ("floating_ips", "maxTotalFloatingIps", "totalFloatingIpsUsed", 35),
            ("security_groups", "maxSecurityGroups", "totalSecurityGroupsUsed", 35),
            ("security_group_rules", "maxSecurityGroupRules", nil, 35),
        ]
        var members: [JSONMember] = []
        for row in table where call.minor <= row.last {
            members.append(JSONMember(row.limit, limits[row.resource].stored))
            if let name = row.used { members.append(JSONMember(name, (used[row.resource] ?? 0).stored)) }
        }
        return Reply(200, ["limits": ["rate": [], "absolute": .object(members)]])
    }
}
