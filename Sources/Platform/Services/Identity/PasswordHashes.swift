import SQL

/// The stored form of passwords and secrets: their hash, encrypted with the credential keys.
///
/// Backups of the database are on the data disks, where a plain hash could be attacked by guessing.
struct PasswordHashes: Sendable {
    let keys: FernetKeys
    /// Release 1.0 reads only plain hashes.
    let mayEncrypt: @Sendable () -> Bool
    let now: @Sendable () -> Int64

    static let columns = [
        (table: "user", column: "password"), (table: "old_password", column: "password"),
        (table: "application_credential", column: "secret"),
    ]
    /// The users of a copy whose password is the same in the later one, `present`, where only its hash is encrypted.
    static let onlyEncrypted = """
        SELECT early.id FROM main.user AS early JOIN present.user AS late USING (id)
        WHERE substr(early.password, 1, 1) = '$' AND substr(late.password, 1, 1) <> '$'
            AND early.password_set IS late.password_set
        """
    private static let plainPrefix = "$scrypt$"
    private static let rowsPerTransaction = 500
    /// Somebody unknown costs as much time as a wrong password.
    private static let nobody = try? Password.hash("")

    func make(_ password: String) throws -> String {
        let hash = try Password.hash(password)
        return mayEncrypt() ? try keys.seal(Array(hash.utf8), now: now()) : hash
    }

    func isRight(_ password: String, for stored: String?) -> Bool {
        let opened = stored.flatMap { keys.open($0.utf8, now: now()) }.map {
            String(decoding: $0.message, as: UTF8.self)
        }
        return Password.isRight(password, for: opened ?? stored ?? Self.nobody ?? "") && stored != nil
    }

    /// Encrypts some of the hashes that an earlier release has stored, and returns whether none is left.
    func encryptPlain(in database: Database) throws -> Bool {
        guard mayEncrypt() else { return false }
        for (table, column) in Self.columns {
            let query =
                "SELECT \(column) FROM \(table) WHERE \(column) LIKE '\(Self.plainPrefix)%' LIMIT \(Self.rowsPerTransaction)"
            let hashes = try database.read { try $0.rows(query) }.compactMap { $0.text(column) }
            guard !hashes.isEmpty else { continue }
            try database.write { rows in
                for hash in hashes {
                    let encrypted = try keys.seal(Array(hash.utf8), now: now())
                    try rows.run(
                        "UPDATE \(table) SET \(column) = ? WHERE \(column) = ?", [.text(encrypted), .text(hash)])
                }
            }
            return false
        }
        return true
    }
}
