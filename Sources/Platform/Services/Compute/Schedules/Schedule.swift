import PlatformKit
import SQL
import ServiceAPI
import Timetables

/// Takes snapshots or backups of some of a project's resources. See Documentation/guides/schedules.md.
struct Schedule: Record, Equatable {
    /// Whose resources it covers without naming them.
    enum Scope: String, StoredValue { case project, cloud }

    static let table = "schedule"
    /// A server with this tag, or a volume with this property set to `true`, needs no backup. Its project's schedules
    /// for all of them leave it out.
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

    /// Whether it has volumes or databases of other projects, or beside servers. Release 1.0 knows no such schedule.
    var isWide: Bool { resource == .everything || scope == .cloud && resource != .server }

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
    /// The id is what `Schedule.key(of:)` returns, or a name that matches nothing.
    let subjectID, subjectName: String
    var status = ScheduleRunView.Status.waiting
    var productID, problem: String?
    let createdAt: Int64
    /// When it was first tried.
    var startedAt: Int64?
    /// When the runner has to look at it again.
    var checkAt: Int64?

    var requestID: String { "req-\(id)" }
    private var reason: String { problem ?? "The reason is unknown." }

    /// A repeated attempt finds the product by it.
    func productName(in schedule: Schedule) -> String { RestorePointHandlers.name(schedule.name, at: createdAt, id) }

    /// Whether it is an `OperatorBackup`. Only its run shows that for one from release 1.0's schedule for all projects.
    static func isOperators(_ backup: RestorePointView, in rows: SQLConnection) throws -> Bool {
        guard backup.kind == .backup else { return false }
        if backup.isOperators == true { return true }
        return try count(
            where:
                "schedule_id IN (SELECT id FROM schedule WHERE scope = 'cloud') AND subject_id = ? AND product_id = ?",
            [backup.serverID.sql, backup.id.sql], in: rows) > 0
    }

    static func healthCheck(_ context: Context) -> HealthCheck {
        HealthCheck("schedules", every: .seconds(15)) { outcome in
            let found = try context.read { rows in
                let schedules = Dictionary(uniqueKeysWithValues: try Schedule.all(in: rows).map { ($0.id, $0) })
                return try all(where: "status = 'failed' ORDER BY created_at DESC LIMIT 1000", in: rows).compactMap {
                    run in
                    try schedules[run.scheduleID].map {
                        (run: run, schedule: $0, project: try run.projectID(in: $0, rows))
                    }
                }
            }
            var suspended: [ScheduleID: Bool] = [:]
            let failed = try found.filter { _, schedule, _ in
                if suspended[schedule.id] == nil { suspended[schedule.id] = try schedule.isSuspended(context.world) }
                return suspended[schedule.id] == false
            }
            outcome.gauges[.failedSchedules] = Double(failed.count)
            guard let newest = failed.first?.run else { return }
            let projects = context.names(ofProjects: failed.map(\.project))
            let names = failed.map { run, schedule, project in
                "\(schedule.name) for \(run.subjectName) in project \(projects[project] ?? project)"
                    .withoutControlCharacters
            }
            let subjects = zip(failed, names).map { failure, name in
                Finding.Subject(
                    "schedule \(failure.schedule.id) for \(failure.run.plainSubjectID)", project: failure.project,
                    message: "The schedule \(name) has failed: \(failure.run.reason)")
            }
            // Not a problem of the cloud: any member can cause it, and `status --check` guards upgrades.
            let finding = Finding.note(
                "schedule-failed", "The last run of these schedules has failed: \(Finding.list(names))",
                fix:
                    "Older snapshots and backups are kept. Remove the cause, then run `ringfort schedule run NAME` in its project."
            )
            outcome.findings.append(finding.because(newest.reason).about(subjects: subjects))
        }
    }
}

extension String {
    /// For a name that a user has chosen, on its way to an operator's terminal.
    var withoutControlCharacters: String {
        filter { character in character.unicodeScalars.allSatisfy { $0.properties.generalCategory != .control } }
    }
}
