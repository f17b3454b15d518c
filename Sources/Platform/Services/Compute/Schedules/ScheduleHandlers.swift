import JSON
import PlatformKit
import SQL
import ServiceAPI

/// `os-schedules`.
struct ScheduleHandlers: Sendable {
    private struct Request: Decodable {
        let name: String
        let kind: RestorePointKind
        let resource: Schedule.Resource
        let names: [String]?
        let tag, target, timeZone: String?
        let times: [String]
        let days: [String]?
        let keep: RetentionRule
    }

    private static let maxPerProject = 100
    private static let maxNames = 100
    private static let maxRunsShown = 200

    let context: Context

    var routes: [Route] {
        let reader = Rule.reader("os-schedules:show")
        return [
            Route("GET", "/os-schedules", reader, list),
            Route("POST", "/os-schedules", .writer("os-schedules:create"), create),
            Route("GET", "/os-schedules/{schedule}", reader) { call in
                try context.read { Reply(200, ["schedule": try view(find(call, in: $0), in: $0)]) }
            },
            Route("DELETE", "/os-schedules/{schedule}", .writer("os-schedules:delete")) { call in
                try context.write(locking: [lock(call)]) { try find(call, in: $0.rows).delete(in: $0.rows) }
                return .done
            },
            Route("GET", "/os-schedules/{schedule}/runs", reader) { call in
                try context.read { try runs(where: "schedule_id = ?", [find(call, in: $0).id], in: $0) }
            },
            Route("POST", "/os-schedules/{schedule}/runs", .writer("os-schedules:run")) { call in
                try context.write(locking: [lock(call)]) { change in
                    var schedule = try find(call, in: change.rows)
                    schedule.nextAt = change.now
                    try schedule.update(in: change.rows)
                }
                return .accepted
            },
            Route("GET", "/servers/{id}/os-schedule-runs", reader) { call in
                try context.read { rows in
                    let server = try call.server(in: rows)
                    let condition = "subject_id = ? AND schedule_id IN (SELECT id FROM schedule WHERE project_id = ?)"
                    return try runs(where: condition, [server.id, server.projectID], in: rows)
                }
            },
        ]
    }

    private func find(_ call: Call, in rows: SQLConnection) throws -> Schedule {
        guard let schedule = try Schedule.find(call["schedule"], in: rows),
            try call.isAdmin || schedule.projectID == call.projectID
        else { throw Fault.notFound("Schedule", call["schedule"]) }
        return schedule
    }

    private func lock(_ call: Call) throws -> Lock { .project(try context.read { try find(call, in: $0).projectID }) }

    private func list(_ call: Call) throws -> Reply {
        try call.allowQuery(["project_id"])
        let project = try call.query("project_id") ?? call.projectID
        guard try call.isAdmin || project == call.projectID else {
            throw Fault.forbidden("os_compute_api:os-schedules:other_project")
        }
        return try context.read { rows in
            let schedules = try Schedule.all(where: "project_id = ? ORDER BY name", [.text(project)], in: rows)
            return call.list("schedules", try schedules.map { try view($0, in: rows) })
        }
    }

    private func create(_ call: Call) throws -> Reply {
        let request: Request = try call.request("schedule")
        var schedule = Schedule(
            id: context.world.newID(), projectID: try call.projectID, name: try Validation.name(request.name),
            kind: request.kind, resource: request.resource, names: Set(request.names ?? []).sorted(),
            tag: request.tag.nonEmpty, target: request.target.nonEmpty,
            timetable: try Timetable(times: request.times, days: request.days ?? [], zone: request.timeZone ?? "UTC"),
            keep: request.keep, createdAt: context.world.now)
        schedule.advance(past: schedule.createdAt)
        try validate(schedule)
        schedule.target = try target(of: schedule, call)
        let others = try context.read { try Schedule.all(where: "project_id = ?", [.text(schedule.projectID)], in: $0) }
        try ScheduleQuota(context: context).require(schedule, beside: others.filter { $0.name != schedule.name })
        return try context.write(locking: [.project(schedule.projectID)]) { [schedule] change in
            let others = try Schedule.all(where: "project_id = ?", [.text(schedule.projectID)], in: change.rows)
            guard others.count < Self.maxPerProject else {
                throw Fault(403, "A project has at most \(Self.maxPerProject) schedules.")
            }
            guard !others.contains(where: { $0.name == schedule.name }) else {
                throw Fault.conflict("The project already has a schedule with that name.")
            }
            try schedule.insert(in: change.rows)
            return Reply(201, ["schedule": try view(schedule, in: change.rows)])
        }
    }

    private func validate(_ schedule: Schedule) throws {
        try Validation.length(schedule.name, "name", max: 64)
        try schedule.keep.validate()
        try Validation.number(schedule.names.count, "number of names", max: Self.maxNames)
        guard !schedule.names.isEmpty || schedule.tag != nil else {
            throw Fault.invalid("names", "Give names or a tag.")
        }
        switch schedule.resource {
        case .server: _ = try Validation.tag(schedule.tag)
        case .volume:
            guard try Validation.length(schedule.tag, "tag")?.contains("=") ?? true else {
                throw Fault.invalid("tag", "That of a volume is one of its properties, as KEY=VALUE.")
            }
        case .database:
            guard schedule.kind == .backup, schedule.tag == nil else {
                throw Fault.invalid("Databases have no tags and no snapshots.")
            }
        }
        if let name = schedule.select(among: try schedule.subjects(in: context).all()).missing.first {
            throw Fault.invalid("names", "The project has no \(schedule.resource) '\(name.prefix(100))'.")
        }
    }

    private func target(of schedule: Schedule, _ call: Call) throws -> String? {
        guard schedule.kind == .backup else {
            guard schedule.target == nil else { throw Fault.invalid("target", "Only backups have one.") }
            return nil
        }
        let targets = try context.volumes(as: call.user, call.id).backupTargets()
        guard let target = targets.first(where: { schedule.target == nil ? $0.isDefault : $0.name == schedule.target })
        else {
            throw Fault.invalid("target", "It must be one of: \(targets.map(\.name).joined(separator: ", ")).")
        }
        guard schedule.resource != .server || target.isEncrypted || target.name == BackupTargetView.local else {
            throw BackupTargetView.missingKey(target.name)
        }
        return target.name == BackupTargetView.local ? schedule.target : target.name
    }

    private func view(_ schedule: Schedule, in rows: SQLConnection) throws -> JSONValue {
        let failures = try schedule.runs(.failed, in: rows)
        let unfinished = try ScheduleRun.count(
            where: "schedule_id = ? AND status IN ('waiting', 'running')", [.text(schedule.id)], in: rows)
        let isRunning = unfinished > 0 || schedule.nextAt <= context.world.now
        let what: JSONValue = [
            "id": schedule.id.stored, "name": schedule.name.stored, "project_id": schedule.projectID.stored,
            "kind": schedule.kind.stored, "resource": schedule.resource.stored, "names": schedule.names.stored,
            "tag": schedule.tag.stored, "target": schedule.target.stored,
            "keep": ValueEncoder.encode(schedule.keep, omittingNil: true),
        ]
        let when: JSONValue = [
            "times": schedule.timetable.times.stored, "days": schedule.timetable.days.stored,
            "time_zone": schedule.timetable.zone.stored, "next_run": Timestamp.brief(schedule.nextAt),
            "status": .string(isRunning ? "running" : failures.isEmpty ? "active" : "failed"),
            "failures": .array(failures.prefix(Self.maxRunsShown).map(view)),
        ]
        return what + when
    }

    private func view(_ run: ScheduleRun) -> JSONValue {
        [
            "id": run.id.stored, "schedule_id": run.scheduleID.stored, "subject_id": run.subjectID.stored,
            "subject_name": run.subjectName.stored, "status": run.status.stored, "product_id": run.productID.stored,
            "fail_reason": run.problem.stored, "created_at": Timestamp.brief(run.createdAt),
        ]
    }

    private func runs(where condition: String, _ values: [String], in rows: SQLConnection) throws -> Reply {
        let runs = try ScheduleRun.all(
            where: "\(condition) AND status <> 'expired' ORDER BY created_at DESC, id LIMIT \(Self.maxRunsShown)",
            values.map(SQLValue.text), in: rows)
        return Reply(200, ["runs": .array(runs.map(view))])
    }
}
