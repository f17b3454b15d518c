import Access
import JSON
import PlatformKit
import SQL

/// Lets whoever holds an application credential, and perhaps a key pair, give them up. Keystone has no such route.
///
/// A restricted credential must not delete its owner's others, so the request has to show each secret.
struct CredentialRevocation: Sendable {
    let database: Database
    let credentials: Credentials
    let hashes: PasswordHashes

    private static let action = "identity:revoke_application_credential"

    var routes: [Route] {
        let rule = Rule(Self.action, or: { $0.user.id == $1["user"] })
        return [Route("POST", "/v3/users/{user}/application_credentials/{id}/revoke", rule, revoke)]
    }

    private func revoke(_ call: Call) throws -> Reply {
        guard let secret = call.body["secret"]?.string, secret.utf8.count <= Password.longest else {
            throw Fault.invalid("Invalid input: 'secret' is required")
        }
        let pair = try Self.keyPair(in: call.body)
        let own = "FROM application_credential WHERE id = ? AND user_id = ?"
        let ids: [SQLValue] = [.text(call["id"]), .text(call["user"])]
        guard let hash = try database.read({ try $0.row("SELECT secret \(own)", ids)?.text("secret") }) else {
            throw Fault.missing("application credential", call["id"])
        }
        guard hashes.isRight(secret, for: hash) else { throw Fault.forbidden(Self.action) }
        return try database.write(for: call, locking: ["user \(call["user"])"]) { rows in
            if let pair { try credentials.deletePair(pair.access, of: call["user"], knowing: pair.secret, rows) }
            try rows.run("DELETE \(own)", ids)
            return .done
        }
    }

    private static func keyPair(in body: JSONValue) throws -> (access: String, secret: String)? {
        guard let pair = body["key_pair"], pair != .null else { return nil }
        guard let access = pair["access"]?.string, let secret = pair["secret"]?.string else {
            throw Fault.invalid("Invalid input: 'key_pair' needs 'access' and 'secret'")
        }
        return (access, secret)
    }
}
