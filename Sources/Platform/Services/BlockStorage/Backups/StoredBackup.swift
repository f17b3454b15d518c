import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// What the backups of volumes and of servers have in common. Times are microseconds since 1970.
protocol StoredBackup: Resource {
    /// `nil` for a snapshot.
    var location: ArchiveLocation? { get }
    /// The id of the volume or the server.
    var sourceID: String { get }
    var manifestIDs: [BackupID] { get }
    /// Whether it has been written to the end, and no deletion has begun.
    var isComplete: Bool { get }
    var isProtected: Bool { get }
    var isDamaged: Bool { get }
    var lockedUntil: Int64? { get set }
    var verifiedAt: Int64? { get set }

    /// Throws if what it has at the target besides its manifests is unreadable.
    func requireRecord(in archive: BackupArchive) throws
    /// Takes the result of a verification.
    mutating func record(damage: String?)
}

extension StoredBackup {
    /// For messages.
    var title: String { name.nonEmpty.map { "\($0) (\(id))" } ?? "\(id)" }

    func isLocked(_ world: World) -> Bool { lockedUntil.map { $0 > world.trusted } ?? false }

    func requireForgettable(in rows: SQLConnection) throws {
        guard location?.target != nil else {
            throw Fault.invalid("Only a backup at a target can be forgotten. Delete it instead.")
        }
        try requireUnprotected()
        try requireDetached(in: rows)
    }

    private func requireUnprotected() throws {
        guard isProtected else { return }
        throw Fault.conflict("Backup \(title) is protected. Remove the protection first.")
    }

    /// A forced deletion goes ahead, is refused by the target, and then only forgets the backup.
    func requireDeletable(isForced: Bool, _ context: Context, in rows: SQLConnection) throws {
        try requireUnprotected()
        try requireDetached(in: rows)
        guard !isForced, let target = location?.target else { return }
        if let lockedUntil, isLocked(context.world) {
            throw Fault.conflict(BackupError.locked(until: lockedUntil / Moment.perSecond).message)
        }
        guard try context.backupTargets.endpoint(of: target, in: rows)?.isReadOnly == true else { return }
        throw Fault.conflict("Backup target \(target) is read-only. An administrator can forget the backup instead.")
    }

    /// What the target says, which counts more than `lockedUntil`.
    func lockEnd(in archive: BackupArchive) throws -> Int64? {
        try manifestIDs.last.flatMap { try archive.lockEnd(of: $0.text) }.map { $0 * Moment.perSecond }
    }
}

extension Backup: StoredBackup {
    var location: ArchiveLocation? { archive }
    var sourceID: String { volumeID.text }
    var manifestIDs: [BackupID] { [id] }
    var isComplete: Bool { [.available, .restoring].contains(status) }
    var isProtected: Bool { BackupProperty.isSet(BackupProperty.protected, in: metadata) }
    var isDamaged: Bool { damage != nil }

    func requireRecord(in archive: BackupArchive) {}
    mutating func record(damage: String?) { self.damage = damage }
}

extension RestorePoint: StoredBackup {
    var location: ArchiveLocation? { archive }
    var sourceID: String { serverID.text }
    var manifestIDs: [BackupID] { parts.map(\.id) }
    var isComplete: Bool { [.available, .verifying, .restoring, .damaged].contains(status) }
    var isProtected: Bool { BackupProperty.isSet(BackupProperty.protected, in: metadata) }
    var isDamaged: Bool { status == .damaged }

    func requireRecord(in archive: BackupArchive) throws {
        try ServerBackupRecord.verify(id, in: archive.serverRecords)
    }

    mutating func record(damage: String?) {
        status = damage == nil ? .available : .damaged
        failReason = damage
    }
}

extension BackupTargets {
    /// All that this cloud knows at a target, newest first.
    static func backups(at name: String, unverifiedSince time: Int64 = .max, in rows: SQLConnection) throws
        -> [any StoredBackup]
    {
        let condition = "json_contains(archive, ?) AND coalesce(verified_at, created_at) < ?"
        let values = [SQLValue.text(["target": name].stored.text), .integer(time)]
        let volumes: [any StoredBackup] = try Backup.all(where: condition, values, in: rows)
        let servers: [any StoredBackup] = try RestorePoint.all(where: condition, values, in: rows)
        return (volumes + servers).sorted { $0.createdAt > $1.createdAt }
    }
}

extension Moment {
    /// Microseconds.
    static let perSecond: Int64 = 1_000_000
}
