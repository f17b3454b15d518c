package import Access

/// What a user may do, or not: the owner of his account has said so. It opens what the account has, and nothing of others.
///
///     {"Version": "2012-10-17",
///      "Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::photos/${aws:username}/*"}}
///
/// Source: AWS Identity and Access Management User Guide, "Policies and permissions in IAM".
package struct UserPolicy: Sendable {
    private let document: PolicyDocument
    /// What a `PolicyProbe` calls it, and whether its `Allow` grants nothing by itself.
    package var label = (name: "a policy of the user", isLimit: false)

    /// - Throws: `MalformedPolicy`
    package init(_ text: [UInt8]) throws(S3Error) {
        try self.init(stored: text)
        if let problem { throw BucketPolicy.malformed(problem) }
    }

    /// Reads a stored policy, also one that would be refused today; see `problem`.
    package init(stored text: [UInt8]) throws(S3Error) {
        document = try PolicyDocument(text, hasNames: true) { members throws(S3Error) in
            let statement = try PolicyStatement(members, allowsClaims: true)
            for key in statement.claimKeys where !ConditionKeys.isClaim(key) {
                throw BucketPolicy.malformed("Policy has an invalid condition key: \(SavedText.quoted(Array(key.utf8)))")
            }
            let star = [UInt8(ascii: "*")]
            for action in statement.actions.patterns where action != star && !action.contains(UInt8(ascii: ":")) {
                throw BucketPolicy.malformed(
                    "Actions must be prefaced by a vendor, e.g., s3:GetObject: \(SavedText.quoted(action))")
            }
            for resource in statement.resources.patterns where resource != star && !resource.starts(with: "arn:".utf8) {
                throw BucketPolicy.malformed("Resources must be in ARN format or \"*\": \(SavedText.quoted(resource))")
            }
            return statement
        }
    }

    /// Why a stored policy would be refused today.
    package var problem: String? { document.problem }

    /// The claims of a web identity that it uses, in lower case: `jwt:sub` or `login.example.org:sub`.
    package var claimKeys: Set<String> { Set(document.statements.flatMap(\.claimKeys)) }

    /// Refuses a document that is not to be stored with a user or group, which never has claims.
    ///
    /// - Throws: `MalformedPolicy`
    package static func check(_ text: [UInt8]) throws(S3Error) {
        guard let key = try UserPolicy(text).claimKeys.min() else { return }
        throw BucketPolicy.malformed(
            "The claim \(SavedText.quoted(Array(key.utf8))) is not supported here: only a role that is assumed with a "
                + "web identity has claims")
    }

    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        question.budget.probe?.policy = label
        return isFromMinIO ? document.judgeAsMinIO(question) : document.judge(question)
    }

    fileprivate var isFromMinIO: Bool { document.isFromMinIO }

    /// Whether any statement is a `Deny`.
    package var hasDenials: Bool { document.statements.contains(where: \.isDenial) }

    fileprivate func looks(at key: String) -> Bool { document.looks(at: key) }
}

/// All that the policies of whoever has signed say.
package struct CallerPolicies: Sendable {
    private let own: [UserPolicy]
    /// What his credentials are good for at most.
    private let limits: [UserPolicy]
    /// Their `Allow` does not count.
    private let denials: [UserPolicy]
    private let claims: Session.Claims

    /// `nil` where nothing is said: that is so for most.
    package init?(_ own: [UserPolicy], limits: [UserPolicy], denials: [UserPolicy] = [], claims: Session.Claims = [:]) {
        guard !own.isEmpty || !limits.isEmpty || !denials.isEmpty else { return nil }
        self.denials = denials
        self.own = own
        self.limits = limits
        self.claims = claims
    }

    /// Whether a `Deny` or a session policy takes away from what is allowed.
    package var hasRestrictions: Bool { !limits.isEmpty || !denials.isEmpty || own.contains(where: \.hasDenials) }

    /// Whether the caller's rights were written for MinIO, and no other policy denies anything. As there, they then see
    /// the names of the buckets that they can use, and which of the keys that they can use are missing.
    package var followsMinIO: Bool {
        (own.isEmpty ? limits : own).contains { $0.isFromMinIO }
            && !(own + limits + denials).contains { !$0.isFromMinIO && $0.hasDenials }
    }

    /// Whether a condition looks at something whose name begins so, in lower case.
    package func looks(at key: String) -> Bool {
        limits.contains { $0.looks(at: key) } || own.contains { $0.looks(at: key) }
            || denials.contains { $0.looks(at: key) }
    }

    /// For an action that has several names. An `Allow` or a `Deny` of any of them counts.
    package func judge(anyOf questions: [PolicyQuestion]) -> PolicyVerdict {
        func verdict(of policies: [UserPolicy]) -> PolicyVerdict {
            let verdicts = questions.map { given in
                var question = given
                question.claims = claims
                return Self.judge(question, by: policies)
            }
            return verdicts.contains(.denied) ? .denied : verdicts.contains(.allowed) ? .allowed : .silent
        }
        guard limits.isEmpty || verdict(of: limits) == .allowed, verdict(of: denials) != .denied else { return .denied }
        return verdict(of: own)
    }

    package func judge(_ question: PolicyQuestion) -> PolicyVerdict {
        var question = question
        question.claims = claims
        if !limits.isEmpty, Self.judge(question, by: limits) != .allowed { return .denied }
        if !denials.isEmpty, Self.judge(question, by: denials) == .denied { return .denied }
        return Self.judge(question, by: own)
    }

    private static func judge(_ question: PolicyQuestion, by policies: [UserPolicy]) -> PolicyVerdict {
        let verdicts = policies.map { $0.judge(question) }
        return verdicts.contains(.denied) ? .denied : verdicts.contains(.allowed) ? .allowed : .silent
    }
}
