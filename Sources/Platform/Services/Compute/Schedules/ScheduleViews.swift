import PlatformKit
import SQL
import ServiceAPI
import Timetables

extension ScheduleView {
    /// What one project learns of a schedule: only the failures that concern it.
    init(
        _ schedule: Schedule, seenBy project: String, at now: Int64, in rows: SQLConnection,
        failures isShown: (ScheduleRun) throws -> Bool
    ) throws {
        try self.init(schedule, at: now, in: rows)
        let failed = try schedule.runs(.failed, in: rows).filter(isShown)
        projectID = project
        failures = failed.prefix(ScheduleRunView.maxShown).map { ScheduleRunView($0) }
        status = paused ? .paused : failed.isEmpty ? .active : .failed
    }

    init(_ schedule: Schedule, at now: Int64, in rows: SQLConnection) throws {
        let unfinished = try ScheduleRun.count(
            where: "schedule_id = ? AND status IN ('waiting', 'running')", [schedule.id.sql], in: rows)
        let failed = try schedule.runs(.failed, in: rows)
        self.init()
        id = schedule.id
        name = schedule.name
        projectID = schedule.projectID
        kind = schedule.kind
        resource = schedule.resource
        names = schedule.names
        tag = schedule.tag
        target = schedule.target
        all = schedule.scope != nil
        allProjects = schedule.scope == .cloud
        paused = schedule.isPaused == true
        keep.last = schedule.keep.last
        keep.daily = schedule.keep.daily
        keep.weekly = schedule.keep.weekly
        keep.monthly = schedule.keep.monthly
        times = schedule.timetable.times
        days = schedule.timetable.days.map(\.rawValue)
        timeZone = schedule.timetable.zone
        nextRun = schedule.nextAt == Schedule.never ? nil : Moment(schedule.nextAt)
        let idle: Status = paused ? .paused : failed.isEmpty ? .active : .failed
        status = unfinished > 0 || schedule.nextAt <= now ? .running : idle
        failures = failed.prefix(ScheduleRunView.maxShown).map { ScheduleRunView($0) }
    }
}

extension ScheduleRunView {
    static let maxShown = 200

    init(_ run: ScheduleRun) {
        self.init()
        id = run.id
        scheduleID = run.scheduleID
        subjectID = run.plainSubjectID
        subjectName = run.subjectName
        status = run.status
        productID = run.productID
        failReason = run.problem
        createdAt = Moment(run.createdAt)
    }
}

/// The payload of `schedule.run.*`.
struct ScheduleRunEvent: Document {
    var scheduleID = ScheduleID.blank
    var displayName = ""
    var tenantID = ""
    var subjectID = ""
    var subjectName = ""
    var message: String?
}
