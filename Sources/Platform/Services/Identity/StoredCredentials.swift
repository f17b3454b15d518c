package import Access
import SQL

/// The identity service's part in `ringfort user revoke`.
package struct StoredCredentials: Sendable {
    let service: IdentityService

    private typealias Prefix = CredentialChain.Prefix

    /// The dashboard renews a token for this many seconds at most.
    private static let longestSignIn: Int64 = 86_400
    private static let delegations = [
        (kind: "application credential", table: "application_credential", user: "user_id"),
        (kind: "trust", table: "trust", user: "trustor_user_id"),
        (kind: "OAuth token", table: "oauth_token", user: "user_id"),
    ]

    /// The credentials that descend from `origin`, nearest first. If it names users, a record of the kind `user` for
    /// each of their projects comes before them.
    package func records(matching origin: CredentialChain) throws -> [CredentialRecord] {
        let users = try service.userIDs(named: Prefix.user.rest(of: origin.id) ?? origin.id)
        return try service.database.read { rows -> [CredentialRecord] in
            let made = try (keyPairRecords(rows) + Self.delegationRecords(rows) + Self.passwordRecords(rows)).filter {
                $0.chain.descends(from: origin)
            }
            let people = try users.flatMap { try Self.records(ofUser: $0, rows) }
            return people + made.sorted { $0.ids.count < $1.ids.count }
        }
    }

    /// Deletes these credentials. For a user's id it ends all tokens, and for a token's those made from it too.
    package func end(_ records: [CredentialRecord]) throws {
        let now = service.authentication.now()
        try service.database.write { rows in
            for record in records {
                if let user = Prefix.user.rest(of: record.id) {
                    try rows.run(
                        "UPDATE user SET tokens_since = ?1 WHERE id = ?2 AND tokens_since < ?1",
                        [.integer(now + 1), .text(user)])
                    guard record.kind == "password" else { continue }
                    try rows.run("UPDATE user SET password = NULL WHERE id = ? AND directory_id IS NULL", [.text(user)])
                    try rows.run("DELETE FROM credential WHERE id = ? AND blob = ''", [.text(user)])
                } else if let auditID = Prefix.token.rest(of: record.id).flatMap({ ByteText.bytes(hex: $0.utf8) }) {
                    for mark in [auditID, Token.familyMark(of: auditID)] {
                        try rows.run(
                            "INSERT OR IGNORE INTO revocation VALUES (?, ?)",
                            [.blob(mark), .integer(now + Self.longestSignIn)])
                    }
                } else if let row = record.row {
                    let table = Self.delegations.first { $0.kind == record.kind }?.table ?? "credential"
                    try rows.run("DELETE FROM \(table) WHERE id = ?", [.text(row)])
                }
            }
        }
    }

    private static func records(ofUser id: String, _ rows: SQLConnection) throws -> [CredentialRecord] {
        let name = try rows.row("SELECT name FROM user WHERE id = ?", [.text(id)])?.text("name")
        let assigned = try rows.rows(
            """
            SELECT DISTINCT target_id FROM assignment WHERE target_kind = 'project'
            AND actor_id IN (SELECT ?1 UNION SELECT group_id FROM membership WHERE user_id = ?1)
            """, [.text(id)])
        let projects: [String?] = assigned.isEmpty ? [nil] : assigned.map { $0.text("target_id") }
        let chain = CredentialChain([CredentialMakers.id(ofUser: id)])
        return projects.map { CredentialRecord(chain, kind: "user", user: name, project: $0) }
    }

    private func keyPairRecords(_ rows: SQLConnection) throws -> [CredentialRecord] {
        let found = try rows.rows(
            """
            SELECT credential.*, owner.name AS owner_name FROM credential JOIN user AS owner ON owner.id = user_id
            WHERE type = 'ec2'
            """)
        return found.map { row in Self.record(row, kind: "access key", id: service.credentials.id(ofPair: row)) }
    }

    /// A directory checks its users' passwords itself.
    private static func passwordRecords(_ rows: SQLConnection) throws -> [CredentialRecord] {
        try rows.rows(
            """
            SELECT owner.id, owner.name, maker.extra FROM user AS owner
            LEFT JOIN credential AS maker ON maker.id = owner.id AND maker.blob = ''
            WHERE (owner.password IS NOT NULL OR maker.id IS NOT NULL) AND owner.directory_id IS NULL
            """
        ).map { row in
            let stored = CredentialMakers.parse(row.text("extra"))
            let chain = stored?.chain ?? CredentialChain([CredentialMakers.id(ofUser: row.text("id") ?? "")])
            return CredentialRecord(chain, kind: "password", user: row.text("name"), created: stored?.created)
        }
    }

    private static func delegationRecords(_ rows: SQLConnection) throws -> [CredentialRecord] {
        try delegations.flatMap { delegation -> [CredentialRecord] in
            let found = try rows.rows(
                """
                SELECT made.id, made.\(delegation.user) AS user_id, made.project_id, made.expires, maker.extra,
                    owner.name AS owner_name
                FROM \(delegation.table) AS made JOIN user AS owner ON owner.id = made.\(delegation.user)
                LEFT JOIN credential AS maker ON maker.id = made.id
                """)
            return found.map { row in
                var record = record(row, kind: delegation.kind, id: row.text("id") ?? "")
                record.expires = row.integer("expires").map { Int($0) }
                return record
            }
        }
    }

    private static func record(_ row: SQLRow, kind: String, id: @autoclosure () -> String) -> CredentialRecord {
        let stored = CredentialMakers.parse(row.text("extra"))
        let chain = stored?.chain ?? CredentialMakers.chain(of: id(), user: row.text("user_id") ?? "", extra: nil)
        var record = CredentialRecord(
            chain, kind: kind, user: row.text("owner_name"), project: row.text("project_id"), created: stored?.created)
        record.row = row.text("id")
        return record
    }
}

extension IdentityService {
    package var storedCredentials: StoredCredentials { StoredCredentials(service: self) }
}
