import Access
import JSON
import Logging
import NIOCore
import S3Protocol

/// AssumeRoleWithWebIdentity: credentials of a role for the holder of an OpenID Connect token.
///
/// Source: AWS Security Token Service API Reference; IAM User Guide, "Available keys for AWS OIDC federation".
extension ServiceRequest {
    static let webIdentityAction = "AssumeRoleWithWebIdentity"
    /// Begins the key of a claim of whichever provider has issued the token.
    static let anyIssuer = "jwt:"

    func assumeRoleWithWebIdentity() throws(ServiceError) {
        try refuse("ProviderId")
        let terms = try sessionTerms()
        let (account, roleName) = try Self.role(in: try required("RoleArn"))
        // Clients send a token's file as it is, with its line ending or byte order mark.
        let words = SavedText.utf8(try required("WebIdentityToken")).split { $0 <= UInt8(ascii: " ") }
        guard words.count == 1, let token = JSONWebToken(String(decoding: words[0], as: UTF8.self)) else {
            throw Self.invalidToken("it is not a JSON Web Token signed with RS256 or ES256")
        }
        // Checked before the signature too, so that a token which cannot succeed causes no request to its issuer.
        let issuer = try accept(token, in: account).provider.url
        let bound = NIOLoopBound((request: self, terms: terms), eventLoop: loop.eventLoop)
        gateway.issuerKeys.verify(
            token, of: issuer, for: account, networks: loop.settings?.openIDNetworks ?? [], now: gateway.now(),
            logger: gateway.logger
        ) { verdict in
            bound.eventLoop.execute {
                let (request, terms) = bound.value
                do throws(ServiceError) {
                    try Self.expectSigned(verdict)
                    try request.admit(token, to: roleName, of: account, terms)
                } catch {
                    request.fail(error)
                }
            }
        }
    }

    private static func invalidToken(_ reason: String) -> ServiceError {
        ServiceError("InvalidIdentityToken", 400, "The web identity token is refused: \(reason).")
    }

    private static func expectSigned(_ verdict: IssuerKeys.Verdict) throws(ServiceError) {
        switch verdict {
        case .signed: return
        case .notSigned: throw invalidToken("no key of its issuer has signed it")
        case .unavailable:
            // The reason would tell anybody about the node's network.
            throw ServiceError(
                "IDPCommunicationError", 400,
                "The keys of the token's issuer could not be fetched. The server's log has the reason.")
        }
    }

    /// Checks all of a token but its signature.
    private func accept(_ token: JSONWebToken, in account: [UInt8]) throws(ServiceError) -> WebIdentity {
        guard let issuer = token.claims["iss"]?.string,
            let provider = users.provider(named: WebIdentityProvider.name(of: issuer), of: account)?.provider,
            provider.url == issuer
        else { throw Self.invalidToken("the role's account has no OpenID Connect provider with the URL in its iss") }
        if let problem = JSONWebToken.timeProblem(of: token.claims, now: Int64(clamping: gateway.now())) {
            guard problem == .expired else { throw Self.invalidToken(problem.rawValue) }
            throw ServiceError("ExpiredTokenException", 400, "The web identity token has expired.")
        }
        let offered = JSONWebToken.audiences(of: token.claims) + [token.claims["azp"]?.string].compactMap { $0 }
        let audiences = provider.clientIDs.filter(offered.contains)
        guard !audiences.isEmpty else { throw Self.invalidToken("its audience is not a client ID of the provider") }
        guard let subject = token.claims["sub"]?.string, !subject.isEmpty, subject.utf8.allSatisfy({ $0 >= 32 }) else {
            throw Self.invalidToken("it has no valid subject")
        }
        return WebIdentity(provider: provider, claims: token.claims, subject: subject, audiences: audiences)
    }

    private func admit(
        _ token: JSONWebToken, to roleName: [UInt8], of account: [UInt8], _ terms: SessionTerms
    ) throws(ServiceError) {
        // The provider may have changed while its keys were fetched.
        let holder = try accept(token, in: account)
        guard let role = try? users.user(account, PrincipalKind.role.name(roleName)),
            let trust = try? TrustPolicy(stored: role.terms?.trust ?? [])
        else { throw .accessDenied }
        let principal = FederatedPrincipal(account: StorageAccount.name(of: account), name: holder.provider.name)
        let question = PolicyQuestion(action: "sts:" + action, arn: role.arn, caller: PolicyCaller(provider: principal))
        { [self] key in
            if let claim = principal.claim(in: key) { return holder.values(of: claim).map { Array($0.utf8) } }
            return key == "sts:rolesessionname" ? [terms.name] : conditionValues(key, nil, nil)
        }
        guard trust.judge(question) == .allowed else { throw .accessDenied }
        var terms = terms
        terms.managed = try managedSessionPolicies(in: role.account)
        let limits = terms.managed.map(\.versions.current.document) + [terms.policy]
        terms.claims = try claims(
            of: holder, at: principal, usedBy: users.policies(of: role).map(\.document) + limits)
        try grant(role, terms) { xml in
            xml.add("SubjectFromWebIdentityToken", holder.subject.utf8)
            xml.add("Provider", principal.arn)
            xml.add("Audience", holder.audiences[0].utf8)
        }
    }

    /// Returns the claims that a session has to carry. All of a token's claims would not fit into a header.
    private func claims(
        of holder: WebIdentity, at provider: FederatedPrincipal, usedBy documents: [[UInt8]]
    ) throws(ServiceError) -> Session.Claims {
        var claims: Session.Claims = [:]
        for key in Set(documents.flatMap { (try? UserPolicy(stored: $0))?.claimKeys ?? [] }) {
            let claim =
                key.hasPrefix(Self.anyIssuer) ? String(key.dropFirst(Self.anyIssuer.count)) : provider.claim(in: key)
            claims[key] = claim.map { holder.values(of: $0).map { Array($0.utf8) } } ?? []
        }
        guard Session.hasRoom(for: claims) else {
            throw ServiceError(
                "PackedPolicyTooLarge", 400, "The claims that the role's policies use are too large for a session.")
        }
        return claims
    }
}

/// The holder of a token, as the conditions of a trust policy see them.
private struct WebIdentity {
    let provider: WebIdentityProvider
    let claims: JSONValue
    let subject: String
    /// The provider's client IDs that the token is for; at least one.
    let audiences: [String]

    /// - Parameter claim: in lower case, like all condition keys.
    func values(of claim: String) -> [String] {
        switch claim {
        case "aud", "app_id": return audiences
        case "oaud": return JSONWebToken.audiences(of: claims)
        default: break
        }
        guard let value = Self.find(claim, in: claims) else { return [] }
        return (value.array ?? [value]).compactMap { element in
            switch element {
            case .string(let text): text
            case .bool, .integer, .number: element.text
            case .null, .array, .object: nil
            }
        }
    }

    /// A nested claim is named by its path, as `realm_access.roles`. Names can have dots themselves: `kubernetes.io`.
    private static func find(_ path: String, in claims: JSONValue) -> JSONValue? {
        guard case .object(let members) = claims else { return nil }
        if let value = claims[path] ?? members.first(where: { $0.name.lowercased() == path })?.value { return value }
        for member in members {
            let name = member.name.lowercased()
            guard path.hasPrefix(name), let separator = path.dropFirst(name.count).first, "./:".contains(separator),
                let value = find(String(path.dropFirst(name.count + 1)), in: member.value)
            else { continue }
            return value
        }
        return nil
    }
}
