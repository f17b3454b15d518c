import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import VirtualDisk
import VolumeBackups

/// Creates, uses, moves and releases the keys of volumes in the key manager. Never call it in a transaction.
final class VolumeKeys: DiskKeys {
    private let database: Database
    private let keyManager: @Sendable () -> (any KeyService)?
    /// The database's revision when no key was unused. The search parses many rows, so it waits for a change.
    private let searchedRevision = Mutex<UInt64?>(nil)

    init(database: Database, keyManager: @escaping @Sendable () -> (any KeyService)?) {
        self.database = database
        self.keyManager = keyManager
    }

    private func service() throws -> any KeyService {
        guard let service = keyManager() else {
            throw Fault(503, "The volume is encrypted, and the key manager is not running.")
        }
        return service
    }

    func wrap(_ dataKey: [UInt8], with keyID: String) throws -> [UInt8] {
        try create(keyID)
        return try service().wrap(dataKey, with: keyID)
    }

    func unwrap(_ wrapped: [UInt8], with keyID: String) throws -> [UInt8] { try service().unwrap(wrapped, with: keyID) }

    /// The key of a volume's backups in this store. It is kept beside them, so that a lost row loses no backup, and
    /// is never deleted, because a late deletion could take its successor.
    func backupKey(_ id: String, in repository: StoreRepository, mayCreate: Bool) throws -> BackupKey? {
        let name = "keys/\(id)"
        var wrapped = try repository.get(name)
        if wrapped == nil, mayCreate {
            // Only the first of several writers succeeds.
            try repository.put(name, wrap(Array(BackupKey().text.utf8), with: id))
            wrapped = try repository.get(name)
        }
        return try wrapped.flatMap { BackupKey(text: String(decoding: try unwrap($0, with: id), as: UTF8.self)) }
    }

    /// Throws unless the key can be used now, which takes the root key too.
    func requireUsable(_ id: String) throws { _ = try service().wrap([0], with: id) }

    /// `nil` for a key that is missing without having been destroyed. That may be a lost row.
    func isEnabled(_ id: String) throws -> Bool? {
        do { try requireUsable(id) } catch let fault as Fault where [404, 409].contains(fault.status) {
            return fault.status == 409 || fault.code == .keyDestroyed ? false : nil
        }
        return true
    }

    private func create(_ id: String) throws {
        guard let key = try database.read({ try VolumeKey.find(id, in: $0) }), !key.isCreated else {
            return
        }
        try service().createKey(id: id, name: key.name, project: key.projectID, user: key.userID)
        try run("UPDATE volume_key SET is_created = 1 WHERE id = ?", id)
    }

    /// Releases the keys that nothing needs, and moves those of transferred volumes.
    func reconcile(under leases: Leases, goesOn: () -> Bool) throws {
        // A release that fails holds up no transfer.
        let release = Result { try releaseUnused(under: leases, goesOn: goesOn) }
        try moveTransferred(under: leases)
        try release.get()
    }

    private func releaseUnused(under leases: Leases, goesOn: () -> Bool) throws {
        let revision = database.revision
        guard searchedRevision.withLock({ $0 != revision }) else { return }
        let unused = try database.read(VolumeKey.unused)
        if unused.isEmpty { searchedRevision.withLock { $0 = revision } }
        guard !unused.isEmpty, let lease = try leases.acquire("keys") else { return }
        defer { lease.release() }
        for id in unused.sorted() where goesOn() {
            try service().releaseKey(id)
            try run("DELETE FROM volume_key WHERE id = ?", id)
        }
    }

    private func moveTransferred(under leases: Leases) throws {
        func moving() throws -> [VolumeKey] { try database.read { try VolumeKey.all(where: "is_moving = 1", in: $0) } }
        guard try !moving().isEmpty, let lease = try leases.acquire("keys") else { return }
        defer { lease.release() }
        for key in try moving() where lease.isHeld {
            do { try service().moveKey(key.id, to: key.projectID) } catch let fault as Fault where fault.status == 404 {
            }
            try run("UPDATE volume_key SET is_moving = 0 WHERE id = ? AND project_id = ?", key.id, key.projectID)
        }
    }

    private func run(_ statement: String, _ values: String...) throws {
        try database.write(locking: []) { _ = try $0.run(statement, values.map { SQLValue.text($0) }) }
    }

    /// A guest whose key is disabled only seems to hang.
    var healthCheck: HealthCheck {
        HealthCheck("volume-keys", every: .seconds(15)) { [self] outcome in
            let condition = "id IN (SELECT volume_id FROM attachment) AND json_has(disk, ?)"
            let attached = try database.read { try Volume.all(where: condition, [.text("key_id")], in: $0) }
            let ids = try attached.filter { try $0.disk?.keyID.flatMap(isEnabled) != true }.map(\.id.text).sorted()
            guard !ids.isEmpty else { return }
            let finding = Finding.problem(
                "volume-key-unusable",
                "The keys of these attached volumes are disabled, deleted or missing: \(Finding.list(ids)).",
                fix: "The guest waits until a member of the volume's project runs `ringfort kms enable KEY_ID`.")
            outcome.findings = [finding.about(ids)]
        }
    }
}
