import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import Timetables

/// Finds the servers, volumes and databases that no schedule backs up, or that have no recent backup outside this store.
struct CoverageCheck {
    /// What lacks protection.
    struct Gaps {
        /// In projects that no backup schedule applies to.
        var neverScheduled: [ScheduleSubject] = []
        /// Left out by the backup schedules of their project, or by those for all projects.
        var unscheduled: [ScheduleSubject] = []
        var overdue: [ScheduleSubject] = []
    }

    let context: Context

    private static let day = Timetable.secondsPerDay * Moment.second

    var healthCheck: HealthCheck {
        let known = Mutex(Gaps())
        return HealthCheck("offsite-backups", every: .seconds(30)) { outcome in
            do {
                let found = try gaps()
                known.withLock { $0 = found }
            } catch  where error.isInterruption || (error as? Fault)?.status == 503 {
                // Other checks report a service that is down. The last result holds meanwhile.
            }
            let gaps = known.withLock { $0 }
            let schedule =
                "a schedule (`ringfort schedule create NAME --backup --everything --all-projects --at 03:00 "
                + "--keep-daily 7`). Give what needs none the tag `\(Schedule.exemptionTag)`, "
                + "or for a volume the property `\(Schedule.exemptionTag)=true`."
            let findings = [
                // Unlike those that begin with `backup-`, it raises no alert: each server of a new cloud would send one.
                note("no-backup-schedule", "no backup schedule", gaps.neverScheduled, fix: "Add " + schedule),
                note(
                    "backup-unscheduled", "no backup schedule", gaps.unscheduled, fix: "Add or resume " + schedule),
                note(
                    "backup-overdue", "no recent off-site backup", gaps.overdue,
                    fix: "Add a target (`ringfort volume backup-target add`), and add or resume " + schedule),
            ]
            outcome.findings += findings.compactMap { $0 }
        }
    }

    /// A note for the same reason as `schedule-failed`.
    private func note(_ code: String, _ lack: String, _ all: [ScheduleSubject], fix: String) -> Finding? {
        guard !all.isEmpty else { return nil }
        let names = labels(of: all)
        let subjects = zip(all, names).map { subject, name in
            Finding.Subject(
                "\(subject.resource.rawValue) \(subject.id)", project: subject.projectID,
                message: "The \(subject.resource.rawValue) \(name) has \(lack).")
        }
        let sentences = [ScheduledResource.server, .volume, .database].compactMap { resource -> String? in
            let own = zip(all, names).filter { $0.0.resource == resource }.map(\.1)
            return own.isEmpty ? nil : "These \(resource.plural) have \(lack): \(Finding.list(own))."
        }
        return Finding.note(code, sentences.joined(separator: " "), fix: fix).about(subjects: subjects)
    }

    /// Such as `web in project shop`. Namesakes also get their ids.
    func labels(of all: [ScheduleSubject]) -> [String] {
        let projects = context.names(ofProjects: all.map(\.projectID))
        let labels = all.map { "\($0.name) in project \(projects[$0.projectID] ?? $0.projectID)" }
        let counts = Dictionary(labels.map { ($0, 1) }, uniquingKeysWith: +)
        return zip(all, labels).map { subject, label in
            (counts[label] == 1 ? label : "\(label) (\(subject.id))").withoutControlCharacters
        }
    }

    func gaps() throws -> Gaps {
        let subjects = try ScheduleSubjects(context: context, project: nil).all(.everything).filter { !$0.isEmpty }
        let schedules = try context.read { try Schedule.all(where: "kind = 'backup'", in: $0) }
        let byProject = Dictionary(grouping: schedules.filter { $0.scope != .cloud }, by: \.projectID)
        let ofCloud = schedules.filter { $0.scope == .cloud }
        var gaps = Gaps()
        var due: [(subject: ScheduleSubject, since: Int64)] = []
        for subject in subjects {
            let nearby = ofCloud + byProject[subject.projectID, default: []]
            let own = nearby.filter { $0.covers(subject) }
            if !subject.isExempt || !own.isEmpty, own.allSatisfy({ $0.isPaused == true }) {
                if nearby.isEmpty { gaps.neverScheduled.append(subject) } else { gaps.unscheduled.append(subject) }
            }
            let offsite = own.filter { $0.target != BackupTargetView.local }
            if offsite.isEmpty, subject.isExempt { continue }
            // A run has a day to end.
            let days = (offsite.map(\.timetable.maxDaysBetweenRuns).min() ?? 1) + 1
            let limit = context.world.now - Int64(days) * Self.day
            if subject.createdAt < limit { due.append((subject, limit)) }
        }
        guard let oldest = due.map(\.since).min() else { return gaps }
        let newest = try LastBackups(context: context).offsite(since: oldest)
        gaps.overdue = due.filter { subject, since in
            let ids = subject.resource == .server ? [subject.id] : subject.volumeIDs.map(\.text)
            return !ids.contains { newest[$0, default: .min] >= since }
        }.map(\.subject)
        return gaps
    }
}

/// A project, as the identity service shows it.
private struct NamedProject: Document {
    static let envelope: Envelope = "project"

    var name = ""
}

extension Context {
    /// By id. A project whose name the identity service does not give is left out.
    func names(ofProjects ids: [String]) -> [String: String] {
        var names: [String: String] = [:]
        for id in Set(ids) {
            let response = try? service("identity").send("GET", ["v3", "projects", id], as: .nova, requestID: "")
            names[id] = try? response?.view(NamedProject.self).name
        }
        return names
    }
}
