import PlatformKit
import SQL
import ServiceAPI

/// What has become of a run's snapshot or backup.
struct ScheduleProduct {
    let condition: VolumeCondition
    var problem: String?
    var isProtected = false
}

/// Makes and deletes the snapshots or backups of one kind of subject, with the rights of a member of its project.
protocol ScheduleProducts {
    /// Starts the snapshot or the backup, unless an earlier call has, and returns its id.
    func begin(_ run: ScheduleRun) throws -> String
    /// `nil` if it is gone.
    func product(_ id: String) throws -> ScheduleProduct?
    func delete(_ id: String) throws
}

extension Schedule {
    fileprivate func member(of project: String) -> Caller {
        .member(scope == .cloud && kind == .backup ? OperatorBackup.user : OwnMoves.user, of: project)
    }

    func products(of run: ScheduleRun, in context: Context) throws -> any ScheduleProducts {
        let key = isWide ? run.key : nil
        let caller = member(of: key?.projectID ?? projectID)
        switch key?.resource ?? resource {
        case .server, .everything:
            let volumes = try context.volumes(as: scope == .cloud ? .nova : caller, "")
            return ScheduledServers(schedule: self, context: context, volumes: volumes)
        case .volume: return ScheduledVolumes(schedule: self, volumes: try context.volumes(as: caller, ""))
        case .database: return ScheduledDatabases(schedule: self, client: try context.databases(as: caller))
        }
    }
}

extension Context {
    func databases(as caller: Caller) throws -> DatabaseClient {
        DatabaseClient(try service("database"), as: caller, requestID: "")
    }
}

private struct ScheduledServers: ScheduleProducts {
    let schedule: Schedule
    let context: Context
    let volumes: VolumeClient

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
        return ComputeClient(try context.service("compute"), as: schedule.member(of: project), requestID: requestID)
    }
}

private struct ScheduledVolumes: ScheduleProducts {
    let schedule: Schedule
    let volumes: VolumeClient

    func begin(_ run: ScheduleRun) throws -> String {
        // The id makes the name unique among the volumes of a run.
        let name = run.productName(in: schedule) + run.id.text.suffix(8)
        let snapshot = SnapshotID(run.id.text)
        let earlier =
            try schedule.kind == .snapshot
            ? volumes.find(SnapshotView.self, snapshot)?.id.text
            : volumes.list(BackupView.self, named: name).first?.id.text
        if let earlier { return earlier }
        let volume = try volumes.show(VolumeView.self, VolumeID(run.plainSubjectID))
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

private struct ScheduledDatabases: ScheduleProducts {
    let schedule: Schedule
    let client: DatabaseClient

    func begin(_ run: ScheduleRun) throws -> String {
        let name = run.productName(in: schedule)
        let instance = DatabaseInstanceID(run.plainSubjectID)
        let earlier = try client.backups(of: instance).first { $0.name == name }
        return try (earlier ?? client.backUp(instance, named: name, to: schedule.target)).id.text
    }

    func product(_ id: String) throws -> ScheduleProduct? {
        try client.find(backup: DatabaseBackupID(id)).map {
            ScheduleProduct(condition: $0.condition, problem: $0.fault)
        }
    }

    func delete(_ id: String) throws { try client.delete(backup: DatabaseBackupID(id)) }
}
