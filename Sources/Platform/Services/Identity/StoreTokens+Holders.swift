package import Access
import PlatformKit
import SQL

/// Lists the tokens that could be issued now, for `ringfort access`. Their rights come from `TokenFacts`, as those of
/// real tokens do.
extension StoreTokens {
    /// Keeps a page well within one call between nodes, in size and in time.
    private static let (maxPageBytes, maxPageTokens) = (300_000, 500)

    package func holders(_ request: TokenHolders.Request, envelope: IdentityEnvelope) throws -> TokenHolders {
        let (database, now) = (authentication.database, authentication.now())
        var page = TokenHolders(acceptsNames: try lookUpAcceptsNames(in: request.account))
        let users = try database.read {
            try $0.rows(
                "SELECT id FROM user WHERE id >= ? ORDER BY id LIMIT \(Self.maxPageTokens + 2)", [.text(request.user)])
        }
        var (bytes, count) = (0, 0)
        // Every user has a token without a scope, so the page is full before these users run out.
        for user in users.compactMap({ $0.text("id") }) {
            let tokens = try database.read { try Self.possibleTokens(of: user, $0, now: now) }
            for (index, token) in tokens.enumerated().dropFirst(user == request.user ? request.skipped : 0) {
                guard bytes < Self.maxPageBytes, count < Self.maxPageTokens else {
                    var next = request
                    (next.user, next.skipped) = (user, index)
                    page.next = next
                    return page
                }
                count += 1
                guard let facts = try database.read({ try TokenFacts(token, $0, now: now) }) else { continue }
                let holder = try holder(of: facts, envelope)
                bytes += holder.identity.count + 6 * holder.name.utf8.count
                page.holders.append(holder)
            }
        }
        return page
    }

    private func holder(of facts: TokenFacts, _ envelope: IdentityEnvelope) throws -> TokenHolders.Holder {
        let (token, caller) = (facts.token, facts.caller)
        let delegation =
            token.applicationCredential.map { ("application credential", $0) } ?? token.trust.map { ("trust", $0) }
            ?? token.accessToken.map { ("OAuth token", $0) }
        let place =
            switch caller.scope {
            case .nothing: "without a project"
            case .system: "on the system"
            case .domain(let domain): "in domain \(domain.name)"
            case .project(let project, _): "in project \(project.name)"
            }
        let user = caller.user.name + (caller.domain.id == "default" ? "" : "@" + caller.domain.name)
        return TokenHolders.Holder(
            kind: delegation?.0 ?? "identity user", name: (delegation.map { $0.1 + " of " } ?? "") + "\(user) \(place)",
            identity: try envelope.seal(IdentityAnswer(identity: try identity(caller))),
            isAdministrator: caller.isAdmin,
            hasKeyPairs: delegation == nil && caller.project != nil)
    }

    /// A token for a domain is left out: to the store it is one without a scope.
    private static func possibleTokens(of user: String, _ rows: SQLConnection, now: Int64) throws -> [Token] {
        func token(_ project: String?) -> Token {
            Token(
                user: user, methods: [.password], scope: project.map { .project($0) } ?? .nothing, issued: .max,
                expires: .max, auditIDs: [])
        }
        var system = token(nil)
        system.scope = .system
        let reachable = Assignments.reachable(.project, by: user, now: now)
        let projects = try rows.rows("SELECT id FROM project WHERE \(reachable.sql) ORDER BY id", reachable.values)
        var tokens = [token(nil), system] + projects.map { token($0.text("id")) }
        let isTrustUser = "CASE WHEN impersonation = 1 THEN trustor_user_id ELSE trustee_user_id END = ?"
        let delegations: [(WritableKeyPath<Token, String?>, source: String)] = [
            (\.applicationCredential, "application_credential WHERE user_id = ?"),
            (\.trust, "trust WHERE \(isTrustUser)"), (\.accessToken, "oauth_token WHERE user_id = ?"),
        ]
        for (field, source) in delegations {
            for row in try rows.rows("SELECT id, project_id FROM \(source) ORDER BY id", [.text(user)]) {
                var delegated = token(row.text("project_id"))
                delegated[keyPath: field] = row.text("id")
                tokens.append(delegated)
            }
        }
        return tokens
    }
}
