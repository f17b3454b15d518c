import SQL

/// The triggers with which release 1.0 maintained a table of references to volume keys, outside the migrations.
///
/// Its nodes read that table, so the triggers stay until the upgrade is finished.
enum Release1Triggers {
    private static let names = [
        "volume_disk", "snapshot_disk", "workflow_input", "backup_archive", "restore_point_archive",
        "restore_point_parts",
    ].map { "key_reference_\($0)" }

    /// Does nothing in a database without them. Safe to interrupt, because the table goes last.
    static func drop(from database: Database) throws {
        let lookup: String
        let statements: [String]
        if database.isOnServer {
            lookup = "SELECT 1 FROM pg_tables WHERE schemaname = current_schema() AND tablename = 'key_reference'"
            statements =
                names.map { "DROP FUNCTION IF EXISTS \($0) CASCADE" }
                + ["DROP FUNCTION IF EXISTS key_ids", "DROP TABLE IF EXISTS key_reference"]
        } else {
            lookup = "SELECT 1 FROM sqlite_master WHERE name = 'sqlitederived_key_reference'"
            statements =
                names.flatMap { [$0, $0 + "_update", $0 + "_delete"] }.map { "DROP TRIGGER IF EXISTS \($0)" }
                + ["DROP VIEW IF EXISTS key_reference", "DROP TABLE IF EXISTS sqlitederived_key_reference"]
        }
        guard try database.read({ try $0.row(lookup) }) != nil else { return }
        // A transaction that locked several tables could deadlock with a reader.
        for statement in statements { try database.write { try $0.run(statement) } }
    }
}
