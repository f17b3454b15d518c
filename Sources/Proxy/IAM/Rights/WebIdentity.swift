import Access
import JSON
import Proxy
import S3Protocol

/// The holder of an OpenID Connect token, as the conditions of policies see them.
///
/// Source: IAM User Guide, "Available keys for AWS OIDC federation".
struct WebIdentity {
    /// Begins the condition key of a claim of whichever provider has issued the token.
    static let anyIssuer = "jwt:"

    let issuer: String
    let principal: FederatedPrincipal
    let subject: String
    /// The provider's client IDs that the token is for; at least one.
    let audiences: [String]
    private let claims: JSONValue

    static func invalid(_ reason: String) -> IAMError {
        IAMError("InvalidIdentityToken", 400, "The web identity token is refused: \(reason).")
    }

    static func token(in form: IAMForm) throws(IAMError) -> JSONWebToken {
        // Clients send a token's file as it is, with its line ending or byte order mark.
        let words = SavedText.utf8(try form.required("WebIdentityToken")).split { $0 <= UInt8(ascii: " ") }
        guard words.count == 1, let token = JSONWebToken(String(decoding: words[0], as: UTF8.self)) else {
            throw invalid("it is not a JSON Web Token signed with RS256 or ES256")
        }
        return token
    }

    /// Checks all of a token but its signature.
    init(_ token: JSONWebToken, in account: [UInt8], _ users: UserFile, now: UInt64) throws(IAMError) {
        guard let issuer = token.claims["iss"]?.string,
            let provider = users.provider(named: WebIdentityProvider.name(of: issuer), of: account)?.provider,
            provider.url == issuer
        else { throw Self.invalid("the role's account has no OpenID Connect provider with the URL in its iss") }
        if let problem = JSONWebToken.timeProblem(of: token.claims, now: Int64(clamping: now)) {
            guard problem == .expired else { throw Self.invalid(problem.rawValue) }
            throw IAMError("ExpiredTokenException", 400, "The web identity token has expired.")
        }
        let offered = JSONWebToken.audiences(of: token.claims) + [token.claims["azp"]?.string].compactMap { $0 }
        audiences = provider.clientIDs.filter(offered.contains)
        guard !audiences.isEmpty else { throw Self.invalid("its audience is not a client ID of the provider") }
        guard let subject = token.claims["sub"]?.string, !subject.isEmpty, subject.utf8.allSatisfy({ $0 >= 32 }) else {
            throw Self.invalid("it has no valid subject")
        }
        (self.issuer, self.subject, claims) = (provider.url, subject, token.claims)
        principal = FederatedPrincipal(provider.name, of: account)
    }

    /// The claims that a session has to carry for these policies. All of a token's would not fit into a header.
    func claims(usedBy documents: [[UInt8]]) throws(IAMError) -> Session.Claims {
        var used: Session.Claims = [:]
        for key in Set(documents.flatMap { (try? UserPolicy(stored: $0))?.claimKeys ?? [] }) {
            let claim =
                key.hasPrefix(Self.anyIssuer) ? String(key.dropFirst(Self.anyIssuer.count)) : principal.claim(in: key)
            used[key] = claim.map(values) ?? []
        }
        guard Session.hasRoom(for: used) else {
            throw IAMError(
                "PackedPolicyTooLarge", 400, "The claims that the role's policies use are too large for a session.")
        }
        return used
    }

    /// - Parameter claim: in lower case, like all condition keys.
    func values(of claim: String) -> [[UInt8]] { strings(of: claim).map { Array($0.utf8) } }

    private func strings(of claim: String) -> [String] {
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
