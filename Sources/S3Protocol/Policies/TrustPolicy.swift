internal import Access

/// Who may act as a role.
///
///     {"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::AUTH_photos:user/ann"}}}
///
/// Source: AWS Identity and Access Management User Guide, "Roles terms and concepts".
package struct TrustPolicy: Sendable {
    /// Bytes of a document.
    private static let limit = 2048
    /// Anybody can get a token from these, for any audience. Each has the claims besides `sub` that say whose it is.
    private static let sharedIssuers: [String: Set<String>] = [
        "token.actions.githubusercontent.com": [
            "repository", "repository_id", "repository_owner", "repository_owner_id", "enterprise", "enterprise_id",
        ],
        "gitlab.com": ["namespace_id", "namespace_path", "project_id", "project_path"],
        "app.terraform.io": [
            "terraform_organization_id", "terraform_organization_name", "terraform_project_id",
            "terraform_workspace_id",
        ],
    ]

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
        let keys = statement.claimKeys
        let providers = providers
        for key in keys where !providers.contains(where: { $0.claim(in: key) != nil }) {
            throw BucketPolicy.malformed(
                "Policy has an invalid condition key: \(SavedText.quoted(Array(key.utf8))). A claim is written "
                    + "PROVIDER:CLAIM, where PROVIDER is the URL of a Federated principal without its scheme")
        }
        guard !statement.isDenial else { return }
        for provider in statement.principals?.providers ?? [] {
            guard let claims = Self.sharedIssuers[provider.name] else { continue }
            if statement.conditions.contains(where: { Self.namesOwner($0, at: provider, claims: claims) }) { continue }
            throw BucketPolicy.malformed(
                "Anybody can get a token from \(provider.name): add a StringEquals or StringLike condition on "
                    + "\(provider.name):sub that names your organization before any wildcard")
        }
    }

    /// Whether a condition admits only the tokens of certain customers of a shared issuer.
    private static func namesOwner(_ condition: PolicyCondition, at provider: FederatedPrincipal, claims: Set<String>)
        -> Bool
    {
        guard let claim = provider.claim(in: condition.key), claim == "sub" || claims.contains(claim),
            let prefixes = condition.requiredPrefixes
        else { return false }
        guard claim == "sub" else { return prefixes.allSatisfy { !$0.isEmpty } }
        // All subjects begin with a label, such as `repo:`.
        return prefixes.allSatisfy { $0.dropLast().contains(UInt8(ascii: ":")) }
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
