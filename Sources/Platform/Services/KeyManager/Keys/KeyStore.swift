package import Access
import PlatformKit
import SQL
import ServiceAPI

/// Encryption keys as the store and the other services use them.
package struct KeyStore: Sendable {
    let context: Context
    let reconciler: KeyReconciler

    /// What the store has to know of a key besides its material.
    package struct Description: Sendable {
        package let id, project: String
        package let name: String?
        /// Set for a private key: its creator, and the users in its ACL.
        package let creator: String?
        package let readers: [String]?
        /// Whether this lookup has made it from an unknown id.
        package var isNew = false

        init(_ key: Secret) {
            (id, project, name) = (key.id.text, key.projectID, key.name)
            creator = key.isPrivate ? key.creatorID : nil
            readers = key.isPrivate ? key.acl?.users : nil
        }
    }

    private static let maxImplicitKeys = 1000
    /// Of the one key that all further unknown ids of a project share.
    private static let sharedKeyName = "other-key-ids"

    /// The key for a new object of a project. Throws a `KeyRefusal` if there is none.
    ///
    /// - Parameters:
    ///   - creates: whether an unknown id gets a new key.
    ///   - describe: is shown the key, also one that cannot be used now.
    package func key(
        forObjectsOf project: String, named text: String, creates: Bool, describe: (Description) -> Void = { _ in }
    ) throws -> ManagedKey {
        // Until then, a key that the database has lost would count as unknown.
        if !reconciler.hasRun { try reconciler.runIfDue() }
        let reference = KeyReference(text)
        var found = try context.database.read { try resolve(reference, of: project, in: $0) }
        let newID = found == nil ? Secret.ID(context.world.newID()) : nil
        if let newID, creates, !project.isEmpty {
            // Otherwise a new database would not look for the key's copy.
            try context.announceKeys()
            found = try createImplicitKey(newID, for: reference, of: project)
        }
        guard let secret = found else { throw KeyRefusal.unknown }
        guard secret.projectID == project, secret.keyUsage != .volume else { throw KeyRefusal.unsuitable }
        if secret.keyUsage == nil { try adopt(secret.id.text) }
        return try key(secret.id.text, version: nil) { description in
            var description = description
            description.isNew = secret.id == newID
            describe(description)
        }
    }

    /// A key, or a secret that is to become one.
    private func resolve(_ reference: KeyReference, of project: String, in rows: SQLConnection) throws -> Secret? {
        if let id = reference.id {
            do { return try find(id, in: rows) } catch KeyRefusal.unknown {}
        }
        for name in reference.names {
            if let key = try Secret.key(named: name, of: project, in: rows) { return key }
            let stored = try Secret.all(named: name, of: project, where: "key_usage IS NULL", in: rows)
            if let own = try stored.first(where: { try $0.keyMaterial(context.root, in: rows) != nil }) { return own }
            let hashes = [name, KeyReference.folded(name)].map { Secret.nameHash($0, in: project) }
            guard try rows.row("SELECT 1 FROM destroyed_key WHERE name_hash IN (?, ?)", hashes) == nil else {
                throw KeyRefusal.destroyed
            }
        }
        return nil
    }

    /// Anyone who may write an object can cause such a key, so it does not use up the project's quota of secrets.
    private func createImplicitKey(_ id: Secret.ID, for reference: KeyReference, of project: String) throws -> Secret {
        try context.database.write(locking: ["project \(project)"]) { rows in
            if let key = try resolve(reference, of: project, in: rows) { return key }
            var name = reference.newName
            let condition = "project_id = ? AND creator_id = '' AND key_usage = 'objects'"
            if try Secret.count(where: condition, [.text(project)], in: rows) >= Self.maxImplicitKeys {
                name = Self.sharedKeyName
                if let key = try resolve(KeyReference(name), of: project, in: rows) { return key }
            }
            var key = Secret.key(id, name: name, usage: .objects, owner: (project, ""), now: context.world.now)
            try key.addKeyVersion(nil, context.root, in: rows)
            try key.insert(in: rows)
            try context.copies.save(key)
            return key
        }
    }

    /// Without `version`, the newest. Throws a `KeyRefusal` if there is none.
    package func key(_ id: String, version: Int?, describe: (Description) -> Void = { _ in }) throws -> ManagedKey {
        func read() throws -> ManagedKey {
            try context.database.read { rows in
                let secret = try find(id, in: rows)
                describe(Description(secret))
                return try secret.key(version: version, context.root, in: rows)
            }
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

    /// Makes a key of a secret that a user has stored.
    private func adopt(_ id: String) throws {
        try change(id) { secret, rows in
            guard secret.keyUsage == nil else { return }
            guard let payload = try secret.keyMaterial(context.root, in: rows) else { throw KeyRefusal.unsuitable }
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
}

extension KeyStore: KeyService {
    /// The volumes' quota bounds these keys, and `KeyGuardian` those that are released.
    package func createKey(id: String, name: String, project: String, user: String) throws {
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
            case .destroyed: throw Fault(404, "The encryption key \(id) has been destroyed.").with(.keyDestroyed)
            case .unknown, .unsuitable: throw Fault(404, "The encryption key \(id) was not found.")
            case .unavailable: throw Fault(503, outage)
            case .undecryptable: throw Fault.conflict(refusal.message)
            }
        } catch let failure as SQLFailure {
            throw Fault(503, outage, detail: Finding.reason(failure))
        }
    }
}
