package import PlatformKit
import SQL

extension ImagesService {
    private static var recovery: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.revoke = { try $1.revoke(by: ImagesService.revocations, in: $0) }
        steps.select = { merge, recovery in
            try ImageRecovery(merge: merge, recovery: recovery).select()
            let custom = "SELECT name FROM main.namespace EXCEPT SELECT name FROM present.namespace"
            recovery.count(try merge.texts(custom).count, as: "metadata namespaces")
        }
        return steps
    }

    /// Images stay as they are now. Metadata definitions go back.
    package static let tables = ServiceTables(migrations: Schema.migrations, state: Schema.state, recovery: recovery) {
        merge, restoration in
        let before = try merge.texts("SELECT id FROM image WHERE is_deleted = 0")
        let parts = ["property", "tag", "member", "location", "task"].map { (table: $0, column: "image_id") }
        let images = try merge.unite("image", with: parts + [(TrashItem.table, "resource_id")])
        try restoration.keepWork(["leftover"], in: merge)
        func list(_ ids: [String], _ outcome: Restoration.Entry.Outcome, isDeleted: Bool = false) throws {
            let condition = "is_deleted = \(isDeleted ? 1 : 0)"
            try restoration.list(ids, of: "image", as: "image", outcome, where: condition, in: merge)
        }
        try list(images.new, .kept)
        try list(images.missing, .returned)
        try list(before, .deleted, isDeleted: true)

        try restoration.defineStale(of: "image", missing: images.missing, in: merge)
        // It may have been restored since, so it gets its full time again.
        try merge.rows.run(
            "UPDATE trash SET updated_at = ? WHERE resource_id IN stale AND eviction IS NULL",
            [.integer(restoration.now)])
        let isArriving = "id IN stale AND status IN ('saving', 'uploading', 'importing')"
        try list(merge.texts("SELECT id FROM image WHERE \(isArriving)"), .interrupted)
        try merge.rows.run("DELETE FROM location WHERE image_id IN stale AND state <> 'there'")
        try merge.rows.run(
            "DELETE FROM property WHERE image_id IN stale AND name = ?", [.text(ImageRecovery.statusProperty)])
        try merge.rows.run("UPDATE image SET status = 'queued', size = NULL WHERE \(isArriving)")
        try merge.rows.run(
            "UPDATE task SET status = 'failure', message = ?, expires_at = ? WHERE image_id IN stale AND expires_at IS NULL",
            [.text(Restoration.interruption), .integer(restoration.now / 1_000_000 + 86_400)])
        restoration.needed.formUnion(try merge.texts("SELECT DISTINCT owner FROM image WHERE is_deleted = 0"))
        restoration.needed.formUnion(try merge.texts("SELECT DISTINCT project_id FROM trash WHERE eviction IS NULL"))
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String { try images.database.changeMark() }
}
