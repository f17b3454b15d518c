internal import Access

/// What the owner of a bucket lets others do there, or forbids, himself included.
///
///     {"Version": "2012-10-17",
///      "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]}
///
/// Source: Amazon S3 User Guide, "Policies and permissions in Amazon S3".
package struct BucketPolicy: Sendable {
    private struct Statement: Sendable {
        var principals: PolicyPrincipals
        var rest: PolicyStatement
    }

    /// Bytes of a document.
    package static let limit = 20 << 10

    private let statements: [Statement]

    /// - Parameter bucket: the one that the policy is for. It can say nothing of others.
    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8], bucket: [UInt8]) throws(S3Error) {
        guard text.count <= Self.limit else { throw Self.malformed("Policies must be at most 20 KB long") }
        statements = try PolicyStatement.members(of: text).map { members throws(S3Error) in
            let rest = try PolicyStatement(members, others: ["Principal", "NotPrincipal"])
            guard rest.actions.patterns.allSatisfy({ $0 == [UInt8(ascii: "*")] || $0.starts(with: "s3:") }) else {
                throw Self.malformed("Policy has invalid action")
            }
            guard rest.resources.patterns.allSatisfy({ Self.isResource($0, of: bucket) }) else {
                throw Self.malformed("Policy has invalid resource")
            }
            return Statement(
                principals: try PolicyPrincipals(
                    members["Principal"], not: members["NotPrincipal"], isDenial: rest.isDenial),
                rest: rest)
        }
    }

    private static func isResource(_ text: [UInt8], of bucket: [UInt8]) -> Bool {
        guard text != [UInt8(ascii: "*")] else { return true }
        let name = text.dropFirst(PolicyQuestion.arn.count).prefix { $0 != UInt8(ascii: "/") }
        return text.starts(with: PolicyQuestion.arn) && Wildcards.match(name, bucket)
    }

    /// Refuses a new policy with an action that there is not: a denial with a slip in it would deny nothing. Those that are stored go on counting.
    ///
    /// - Throws: `MalformedPolicy`
    package func checkActions() throws(S3Error) {
        guard statements.allSatisfy({ $0.rest.actions.patterns.allSatisfy(S3Actions.hasAny) }) else {
            throw Self.malformed("Policy has invalid action")
        }
    }

    static func malformed(_ reason: String) -> S3Error { S3Error(.malformedPolicy, reason) }

    /// A denial counts, whatever else is allowed.
    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        question.judge(statements.lazy.filter { $0.principals.match(question.caller) }.map(\.rest))
    }

    /// Whether anybody at all is let in, wherever he comes from.
    package var isPublic: Bool {
        statements.contains { statement in
            !statement.rest.isDenial && statement.principals.isEverybody
                && !statement.rest.conditions.contains(where: \.isNarrow)
        }
    }

    /// Whether a condition looks at something whose name begins so, in lower case.
    package func looks(at key: String) -> Bool {
        statements.contains { $0.rest.looks(at: key) }
    }

    /// Whom it names.
    package var named: [NamedPrincipal] { statements.flatMap(\.principals.named) }
}
