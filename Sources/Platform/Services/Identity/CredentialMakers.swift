import Access
import JSON
import PlatformKit
import SQL

/// Stores who has made a key pair, an application credential or a trust, and when.
///
/// A key pair has it in the column `extra`. The other two have no such column, so each gets a row of `credential` with
/// its own id and an empty `blob`, which no route shows.
struct CredentialMakers: Sendable {
    let ledger: CredentialLedger
    let now: @Sendable () -> Int64

    static func id(ofUser user: String) -> String { CredentialChain.Prefix.user.id(user) }

    // MARK: Writing

    /// Returns the `extra` of a new credential.
    func extra(of id: String, user: String, project: String?, madeBy maker: CredentialChain?, _ rows: SQLConnection)
        throws -> String
    {
        let chain = CredentialChain(id, of: Self.id(ofUser: user), madeBy: maker)
        let name = try rows.row("SELECT name FROM user WHERE id = ?", [.text(user)])?.text("name")
        let created = Int(now())
        ledger.add(CredentialRecord(chain, user: name, project: project, created: created))
        let extra: JSONValue = ["chain": .string(chain.text), "created": .integer(created)]
        return extra.text
    }

    /// For a new application credential or trust.
    func add(_ id: String, user: String, project: String?, madeBy maker: CredentialChain?, _ rows: SQLConnection) throws
    {
        let extra = try extra(of: id, user: user, project: project, madeBy: maker, rows)
        try Self.removeUnused(of: user, rows)
        try rows.run(
            "INSERT OR IGNORE INTO credential (id, user_id, type, blob, extra) VALUES (?, ?, 'maker', '', ?)",
            [.text(id), .text(user), .text(extra)])
    }

    /// Notes who has set a user's password, in a row with that user's id. The earlier makers stay, since each could
    /// have caused this change too.
    func addMaker(ofPassword user: String, _ maker: CredentialChain?, _ rows: SQLConnection) throws {
        guard let maker else { return }
        let row = try rows.row("SELECT extra FROM credential WHERE id = ? AND blob = ''", [.text(user)])
        let known = Self.parse(row?.text("extra"))?.chain.ids ?? [Self.id(ofUser: user)]
        let chain = CredentialChain(known.prefix(1) + maker.ids.filter { !known.contains($0) } + known.dropFirst())
        let extra: JSONValue = ["chain": .string(chain.text), "created": .integer(Int(now()))]
        try rows.run(
            "INSERT OR REPLACE INTO credential (id, user_id, type, blob, extra) VALUES (?1, ?1, 'maker', '', ?2)",
            [.text(user), .text(extra.text)])
    }

    private static func removeUnused(of user: String, _ rows: SQLConnection) throws {
        try rows.run(
            """
            DELETE FROM credential WHERE user_id = ?1 AND blob = '' AND id <> ?1 AND id NOT IN (
                SELECT id FROM application_credential WHERE user_id = ?1
                UNION SELECT id FROM trust WHERE trustor_user_id = ?1)
            """, [.text(user)])
    }

    // MARK: Reading

    /// `nil` for a credential that an earlier release has made.
    static func parse(_ extra: String?) -> (chain: CredentialChain, created: Int?)? {
        guard let json = extra.flatMap({ try? JSONValue(parsing: $0.utf8) }), let text = json["chain"]?.string else {
            return nil
        }
        return (CredentialChain(text: text.utf8), json["created"]?.integer)
    }

    /// Without a recorded maker, a credential counts as made by its user.
    static func chain(of id: String, user: String, extra: String?) -> CredentialChain {
        parse(extra)?.chain ?? CredentialChain([id, Self.id(ofUser: user)])
    }

    /// Of an application credential or a trust.
    static func chain(of id: String, user: String, _ rows: SQLConnection) throws -> CredentialChain {
        let row = try rows.row("SELECT extra FROM credential WHERE id = ? AND blob = ''", [.text(id)])
        return chain(of: id, user: user, extra: row?.text("extra"))
    }
}
