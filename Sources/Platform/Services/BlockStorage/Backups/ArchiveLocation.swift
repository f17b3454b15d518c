import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Where the objects of a backup are.
struct ArchiveLocation: StoredValue, Hashable {
    private enum CodingKeys: CodingKey { case target, policy, project, isEncrypted, keyID }

    /// The name of a backup target; `nil` for this store.
    let target: String?
    /// The storage policy, in this store.
    let policy: Int?
    /// The project that made the backup. An imported backup may now belong to another.
    let project: String
    /// True or `nil`. Encrypted backups share no objects with others.
    var isEncrypted: Bool?
    /// In this store: the `VolumeKey` of an encrypted volume. Each has an archive of its own.
    var keyID: String?

    /// Rows are found by this text, so that of a plain archive stays as release 0.9 wrote it.
    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        try members.encodeIfPresent(target, forKey: .target)
        try members.encodeIfPresent(policy, forKey: .policy)
        try members.encode(project, forKey: .project)
        if let isEncrypted { try members.encode(isEncrypted, forKey: .isEncrypted) }
        if let keyID { try members.encode(keyID, forKey: .keyID) }
    }

    /// Where the target's backups were before it had a key.
    var plain: ArchiveLocation { ArchiveLocation(target: target, policy: policy, project: project) }

    func serverBackups(in rows: SQLConnection) throws -> [RestorePoint] {
        try RestorePoint.all(where: "archive = ?", [.text(stored.text)], in: rows)
    }

    /// The note outlives the backup in which the damage was found, because the chunk may too.
    func noteDamage(_ change: Change) throws {
        try change.rows.run(
            "INSERT OR REPLACE INTO archive_damage VALUES (?, ?)", [.text(stored.text), .integer(change.now)])
    }

    /// Those of volumes and of servers' disks that this cloud knows.
    func manifests(in rows: SQLConnection) throws -> [String] {
        try Backup.all(where: "archive = ?", [.text(stored.text)], in: rows).map(\.id.text)
            + serverBackups(in: rows).flatMap(\.parts).map(\.id.text)
    }
}

extension Context {
    var backupTargets: BackupTargets { BackupTargets(database, clusterKey: configuration.clusterKey) }

    /// Where a new backup goes: to the named target, or the default one.
    ///
    /// At a target, only the target's key encrypts it, so that it outlives this cloud's key manager.
    func newArchive(at name: String?, of project: String, keyID: String?, in rows: SQLConnection) throws
        -> ArchiveLocation
    {
        guard try HostService.find("backup", in: rows)?.isDisabled != true else {
            throw Fault(503, "The backup service is disabled.")
        }
        guard let target = try BackupTargets.target(for: name, in: rows) else {
            return ArchiveLocation(
                target: nil, policy: configuration.policies().first(where: \.isDefault)?.number, project: project,
                keyID: keyID)
        }
        let endpoint = try backupTargets.endpoint(of: target, in: rows)
        guard endpoint?.isReadOnly != true else { throw Fault.conflict("Backup target \(target) is read-only.") }
        let hasKey = endpoint?.key != nil
        guard hasKey || keyID == nil else { throw BackupTargetView.missingKey(target) }
        return ArchiveLocation(target: target, policy: nil, project: project, isEncrypted: hasKey ? true : nil)
    }

    /// Until when a backup that is complete now is to be locked, in seconds since 1970.
    ///
    /// A wrong clock cannot lock it for years, since S3 refuses requests that are signed with one.
    func lockDate(at location: ArchiveLocation) throws -> Int64? {
        guard let name = location.target else { return nil }
        return try read { try backupTargets.endpoint(of: name, in: $0) }?.lockDate(at: world.now / Moment.perSecond)
    }

    private func localArchive(at location: ArchiveLocation, isForDeletion: Bool) throws -> BackupArchive {
        let repository = StoreRepository(store: configuration.backups(location.policy ?? 0))
        guard let keyID = location.keyID else { return BackupArchive(repository, project: location.project) }
        let isRevoked = try isForDeletion && keys.isEnabled(keyID) != true
        let stored = try isRevoked ? nil : keys.backupKey(keyID, in: repository, mayCreate: !isForDeletion)
        guard stored != nil || isForDeletion else { throw BackupError.damaged("The key of the backup is missing.") }
        // With a random key the other backups look damaged, so all chunks stay until the last one is deleted.
        let key = try stored ?? BackupKey()
        return BackupArchive(repository, project: "\(location.project)/\(keyID)", key: key)
    }

    func archive(at location: ArchiveLocation, isForDeletion: Bool = false) throws -> BackupArchive {
        guard let name = location.target else { return try localArchive(at: location, isForDeletion: isForDeletion) }
        guard let endpoint = try read({ try backupTargets.endpoint(of: name, in: $0) }) else {
            throw Fault.invalid("There is no backup target \(name.prefix(64)).")
        }
        let isEncrypted = location.isEncrypted == true
        guard !isEncrypted || endpoint.key != nil else {
            throw Fault.invalid("Backup target \(name) has no encryption key. Add it again with --key-file.")
        }
        let (repository, cloud) = (endpoint.repository(), configuration.clusterID)
        var archive = BackupArchive(repository, project: location.project, key: isEncrypted ? endpoint.key : nil)
        archive.requireOwnership = { try Takeovers(in: repository).requireOwner(cloud, target: name) }
        archive.notices = DeletionNotices(of: archive, now: world.now / Moment.perSecond) { [world] in world.newID() }
        return archive
    }
}
