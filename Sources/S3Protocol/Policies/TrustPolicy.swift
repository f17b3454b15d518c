/// Who may act as a role.
///
///     {"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::AUTH_photos:user/ann"}}}
///
/// Source: AWS Identity and Access Management User Guide, "Roles terms and concepts".
package struct TrustPolicy: Sendable {
    /// Bytes of a document.
    private static let limit = 2048

    private let document: PolicyDocument

    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8]) throws(S3Error) {
        guard Self.storedText(text).count <= Self.limit else {
            throw BucketPolicy.malformed("A trust policy has \(Self.limit) bytes at most")
        }
        try self.init(stored: text)
        if let problem { throw BucketPolicy.malformed(problem) }
    }

    /// Reads a stored policy, also one that would be refused today; see `problem`.
    package init(stored text: [UInt8]) throws(S3Error) {
        document = try PolicyDocument(text, hasNames: true) { members throws(S3Error) in
            var statement = try PolicyStatement(members, others: ["Principal"], hasResources: false)
            statement.principals = try PolicyPrincipals(members["Principal"], not: nil, isDenial: statement.isDenial)
            return statement
        }
    }

    /// Returns the text to store for a new policy.
    package static func storedText(_ text: [UInt8]) -> [UInt8] { PolicyDocument.fitted(text, into: limit) }

    /// Why a stored policy would be refused today.
    package var problem: String? { document.problem }

    /// Whom it names.
    package var named: [NamedPrincipal] { document.named }

    /// A denial counts, whatever else is allowed.
    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        document.judge(question)
    }
}
