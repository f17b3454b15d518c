import PlatformKit
import SQL
import ServiceAPI

/// A server, a volume or a database.
struct ScheduleSubject {
    let resource: ScheduledResource
    let id, projectID, name: String
    let createdAt: Int64
    var tags: [String] = []
    /// In GiB.
    var size = 0
    /// A server's volumes, or that of a database.
    var volumeIDs: [VolumeID] = []
    /// Whether it has no data yet, or never will.
    var isEmpty = false
    /// Whether the backup of another subject has its data: that of a volume's server, or of a replica's primary.
    var isPartOfAnother = false

    /// Whether its owner has said that it needs no backup.
    var isExempt: Bool { tags.contains(Schedule.exemptionTag + (resource == .volume ? "=true" : "")) }
}

/// Lists what schedules can work on.
struct ScheduleSubjects {
    /// The few columns of a server that are needed.
    private struct ServerRow: Record {
        static let table = Server.table

        let id: ServerID
        let projectID, name: String
        let tags: [String]
        let disks: [ServerDisk]
        let vmState: ServerState
        let launchedAt: Int64?
        let createdAt: Int64
    }

    let context: Context
    /// `nil` for all projects.
    let project: String?

    /// For `.everything`, each piece of data is in one subject only.
    func all(_ resource: ScheduledResource) throws -> [ScheduleSubject] {
        switch resource {
        case .server: return try servers()
        case .volume: return try volumes(beside: [])
        case .database: return try databases()
        case .everything:
            let servers = try servers()
            return try (servers + volumes(beside: servers) + databases()).filter { !$0.isPartOfAnother }
        }
    }

    /// One server, also that of a database.
    static func server(_ id: ServerID, in rows: SQLConnection) throws -> ScheduleSubject? {
        try servers(where: Page.Filter("id = ?", [id.sql]), in: rows).first
    }

    private func servers() throws -> [ScheduleSubject] {
        try context.read { try Self.servers(where: Page.Filter("project_id", is: project), in: $0) }
            .filter { !$0.isPartOfAnother }
    }

    private static func servers(where filter: Page.Filter, in rows: SQLConnection) throws -> [ScheduleSubject] {
        let query = """
            SELECT id, project_id, name, tags, disks, vm_state, launched_at, created_at FROM server
            WHERE deleted_at IS NULL AND \(filter.sql) ORDER BY number
            """
        return try rows.rows(query, filter.values).map { row in
            let server = try ServerRow(row)
            return ScheduleSubject(
                resource: .server, id: server.id.text, projectID: server.projectID, name: server.name,
                createdAt: server.createdAt, tags: server.tags,
                size: server.disks.filter(\.isProtected).reduce(0) { $0 + $1.size },
                volumeIDs: server.disks.filter(\.isProtected).map(\.volumeID),
                isEmpty: server.launchedAt == nil && [.building, .error].contains(server.vmState),
                isPartOfAnother: DatabaseProject.owner(of: server.projectID) != nil)
        }
    }

    /// Volumes have no tags, so each property counts as the tag `KEY=VALUE`.
    private func volumes(beside servers: [ScheduleSubject]) throws -> [ScheduleSubject] {
        let attached = Set(servers.filter { !$0.isEmpty }.flatMap(\.volumeIDs))
        return try context.volumes(as: .nova, "").allVolumes(of: project).compactMap { volume in
            guard let owner = volume.projectID, owner != VolumeClient.serverDiskProject,
                DatabaseProject.owner(of: owner) == nil
            else { return nil }
            return ScheduleSubject(
                resource: .volume, id: volume.id.text, projectID: owner, name: volume.name.nonEmpty ?? volume.id.text,
                createdAt: volume.createdAt.microseconds, tags: volume.metadata.map { "\($0)=\($1)" },
                size: volume.size, volumeIDs: [volume.id],
                isEmpty: [.deleting, .errorDeleting].contains(volume.status),
                isPartOfAnother: attached.contains(volume.id))
        }
    }

    private func databases() throws -> [ScheduleSubject] {
        try context.databases(as: .nova).instances(of: project).map { instance in
            ScheduleSubject(
                resource: .database, id: instance.id.text, projectID: instance.tenantID, name: instance.name,
                createdAt: instance.created.microseconds, volumeIDs: instance.volumeID.map { [$0] } ?? [],
                isEmpty: instance.volumeID == nil, isPartOfAnother: instance.replicaOf != nil)
        }
    }
}

extension Schedule {
    /// What it could cover.
    func candidates(in context: Context) throws -> [ScheduleSubject] {
        try ScheduleSubjects(context: context, project: scope == .cloud ? nil : projectID).all(resource)
    }

    func covers(_ subject: ScheduleSubject) -> Bool {
        guard [subject.resource, .everything].contains(resource), scope == .cloud || subject.projectID == projectID
        else { return false }
        // A member cannot leave an administrator's schedule.
        guard scope == nil else { return !subject.isEmpty && (scope == .cloud || !subject.isExempt) }
        return names.contains(subject.id) || names.contains(subject.name) || tag.map(subject.tags.contains) == true
    }

    /// Those that it covers now, and the names that match nothing.
    func select(among all: [ScheduleSubject]) -> (found: [ScheduleSubject], missing: [String]) {
        let found = all.filter(covers)
        return (found, names.filter { name in !found.contains { $0.id == name || $0.name == name } })
    }

    /// What its runs record as their `subjectID`.
    func key(of subject: ScheduleSubject) -> String {
        guard isWide, subject.resource != .server else { return subject.id }
        return "\(subject.resource.rawValue)/\(subject.projectID)/\(subject.id)"
    }
}

extension ScheduleRun {
    /// The parts of its `subjectID`, for a volume or a database of a wide schedule.
    var key: (resource: ScheduledResource, projectID: String, id: String)? {
        let parts = subjectID.split(separator: "/").map(String.init)
        guard parts.count == 3, let resource = ScheduledResource(rawValue: parts[0]) else { return nil }
        return (resource, parts[1], parts[2])
    }

    var plainSubjectID: String { key?.id ?? subjectID }

    /// The project of its subject.
    func projectID(in schedule: Schedule, _ rows: SQLConnection) throws -> String {
        guard schedule.scope == .cloud else { return schedule.projectID }
        return try owner(in: rows) ?? schedule.projectID
    }

    /// The project of its subject, for a run of a schedule for all projects. `nil` if the server is gone.
    func owner(in rows: SQLConnection) throws -> String? {
        try key?.projectID ?? Server.find(ServerID(subjectID), in: rows)?.projectID
    }
}

extension ServerDisk {
    /// Whether its server's snapshots and backups have it.
    var isProtected: Bool { isInGuest && ![.rescue, .backup].contains(role) }
}
