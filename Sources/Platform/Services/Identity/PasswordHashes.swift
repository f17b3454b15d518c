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
        Password.isRight(password, for: stored.map(plain) ?? Self.nobody ?? "") && stored != nil
    }

    /// A user's id and password, if that is still the one that was read earlier. Its hash may have been encrypted since.
    func user(_ id: String, stillWith earlier: String?, _ rows: SQLConnection) throws -> SQLRow? {
        let row = try rows.row("SELECT id, password FROM user WHERE id = ?", [.text(id)])
        guard let present = row?.text("password") else { return nil }
        return present == earlier || plain(present) == earlier ? row : nil
    }

    private func plain(_ stored: String) -> String {
        keys.open(stored.utf8, now: now()).map { String(decoding: $0.message, as: UTF8.self) } ?? stored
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
