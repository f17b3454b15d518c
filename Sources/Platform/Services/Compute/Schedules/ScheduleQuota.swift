import Daemon
import PlatformKit
import ServiceAPI
import Timetables

/// Refuses a schedule that would outgrow its project's quota, since its runs would fail for good from then on.
struct ScheduleQuota {
    let context: Context

    /// - Parameter others: the project's other schedules, which share the quota.
    func require(_ schedule: Schedule, beside others: [Schedule]) throws {
        // Its products count against the quota of each server's project.
        guard schedule.scope != .cloud else { return }
        let isDatabase = schedule.resource == .database
        let rivals = others.filter {
            $0.scope != .cloud && $0.kind == schedule.kind && ($0.resource == .database) == isDatabase
        }
        var subjects: [ScheduledResource: [ScheduleSubject]] = [:]
        var (count, gibibytes) = (0, 0)
        // Volumes count against the same quota as their snapshots.
        var volumes: Set<String> = []
        for one in rivals + [schedule] {
            let all = try subjects[one.resource] ?? one.subjects(in: context).all()
            subjects[one.resource] = all
            let found = one.select(among: all).found
            // A run makes its product before it deletes the oldest.
            let each = try retention(of: one).count(under: one.timetable, at: context.world.clock.seconds) + 1
            count += each * max(1, found.count)
            gibibytes += each * found.reduce(0) { $0 + $1.size }
            guard one.kind == .snapshot, one.resource == .volume else { continue }
            for volume in found where volumes.insert(volume.id).inserted { gibibytes += volume.size }
        }
        let size = schedule.kind == .backup ? "backup_gigabytes" : "gigabytes"
        let needs = [("\(schedule.kind)s", count)] + (isDatabase ? [] : [(size, gibibytes)])
        let limits = try schedule.subjects(in: context).limits()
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
