import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// What a backup target knows about a server's backup besides its disks. It is written last, and deleted first.
struct ServerBackupRecord: StoredValue {
    private static let currentVersion = 1

    let version: Int
    let id: RestorePointID
    let projectID: String
    let serverID: ServerID
    let serverName: String
    let name, description: String?
    let createdAt: Int64
    let server: JSONValue
    let parts: [RestorePoint.Part]
    /// True for an `OperatorBackup`, and otherwise `nil`.
    let isOperators: Bool?

    init(_ point: RestorePoint) {
        version = Self.currentVersion
        id = point.id
        projectID = point.projectID
        serverID = point.serverID
        serverName = point.serverName
        name = point.name
        description = point.description
        createdAt = point.createdAt
        server = point.server
        isOperators = point.userID == OperatorBackup.user ? true : nil
        parts = point.parts.map { part in
            var part = part
            part.snapshot = nil
            part.origin = nil
            return part
        }
    }

    /// Its row in another cloud. `lockEnd` is in seconds since 1970.
    func point(of user: String, in project: String, at archive: ArchiveLocation, lockEnd: Int64?, now: Int64)
        -> RestorePoint
    {
        RestorePoint(
            id: id, projectID: project, userID: isOperators == true ? OperatorBackup.user : user, name: name ?? id.text,
            description: description, kind: .backup,
            serverID: serverID, serverName: serverName, server: server, parts: parts,
            size: parts.map(\.size).reduce(0, +), archive: archive, status: .available, isTaken: true,
            createdAt: max(0, createdAt), updatedAt: now, lockedUntil: lockEnd.map { $0 * Moment.perSecond })
    }

    /// The ids of the backups at a target. `archive` gives that of a project.
    static func ids(in records: MirroredObjects, archive: (String) throws -> BackupArchive) throws -> Set<String> {
        try records.ids(countingLoneSpare: { id in
            guard UUIDText.isOne(id),
                let record = try records.get(id, decode: { try decode($0, as: RestorePointID(id)) })
            else { return false }
            let disks = try archive(record.projectID)
            return try record.parts.contains { try disks.hasBackup($0.id.text) }
        }).filter(UUIDText.isOne)
    }

    static func read(_ id: RestorePointID, from records: MirroredObjects) throws -> ServerBackupRecord {
        guard UUIDText.isOne(id.text), let record = try records.get(id.text, decode: { try decode($0, as: id) }) else {
            throw damage(of: id)
        }
        return record
    }

    /// Throws unless one copy is intact, and restores the other.
    static func verify(_ id: RestorePointID, in records: MirroredObjects) throws {
        _ = try read(id, from: records)
        try records.repair(id.text) { try decode($0, as: id) }
    }

    private static func damage(of id: RestorePointID) -> BackupError {
        .damaged("The record of backup \(id.text.prefix(100)) is missing or damaged.")
    }

    private static func decode(_ bytes: [UInt8], as id: RestorePointID) throws -> ServerBackupRecord {
        guard let json = try? JSONValue(parsing: bytes) else { throw damage(of: id) }
        guard json["version"]?.integer == currentVersion else {
            throw BackupError.damaged("Backup \(id) was made by a later version of Ringfort.")
        }
        guard let record = try? ValueDecoder.decode(Self.self, from: json, named: "record", source: .lenientRequest),
            record.id == id, record.parts.allSatisfy({ (1...VolumeLimits.maxSize).contains($0.size) })
        else { throw damage(of: id) }
        return record
    }
}
