import PlatformKit
import SQL

/// `key_reference (source, holder_id, key_id)`: which rows need which volume keys.
///
/// Triggers maintain it, so it follows every writer, also a restore and a node of an earlier release. It is derived
/// data and no migration, so earlier releases still open the database.
enum KeyReferences {
    /// A JSON column in which each `key_id`, at any depth, is a reference.
    struct Source {
        let table, column: String

        /// Its value in the column `source`.
        var name: String { "\(table)_\(column)" }
        /// The condition for the rows of `table` that need a key.
        var hasKey: String { "id IN (SELECT holder_id FROM key_reference WHERE source = '\(name)')" }
    }

    static let volumes = Source(table: Volume.table, column: "disk")
    static let snapshots = Source(table: Snapshot.table, column: "disk")
    static let backups = Source(table: Backup.table, column: "archive")
    /// Those that do not follow a volume to another project.
    static let leftBehind = [backups] + ["archive", "parts"].map { Source(table: RestorePoint.table, column: $0) }
    /// The disks in `garbage` and `rewind_history` are not read through those rows, so they need no key.
    static let sources = [volumes, snapshots, Source(table: "workflow", column: "input")] + leftBehind

    /// Creates the triggers that are missing, and fills the table for their columns in the same transaction.
    static func install(in database: Database) throws {
        let triggers: any KeyTriggers = database.isOnServer ? PostgreSQLKeyTriggers() : SQLiteKeyTriggers()
        func missing(in rows: SQLConnection) throws -> [Source] {
            let names = try rows.rows(triggers.listing).compactMap { $0.text("name") }
            return sources.filter { !names.contains($0.trigger) }
        }
        guard try !database.read(missing).isEmpty else { return }
        try database.write { rows in
            for statement in try triggers.installation(for: missing(in: rows)) { try rows.run(statement) }
        }
    }

    /// The names of the sources that refer to a key.
    static func sourceNames(of key: String, in rows: SQLConnection) throws -> Set<String> {
        let found = try rows.rows("SELECT DISTINCT source FROM key_reference WHERE key_id = ?", [.text(key)])
        return Set(found.compactMap { $0.text("source") })
    }
}
