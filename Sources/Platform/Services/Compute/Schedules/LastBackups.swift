import PlatformKit
import SQL
import ServiceAPI

/// `GET /os-last-backups`.
struct LastBackupQuery: Query {
    /// Ids, separated by commas.
    var servers = ""
}

/// By a server's id, the time of its newest intact backup, or `never`.
struct LastBackupView: Document {
    var lastBackups: [String: String] = [:]
}

/// Finds the newest intact backups. That of a database is a backup of its volume.
struct LastBackups: Sendable {
    private static let pageSize = 200
    private static let maxServers = 200

    let context: Context

    var routes: [Route] { [Route(.get, "/os-last-backups", .admin("os-server-backups:last"), run: list)] }

    /// When each server and volume was last backed up outside this store, by its id.
    func offsite(since oldest: Int64) throws -> [String: Int64] {
        let targets = Set(try context.volumes(as: .nova, "").backupTargets().map(\.name))
            .subtracting([BackupTargetView.local])
        var newest: [String: Int64] = [:]
        func record(_ ids: [String], at time: Int64) { for id in ids { newest[id] = max(time, newest[id] ?? time) } }
        try serverBackups(of: nil, pageSize: Self.pageSize) { backup in
            if isIntact(backup), backup.target != BackupTargetView.local {
                record([backup.serverID.text] + backup.parts.map(\.volumeID.text), at: backup.createdAt)
            }
            return backup.createdAt >= oldest
        }
        try volumeBackups(of: nil, pageSize: Self.pageSize) { backup in
            if isIntact(backup), backup.container.map(targets.contains) == true {
                record([backup.volumeID.text], at: backup.dataTimestamp.microseconds)
            }
            return backup.createdAt.microseconds >= oldest
        }
        return newest
    }

    private func list(_ call: Call, _ query: LastBackupQuery) throws -> LastBackupView {
        let ids = query.servers.split(separator: ",").map(String.init)
        guard ids.count <= Self.maxServers, ids.allSatisfy(UUIDText.isOne) else {
            throw Fault.invalid("servers", "Give at most \(Self.maxServers) ids, separated by commas.")
        }
        let servers = try context.read { rows in
            try ids.compactMap { try ScheduleSubjects.server(ServerID($0), in: rows) }
        }
        var view = LastBackupView()
        for server in servers {
            view.lastBackups[server.id] = try last(of: server).map { Moment($0).text(.secondsWithZone) } ?? "never"
        }
        return view
    }

    private func last(of server: ScheduleSubject) throws -> Int64? {
        var times: [Int64] = []
        try serverBackups(of: ServerID(server.id), pageSize: 1) { backup in
            if isIntact(backup) { times.append(backup.createdAt) }
            return !isIntact(backup)
        }
        for volume in server.isPartOfAnother ? server.volumeIDs : [] {
            try volumeBackups(of: volume, pageSize: 1) { backup in
                if isIntact(backup) { times.append(backup.dataTimestamp.microseconds) }
                return !isIntact(backup)
            }
        }
        return times.max()
    }

    /// Newest first, while `visit` returns true.
    private func serverBackups(of server: ServerID?, pageSize: Int, visit: (RestorePointView) -> Bool) throws {
        var query = RestorePointQuery()
        query.kind = [.backup]
        if let server { query.serverID = [server] }
        query.list.allTenants = true
        query.list.page.limit = pageSize
        while case let page = try context.volumes(as: .nova, "").restorePoints(query), let last = page.last,
            page.allSatisfy(visit)
        {
            query.list.page.marker = last.id.text
        }
    }

    /// Newest first, while `visit` returns true.
    private func volumeBackups(of volume: VolumeID?, pageSize: Int, visit: (BackupView) -> Bool) throws {
        var query = VolumeBackupQuery()
        if let volume { query.volumeID = [volume] }
        query.list.allTenants = true
        query.list.page.limit = pageSize
        while case let page = try context.volumes(as: .nova, "").backups(query), let last = page.last,
            page.allSatisfy(visit)
        {
            query.list.page.marker = last.id.text
        }
    }

    /// One from a clock that was ahead would pass for recent until its date.
    private func isIntact(_ backup: RestorePointView) -> Bool {
        [.available, .verifying, .restoring].contains(backup.status)
            && backup.createdAt <= context.world.now + World.maxLead
    }

    private func isIntact(_ backup: BackupView) -> Bool {
        [.available, .restoring].contains(backup.status) && !backup.isDamaged
            && backup.dataTimestamp.microseconds <= context.world.now + World.maxLead
    }
}
