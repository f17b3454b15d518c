import PlatformKit
import SQL
import ServiceAPI

/// A key of the key manager that was made for a volume. The row is there before the key, and until it is released.
struct VolumeKey: Record {
    static let table = "volume_key"

    /// A column with JSON that can name keys.
    typealias Holder = (table: String, column: String)

    /// Those whose rows do not follow a volume to another project.
    private static let backupHolders: [Holder] = [
        (Backup.table, "archive"), (RestorePoint.table, "archive"), (RestorePoint.table, "parts"),
        (TrashItem.table, "contents"),
    ]
    /// The disks in `garbage` and `rewind_history` are not read through those rows, so they need no key.
    static let holders: [Holder] =
        [(Volume.table, "disk"), (Snapshot.table, "disk"), ("workflow", "input")] + backupHolders

    let id: String
    let projectID, userID, name: String
    var isCreated = false
    /// Set by a transfer, until the key manager has the key in `projectID` too.
    var isMoving = false

    init(id: String, for volume: Volume) {
        self.id = id
        projectID = volume.owner
        userID = volume.userID
        name = "volume-\(volume.id)"
    }

    /// The keys that nothing names. A new use is always copied from an older one, so they stay unused.
    static func unused(in rows: SQLConnection) throws -> Set<String> {
        try unnamed(among: Set(rows.rows("SELECT id FROM volume_key").map { try $0.value("id") }), in: rows)
    }

    /// Those of these keys that no row names.
    static func unnamed(among candidates: Set<String>, by holders: [Holder] = holders, in rows: SQLConnection) throws
        -> Set<String>
    {
        var keys = candidates
        // An unused key is destroyed, so every string counts, whatever its field is called.
        for (table, column) in holders where !keys.isEmpty {
            for row in try rows.rows("SELECT id, \(column) FROM \(table) WHERE \(column) IS NOT NULL") {
                guard let strings = row.strings(in: column) else {
                    let id: String = try row.value("id")
                    throw Fault(
                        500, "No volume key is released or moved while \(table) \(id) has a malformed \(column).")
                }
                keys.subtract(strings)
            }
        }
        return keys
    }

    /// The keys of a volume and its snapshots. Throws if their new owner could destroy what the old one keeps.
    static func transferable(with volume: Volume, in rows: SQLConnection) throws -> Set<String> {
        let keys = Set(try ([volume.disk?.keyID] + volume.snapshots(in: rows).map(\.disk.keyID)).compactMap { $0 })
        guard try unnamed(among: keys, by: backupHolders, in: rows) == keys else {
            throw Fault.invalid(
                "Invalid volume: Its key also encrypts backups or server snapshots in this store, which may be in the "
                    + "trash. Delete them, or transfer a clone.")
        }
        return keys
    }

    /// The keys that other projects need. One may still be in this project, as after a transfer during an outage.
    static func uses(besides project: String, in rows: SQLConnection) throws -> [ProjectHoldings.Use] {
        func use(_ key: String?, by kind: String, _ id: String, of holder: String) -> ProjectHoldings.Use? {
            let owner = DatabaseProject.owner(of: holder) ?? holder
            guard let key, owner != project else { return nil }
            return ProjectHoldings.Use(kind: kind, id: id, project: owner, used: key)
        }
        let volumes = try Volume.all(where: "json_has(disk, ?)", [.text("key_id")], in: rows).compactMap {
            use($0.disk?.keyID, by: "volume", $0.id.text, of: $0.owner)
        }
        let snapshots = try Snapshot.all(where: "json_has(disk, ?)", [.text("key_id")], in: rows).compactMap {
            use($0.disk.keyID, by: "volume snapshot", $0.id.text, of: $0.projectID)
        }
        let backups = try Backup.all(where: "json_has(archive, ?)", [.text("key_id")], in: rows).compactMap {
            use($0.archive.keyID, by: "volume backup", $0.id.text, of: $0.projectID)
        }
        let trashed = try TrashItem.all(where: "project_id <> ?", [.text(project)], in: rows).flatMap { item in
            try TrashedDisks(of: item).disks.compactMap {
                use($0.disk.keyID, by: "item in the trash", item.id.text, of: item.projectID)
            }
        }
        return volumes + snapshots + backups + trashed
    }
}

extension Change {
    /// A disk for a volume. If it is to be encrypted, it gets the volume's key, or a new one.
    func newDisk(for volume: Volume, in backend: Backend, isEncrypted: Bool) throws -> Disk {
        var disk = Disk(id: newID(), backend: backend)
        // The compute service clones a server's own disk to resize it, or to make an image of it.
        let isLocalClone = volume.projectID == VolumeClient.serverDiskProject && volume.sourceVolid != nil
        guard isEncrypted || !isLocalClone && requiresEncryption(volume.owner) else { return disk }
        guard backend.driver == .store else { throw Fault.invalid("The file driver cannot hold encrypted volumes.") }
        disk.keyID = try volume.disk?.keyID ?? newKey(for: volume)
        return disk
    }

    /// A disk for a volume's new contents. What was encrypted stays so, whatever the volume's type says.
    func newDisk(for volume: Volume, in backend: Backend, isSourceEncrypted: Bool) throws -> Disk {
        let isEncrypted =
            try isSourceEncrypted || volume.disk?.isEncrypted == true
            || VolumeType.of(volume, in: rows).encryption != nil
        return try newDisk(for: volume, in: backend, isEncrypted: isEncrypted)
    }

    private func newKey(for volume: Volume) throws -> String {
        let key = VolumeKey(id: newID(), for: volume)
        try key.insert(in: rows)
        return key.id
    }
}

extension Volume {
    /// The project whose data it holds. The disks of flavors and databases are themselves in hidden projects.
    var owner: String {
        let project = (projectID == VolumeClient.serverDiskProject ? metadata[VolumeClient.ownerKey] : nil) ?? projectID
        return DatabaseProject.owner(of: project) ?? project
    }
}
