import PlatformKit
import SQL
import ServiceAPI

/// A server, a volume or a database.
struct ScheduleSubject {
    let id, name: String
    var tags: [String] = []
    /// In GiB.
    var size = 0
}

/// What has become of a run's snapshot or backup.
struct ScheduleProduct {
    let condition: VolumeCondition
    var problem: String?
    var isProtected = false
}

/// What a schedule works on. It has the rights and the quotas of a member of the subject's project.
protocol ScheduleSubjects {
    func all() throws -> [ScheduleSubject]
    /// Starts the snapshot or the backup, unless an earlier call has, and returns its id.
    func begin(_ run: ScheduleRun) throws -> String
    /// `nil` if it is gone.
    func product(_ id: String) throws -> ScheduleProduct?
    func delete(_ id: String) throws
    /// The project's quotas, by resource.
    func limits() throws -> [String: Int]
}

extension Schedule {
    fileprivate var caller: Caller { .member(OwnMoves.user, of: projectID) }

    func subjects(in context: Context) throws -> any ScheduleSubjects {
        let volumes = try context.volumes(as: scope == .cloud ? .nova : caller, "")
        switch resource {
        case .server: return ScheduledServers(schedule: self, context: context, volumes: volumes)
        case .volume: return ScheduledVolumes(schedule: self, volumes: volumes)
        case .database:
            let client = DatabaseClient(try context.service("database"), as: caller, requestID: "")
            return ScheduledDatabases(schedule: self, client: client)
        }
    }

    func covers(_ subject: ScheduleSubject) -> Bool {
        // A member cannot leave an administrator's schedule.
        guard scope == nil else { return scope == .cloud || !subject.tags.contains(Self.exemptionTag) }
        return names.contains(subject.id) || names.contains(subject.name) || tag.map(subject.tags.contains) == true
    }

    /// Those that it covers now, and the names that match nothing.
    func select(among all: [ScheduleSubject]) -> (found: [ScheduleSubject], missing: [String]) {
        let found = all.filter(covers)
        return (found, names.filter { name in !found.contains { $0.id == name || $0.name == name } })
    }
}

extension Server {
    /// In SQL. One that has never started has nothing to lose, and a database instance has backups of its own.
    static let needsProtection = """
        (launched_at IS NOT NULL OR vm_state NOT IN ('building', 'error'))
        AND substr(project_id, 1, \(DatabaseProject.prefix.count)) <> '\(DatabaseProject.prefix)'
        """
}

private struct ScheduledServers: ScheduleSubjects {
    let schedule: Schedule
    let context: Context
    let volumes: VolumeClient

    func all() throws -> [ScheduleSubject] {
        var filter = Page.Filter("deleted_at IS NULL", [])
        if schedule.scope != .cloud { filter.add("project_id = ?", [.text(schedule.projectID)]) }
        if schedule.scope != nil { filter.add(Server.needsProtection, []) }
        return try context.read { try Server.all(where: "\(filter.sql) ORDER BY number", filter.values, in: $0) }
            .map { server in
                ScheduleSubject(
                    id: server.id.text, name: server.name, tags: server.tags,
                    size: server.protectedDisks.reduce(0) { $0 + $1.size })
            }
    }

    func limits() throws -> [String: Int] { try volumes.limits(of: schedule.projectID) }

    func begin(_ run: ScheduleRun) throws -> String {
        let server = ServerID(run.subjectID)
        let name = run.productName(in: schedule)
        var query = RestorePointQuery()
        query.serverID = [server]
        query.name = [name]
        query.list.allTenants = schedule.scope == .cloud
        if let point = try volumes.restorePoints(query).first(where: { $0.status != .deleting }) {
            return point.id.text
        }
        var request = CreateServerPointRequest()
        request.name = name
        request.target = schedule.target
        let owner = try context.read { try Server.find(server, in: $0) }?.projectID
        return try client(for: owner, run.requestID).take(schedule.kind, of: server, request).id.text
    }

    func product(_ id: String) throws -> ScheduleProduct? {
        try volumes.find(RestorePointView.self, RestorePointID(id)).map {
            ScheduleProduct(
                condition: $0.condition, problem: $0.failReason, isProtected: $0.isProtected)
        }
    }

    func delete(_ id: String) throws {
        guard let point = try volumes.find(RestorePointView.self, RestorePointID(id)) else { return }
        try client(for: point.projectID, "").delete(schedule.kind, point.id)
    }

    private func client(for owner: String?, _ requestID: String) throws -> ComputeClient {
        let project = schedule.scope == .cloud ? owner ?? schedule.projectID : schedule.projectID
        return ComputeClient(
            try context.service("compute"), as: .member(OwnMoves.user, of: project), requestID: requestID)
    }
}

private struct ScheduledVolumes: ScheduleSubjects {
    let schedule: Schedule
    let volumes: VolumeClient

    /// Volumes have no tags, so each property counts as the tag `KEY=VALUE`.
    func all() throws -> [ScheduleSubject] {
        try volumes.allVolumes().map { volume in
            ScheduleSubject(
                id: volume.id.text, name: volume.name.nonEmpty ?? volume.id.text,
                tags: volume.metadata.map { "\($0)=\($1)" },
                size: volume.size)
        }
    }

    func limits() throws -> [String: Int] { try volumes.limits(of: schedule.projectID) }

    func begin(_ run: ScheduleRun) throws -> String {
        // The id makes the name unique among the volumes of a run.
        let name = run.productName(in: schedule) + run.id.text.suffix(8)
        let snapshot = SnapshotID(run.id.text)
        let earlier =
            try schedule.kind == .snapshot
            ? volumes.find(SnapshotView.self, snapshot)?.id.text
            : volumes.list(BackupView.self, named: name).first?.id.text
        if let earlier { return earlier }
        let volume = try volumes.show(VolumeView.self, VolumeID(run.subjectID))
        guard volume.condition == .failed || [.available, .inUse].contains(volume.status) else {
            throw Fault(503, "The volume is \(volume.status.rawValue).")
        }
        guard schedule.kind == .snapshot else {
            return try volumes.backUp(volume: volume.id, named: name, to: schedule.target).text
        }
        return try volumes.ensure(NewSnapshot(id: snapshot, volumeID: volume.id, name: name)).id.text
    }

    func product(_ id: String) throws -> ScheduleProduct? {
        guard schedule.kind == .backup else { return try product(of: volumes.find(SnapshotView.self, SnapshotID(id))) }
        guard let backup = try volumes.find(BackupView.self, BackupID(id)) else { return nil }
        guard !backup.isDamaged else { return ScheduleProduct(condition: .failed, problem: backup.failReason) }
        var found = try product(of: backup)
        found?.isProtected = backup.isProtected
        return found
    }

    private func product(of view: (some VolumeData)?) throws -> ScheduleProduct? {
        guard let view else { return nil }
        let problem = try view.condition == .failed ? volumes.problem(of: view.id) : nil
        return ScheduleProduct(condition: view.condition, problem: problem)
    }

    func delete(_ id: String) throws {
        _ =
            try schedule.kind == .snapshot
            ? volumes.delete(SnapshotView.self, SnapshotID(id)) : volumes.delete(BackupView.self, BackupID(id))
    }
}

private struct ScheduledDatabases: ScheduleSubjects {
    let schedule: Schedule
    let client: DatabaseClient

    func all() throws -> [ScheduleSubject] {
        try client.instances().map { ScheduleSubject(id: $0.id.text, name: $0.name) }
    }

    func begin(_ run: ScheduleRun) throws -> String {
        let name = run.productName(in: schedule)
        let instance = DatabaseInstanceID(run.subjectID)
        let earlier = try client.backups(of: instance).first { $0.name == name }
        return try (earlier ?? client.backUp(instance, named: name, to: schedule.target)).id.text
    }

    func limits() throws -> [String: Int] { ["backups": try client.maxBackups()] }

    func product(_ id: String) throws -> ScheduleProduct? {
        try client.find(backup: DatabaseBackupID(id)).map {
            ScheduleProduct(condition: $0.condition, problem: $0.fault)
        }
    }

    func delete(_ id: String) throws { try client.delete(backup: DatabaseBackupID(id)) }
}
