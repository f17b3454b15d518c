import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import Timetables

/// Finds the servers that have no recent backup outside this store.
struct OffsiteCheck {
    let context: Context

    private static let day = Timetable.secondsPerDay * Moment.second
    private static let pageSize = 200

    var healthCheck: HealthCheck {
        let known = Mutex<[ServerSummary]>([])
        return HealthCheck("offsite-backups", every: .seconds(30)) { outcome in
            do {
                let overdue = try overdueServers()
                known.withLock { $0 = overdue }
            } catch  where error.isInterruption || (error as? Fault)?.status == 503 {
                // Other checks report a service that is down. The last result holds meanwhile.
            }
            let servers = known.withLock { $0 }
            guard !servers.isEmpty else { return }
            let names = servers.map { "\($0.name) in project \($0.projectID)".withoutControlCharacters }
            // A note for the same reason as `schedule-failed`.
            let finding = Finding.note(
                "backup-overdue", "These servers have no recent off-site backup: \(Finding.list(names)).",
                fix: "Add a target (`ringfort volume backup-target add`), and add or resume a schedule (`ringfort "
                    + "schedule create --backup --all-servers`). Tag servers that need none `\(Schedule.exemptionTag)`."
            )
            let subjects = zip(servers, names).map { server, name in
                Finding.Subject(
                    "server \(server.id)", project: server.projectID,
                    message: "The server \(name) has no recent off-site backup.")
            }
            outcome.findings.append(finding.about(subjects: subjects))
        }
    }

    /// The few columns of a server that the check needs.
    struct ServerSummary: Record {
        static let table = Server.table

        let id: ServerID
        let projectID, name: String
        let tags: [String]
        let createdAt: Int64
    }

    /// Oldest first.
    func overdueServers() throws -> [ServerSummary] {
        let now = context.world.now
        let query = """
            SELECT id, project_id, name, tags, created_at FROM server
            WHERE deleted_at IS NULL AND \(Server.needsProtection) ORDER BY number
            """
        let (servers, schedules) = try context.read { rows in
            try (rows.rows(query).map { try ServerSummary($0) }, Schedule.all(where: "resource = 'server'", in: rows))
        }
        let offsite = schedules.filter { $0.kind == .backup && $0.target != BackupTargetView.local }
        var oldestAllowed: [ServerID: Int64] = [:]
        for server in servers {
            let subject = ScheduleSubject(id: server.id.text, name: server.name, tags: server.tags)
            let own = offsite.filter { ($0.projectID == server.projectID || $0.scope == .cloud) && $0.covers(subject) }
            if own.isEmpty, server.tags.contains(Schedule.exemptionTag) { continue }
            // A run has a day to end.
            let limit = now - Int64((own.map(\.timetable.maxDaysBetweenRuns).min() ?? 1) + 1) * Self.day
            if server.createdAt < limit { oldestAllowed[server.id] = limit }
        }
        let overdue = try lackingBackups(since: oldestAllowed)
        return servers.filter { overdue[$0.id] != nil }
    }

    /// Reads backups newest first, and only as far back as one could still count.
    private func lackingBackups(since limits: [ServerID: Int64]) throws -> [ServerID: Int64] {
        var lacking = limits
        var query = RestorePointQuery()
        query.kind = [.backup]
        query.list.allTenants = true
        query.list.page.limit = Self.pageSize
        var reached = Int64.max
        while let oldest = lacking.values.min(), reached >= oldest {
            let page = try context.volumes(as: .nova, "").restorePoints(query)
            guard let last = page.last else { break }
            for point in page where counts(point) && point.createdAt >= lacking[point.serverID] ?? .max {
                lacking[point.serverID] = nil
            }
            reached = last.createdAt
            query.list.page.marker = last.id.text
        }
        return lacking
    }

    /// One from a clock that was ahead would pass for recent until its date.
    private func counts(_ backup: RestorePointView) -> Bool {
        [.available, .verifying, .restoring].contains(backup.status) && backup.target != BackupTargetView.local
            && backup.createdAt <= context.world.now + World.maxLead
    }
}
