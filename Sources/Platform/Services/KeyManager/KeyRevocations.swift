package import PlatformKit
import SQL

/// The state of keys and secrets that no restore takes back.
extension KeyManagerService {
    package static let revocations: ServiceTables.Step = { merge, restoration in
        let requirements = RevocationRule(
            "required encryption",
            query: """
                SELECT project_id AS id, '' AS name FROM (SELECT * FROM present.quota EXCEPT SELECT * FROM main.quota)
                WHERE \(EncryptionRequirements.isMark)
                """,
            keep: [
                "INSERT OR REPLACE INTO main.quota SELECT * FROM present.quota WHERE \(EncryptionRequirements.isMark)"
            ])
        let rules: [RevocationRule] = [
            .changed("disabled key", in: Secret.table, ["is_disabled"], where: "new.is_disabled = 1"),
            .changed(
                "key pending deletion", in: Secret.table, ["delete_at"],
                where: "old.delete_at IS NULL AND new.is_released = 0"),
            .removed(
                "destroyed key", from: Secret.table, where: "old.id IN (SELECT id FROM present.destroyed_key)",
                name: "old.name"),
            .changed("changed ACL", in: Secret.table, ["acl", "is_private"]),
            .changed("changed ACL", in: Container.table, ["acl", "is_private"]), requirements,
        ]
        try restoration.apply(rules.map { $0.with(.alwaysKept) }, in: merge)
        try merge.take("destroyed_key")
    }

    /// Gives each key the state of its copy in the store if that is newer, and starts the waiting periods again.
    package static func afterLoss(_ copies: KeyCopies) -> ServiceTables.Step {
        { merge, restoration in
            // Each failure can take seconds, and a key is never destroyed without a look at its copy.
            var failuresLeft = 2
            for var key in try Secret.all(where: "key_usage IS NOT NULL", in: merge.rows) {
                let copy: Secret?
                do { copy = try failuresLeft > 0 ? copies.find(key.id) : nil } catch {
                    copy = nil
                    failuresLeft -= 1
                }
                if let copy { key.takeState(ifNewer: copy) }
                key.restartWaitingPeriod(at: restoration.now)
                try key.update(in: merge.rows)
            }
        }
    }
}

extension Secret {
    /// The shortest waiting period, in microseconds.
    private static let restartedPeriod = 7 * 86_400 * Moment.second

    /// Takes over what has been changed since this row was written, but for the key's material and project.
    mutating func takeState(ifNewer copy: Secret) {
        guard copy.updatedAt > updatedAt else { return }
        name = copy.name
        acl = copy.acl
        isPrivate = copy.isPrivate
        isDisabled = copy.isDisabled
        isReleased = copy.isReleased
        deleteAt = copy.deleteAt
        updatedAt = copy.updatedAt
    }

    fileprivate mutating func restartWaitingPeriod(at now: Int64) {
        deleteAt = deleteAt.map { max($0, now + Self.restartedPeriod) }
    }
}
