package import Access
import Glibc
import SQL

/// Gives all API nodes on one PostgreSQL database the same token keys and credential keys.
///
/// The database holds them, encrypted with the cluster's key, so it reveals nothing by itself. Each node keeps a copy
/// in its key directories, which is what `FernetKeys` reads.
package struct SharedKeys: Sendable {
    private enum Purpose: String, CaseIterable {
        case tokens, credentials
    }

    private struct Key {
        /// As in a key file.
        let text: [UInt8]
        /// When it got its number, in seconds since 1970.
        let since: Int64
    }

    static let migration = """
        CREATE TABLE shared_key (
            purpose TEXT NOT NULL, number INTEGER NOT NULL, since INTEGER NOT NULL, encrypted BLOB NOT NULL,
            PRIMARY KEY (purpose, number));
        """

    private let box: SealedBox
    private let tokenDirectory: KeyDirectory
    private let credentialDirectory: KeyDirectory

    package init(clusterKey: ClusterKey, tokenDirectory: KeyDirectory, credentialDirectory: KeyDirectory) {
        box = clusterKey.box("identity keys")
        self.tokenDirectory = tokenDirectory
        self.credentialDirectory = credentialDirectory
    }

    /// Claims the database at `path` for the cluster and brings the key directories up to date.
    ///
    /// - Parameter isRestored: whether the data directory has been restored, so that the cluster key may be another.
    /// - Returns: the ID of the database.
    package func join(
        _ path: String, as owner: DatabaseOwner, hasUsedServer: Bool, file: String, isRestored: Bool = false
    ) throws -> String {
        let database = try Database(path: path, migrations: Schema.migrations)
        let id = try owner.claim(database, hasUsedServer: hasUsedServer, file: file)
        if isRestored { try setForeignKeysAside(in: database) }
        try publish(Purpose.allCases, to: database)
        try copy(from: database)
        return id
    }

    /// Puts the credential keys into a SQLite file, or takes them from it. So its backups have them, and a node that
    /// has lost everything can check passwords again.
    package func shareCredentialKeys(withFile path: String) throws {
        let database = try Database(path: path, migrations: Schema.migrations, hasOneConnection: true)
        // A backup from a server has token keys too.
        try database.write {
            _ = try $0.run("DELETE FROM shared_key WHERE purpose = ?", [.text(Purpose.tokens.rawValue)])
        }
        try setForeignKeysAside(in: database)
        try publish([.credentials], to: database)
        try copy(from: database)
    }

    /// Keeps the rows that another cluster key has encrypted, under a purpose that nothing reads.
    private func setForeignKeysAside(in database: Database) throws {
        let suffix = try Resources.makeID()
        try database.write { rows in
            for purpose in Purpose.allCases {
                do { _ = try read(purpose, rows) } catch is FernetKeys.Damaged {
                    try rows.run(
                        "UPDATE shared_key SET purpose = ? WHERE purpose = ?",
                        [.text("\(purpose.rawValue) \(suffix)"), .text(purpose.rawValue)])
                }
            }
        }
    }

    /// Copies the keys into the directories unless the database is still at `revision`, and returns its revision.
    package func follow(_ service: IdentityService, after revision: UInt64?) throws -> UInt64 {
        let current = service.database.revision
        if current != revision { try copy(from: service.database) }
        return current
    }

    /// Rotates the token keys of all nodes, by the rules of `FernetKeys.rotate`.
    ///
    /// - Returns: false if no node has put keys into the database yet.
    package func rotate(_ path: String, endsTokens: Bool, now: Int64) throws -> Bool {
        let database = try Database(path: path, migrations: Schema.migrations)
        let isRotated = try database.write { rows in
            let keys = try read(.tokens, rows)
            guard let staged = keys[0], let highest = keys.keys.max() else { return false }
            var rotated = [0: Key(text: try FernetKey.make(), since: now)]
            if highest > 0, let primary = keys[highest] {
                if !endsTokens, keys.count > 2 { try FernetKeys.expectExpiredTokens(age: now - primary.since) }
                rotated[highest] = primary
            }
            rotated[highest + 1] = Key(text: staged.text, since: now)
            try write(rotated, .tokens, rows)
            return true
        }
        if isRotated { try copy(from: database) }
        return isRotated
    }

    /// The first node provides the keys. A later one adds the credential keys that the database lacks, because rows
    /// may have been encrypted with them.
    private func publish(_ purposes: [Purpose], to database: Database) throws {
        try database.write { rows in
            for purpose in purposes {
                var keys = try read(purpose, rows)
                guard let highest = keys.keys.max() else {
                    _ = try FernetKeys(directory: directory(purpose))
                    try write(files(purpose), purpose, rows)
                    continue
                }
                guard purpose == .credentials else { continue }
                let missing = try files(purpose).values.filter { own in !keys.values.contains { $0.text == own.text } }
                guard !missing.isEmpty else { continue }
                // The primary key stays the highest: other nodes cannot read the added ones yet.
                keys[highest + missing.count + 1] = keys.removeValue(forKey: highest)
                for (offset, key) in missing.enumerated() { keys[highest + offset + 1] = key }
                try write(keys, purpose, rows)
            }
        }
    }

    private func copy(from database: Database) throws {
        for purpose in Purpose.allCases {
            let keys = try database.read { try read(purpose, $0) }
            guard !keys.isEmpty else { continue }
            let (directory, present) = (directory(purpose), try files(purpose))
            // Highest first and removals last, so that a key that changes its number is never absent.
            for (number, key) in keys.sorted(by: { $0.key > $1.key }) where present[number]?.text != key.text {
                try directory.write(key.text, as: number)
            }
            for number in present.keys where keys[number] == nil { unlink("\(directory)/\(number)") }
        }
    }

    private func directory(_ purpose: Purpose) -> KeyDirectory {
        purpose == .tokens ? tokenDirectory : credentialDirectory
    }

    private func files(_ purpose: Purpose) throws -> [Int: Key] {
        try FernetKeys.files(in: directory(purpose)).mapValues { Key(text: $0.text, since: $0.changed) }
    }

    private func read(_ purpose: Purpose, _ rows: SQLConnection) throws -> [Int: Key] {
        var keys: [Int: Key] = [:]
        for row in try rows.rows("SELECT * FROM shared_key WHERE purpose = ?", [.text(purpose.rawValue)]) {
            guard let text = try? box.open(row["encrypted"].blob ?? [], context: Array(purpose.rawValue.utf8)) else {
                throw FernetKeys.Damaged(description: "the keys in the database cannot be decrypted by this cluster")
            }
            keys[Int(row.integer("number") ?? 0)] = Key(text: text, since: row.integer("since") ?? 0)
        }
        return keys
    }

    private func write(_ keys: [Int: Key], _ purpose: Purpose, _ rows: SQLConnection) throws {
        try rows.run("DELETE FROM shared_key WHERE purpose = ?", [.text(purpose.rawValue)])
        for (number, key) in keys {
            let encrypted = try box.seal(key.text, context: Array(purpose.rawValue.utf8))
            try rows.run(
                "INSERT INTO shared_key VALUES (?, ?, ?, ?)",
                [.text(purpose.rawValue), .integer(Int64(number)), .integer(key.since), .blob(encrypted)])
        }
    }
}
