package import Access
import PlatformKit
import SQL
import ServiceAPI

/// What an S3 client's key id means.
enum KeyReference: Equatable {
    case id(String)
    case name(String)

    /// Takes an id, a secret's URL, a name, `alias/NAME`, and the ARNs of Amazon and MinIO.
    init(_ text: String) {
        let resource = text.hasPrefix("arn:") ? text.split(separator: ":").last ?? "" : text[...]
        if let last = resource.split(separator: "/").last?.lowercased(), UUIDText.isOne(last) {
            self = .id(last)
        } else {
            self = .name(String(resource.hasPrefix("alias/") ? resource.dropFirst("alias/".count) : resource))
        }
    }
}

/// Encryption keys as the store and the other services use them.
package struct KeyStore: Sendable {
    let context: Context
    let reconciler: KeyReconciler

    /// The key for a new object of a project. Throws a `KeyRefusal` if there is none.
    package func key(forObjectsOf project: String, named text: String) throws -> ManagedKey {
        // Until then, a key that the database has lost would count as unknown.
        if !reconciler.hasRun { try reconciler.runIfDue() }
        let secret = try context.database.read { rows in
            switch KeyReference(text) {
            case .id(let id): return try find(id, in: rows)
            case .name(let name):
                // Only the names of generated keys are unique, and those have no payload.
                let keys = try Self.keys(named: name, of: project, in: rows)
                if let key = keys.first(where: { $0.sealedPayload == nil || keys.count == 1 }) { return key }
                guard keys.isEmpty else { throw KeyRefusal.unsuitable }
                let hash = Secret.nameHash(name, in: project)
                let isDestroyed = try rows.row("SELECT 1 FROM destroyed_key WHERE name_hash = ?", [hash]) != nil
                throw isDestroyed ? KeyRefusal.destroyed : .unknown
            }
        }
        guard secret.projectID == project, secret.keyUsage != .volume else { throw KeyRefusal.unsuitable }
        if secret.keyUsage == nil { try adopt(secret.id.text) }
        return try key(secret.id.text, version: nil)
    }

    /// Without `version`, the newest. Throws a `KeyRefusal` if there is none.
    package func key(_ id: String, version: Int?) throws -> ManagedKey {
        func read() throws -> ManagedKey {
            try context.database.read { try find(id, in: $0).key(version: version, context.root, in: $0) }
        }
        do { return try read() } catch KeyRefusal.unknown, KeyRefusal.unsuitable {
            try reconciler.restore(ResourceID(id))
            return try read()
        }
    }

    static func keys(named name: String, of project: String, in rows: SQLConnection) throws -> [Secret] {
        try Secret.all(
            where: "project_id = ? AND name = ? AND key_usage = 'objects'", [.text(project), .text(name)], in: rows)
    }

    /// Makes a key of a secret that a user has stored. An expiry would destroy objects without a waiting period.
    private func adopt(_ id: String) throws {
        try change(id) { secret, rows in
            guard secret.keyUsage == nil else { return }
            guard secret.sealedPayload != nil, secret.contentType == Secret.binary, secret.expiresAt == nil,
                !secret.isPrivate, case let payload = try secret.payload(context.root, in: rows),
                payload.count == ObjectKeys.length
            else { throw KeyRefusal.unsuitable }
            secret.keyUsage = .objects
            try context.changeMaterial(of: &secret, in: rows) { key in
                if key.keyVersions == 0 { try key.addKeyVersion(payload, context.root, in: rows) }
            }
        }
    }

    private func find(_ id: String, in rows: SQLConnection) throws -> Secret {
        if let secret = try Secret.find(ResourceID(id), in: rows) { return secret }
        let isDestroyed = try rows.row("SELECT 1 FROM destroyed_key WHERE id = ?", [.text(id)]) != nil
        throw isDestroyed ? KeyRefusal.destroyed : .unknown
    }

    private func change(_ id: String, _ body: (inout Secret, SQLConnection) throws -> Void) throws {
        let project = try context.database.read { try find(id, in: $0).projectID }
        try context.database.write(locking: ["project \(project)"]) { rows in
            var secret = try find(id, in: rows)
            guard secret.projectID == project else { throw KeyRefusal.unavailable }
            try body(&secret, rows)
            secret.updatedAt = context.world.now
            try secret.update(in: rows)
        }
    }

    /// Destroys the keys whose waiting period is over. Their tombstones keep a restore from bringing them back.
    func destroyDueKeys(while goesOn: () -> Bool) throws {
        let now = context.world.trusted
        let due = try context.database.read {
            try Secret.all(where: "delete_at <= ? LIMIT 1000", [.integer(now)], in: $0)
        }
        for key in due where goesOn() {
            try context.database.write(locking: ["project \(key.projectID)"]) { rows in
                guard try Secret.find(key.id, in: rows)?.deleteAt == key.deleteAt else { return }
                let hash = Secret.nameHash(key.name ?? key.id.text, in: key.projectID)
                try rows.run("INSERT INTO destroyed_key VALUES (?, ?) ON CONFLICT DO NOTHING", [key.id.sql, hash])
                try key.delete(in: rows)
                try context.copies.delete(key.id)
            }
        }
    }

    /// The waiting period helps only if somebody hears of it.
    var healthCheck: HealthCheck {
        HealthCheck("keys", every: .seconds(10)) { outcome in
            let pending = try context.database.read {
                try Secret.all(where: "delete_at IS NOT NULL AND is_released = 0 ORDER BY delete_at LIMIT 100", in: $0)
            }
            guard !pending.isEmpty else { return }
            let names = pending.map { "\($0.id) of project \($0.projectID)" }
            let finding = Finding.note(
                "keys-pending-deletion",
                "These encryption keys will be destroyed, with all data that they encrypt: \(Finding.list(names))",
                fix: "To keep a key, a member of its project runs `ringfort kms enable ID`.")
            outcome.findings = [finding.about(subjects: pending.map { .init($0.id.text, project: $0.projectID) })]
        }
    }
}

extension KeyStore: KeyService {
    /// The volumes' quota bounds these keys.
    package func createKey(id: String, name: String, project: String, user: String) throws {
        try context.requireUpgrade()
        try throwingFaults(id) {
            try context.database.write(locking: ["project \(project)"]) { rows in
                do { _ = try find(id, in: rows) } catch KeyRefusal.unknown {
                    var key = Secret.key(
                        ResourceID(id), name: name, usage: .volume, owner: (project, user), now: context.world.now)
                    try context.changeMaterial(of: &key, in: rows) {
                        if $0.keyVersions == 0 { try $0.addKeyVersion(nil, context.root, in: rows) }
                    }
                    try key.insert(in: rows)
                }
            }
        }
    }

    package func wrap(_ bytes: [UInt8], with id: String) throws -> [UInt8] {
        try throwingFaults(id) { try key(id, version: nil).wrap(bytes) }
    }

    package func unwrap(_ wrapped: [UInt8], with id: String) throws -> [UInt8] {
        try throwingFaults(id) { try key(id, version: ManagedKey.version(of: wrapped)).unwrap(wrapped) }
    }

    package func moveKey(_ id: String, to project: String) throws {
        try throwingFaults(id) {
            try change(id) { key, rows in
                key.acl = nil
                key.isPrivate = false
                key.deleteAt = nil
                try context.changeMaterial(of: &key, in: rows) {
                    try $0.reencrypt(for: project, context.root, in: rows)
                }
            }
        }
    }

    package func releaseKey(_ id: String) throws {
        try throwingFaults(id) {
            do {
                try change(id) { key, _ in
                    key.isReleased = true
                    key.scheduleDeletion(context.world)
                }
            } catch KeyRefusal.unknown, KeyRefusal.destroyed {}
        }
        try? reconciler.saveCopy(of: ResourceID(id))
    }

    private func throwingFaults<Value>(_ id: String, _ body: () throws -> Value) throws -> Value {
        let outage = "The key manager is unavailable."
        do { return try body() } catch let refusal as KeyRefusal {
            switch refusal {
            case .disabled: throw Fault.conflict("The encryption key \(id) is disabled.")
            case .pendingDeletion: throw Fault.conflict("The encryption key \(id) is pending deletion.")
            case .destroyed: throw Fault(404, "The encryption key \(id) has been destroyed.")
            case .unknown, .unsuitable: throw Fault(404, "The encryption key \(id) was not found.")
            case .unavailable: throw Fault(503, outage)
            }
        } catch let failure as SQLFailure {
            throw Fault(503, outage, detail: Finding.reason(failure))
        }
    }
}
