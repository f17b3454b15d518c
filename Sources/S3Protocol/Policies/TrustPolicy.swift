/// Who may act as a role.
///
///     {"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::AUTH_photos:user/ann"}}}
///
/// Source: AWS Identity and Access Management User Guide, "Roles terms and concepts".
package struct TrustPolicy: Sendable {
    /// Bytes of a document.
    private static let limit = 2048

    private let statements: [(principals: PolicyPrincipals, rest: PolicyStatement)]

    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8]) throws(S3Error) {
        guard text.count <= Self.limit else {
            throw BucketPolicy.malformed("A trust policy has \(Self.limit) bytes at most")
        }
        statements = try PolicyStatement.members(of: text, hasNames: true).map { members throws(S3Error) in
            let rest = try PolicyStatement(members, others: ["Principal"], hasResources: false)
            return (try PolicyPrincipals(members["Principal"], not: nil, isDenial: rest.isDenial), rest)
        }
    }

    /// Whom it names.
    package var named: [NamedPrincipal] { statements.flatMap(\.principals.named) }

    /// A denial counts, whatever else is allowed.
    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        question.judge(statements.lazy.filter { $0.principals.match(question.caller) }.map(\.rest))
    }
}
