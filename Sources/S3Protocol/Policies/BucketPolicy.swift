internal import Access
internal import JSON

/// What the owner of a bucket lets others do there, or forbids, himself included.
///
///     {"Version": "2012-10-17",
///      "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]}
///
/// Source: Amazon S3 User Guide, "Policies and permissions in Amazon S3".
package struct BucketPolicy: Sendable {
    /// Bytes of a document, without the white space between its tokens.
    package static let limit = 20 << 10

    private let document: PolicyDocument
    private var statements: [PolicyStatement] { document.statements }

    /// - Parameter bucket: the one that the policy is for. It can say nothing of others.
    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8], bucket: [UInt8]) throws(S3Error) {
        guard Self.storedText(text).count <= Self.limit else {
            throw Self.malformed("Policies must be at most 20 KB long")
        }
        try self.init(stored: text, bucket: bucket)
        if let problem { throw Self.malformed(problem) }
    }

    /// Reads a stored policy, also one that would be refused today; see `problem`.
    package init(stored text: [UInt8], bucket: [UInt8]) throws(S3Error) {
        document = try PolicyDocument(text) { members throws(S3Error) in
            var statement = try PolicyStatement(members, others: ["Principal", "NotPrincipal"])
            let star = [UInt8(ascii: "*")]
            for action in statement.actions.patterns where action != star && !action.starts(with: "s3:") {
                throw Self.malformed("Policy has invalid action: \(SavedText.quoted(action))")
            }
            for resource in statement.resources.patterns where !Self.isResource(resource, of: bucket) {
                throw Self.malformed("Policy has invalid resource: \(SavedText.quoted(resource))")
            }
            statement.principals = try PolicyPrincipals(
                members["Principal"], not: members["NotPrincipal"], isDenial: statement.isDenial)
            return statement
        }
    }

    /// Returns the text to store for a new policy.
    package static func storedText(_ text: [UInt8]) -> [UInt8] { PolicyDocument.fitted(text, into: limit) }

    /// The `Deny` statements of a stored policy, as the policy of another bucket; `nil` if they can't be read.
    package static func denials(in text: [UInt8], movedTo bucket: [UInt8]) -> [UInt8]? {
        guard let document = try? JSONValue(parsing: text), let all = document["Statement"] else { return nil }
        func moved(_ field: JSONMember) -> JSONMember {
            guard field.name == "Resource" || field.name == "NotResource" else { return field }
            let resources = (field.value.texts ?? []).map { arn -> JSONValue in
                guard arn.starts(with: PolicyQuestion.arn) else { return .string(String(decoding: arn, as: UTF8.self)) }
                let rest = arn.dropFirst(PolicyQuestion.arn.count)
                let name = rest.prefix { $0 != UInt8(ascii: "/") }
                // A wildcard in the bucket's name also matches keys. In doubt, more is denied.
                let star = UInt8(ascii: "*")
                let isOpen = field.name == "Resource" ? name.contains(star) : name.last == star
                let resource = PolicyQuestion.arn + bucket + (isOpen ? [star] : []) + rest.dropFirst(name.count)
                return .string(String(decoding: resource, as: UTF8.self))
            }
            return JSONMember(field.name, .array(resources))
        }
        let statements = (all.array ?? [all]).map { $0.members ?? [] }
            .filter { PolicyStatement.Members(members: $0)["Effect"] != "Allow" }.map {
                JSONValue.object($0.map(moved))
            }
        let others = (document.members ?? []).filter { $0.name != "Statement" }
        let result = storedText(JSONValue.object(others + [JSONMember("Statement", .array(statements))]).encoded)
        return (try? BucketPolicy(stored: result, bucket: bucket)) == nil ? nil : result
    }

    /// Why a stored policy would be refused today.
    package var problem: String? { document.problem }

    private static func isResource(_ text: [UInt8], of bucket: [UInt8]) -> Bool {
        guard text != [UInt8(ascii: "*")] else { return true }
        let name = text.dropFirst(PolicyQuestion.arn.count).prefix { $0 != UInt8(ascii: "/") }
        return text.starts(with: PolicyQuestion.arn) && Wildcards.match(name, bucket)
    }

    static func malformed(_ reason: String) -> S3Error { S3Error(.malformedPolicy, reason) }

    /// A denial counts, whatever else is allowed.
    ///
    /// - Parameter asMinIO: whether the bucket has MinIO's dialect.
    package func judge(_ question: PolicyQuestion, asMinIO: Bool = false) -> PolicyVerdict {
        question.budget.probe?.policy = ("bucket policy", false)
        return asMinIO ? document.judgeAsMinIOsBucket(question) : document.judge(question)
    }

    /// Whether anybody at all is let in, wherever he comes from.
    package var isPublic: Bool {
        statements.contains { statement in
            !statement.isDenial && statement.principals?.isEverybody == true
                && !statement.conditions.contains(where: \.isNarrow)
        }
    }

    /// Whether any statement is a `Deny`.
    package var hasDenials: Bool { statements.contains(where: \.isDenial) }

    /// Whether a `Deny` applies whoever has signed, which none does at MinIO.
    package var deniesSignedRequests: Bool { statements.contains { $0.isDenial && !$0.looks(at: "aws:principaltype") } }

    /// Whether a condition looks at something whose name begins so, in lower case.
    package func looks(at key: String) -> Bool {
        document.looks(at: key)
    }

    /// Whom it names.
    package var named: [NamedPrincipal] { document.named }
}
