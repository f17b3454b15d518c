package import PlatformKit

/// The access that a restore of block storage must not give back, and the encryption that it must not end.
extension BlockStorageService {
    package static let revocations: ServiceTables.Step = { merge, restoration in
        let defaults = RevocationRule(
            "encrypted default type",
            query: """
                SELECT project_id AS id, name FROM present.default_type JOIN present.volume_type ON id = type_id
                WHERE encryption IS NOT NULL AND (project_id, type_id) NOT IN (SELECT * FROM main.default_type)
                """,
            keep: [
                "INSERT OR REPLACE INTO main.default_type SELECT * FROM present.default_type WHERE project_id IN revoked"
            ]
        )
        let transfers = RevocationRule.removed(
            "ended volume transfer", from: "transfer", where: "old.volume_id IN (SELECT id FROM present.volume)",
            id: "old.volume_id"
        ).then(["UPDATE main.volume SET status = 'available' WHERE id IN revoked AND status = 'awaiting-transfer'"])
        let lasting: [RevocationRule] = [
            .changed("encrypted volume type", in: "volume_type", ["encryption"], where: "old.encryption IS NULL"),
            .changed("private volume type", in: "volume_type", ["is_public"], where: "new.is_public = 0").narrowing,
            .removed(
                "removed volume type access", from: "type_access", key: ["type_id", "project_id"],
                where: "old.type_id IN (SELECT id FROM present.volume_type)", id: "old.type_id", name: "old.project_id"),
            transfers.narrowing,
        ]
        try restoration.apply([defaults] + lasting.map { $0.with(.alwaysKept) }, in: merge)
    }
}
