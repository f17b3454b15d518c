import Cryptography
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Moves the root key between the cluster key and Vault, and watches it there.
struct RootKeyRoutes: Sendable {
    /// How the root key is moved.
    struct MoveQuery: Query {
        /// Goes on although the present root key is unavailable. What it encrypts then still depends on it.
        var leaveUnreadable = false
    }

    let context: Context

    private var root: RootKey { context.root }

    var all: [Route] {
        [
            Route(.get, "/root-key", Rule("root_key:get"), run: show),
            Route(.put, "/root-key", Rule("root_key:put"), run: move),
            Route(.delete, "/root-key", Rule("root_key:delete"), run: moveBack),
        ]
    }

    private func show(_ call: Call) throws -> RootKeyView {
        var view = RootKeyView()
        if let key = try keys().first(where: \.isCurrent) {
            view.vault = try root.settings(of: key)?.transit
            do { try root.refresh(key) } catch let fault as Fault { view.problem = fault.detail ?? fault.message }
        }
        view.unreadable = try describeUnreadable()
        return view
    }

    private func move(_ call: Call, _ request: RootKeyRequest, _ query: MoveQuery) throws -> RootKeyView {
        let vault = try root.client(request)
        try rewrap(adding: true, query) { key in
            // The same Vault may have a new address or token.
            try (try? root.material(of: key)) ?? vault.decrypt(key.wrapped)
        } wrap: { key, material in
            key.wrapped = try vault.encrypt(material)
            key.vault = try root.cluster.encrypt(request.stored.encoded, context: key.id.text)
            guard try vault.decrypt(key.wrapped) == material else {
                throw Fault.conflict("Vault does not decrypt what it has encrypted.")
            }
        }
        try encryptRemainingSecrets { true }
        return try show(call)
    }

    private func moveBack(_ call: Call, _ query: MoveQuery) throws -> NoContent {
        try rewrap(adding: false, query) { key in
            try root.refresh(key)
        } wrap: { key, material in
            key.wrapped = try root.cluster.encrypt(material, context: key.id.text)
            key.vault = nil
        }
        return .done
    }

    /// Changes all storage keys that can be read, or none. The others stay as they are, but encrypt nothing new.
    ///
    /// With `adding`, a cloud that is left without a current storage key gets a new one.
    private func rewrap(
        adding: Bool, _ query: MoveQuery, read: (StorageKey) throws -> [UInt8],
        wrap: (inout StorageKey, [UInt8]) throws -> Void
    ) throws {
        func refusal(_ fault: Fault, advice: String = "") -> Fault {
            Fault.conflict("The root key was not changed. \(fault.detail ?? fault.message)\(advice)")
        }
        let before = try keys()
        var after = before
        var materials: [StorageKey.ID: [UInt8]] = [:]
        for (index, key) in before.enumerated() {
            do { materials[key.id] = try read(key) } catch let fault as Fault where fault.status == 503 {
                guard !key.isCurrent || query.leaveUnreadable else {
                    throw refusal(fault, advice: ". If the present root key is lost, give --leave-unreadable.")
                }
                after[index].isCurrent = false
            }
        }
        if adding, !after.contains(where: \.isCurrent) {
            let key = StorageKey(id: ResourceID(context.world.newID()), isCurrent: true, wrapped: "")
            materials[key.id] = try RandomBytes.make(32)
            after.append(key)
        }
        for index in after.indices {
            guard let material = materials[after[index].id] else { continue }
            do { try wrap(&after[index], material) } catch let fault as Fault where fault.status == 503 {
                throw refusal(fault)
            }
        }
        try context.database.write { rows in
            let present = try StorageKey.all(in: rows).filter { root.isOwn($0) }
            guard Set(present.map(\.wrapped)) == Set(before.map(\.wrapped)) else {
                throw Fault.conflict("The root key was changed by another request.")
            }
            for key in present { try key.delete(in: rows) }
            for key in after {
                try key.insert(in: rows)
                try context.copies.save(key)
            }
        }
    }

    /// Takes secrets from under the cluster key. A restore can bring more of them.
    func encryptRemainingSecrets(while goesOn: () -> Bool) throws {
        let remaining = try context.database.read { rows -> [SQLRow] in
            guard let key = try root.current(in: rows), (try? root.material(of: key)) != nil else { return [] }
            return try rows.rows(
                "SELECT id, project_id FROM secret WHERE sealed_payload NOT LIKE '%:%' OR sealed_key NOT LIKE '%:%'")
        }
        for row in remaining where goesOn() {
            try context.database.write(locking: ["project \(try row.value("project_id") as String)"]) { rows in
                guard var secret = try Secret.find(row.value("id"), in: rows) else { return }
                // It stays as it is if the cluster has lost the key that encrypts it.
                var trial = secret
                do { try trial.reencrypt(for: secret.projectID, root, in: rows) } catch CryptographyError.openingFailed
                {
                    return
                }
                try context.changeMaterial(of: &secret, in: rows) {
                    try $0.reencrypt(for: $0.projectID, root, in: rows)
                }
                try secret.update(in: rows)
            }
        }
    }

    /// The first two also keep this node's copies of the storage keys fresh, and the third renews the token.
    var healthChecks: [HealthCheck] {
        let unavailable = Finding.problem(
            "root-key-unavailable",
            "The root key in Vault is unavailable, and with it all secrets, SSE-KMS objects and volumes' keys",
            fix: "Start and unseal Vault. For a new address or token, run `ringfort kms root vault`.")
        let fix = "Run `ringfort kms root vault` with a periodic token that has Vault's default policy too."
        return [
            HealthCheck("root-key", failure: unavailable) { _ in
                for key in try keys() where key.isCurrent { try root.refresh(key) }
            },
            HealthCheck("former-root-keys") { outcome in
                guard let unreadable = try describeUnreadable() else { return }
                let fix =
                    "Bring that Vault back, and for a new address or token run `ringfort kms root vault`. "
                    + "If its key is lost, delete those keys and secrets."
                outcome.findings = [.note("vault-key-unavailable", unreadable, fix: fix)]
            },
            HealthCheck(
                "vault-token", every: .seconds(30),
                failure: .problem("vault-token-expires", "The token for Vault cannot be renewed", fix: fix)
            ) { outcome in
                for key in try keys() where (try? root.refresh(key)) != nil {
                    guard let left = try root.settings(of: key).map(root.client)?.renewToken(), left < 7 * 86_400
                    else { continue }
                    outcome.findings = [
                        .problem("vault-token-expires", "The token for Vault expires within a week", fix: fix)
                    ]
                }
            },
            HealthCheck("vault-key", every: .seconds(30)) { outcome in
                for key in try keys() {
                    // The first check reports a Vault that does not respond.
                    guard let vault = try root.settings(of: key).map(root.client),
                        (try? vault.hasRotated(since: key.wrapped)) == true
                    else { continue }
                    outcome.findings = [
                        .note(
                            "vault-key-rotated",
                            "Vault has rotated its key, but all secrets and keys still need the earlier version",
                            fix: "Run `ringfort kms root vault` again before you retire that version in Vault.")
                    ]
                }
            },
        ]
    }

    /// Says how much depends on former root keys that are unavailable; `nil` if nothing does.
    private func describeUnreadable() throws -> String? {
        var count = 0
        var reasons: [String] = []
        for key in try keys() where !key.isCurrent {
            do { try root.refresh(key) } catch let fault as Fault {
                let used = try context.database.read {
                    try Secret.count(where: "\(key.isUsed) AND delete_at IS NULL", [], in: $0)
                }
                count += used
                if used > 0 { reasons.append(fault.detail ?? fault.message) }
            }
        }
        guard count > 0 else { return nil }
        return "A former root key is unavailable, and with it \(count) of the keys and secrets: "
            + reasons.joined(separator: "; ")
    }

    private func keys() throws -> [StorageKey] {
        try context.database.read { try StorageKey.all(in: $0) }.filter { root.isOwn($0) }
    }
}
