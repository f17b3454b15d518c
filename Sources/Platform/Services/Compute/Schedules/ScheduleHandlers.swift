import PlatformKit
import SQL
import ServiceAPI
import Timetables

/// `os-schedules`.
struct ScheduleHandlers: Sendable {
    private static let maxPerProject = 100

    let context: Context

    var routes: [Route] {
        let reader = Rule.reader("os-schedules:show")
        return [
            Route(.get, "/os-schedules", reader, run: list),
            Route(.post, "/os-schedules", .writer("os-schedules:create"), 201, run: create),
            Route(.get, "/os-schedules/{schedule}", reader, run: show),
            Route(.put, "/os-schedules/{schedule}", .writer("os-schedules:update"), run: update),
            Route(.delete, "/os-schedules/{schedule}", .writer("os-schedules:delete"), run: delete),
            Route(.get, "/os-schedules/{schedule}/runs", reader, run: listRuns),
            Route(.post, "/os-schedules/{schedule}/runs", .writer("os-schedules:run"), 202, run: runNow),
            Route(.get, "/servers/{id}/os-schedules", reader, run: listCovering),
            Route(.get, "/servers/{id}/os-schedule-runs", reader, run: listServerRuns),
        ]
    }

    /// A schedule that the caller may change, and whose runs they may list.
    private func find(_ call: Call, in rows: SQLConnection) throws -> Schedule {
        let schedule = try findVisible(call, in: rows)
        guard call.isAdmin || schedule.scope != .cloud else {
            throw Fault(403, "This schedule is the operator's. Only an administrator can manage it.")
        }
        return schedule
    }

    private func findVisible(_ call: Call, in rows: SQLConnection) throws -> Schedule {
        guard let schedule = try Schedule.find(call.pathID("schedule"), in: rows),
            try call.isAdmin || schedule.projectID == call.projectID || schedule.scope == .cloud
        else { throw Fault.notFound("Schedule", call["schedule"]) }
        return schedule
    }

    /// Members see a schedule for all projects, but nothing about its runs for other projects.
    private func view(_ schedule: Schedule, _ call: Call, in rows: SQLConnection) throws -> ScheduleView {
        let now = context.world.now
        guard !call.isAdmin, schedule.scope == .cloud else { return try ScheduleView(schedule, at: now, in: rows) }
        let project = try call.projectID
        return try ScheduleView(schedule, seenBy: project, at: now, in: rows) { try $0.owner(in: rows) == project }
    }

    private func lock(_ call: Call) throws -> Lock { .project(try context.read { try find(call, in: $0).projectID }) }

    private func show(_ call: Call) throws -> ScheduleView {
        try context.read { try view(findVisible(call, in: $0), call, in: $0) }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write(locking: [lock(call)]) { try find(call, in: $0.rows).delete(in: $0.rows) }
        return .done
    }

    private func list(_ call: Call, _ query: ScheduleQuery) throws -> [ScheduleView] {
        let project = try query.allProjects == true ? nil : query.projectID ?? call.projectID
        guard try call.isAdmin || project == call.projectID else {
            throw Fault.forbidden("os_compute_api:os-schedules:other_project")
        }
        return try context.read { rows in
            let filter = Page.Filter("project_id", is: project)
            let condition = call.isAdmin ? filter.sql : "(\(filter.sql)) OR scope = 'cloud'"
            let schedules = try Schedule.all(where: "\(condition) ORDER BY name, id", filter.values, in: rows)
            return try schedules.map { try view($0, call, in: rows) }
        }
    }

    /// Members also learn of a schedule for all projects, but nothing about its runs for other servers.
    private func listCovering(_ call: Call) throws -> [ScheduleView] {
        try context.read { rows in
            let server = try call.server(in: rows)
            guard let subject = try ScheduleSubjects.server(server.id, in: rows), !subject.isPartOfAnother else {
                return []
            }
            let schedules = try Schedule.all(
                where: "project_id = ? OR scope = 'cloud' ORDER BY name", [.text(server.projectID)], in: rows)
            return try schedules.filter { $0.covers(subject) }.map { schedule -> ScheduleView in
                try ScheduleView(schedule, seenBy: server.projectID, at: context.world.now, in: rows) { run in
                    run.subjectID == subject.id
                }
            }
        }
    }

    private func create(_ call: Call, _ request: CreateScheduleRequest) throws -> ScheduleView {
        guard call.isAdmin || !request.allProjects else {
            throw Fault.forbidden("os_compute_api:os-schedules:all_projects")
        }
        guard let call = try call.acting(in: request.projectID ?? call.projectID, context.world) else {
            throw Fault.invalid("project_id", "There is no such project.")
        }
        var schedule = Schedule(
            id: ScheduleID(context.world.newID()), projectID: try call.projectID, name: request.name,
            kind: request.kind, resource: request.resource, names: request.names, tag: request.tag,
            scope: request.allProjects ? .cloud : request.all || request.resource == .everything ? .project : nil,
            target: request.target,
            timetable: try Timetable(times: request.times, days: request.days, zone: request.timeZone),
            keep: RetentionRule(request.keep), isPaused: request.paused, createdAt: context.world.now)
        schedule.advance(past: schedule.createdAt)
        try validate(schedule)
        schedule.target = try target(of: schedule, call)
        try requireQuota(for: schedule)
        return try context.write(locking: [.project(schedule.projectID)]) { [schedule] change in
            guard try others(beside: schedule, in: change.rows).count < Self.maxPerProject else {
                throw Fault(403, "A project has at most \(Self.maxPerProject) schedules.")
            }
            try schedule.insert(in: change.rows)
            return try ScheduleView(schedule, at: change.now, in: change.rows)
        }
    }

    /// Checks only what changes, so that a schedule whose server or target is gone can still be paused.
    private func update(_ call: Call, _ request: Update<CreateScheduleRequest>) throws -> ScheduleView {
        let old = try context.read { try find(call, in: $0) }
        var new = try old.edited(by: request.fields)
        let hasOtherSubjects = new.names != old.names || new.tag != old.tag || new.scope != old.scope
        if hasOtherSubjects { try validate(new) }
        if new.target != old.target { new.target = try target(of: new, call) }
        if hasOtherSubjects || new.keep != old.keep || new.timetable != old.timetable { try requireQuota(for: new) }
        return try context.write(locking: [.project(old.projectID)]) { [new] change in
            // The runner or another request may have changed it meanwhile.
            let current = try find(call, in: change.rows)
            var schedule = try current.edited(by: request.fields)
            if request.fields.$target.isGiven { schedule.target = new.target }
            if schedule.timetable != current.timetable || (schedule.isPaused == true) != (current.isPaused == true) {
                schedule.advance(past: change.now)
            }
            _ = try others(beside: schedule, in: change.rows)
            try schedule.update(in: change.rows)
            return try ScheduleView(schedule, at: change.now, in: change.rows)
        }
    }

    /// The project's other schedules. Throws if one has the same name.
    private func others(beside schedule: Schedule, in rows: SQLConnection) throws -> [Schedule] {
        let others = try Schedule.all(
            where: "project_id = ? AND id <> ?", [.text(schedule.projectID), schedule.id.sql], in: rows)
        guard !others.contains(where: { $0.name == schedule.name }) else {
            throw Fault.conflict("The project already has a schedule with that name.")
        }
        return others
    }

    private func requireQuota(for schedule: Schedule) throws {
        try ScheduleQuota(context: context).require(
            schedule, beside: context.read { try others(beside: schedule, in: $0) })
    }

    private func validate(_ schedule: Schedule) throws {
        guard (schedule.names.isEmpty && schedule.tag == nil) == (schedule.scope != nil) else {
            throw Fault.invalid("names", "Give names or a tag, or else all.")
        }
        guard !schedule.isWide || context.world.isUpgradeFinished() else {
            throw Fault.conflict("This kind of schedule needs `ringfort upgrade finish`.")
        }
        switch schedule.resource {
        case .everything:
            guard schedule.kind == .backup, schedule.scope != nil else {
                throw Fault.invalid("A schedule for everything takes backups, and has no names and no tag.")
            }
        case .server: try FieldOption.serverTag.check(schedule.tag, named: "tag")
        case .volume:
            guard schedule.tag?.contains("=") ?? true else {
                throw Fault.invalid("tag", "That of a volume is one of its properties, as KEY=VALUE.")
            }
        case .database:
            guard schedule.kind == .backup, schedule.tag == nil else {
                throw Fault.invalid("Databases have no tags and no snapshots.")
            }
        }
        if let name = schedule.select(among: try schedule.candidates(in: context)).missing.first {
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
        guard !target.isReadOnly else { throw Fault.invalid("target", "It is read-only.") }
        let hasServers = [.server, .everything].contains(schedule.resource)
        guard !hasServers || target.isEncrypted || target.name == BackupTargetView.local else {
            throw BackupTargetView.missingKey(target.name)
        }
        return target.name == BackupTargetView.local ? schedule.target : target.name
    }

    // MARK: Runs

    private func runNow(_ call: Call) throws -> NoContent {
        try context.write(locking: [lock(call)]) { change in
            var schedule = try find(call, in: change.rows)
            guard try !schedule.isSuspended(context.world) else {
                throw Fault.conflict("The schedule's project is disabled or deleted.")
            }
            schedule.nextAt = change.now
            try schedule.update(in: change.rows)
        }
        return .done
    }

    private func listRuns(_ call: Call) throws -> [ScheduleRunView] {
        try context.read { try runs(where: "schedule_id = ?", [find(call, in: $0).id.sql], in: $0) }
    }

    private func listServerRuns(_ call: Call) throws -> [ScheduleRunView] {
        try context.read { rows in
            let server = try call.server(in: rows)
            let condition =
                "subject_id = ? AND schedule_id IN (SELECT id FROM schedule WHERE project_id = ? OR scope = 'cloud')"
            return try runs(where: condition, [server.id.sql, .text(server.projectID)], in: rows)
        }
    }

    private func runs(where condition: String, _ values: [SQLValue], in rows: SQLConnection) throws -> [ScheduleRunView]
    {
        let rest = "AND status <> 'expired' ORDER BY created_at DESC, id LIMIT \(ScheduleRunView.maxShown)"
        return try ScheduleRun.all(where: "\(condition) \(rest)", values, in: rows).map { ScheduleRunView($0) }
    }
}

extension Schedule {
    /// `all` replaces names and a tag, and they replace it.
    fileprivate func edited(by fields: CreateScheduleRequest) throws -> Schedule {
        var new = self
        if fields.all {
            new.scope = scope ?? .project
            new.names = []
            new.tag = nil
        } else if fields.$all.isGiven || !fields.names.isEmpty || fields.tag != nil {
            guard scope != .cloud else {
                throw Fault.invalid("all", "A schedule for all projects takes no names and no tag.")
            }
            new.scope = nil
        }
        fields.$name.apply(to: &new.name)
        fields.$names.apply(to: &new.names)
        fields.$tag.apply(to: &new.tag)
        fields.$target.apply(to: &new.target)
        if fields.$keep.isGiven { new.keep = RetentionRule(fields.keep) }
        if fields.$paused.isGiven { new.isPaused = fields.paused }
        guard fields.$times.isGiven || fields.$days.isGiven || fields.$timeZone.isGiven else { return new }
        new.timetable = try Timetable(
            times: fields.$times.isGiven ? fields.times : timetable.times,
            days: fields.$days.isGiven ? fields.days : timetable.days.map(\.rawValue),
            zone: fields.$timeZone.isGiven ? fields.timeZone : timetable.zone)
        return new
    }
}

extension RetentionRule {
    fileprivate init(_ counts: RetentionCounts) {
        self.init()
        (last, daily, weekly, monthly) = (counts.last, counts.daily, counts.weekly, counts.monthly)
    }
}
