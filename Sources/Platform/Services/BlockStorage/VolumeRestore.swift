package import PlatformKit
import SQL
import ServiceAPI
package import VirtualDisk

extension BlockStorageService {
    /// Volumes, snapshots and backups stay as they are now. `stores` has the disks of each storage policy, by its number.
    package static func tables(stores: @escaping @Sendable () -> [Int: any DiskStore]) -> ServiceTables {
        @Sendable func restore(_ merge: TableMerge, _ restoration: Restoration) throws -> VolumeRestore {
            try VolumeRestore(
                merge: merge, restoration: restoration, libraries: stores().mapValues { DiskLibrary(store: $0) })
        }
        var tables = ServiceTables(migrations: Schema.migrations, state: Schema.state, recovery: VolumeRecovery.steps) {
            try restore($0, $1).run()
        }
        tables.prepare = { try restore($0, $1).noteLoss() }
        return tables
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String {
        try context.database.changeMark(ignoring: [
            "host_service.updated_at", "rewind_history.bytes", "garbage", "archive_lock",
        ])
    }
}

/// Merges the block storage tables of a backup with the present ones, and with the disks that the store has.
private struct VolumeRestore {
    let merge: TableMerge
    let restoration: Restoration
    let libraries: [Int: DiskLibrary]
    /// The ids of the disks and snapshots that the present trash has, and of the present volumes' disks.
    private let trashed, inUse: Set<String>

    private static let isVisible =
        "project_id <> '\(VolumeClient.serverDiskProject)' AND project_id NOT LIKE '\(DatabaseProject.prefix)%'"

    init(merge: TableMerge, restoration: Restoration, libraries: [Int: DiskLibrary]) throws {
        self.merge = merge
        self.restoration = restoration
        self.libraries = libraries
        trashed = try Self.disks(of: merge.rows.rows("SELECT * FROM present.trash").map(TrashItem.init))
        let live = try merge.rows.rows("SELECT disk FROM present.volume WHERE disk IS NOT NULL")
        inUse = Set(try live.map { try $0.value("disk", as: Disk.self).id })
    }

    private static func disks(of items: [TrashItem]) throws -> Set<String> {
        Set(try items.flatMap { try TrashedDisks(of: $0).disks.map(\.disk.id) })
    }

    func noteLoss() throws {
        let accounted = trashed.union(inUse)
        let lacking = try Volume.all(where: "id NOT IN (SELECT id FROM present.volume)", in: merge.rows)
        let items = try TrashItem.all(where: "id NOT IN (SELECT id FROM present.trash)", in: merge.rows)
        for disk in try (lacking + items.flatMap { try TrashedDisks(of: $0).volumes }).compactMap(\.disk) {
            guard !restoration.hasLostRows else { return }
            restoration.hasLostRows =
                try !accounted.contains(disk.id) && !isGarbage(disk) && exists(disk, isSnapshot: false) == true
        }
    }

    func run() throws {
        try merge.unite("volume_type", with: [("type_access", "type_id")])
        for table in ["qos_spec", "backup_target", "host_service", RewindHistory.table, "archive_damage"] {
            try merge.unite(table)
        }
        for table in [PendingDeletion.table, VolumeKey.table] { try merge.unite(table) }
        for table in ["used_policy", "detachment"] { try merge.take(table) }
        try merge.usePresent(["message", "image_base", ServerWindow.table])
        try restoration.keepWork(["garbage", "archive_lock"], in: merge)
        let parts = ["attachment", "transfer"].map { (table: $0, column: "volume_id") }
        try unite(Volume.table, as: "volume", with: parts)
        try unite(Snapshot.table, as: "volume snapshot")
        try unite(Backup.table, as: "volume backup")
        try unite(RestorePoint.table, as: "server snapshot or backup")
        try uniteTrash()
        for base in try ImageBase.all(in: merge.rows) where try exists(base.disk, isSnapshot: true) == false {
            try base.delete(in: merge.rows)
        }
        try merge.repairReferences()
        try adoptUnknownDisks()
    }

    private func unite(_ table: String, as kind: String, with parts: [(table: String, column: String)] = []) throws {
        func list(_ ids: [String], _ outcome: Restoration.Entry.Outcome) throws {
            try restoration.list(ids, of: table, as: kind, outcome, where: Self.isVisible, in: merge)
        }
        let found = try merge.unite(table, with: parts)
        try restoration.defineStale(of: table, missing: found.missing, in: merge)
        var gone: [String] = []
        let missing = Set(found.missing)
        for row in try merge.rows.rows("SELECT * FROM \(table) WHERE id IN stale") {
            let id = row.text("id") ?? ""
            let isThere = try hasData(row, isSnapshot: table == Snapshot.table)
            // It has come out of the trash under another id.
            let isRenamed =
                try missing.contains(id) && row.text("disk") != nil
                && inUse.contains(row.value("disk", as: Disk.self).id)
            if isRenamed || !(isThere ?? (restoration.hasLostRows || !missing.contains(id))) { gone.append(id) }
        }
        try list(gone, .deleted)
        for id in gone { try merge.rows.run("DELETE FROM \(table) WHERE id = ?", [.text(id)]) }
        try list(found.new, .kept)
        try list(found.missing, .returned)

        let isRunning = "id IN stale AND job_id IS NOT NULL"
        try list(merge.texts("SELECT id FROM \(table) WHERE \(isRunning)"), .interrupted)
        if table == RestorePoint.table {
            // These only read it.
            try merge.rows.run(
                "UPDATE \(table) SET job_id = NULL, status = 'available' WHERE \(isRunning) "
                    + "AND status IN ('verifying', 'restoring')")
        }
        if table == Volume.table {
            for var volume in try Volume.all(where: isRunning, in: merge.rows) {
                // These leave its contents as they are.
                let isWhole = [.backingUp, .uploading, .extending, .retyping].contains(volume.status)
                try volume.settle(as: isWhole ? nil : .error, in: merge.rows)
                try volume.update(in: merge.rows)
            }
        }
        try merge.rows.run("UPDATE \(table) SET job_id = NULL, status = 'error' WHERE \(isRunning)")
        restoration.needed.formUnion(try merge.texts("SELECT DISTINCT project_id FROM \(table)"))
    }

    /// An item that only the backup has was restored or deleted since, unless rows are lost. Its expiry would delete
    /// its disks, so it stays only if nothing else has them, and gets its full time again.
    private func uniteTrash() throws {
        let missing = try merge.unite(TrashItem.table).missing
        try restoration.defineStale(of: TrashItem.table, missing: missing, in: merge)
        let live = try merge.rows.rows("SELECT disk FROM volume WHERE disk IS NOT NULL")
        let used = Set(try live.map { try $0.value("disk", as: Disk.self).id })
        var returned: [String] = []
        for var item in try TrashItem.all(where: "id IN stale", in: merge.rows) {
            let isMissing = missing.contains(item.id.text)
            let hasDisks = try TrashedDisks(of: item).disks.allSatisfy { disk, isSnapshot in
                try !used.contains(disk.id) && !(isMissing && trashed.contains(disk.id)) && !isGarbage(disk)
                    && exists(disk, isSnapshot: isSnapshot) != false
            }
            guard hasDisks, item.restoreID == nil, item.eviction == nil, restoration.hasLostRows || !isMissing else {
                try item.delete(in: merge.rows)
                continue
            }
            item.updatedAt = restoration.now
            try item.update(in: merge.rows)
            if isMissing { returned.append(item.id.text) }
        }
        try restoration.list(returned, of: TrashItem.table, as: "item in the trash", .returned, in: merge)
        restoration.needed.formUnion(try merge.texts("SELECT DISTINCT project_id FROM trash WHERE eviction IS NULL"))
    }

    /// `nil` if the store cannot tell: for a backup, a file, or a volume that has no disk yet.
    private func hasData(_ row: SQLRow, isSnapshot: Bool) throws -> Bool? {
        if row.text("kind") == RestorePointKind.snapshot.rawValue {
            return try RestorePoint(row).parts.allSatisfy { part in
                try part.snapshot.flatMap { try trashed.contains($0.id) ? false : exists($0, isSnapshot: true) } == true
            }
        }
        guard row.text("disk") != nil else { return nil }
        let disk: Disk = try row.value("disk")
        return try isGarbage(disk) || trashed.contains(disk.id) ? false : exists(disk, isSnapshot: isSnapshot)
    }

    private func isGarbage(_ disk: Disk) throws -> Bool {
        try merge.rows.row("SELECT 1 FROM present.garbage WHERE id = ?", [.text(disk.id)]) != nil
    }

    private func exists(_ disk: Disk, isSnapshot: Bool) throws -> Bool? {
        guard disk.backend.driver == .store else { return nil }
        return try libraries[disk.backend.policy ?? 0]?.contains(disk.id, isSnapshot: isSnapshot)
    }

    /// Disks of volumes that are newer than every row, or that have replaced a volume's disk since.
    private func adoptUnknownDisks() throws {
        let named = try merge.rows.rows("SELECT disk FROM volume WHERE disk IS NOT NULL UNION SELECT disk FROM garbage")
        let known = try Self.disks(of: TrashItem.all(in: merge.rows))
            .union(named.map { try $0.value("disk", as: Disk.self).id })
        let operations = try merge.rows.rows("SELECT input FROM workflow").compactMap { $0.strings(in: "input") }
        let type = try VolumeType.find(VolumeType.defaultID, in: merge.rows) ?? VolumeType.all(in: merge.rows).first
        var adopted: [String] = []
        for (policy, library) in libraries.sorted(by: { $0.key < $1.key }) {
            for id in try library.diskIDs()
            where !known.contains(id) && !operations.contains(where: { $0.contains(id) }) {
                let size: Int64
                do { size = try library.size(of: id) } catch DiskError.notFound { continue }
                var volume = Volume(
                    id: VolumeID(try Volume.find(VolumeID(id), in: merge.rows) == nil ? id : UUIDText.make()),
                    projectID: restoration.adminProject, userID: "ringfort", name: "found-\(id.prefix(8))",
                    size: Int((size + 1.gibibytes - 1) / 1.gibibytes), status: .available,
                    typeID: type?.id ?? VolumeType.defaultID, createdAt: restoration.now)
                volume.description = "A restore of the cloud's database has found this disk in the store."
                volume.disk = Disk(id: id, backend: Backend(driver: .store, policy: policy))
                if let keyID = try library.wrappedKey(of: id)?.keyID {
                    volume.disk?.keyID = keyID
                    if try VolumeKey.find(keyID, in: merge.rows) == nil {
                        var key = VolumeKey(id: keyID, for: volume)
                        key.isCreated = true
                        try key.insert(in: merge.rows)
                    }
                }
                try volume.insert(in: merge.rows)
                try merge.rows.run("INSERT OR IGNORE INTO used_policy VALUES (?)", [.integer(Int64(policy))])
                adopted.append(volume.id.text)
            }
        }
        try restoration.list(adopted, of: Volume.table, as: "volume", .found, in: merge)
    }
}
