import PlatformKit
import SQL
import ServiceAPI
import Timetables

/// Takes snapshots or backups of some of a project's resources. See Documentation/guides/schedules.md.
struct Schedule: Record, Equatable {
    /// Whose resources it covers without naming them.
    enum Scope: String, StoredValue { case project, cloud }

    static let table = "schedule"
    /// A server with this tag needs no backup, and its project's schedules for all servers leave it out.
    static let exemptionTag = "no-backup"
    /// The `nextAt` of a paused schedule, in the year 9999.
    static let never = 253_370_764_800 * Moment.second

    let id: ScheduleID
    let projectID: String
    var name: String
    let kind: RestorePointKind
    let resource: ScheduledResource
    /// Names or ids. They are looked up for each run.
    var names: [String]
    var tag: String?
    var scope: Scope?
    /// Without one, backups go to this store until the operator makes another target the default. That one is then kept.
    var target: String?
    var timetable: Timetable
    var keep: RetentionRule
    var isPaused: Bool?
    var nextAt: Int64 = 0
    let createdAt: Int64

    /// However many runs were missed, one is made up.
    mutating func advance(past now: Int64) {
        nextAt = isPaused == true ? Self.never : timetable.next(after: now / Moment.second) * Moment.second
    }

    /// Whether its project is disabled or deleted. A schedule for all projects goes on regardless.
    func isSuspended(_ world: World) throws -> Bool { try scope != .cloud && world.projectState(projectID) != .enabled }

    /// Newest first.
    func runs(_ status: ScheduleRunView.Status, of subject: String? = nil, in rows: SQLConnection) throws
        -> [ScheduleRun]
    {
        var filter = Page.Filter()
        filter.add("schedule_id = ? AND status = ?", [id.sql, .text(status.rawValue)])
        if let subject { filter.add("subject_id = ?", [.text(subject)]) }
        return try ScheduleRun.all(where: "\(filter.sql) ORDER BY created_at DESC", filter.values, in: rows)
    }
}

/// One run of a schedule on one subject. Only its own product, a snapshot or a backup, is ever deleted.
struct ScheduleRun: Record {
    static let table = "schedule_run"

    let id: ScheduleRunID
    let scheduleID: ScheduleID
    /// `ScheduleSubjects` knows the kinds of the subject's and the product's ids.
    let subjectID, subjectName: String
    var status = ScheduleRunView.Status.waiting
    var productID, problem: String?
    let createdAt: Int64
    /// When it was first tried.
    var startedAt: Int64?
    /// When the runner has to look at it again.
    var checkAt: Int64?

    var requestID: String { "req-\(id)" }

    /// A repeated attempt finds the product by it.
    func productName(in schedule: Schedule) -> String { RestorePointHandlers.name(schedule.name, at: createdAt, id) }

    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("schedules", every: .seconds(15)) { outcome in
            let query = """
                SELECT schedule.name AS name, schedule_id, subject_id, subject_name, problem,
                    schedule.project_id AS owner, scope,
                    COALESCE((SELECT project_id FROM server WHERE server.id = subject_id AND scope = 'cloud'),
                        schedule.project_id) AS project_id
                FROM schedule_run JOIN schedule ON schedule.id = schedule_id
                WHERE status = 'failed' ORDER BY schedule_run.created_at DESC LIMIT 1000
                """
            var states: [String: ProjectState] = [:]
            let failed = try context.read { try $0.rows(query) }.filter { row in
                let owner: String = try row.value("owner")
                if states[owner] == nil { states[owner] = try context.world.projectState(owner) }
                return states[owner] == .enabled || row.text("scope") == Schedule.Scope.cloud.rawValue
            }
            outcome.gauges[.failedSchedules] = Double(failed.count)
            guard let newest = failed.first else { return }
            let names = try failed.map { row in
                try
                    "\(row.value("name") as String) for \(row.value("subject_name") as String) in project \(row.value("project_id") as String)"
                    .withoutControlCharacters
            }
            let subjects = try zip(failed, names).map { row, name in
                try Finding.Subject(
                    "schedule \(row.value("schedule_id") as String) for \(row.value("subject_id") as String)",
                    project: row.text("project_id"),
                    message: "The schedule \(name) has failed: \(row.value("problem") as String)")
            }
            // Not a problem of the cloud: any member can cause it, and `status --check` guards upgrades.
            let finding = Finding.note(
                "schedule-failed", "The last run of these schedules has failed: \(Finding.list(names))",
                fix:
                    "Older snapshots and backups are kept. Remove the cause, then run `ringfort schedule run NAME` in its project."
            )
            outcome.findings.append(finding.because(try newest.value("problem")).about(subjects: subjects))
        }
    }
}

extension String {
    /// For a name that a user has chosen, on its way to an operator's terminal.
    var withoutControlCharacters: String {
        filter { character in character.unicodeScalars.allSatisfy { $0.properties.generalCategory != .control } }
    }
}
