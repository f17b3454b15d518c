internal import Access

/// Who may act as a role.
///
///     {"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::AUTH_photos:user/ann"}}}
///
/// Source: AWS Identity and Access Management User Guide, "Roles terms and concepts".
package struct TrustPolicy: Sendable {
    /// Bytes of a document.
    private static let limit = 2048
    /// Anybody can get a token from these, for any audience.
    private static let sharedIssuers: Set = ["token.actions.githubusercontent.com", "gitlab.com", "app.terraform.io"]

    private let document: PolicyDocument

    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8]) throws(S3Error) {
        guard Self.storedText(text).count <= Self.limit else {
            throw BucketPolicy.malformed("A trust policy has \(Self.limit) bytes at most")
        }
        try self.init(stored: text)
        if let problem { throw BucketPolicy.malformed(problem) }
        for statement in document.statements { try checkClaims(of: statement) }
    }

    private func checkClaims(of statement: PolicyStatement) throws(S3Error) {
        let keys = statement.conditions.filter(\.isClaim).map(\.key)
        let providers = providers
        for key in keys where !providers.contains(where: { $0.claim(in: key) != nil }) {
            throw BucketPolicy.malformed(
                "Policy has an invalid condition key: \(SavedText.quoted(Array(key.utf8))). A claim is written "
                    + "PROVIDER:CLAIM, where PROVIDER is the URL of a Federated principal without its scheme")
        }
        guard !statement.isDenial else { return }
        for provider in statement.principals?.providers ?? [] where Self.sharedIssuers.contains(provider.name) {
            let claims = Set(keys.compactMap { provider.claim(in: $0) })
            guard claims.isSubset(of: ["aud", "oaud", "app_id", "iss"]) else { continue }
            throw BucketPolicy.malformed(
                "Anybody can get a token from \(provider.name): add a condition on \(provider.name):sub")
        }
    }

    /// Reads a stored policy, also one that would be refused today; see `problem`.
    package init(stored text: [UInt8]) throws(S3Error) {
        document = try PolicyDocument(text, hasNames: true) { members throws(S3Error) in
            var statement = try PolicyStatement(members, others: ["Principal"], hasResources: false, allowsClaims: true)
            statement.principals = try PolicyPrincipals(
                members["Principal"], not: nil, isDenial: statement.isDenial, allowsFederated: true)
            return statement
        }
    }

    /// Returns the text to store for a new policy.
    package static func storedText(_ text: [UInt8]) -> [UInt8] { PolicyDocument.fitted(text, into: limit) }

    /// Why a stored policy would be refused today.
    package var problem: String? { document.problem }

    /// Whom it names.
    package var named: [NamedPrincipal] { document.named }

    /// The OpenID Connect providers that it names.
    package var providers: [FederatedPrincipal] { document.statements.flatMap { $0.principals?.providers ?? [] } }

    /// A denial counts, whatever else is allowed.
    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        document.judge(question)
    }
}
