import PlatformKit
import SQL
import ServiceAPI
import Timetables

/// Starts the runs that are due, follows them, and deletes what retention no longer keeps. One node at a time does this.
struct ScheduleRunner {
    let context: Context

    private static let batchSize = 200

    func run(goesOn: () -> Bool) throws {
        let now = [SQLValue.integer(context.world.now)]
        func schedules(in rows: SQLConnection) throws -> [Schedule] {
            try Schedule.all(where: "next_at <= ? ORDER BY next_at LIMIT \(Self.batchSize)", now, in: rows)
        }
        func runs(in rows: SQLConnection) throws -> [ScheduleRun] {
            try ScheduleRun.all(where: "check_at <= ? ORDER BY check_at, id LIMIT \(Self.batchSize)", now, in: rows)
        }
        guard try context.read({ try !schedules(in: $0).isEmpty || !runs(in: $0).isEmpty }),
            let lease = try context.leases.acquire("schedules")
        else { return }
        defer { lease.release() }
        if try context.read({ try context.world.hasFutureDates(in: ScheduleRun.table, $0) }) {
            try context.write { try context.world.correctFutureDates(in: ScheduleRun.table, $0.rows) }
        }
        var failure: Fault?
        // One schedule whose service is down does not hold up the others.
        func work(on id: ScheduleID, _ body: (ScheduleWork) throws -> Void) throws {
            guard goesOn(), let schedule = try context.read({ try Schedule.find(id, in: $0) }) else { return }
            do { try body(ScheduleWork(schedule, context, lease)) } catch let fault as Fault {
                failure = failure ?? fault
            }
        }
        for schedule in try context.read(schedules) { try work(on: schedule.id) { try $0.addRuns() } }
        for run in try context.read(runs) { try work(on: run.scheduleID) { try $0.advance(run.id) } }
        if let failure { throw failure }
    }

    /// A clock that was ahead has put schedules and runs off to a date that may be far away. They are due now.
    func resumeStalled() throws {
        let now = context.world.now
        let stalled = try context.read { try Schedule.all(where: "next_at > ?", [.integer(now)], in: $0) }.filter {
            var expected = $0
            expected.advance(past: now + World.maxLead)
            return $0.nextAt > expected.nextAt
        }
        let limit = SQLValue.integer(now + ScheduleWork.timeout + World.maxLead)
        let stalledRuns = try context.read { try ScheduleRun.count(where: "check_at > ?", [limit], in: $0) }
        guard !stalled.isEmpty || stalledRuns > 0 else { return }
        try context.write { change in
            for schedule in stalled {
                try change.rows.run(
                    "UPDATE schedule SET next_at = ? WHERE id = ? AND next_at = ?",
                    [.integer(now), schedule.id.sql, .integer(schedule.nextAt)])
            }
            try change.rows.run("UPDATE schedule_run SET check_at = ? WHERE check_at > ?", [.integer(now), limit])
        }
    }
}

/// The steps of one schedule's runs. Each is safe to repeat.
private struct ScheduleWork {
    private let schedule: Schedule
    private let context: Context
    private let lease: Lease

    /// For how long a run waits for a subject that is busy, and after how long a failed deletion is retried.
    static let timeout = 3600 * Moment.second
    private static let pauses = Moment.second...(60 * Moment.second)

    init(_ schedule: Schedule, _ context: Context, _ lease: Lease) {
        self.schedule = schedule
        self.context = context
        self.lease = lease
    }

    private var now: Int64 { context.world.now }

    func addRuns() throws {
        let isSuspended = try schedule.isSuspended(context.world)
        let (found, missing) = schedule.select(among: try isSuspended ? [] : schedule.candidates(in: context))
        try write { change in
            // After an edit, the next pass decides anew.
            guard try Schedule.find(schedule.id, in: change.rows) == schedule, schedule.nextAt <= change.now else {
                return
            }
            var next = schedule
            next.advance(past: change.now)
            try next.update(in: change.rows)
            guard !isSuspended else { return }
            func newRun(_ id: String, _ name: String) -> ScheduleRun {
                ScheduleRun(
                    id: ScheduleRunID(change.newID()), scheduleID: schedule.id, subjectID: id, subjectName: name,
                    createdAt: context.world.latest, checkAt: schedule.nextAt)
            }
            let covered = Set(found.map(schedule.key))
            try expire(schedule.runs(.failed, in: change.rows).filter { !covered.contains($0.subjectID) }, change)
            for subject in found {
                let key = schedule.key(of: subject)
                guard try schedule.runs(.waiting, of: key, in: change.rows).isEmpty else { continue }
                try newRun(key, subject.name).insert(in: change.rows)
            }
            // A mistyped tag would otherwise pass for protection.
            for name in found.isEmpty && missing.isEmpty ? schedule.tag.map({ ["tag \($0)"] }) ?? [] : missing {
                let run = newRun(name, name)
                try run.insert(in: change.rows)
                try end(run, problem: "No \(schedule.resource) of the project has the schedule's name or tag.", change)
            }
        }
    }

    func advance(_ id: ScheduleRunID) throws {
        guard let run = try context.read({ try ScheduleRun.find(id, in: $0) }) else { return }
        switch run.status {
        case .waiting where try schedule.isSuspended(context.world): try write { try run.delete(in: $0.rows) }
        case .waiting: try begin(run)
        case .running: try follow(run)
        case .succeeded: try prune(after: run)
        case .failed, .expired: try discardProduct(of: run)
        }
    }

    private func begin(_ waiting: ScheduleRun) throws {
        var run = waiting
        guard try context.read({ try schedule.runs(.running, of: waiting.subjectID, in: $0) }).isEmpty else {
            return try postpone(run)
        }
        let startedAt = run.startedAt ?? now
        run.startedAt = startedAt
        do {
            let settled = try withTarget()
            run.productID = try settled.products(of: run, in: context).begin(run)
            // Not before the target has taken a backup: the schedule would be stuck with one that cannot.
            if settled.target != schedule.target, let target = settled.target {
                try write {
                    try $0.rows.run(
                        "UPDATE schedule SET target = ? WHERE id = ? AND target IS NULL",
                        [.text(target), schedule.id.sql])
                }
            }
            run.status = .running
        } catch let fault as Fault where fault != .ending {
            let isPassing = [422, 503].contains(fault.status) || fault.code == ServerFault.busy
            guard isPassing, now - startedAt < Self.timeout else {
                return try write { try end(run, problem: fault.message, $0) }
            }
        }
        try postpone(run)
    }

    /// Takes the default target once it is another store, and throws if the schedule's own has been removed.
    private func withTarget() throws -> Schedule {
        guard schedule.kind == .backup else { return schedule }
        let targets = try context.volumes(as: .nova, "").backupTargets()
        if let name = schedule.target {
            guard targets.contains(where: { $0.name == name }) else {
                throw Fault.conflict("The backup target \(name) has been removed.")
            }
            return schedule
        }
        guard let usual = targets.first(where: \.isDefault), usual.name != BackupTargetView.local else {
            return schedule
        }
        var settled = schedule
        settled.target = usual.name
        return settled
    }

    private func product(of run: ScheduleRun) throws -> ScheduleProduct? {
        try run.productID.flatMap(schedule.products(of: run, in: context).product)
    }

    private func follow(_ run: ScheduleRun) throws {
        let product = try product(of: run)
        // A server's snapshot that has failed is deleted, and the reason is in the server's history.
        let action = try context.read {
            try ServerAction.all(
                where: "server_id = ? AND request_id = ?", [.text(run.subjectID), .text(run.requestID)], in: $0
            ).first
        }
        guard product?.condition != .busy, action == nil || action?.finishedAt != nil else { return try postpone(run) }
        let problem = product?.problem ?? action?.problem ?? "The \(schedule.kind) was deleted before it was complete."
        try write { try end(run, problem: product?.condition == .available ? nil : problem, $0) }
    }

    private func end(_ unfinished: ScheduleRun, problem: String?, _ change: Change) throws {
        var run = unfinished
        try expire(schedule.runs(.failed, of: run.subjectID, in: change.rows), change)
        run.status = problem == nil ? .succeeded : .failed
        run.problem = problem.map(HostDetail.removed)
        run.checkAt = change.now
        try run.update(in: change.rows)
        let payload = ScheduleRunEvent(
            scheduleID: schedule.id, displayName: schedule.name, tenantID: try run.projectID(in: schedule, change.rows),
            subjectID: run.plainSubjectID, subjectName: run.subjectName, message: run.problem)
        let event = Event("schedule.run.\(problem == nil ? "end" : "error")", payload.stored, isError: problem != nil)
        try Outbox.add(event, from: change.publisher, change.world, in: change.rows)
    }

    /// Only a run that has succeeded prunes, and only products that are whole count.
    private func prune(after run: ScheduleRun) throws {
        var whole: [ScheduleRun] = []
        var gone: [ScheduleRun] = []
        var protected: Set<ScheduleRunID> = []
        for other in try context.read({ try schedule.runs(.succeeded, of: run.subjectID, in: $0) }) {
            let product = try product(of: other)
            if product?.isProtected == true { protected.insert(other.id) }
            switch product?.condition {
            case .available?, .busy?, .taken?: whole.append(other)
            case .deleting?, nil: gone.append(other)
            case .failed?: break
            }
        }
        let kept = schedule.keep.kept(ofDays: whole.map { schedule.timetable.day(of: $0.createdAt / Moment.second) })
        try write { change in
            try change.rows.run("UPDATE schedule_run SET check_at = NULL WHERE id = ?", [run.id.sql])
            let surplus = whole.indices.filter { !kept.contains($0) }.map { whole[$0] }
            try expire(gone + surplus.filter { !protected.contains($0.id) }, change)
        }
    }

    private func expire(_ runs: [ScheduleRun], _ change: Change) throws {
        for var run in runs {
            run.status = .expired
            run.checkAt = change.now
            try run.update(in: change.rows)
        }
    }

    private func discardProduct(of ended: ScheduleRun) throws {
        var run = ended
        guard let id = run.productID, let product = try product(of: run) else {
            run.productID = nil
            run.checkAt = nil
            return try write { try run.status == .expired ? run.delete(in: $0.rows) : run.update(in: $0.rows) }
        }
        run.checkAt = now + (product.condition == .failed ? Self.timeout : Self.pauses.upperBound)
        try write { try run.update(in: $0.rows) }
        guard [.available, .failed].contains(product.condition) else { return }
        // A refusal means that it is in use or locked.
        do { try schedule.products(of: run, in: context).delete(id) } catch let fault as Fault where fault.status < 500
        {}
    }

    /// Saves a run, to be looked at after a pause that grows with its age.
    private func postpone(_ pending: ScheduleRun) throws {
        var run = pending
        run.checkAt = now + min(max(Self.pauses.lowerBound, (now - run.createdAt) / 4), Self.pauses.upperBound)
        try write { try run.update(in: $0.rows) }
    }

    /// Does nothing if the schedule has been removed meanwhile.
    private func write(_ body: (Change) throws -> Void) throws {
        try context.write(locking: [.project(schedule.projectID)]) { change in
            try lease.check(in: change.rows)
            if try Schedule.find(schedule.id, in: change.rows) != nil { try body(change) }
        }
    }
}
