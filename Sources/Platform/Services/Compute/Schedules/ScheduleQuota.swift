import Daemon
import PlatformKit
import ServiceAPI
import Timetables

/// Refuses a schedule that would outgrow its project's quota, since its runs would fail for good from then on.
struct ScheduleQuota {
    let context: Context

    /// - Parameter others: the project's other schedules, which share the quota.
    func require(_ schedule: Schedule, beside others: [Schedule]) throws {
        // Its backups count against no quota, and its snapshots against that of each subject's project.
        guard schedule.scope != .cloud else { return }
        let sharing = others.filter { $0.scope != .cloud && $0.kind == schedule.kind } + [schedule]
        if schedule.resource != .database { try require(schedule, among: sharing, ofDatabases: false) }
        if [.database, .everything].contains(schedule.resource) {
            try require(schedule, among: sharing, ofDatabases: true)
        }
    }

    /// Databases have a quota of their own.
    private func require(_ schedule: Schedule, among sharing: [Schedule], ofDatabases isDatabase: Bool) throws {
        var subjects: [ScheduledResource: [ScheduleSubject]] = [:]
        var (count, gibibytes) = (0, 0)
        // Volumes count against the same quota as their snapshots.
        var volumes: Set<String> = []
        for one in sharing where one.resource == .everything || (one.resource == .database) == isDatabase {
            let all = try subjects[one.resource] ?? one.candidates(in: context)
            subjects[one.resource] = all
            let found = one.select(among: all).found.filter { ($0.resource == .database) == isDatabase }
            // A run makes its product before it deletes the oldest.
            let each = try retention(of: one).count(under: one.timetable, at: context.world.clock.seconds) + 1
            count += each * max(one.resource == .everything && isDatabase ? 0 : 1, found.count)
            gibibytes += each * found.reduce(0) { $0 + $1.size }
            guard one.kind == .snapshot, one.resource == .volume else { continue }
            for volume in found where volumes.insert(volume.id).inserted { gibibytes += volume.size }
        }
        let size = schedule.kind == .backup ? "backup_gigabytes" : "gigabytes"
        let needs = [("\(schedule.kind)s", count)] + (isDatabase ? [] : [(size, gibibytes)])
        let member = Caller.member(OwnMoves.user, of: schedule.projectID)
        let limits =
            try isDatabase
            ? ["backups": context.databases(as: member).maxBackups()]
            : context.volumes(as: member, "").limits(of: schedule.projectID)
        for (resource, amount) in needs {
            guard let limit = limits[resource], limit != Quotas.unlimited, amount > limit else { continue }
            let command =
                isDatabase
                ? "openstack database quota update PROJECT backups \(amount)"
                : "openstack quota set --\(resource.replacing("_", with: "-")) \(amount) PROJECT"
            throw Fault(
                403,
                "The project's schedules would need a quota of \(amount) \(resource), but it is \(limit). "
                    + "Keep fewer, or have an administrator run `\(command)`.")
        }
    }

    /// Backups stay while they are locked, whatever the schedule's own rule says.
    private func retention(of schedule: Schedule) throws -> RetentionRule {
        guard let name = schedule.target,
            let target = try context.volumes(as: .nova, "").backupTargets().first(where: { $0.name == name }),
            let seconds = target.maxLockSeconds
        else { return schedule.keep }
        let weekly = schedule.timetable.minutes.count * schedule.timetable.days.count
        var rule = schedule.keep
        rule.last = max(rule.last ?? 0, seconds * weekly / Int(7 * Timetable.secondsPerDay) + 1)
        return rule
    }
}
