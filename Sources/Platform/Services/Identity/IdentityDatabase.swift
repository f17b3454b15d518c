import Glibc
import SQL

/// What a start needs to know of the service's database before it opens it.
package enum IdentityDatabase {
    /// The tables that stay when a database which the cluster has joined takes the rows of a backup.
    package static let ownTables: Set<String> = ["database_owner"]

    /// Whether a SQLite file has no cloud. Creates no file.
    package static func isEmpty(file: String) throws -> Bool {
        guard access(file, F_OK) == 0 else { return true }
        let database = try Database(path: file, migrations: Schema.migrations, hasOneConnection: true)
        return try database.read { try $0.row("SELECT 1 FROM \(IdentityService.userTable) LIMIT 1") == nil }
    }
}
