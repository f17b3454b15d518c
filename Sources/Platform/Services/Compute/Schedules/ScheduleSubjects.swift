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

/// What a schedule works on. It has the rights and the quotas of a member of its project.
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
        let volumes = try context.volumes(as: caller, "")
        switch resource {
        case .server: return ScheduledServers(schedule: self, context: context, volumes: volumes)
        case .volume: return ScheduledVolumes(schedule: self, volumes: volumes)
        case .database:
            let client = DatabaseClient(try context.service("database"), as: caller, requestID: "")
            return ScheduledDatabases(schedule: self, client: client)
        }
    }

    /// Those that it covers now, and the names that match nothing.
    func select(among all: [ScheduleSubject]) -> (found: [ScheduleSubject], missing: [String]) {
        let found = all.filter { names.contains($0.id) || names.contains($0.name) || tag.map($0.tags.contains) == true }
        return (found, names.filter { name in !found.contains { $0.id == name || $0.name == name } })
    }
}

private struct ScheduledServers: ScheduleSubjects {
    let schedule: Schedule
    let context: Context
    let volumes: VolumeClient

    func all() throws -> [ScheduleSubject] {
        let condition = "project_id = ? AND deleted_at IS NULL ORDER BY number"
        return try context.read { try Server.all(where: condition, [.text(schedule.projectID)], in: $0) }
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
        if let point = try volumes.restorePoints(query).first(where: { $0.status != .deleting }) {
            return point.id.text
        }
        var request = CreateServerPointRequest()
        request.name = name
        request.target = schedule.target
        return try client(run.requestID).take(schedule.kind, of: server, request).id.text
    }

    func product(_ id: String) throws -> ScheduleProduct? {
        try volumes.find(RestorePointView.self, RestorePointID(id)).map {
            ScheduleProduct(
                condition: $0.condition, problem: $0.failReason, isProtected: $0.isProtected)
        }
    }

    func delete(_ id: String) throws { try client("").delete(schedule.kind, RestorePointID(id)) }

    private func client(_ requestID: String) throws -> ComputeClient {
        ComputeClient(try context.service("compute"), as: schedule.caller, requestID: requestID)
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
