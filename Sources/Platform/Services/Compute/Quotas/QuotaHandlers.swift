import PlatformKit
import SQL
import ServiceAPI

/// `os-quota-sets`, `os-quota-class-sets` and `/limits`.
struct QuotaHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let read = Rule.reader("os-quota-sets:show")
        let update = Rule.admin("os-quota-sets:update")
        let classes = Rule.admin("os-quota-class-sets")
        return [
            Route(.get, "/limits", .anybody("os_compute_api:limits"), run: limits),
            Route(.get, "/os-quota-sets/{id}", read, run: show),
            Route(.get, "/os-quota-sets/{id}/detail", read, run: showUsage),
            Route(
                .get, "/os-quota-sets/{id}/defaults", .anybody("os_compute_api:os-quota-sets:defaults"), run: defaults),
            Route(.put, "/os-quota-sets/{id}", update, run: set),
            Route(.delete, "/os-quota-sets/{id}", update, 202, run: reset),
            Route(.get, "/os-quota-class-sets/{id}", classes, run: showClass),
            Route(.put, "/os-quota-class-sets/{id}", classes, run: setClass),
        ]
    }

    /// The project in the path, if the caller may see its quotas.
    private func project(_ call: Call) throws -> String {
        let project = try FieldOption.printableName.check(call["id"], named: "project")
        guard call.isAdmin || project == call.caller?.project?.id else {
            throw Fault.forbidden("os_compute_api:os-quota-sets:show")
        }
        return project
    }

    private func show(_ call: Call, _ query: QuotaUserQuery) throws -> ProjectQuotas {
        let project = try project(call)
        return ProjectQuotas(
            try context.read { try Usage.limits(of: project, user: query.userID, in: $0) }, id: project)
    }

    private func showUsage(_ call: Call, _ query: QuotaUserQuery) throws -> ComputeQuotaSet<
        ProjectQuotaScope, QuotaDetailView
    > {
        let project = try project(call)
        return try context.read { rows in
            var details = try Usage.limits(of: project, user: query.userID, in: rows).mapValues {
                QuotaDetailView(limit: $0)
            }
            for (quota, used) in try Usage.of(project, user: query.userID, in: rows) { details[quota]?.inUse = used }
            return ComputeQuotaSet(details, id: project)
        }
    }

    private func defaults(_ call: Call) throws -> ProjectQuotas {
        ProjectQuotas(try context.read { try Usage.limits(of: Quotas.defaults, in: $0) }, id: call["id"])
    }

    private func set(_ call: Call, _ query: QuotaUserQuery, _ request: Update<ComputeQuotaRequest>) throws
        -> ProjectQuotas
    {
        let project = try project(call)
        let user = query.userID
        let limits = request.fields.limits.given
        return try context.write(locking: [.project(project)]) { change in
            let used = try Usage.of(project, user: user, in: change.rows)
            let ceilings = user == nil ? [:] : try Usage.limits(of: project, in: change.rows)
            for (quota, limit) in limits where !request.fields.force {
                guard limit == Quotas.unlimited || limit >= used[quota] ?? 0 else {
                    throw Fault.invalid("Quota limit \(limit) for \(quota.rawValue) is less than what is in use.")
                }
                if let ceiling = ceilings[quota], ceiling != Quotas.unlimited, !(0...ceiling).contains(limit) {
                    throw Fault.invalid("Quota limit \(limit) for \(quota.rawValue) exceeds the project's, \(ceiling).")
                }
            }
            try Quotas.set(limits.byName, of: user.map { Usage.scope(project, user: $0) } ?? project, in: change.rows)
            return ProjectQuotas(try Usage.limits(of: project, user: user, in: change.rows))
        }
    }

    private func reset(_ call: Call, _ query: QuotaUserQuery) throws -> NoContent {
        let project = try project(call)
        try context.write(locking: [.project(project)]) { change in
            if let user = query.userID { return try Quotas.reset(Usage.scope(project, user: user), in: change.rows) }
            let prefix = SQLValue.text(Usage.scope(project, user: ""))
            try change.rows.run("DELETE FROM quota WHERE replace(project_id, ?, '') <> project_id", [prefix])
            try Quotas.reset(project, in: change.rows)
        }
        return .done
    }

    /// As in Nova, only the class `default` has an effect.
    private func scope(ofClass call: Call) throws -> String {
        let name = try FieldOption.printableName.check(call["id"], named: "id")
        return name == "default" ? Quotas.defaults : "class \(name)"
    }

    private func showClass(_ call: Call) throws -> ClassQuotas {
        ClassQuotas(try context.read { try Usage.limits(of: scope(ofClass: call), in: $0) }, id: call["id"])
    }

    private func setClass(_ call: Call, _ request: Update<ClassQuotas>) throws -> ClassQuotas {
        try context.write { change in
            try Quotas.set(request.fields.given.byName, of: scope(ofClass: call), in: change.rows)
            return ClassQuotas(try Usage.limits(of: scope(ofClass: call), in: change.rows))
        }
    }

    private func limits(_ call: Call, _ query: LimitsQuery) throws -> LimitsView {
        let project = try query.tenantID ?? call.projectID
        guard call.isAdmin || project == call.caller?.project?.id else {
            throw Fault.forbidden("os_compute_api:limits:other_project")
        }
        let (limits, used) = try context.read { (try Usage.limits(of: project, in: $0), try Usage.of(project, in: $0)) }
        return LimitsView(absolute: AbsoluteLimitsView(ProjectQuotas(limits), used: used))
    }
}
