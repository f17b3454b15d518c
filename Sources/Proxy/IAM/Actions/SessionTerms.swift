import Access
import Proxy
import S3Protocol

/// What a request for temporary credentials asks for.
struct SessionTerms {
    /// Empty for GetSessionToken.
    var name: [UInt8] = []
    /// In seconds.
    var lifetime: UInt64
    /// Empty if there is none.
    var policy: [UInt8] = []
    var managed: [AttachablePolicy] = []
    var claims: Session.Claims = [:]
}

/// A session of a role, or of a user who is assumed like one.
struct RoleSession {
    let role: UserFile.User
    let terms: SessionTerms
}

/// The holder of credentials from GetFederationToken.
struct FederatedUser {
    let id, arn, name: [UInt8]

    /// - Parameter account: without `AUTH_`.
    init(account: [UInt8], name: [UInt8]) {
        self.name = name
        id = StorageAccount.name(of: account) + [UInt8(ascii: ":")] + name
        arn = Array("arn:aws:sts::".utf8) + StorageAccount.name(of: account) + Array(":federated-user/".utf8) + name
    }
}

extension IAMForm {
    private static let maxSessionPolicyLength = 2048
    /// What fits in a token beside the longest names.
    private static let maxTranslatedPolicyLength = 5000
    private static let minioLifetimes: ClosedRange<UInt64> = 900...365 * 86_400

    /// MinIO's limits and its error code. It ignores the session's name and tags.
    func minioTerms() throws(IAMError) -> SessionTerms {
        func invalid(_ message: String) -> IAMError { IAMError("InvalidParameterValue", 400, message) }
        let duration = optional("DurationSeconds") ?? []
        guard let lifetime = duration.isEmpty ? 3600 : duration.decimal, Self.minioLifetimes ~= lifetime else {
            throw invalid("DurationSeconds must be between 900 and \(Self.minioLifetimes.upperBound).")
        }
        guard let given = optional("Policy"), !given.isEmpty else { return SessionTerms(lifetime: lifetime) }
        let compact = JSONDocument.compacted(given)
        let policy = JSONDocument.compacted(MinIOPolicy.translate(userPolicy: compact))
        guard compact.count <= Self.maxSessionPolicyLength, policy.count <= Self.maxTranslatedPolicyLength else {
            throw invalid(
                "Policy has at most \(Self.maxSessionPolicyLength) bytes without whitespace, and "
                    + "\(Self.maxTranslatedPolicyLength) with the actions and resources that it implies.")
        }
        do { try UserPolicy.check(policy) } catch { throw invalid(error.message) }
        return SessionTerms(lifetime: lifetime, policy: policy)
    }

    func roleTerms(allowsClaims: Bool) throws -> SessionTerms {
        SessionTerms(
            name: try sessionName("RoleSessionName", maxLength: 64),
            lifetime: try number("DurationSeconds", in: 900...43_200) ?? 3600,
            policy: try sessionPolicy(allowsClaims: allowsClaims))
    }

    /// Of a session with the caller's own rights, in seconds.
    func ownSessionLifetime() throws -> UInt64 { try number("DurationSeconds", in: 900...129_600) ?? 43_200 }

    func sessionName(_ field: StaticString, maxLength: Int) throws(IAMError) -> [UInt8] {
        let name = try required(field)
        guard 2...maxLength ~= name.count, name.allSatisfy({ $0 > 32 && $0 < 127 && !"/:*?".utf8.contains($0) }) else {
            throw .invalid("\(field) has 2 to \(maxLength) letters, digits and =,.@-")
        }
        return name
    }

    /// Empty if the request has none.
    func sessionPolicy(allowsClaims: Bool) throws -> [UInt8] {
        try refuse("Tags.member.1.Key")
        guard let policy = optional("Policy"), !policy.isEmpty else { return [] }
        guard policy.count <= Self.maxSessionPolicyLength else {
            throw IAMError("PackedPolicyTooLarge", 400, "Policy has \(Self.maxSessionPolicyLength) bytes at most.")
        }
        if allowsClaims { _ = try UserPolicy(policy) } else { try UserPolicy.check(policy) }
        return policy
    }
}
