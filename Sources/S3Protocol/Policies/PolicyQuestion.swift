internal import Access
internal import JSON

/// What a policy says of a request.
package enum PolicyVerdict: Sendable {
    case allowed
    /// Whatever else allows it.
    case denied
    case silent
}

/// One thing that somebody wants to do.
package struct PolicyQuestion {
    /// MinIO's own name for a request that Amazon counts as another action.
    package enum Alias: String, Sendable {
        case headBucket = "s3:headbucket"
        case deleteBucketCORS = "s3:deletebucketcors"
    }

    /// Counts only where a statement spells it out, so that wildcards mean what they mean at Amazon.
    package var alias: Alias?
    /// Counts only in a policy that was written for MinIO.
    package var substitute: Substitute?
    /// Such as `s3:GetObject`, in lower case.
    var action: [UInt8]
    /// `arn:aws:s3:::photos/cat.jpg`
    var resource: [UInt8]
    /// `nil`: nobody has signed.
    let caller: PolicyCaller?
    /// What conditions look at, by their keys in lower case; `nil` for what there is not.
    var values: (_ key: String) -> [[UInt8]]?
    /// Shared by all questions about one request.
    package var budget = MatchBudget()
    /// Whether the caller owns the bucket. A stored denial that can't be read does not lock the owner out.
    package var isByOwner = false
    /// Picks the condition keys that have no meaning here. A `Deny` that looks at one does not apply; an `Allow` may.
    package var ignoresKey: ((String) -> Bool)?
    /// For an action of MinIO's admin API. Only statements that name `admin:` actions apply, whatever their resources.
    package var isAdminAction = false
    /// Further names of the bucket, by which a `Deny` with `Resource` applies too.
    package var formerNames: [[UInt8]] = []
    /// For the caller's own policies: what their credentials say about claims. `nil`: `values` has them.
    var claims: Session.Claims?
    /// Whether an `Allow` for everybody does not apply.
    var skipsPublicGrants = false

    /// Of actions that only a pattern with this prefix allows. What denies their name after `s3:` denies them too.
    package static let privilegedPrefix = "ringfort:"

    /// What all resources of S3 begin with.
    static let arn = Array("arn:aws:s3:::".utf8)

    /// - Parameter resource: the name of a bucket, or of a bucket and an object with a slash between.
    package init(
        action: String, resource: [UInt8], caller: PolicyCaller?, values: @escaping (_ key: String) -> [[UInt8]]?
    ) {
        self.init(action: action, arn: Self.arn + resource, caller: caller, values: values)
    }

    package init(
        action: String, arn: [UInt8], caller: PolicyCaller?, values: @escaping (_ key: String) -> [[UInt8]]?
    ) {
        self.action = Array(action.utf8).lowercased
        resource = arn
        self.caller = caller
        self.values = values
    }

    /// The same of another principal; conditions see what they saw before.
    package init(_ other: PolicyQuestion, by caller: PolicyCaller?) {
        (action, resource, values) = (other.action, other.resource, other.values)
        self.caller = caller
        budget = other.budget
        alias = other.alias
    }

    /// A denial counts, whatever else is allowed.
    ///
    /// Where part of a stored statement can't be read, an `Allow` does not apply and a `Deny` does.
    func judge(_ statements: [PolicyStatement]) -> PolicyVerdict {
        let context = PolicyContext(values, budget: budget, claims: claims)
        var verdict = PolicyVerdict.silent
        let probe = budget.probe
        for (index, statement) in statements.enumerated() where statement.isDenial || verdict == .silent || probe != nil {
            var outcome = statement.applies(to: self, context)
            if let probe { outcome = probe.conclude(statement, number: index + 1, outcome, budget) }
            if budget.isExhausted { return .denied }
            if statement.isDenial {
                if outcome.holds || (outcome.mayHold && !isByOwner) { return .denied }
            } else if outcome.mustHold {
                verdict = .allowed
            }
        }
        return verdict
    }
}

/// What statements of all policies have.
struct PolicyStatement: Sendable {
    /// The fields of a JSON object.
    struct Members {
        let members: [JSONMember]

        subscript(_ name: String) -> JSONValue? { members.first { $0.name == name }?.value }
    }

    /// Texts with `*` and `?`, of which one has to match, or none may.
    struct Patterns: Sendable {
        let patterns: [[UInt8]]
        let isInverse: Bool
        let compiled: [PolicyPattern]

        fileprivate init(_ patterns: [[UInt8]], isInverse: Bool, allowsClaims: Bool = false) {
            self.patterns = patterns
            self.isInverse = isInverse
            compiled = patterns.map { PolicyPattern($0, hasWildcards: true, allowsClaims: allowsClaims) }
        }

        fileprivate func match(_ text: [UInt8], _ context: PolicyContext) -> PolicyOutcome {
            PolicyOutcome(isCertain: compiled.allSatisfy { $0.isReadable(context) }) { countsUnreadable in
                compiled.contains { pattern in
                    (countsUnreadable || pattern.isReadable(context))
                        && pattern.resolved(context)?.matches(text, context.budget) ?? false
                } != isInverse
            }
        }
    }

    private static let fields = ["Sid", "Effect", "Action", "NotAction", "Condition"]

    let isDenial: Bool
    /// In lower case.
    let actions: Patterns
    let resources: Patterns
    let conditions: [PolicyCondition]

    /// `nil` in a user's policy, which is about that user.
    var principals: PolicyPrincipals?
    /// The first action of S3 that does not exist.
    private let unknownAction: [UInt8]?

    /// - Parameters:
    ///   - others: fields that the policy has beside those of all.
    ///   - hasResources: without them it is about what the policy belongs to.
    ///   - allowsClaims: whether conditions and variables can look at the claims of a web identity token.
    init(
        _ members: Members, others: [String] = [], hasResources: Bool = true, allowsClaims: Bool = false
    ) throws(S3Error) {
        let known = (Self.fields + others + (hasResources ? ["Resource", "NotResource"] : [])).map { Array($0.utf8) }
        if let unknown = members.members.first(where: { !known.contains($0.key) }) {
            throw BucketPolicy.malformed("Unknown field \(unknown.name)")
        }
        func patterns(_ name: String, _ spellings: ([UInt8]) -> [[UInt8]]) throws(S3Error) -> Patterns {
            let (plain, inverse) = (members[name], members["Not" + name])
            guard let given = plain ?? inverse else { throw BucketPolicy.malformed("Missing required field \(name)") }
            guard plain == nil || inverse == nil else {
                throw BucketPolicy.malformed("A statement has either \(name) or Not\(name), not both")
            }
            guard let texts = given.texts, !texts.isEmpty else {
                throw BucketPolicy.malformed("\(name) must be a string or a list of one or more strings")
            }
            return Patterns(
                texts.flatMap(spellings), isInverse: plain == nil, allowsClaims: allowsClaims && name == "Resource")
        }
        switch members["Effect"] {
        case .string("Allow"): isDenial = false
        case .string("Deny"): isDenial = true
        default: throw BucketPolicy.malformed("Invalid effect: Effect must be \"Allow\" or \"Deny\"")
        }
        actions = try patterns("Action") { [$0.lowercased] }
        resources = hasResources ? try patterns("Resource", ARNAccount.spellings) : Patterns([], isInverse: true)
        conditions = try PolicyCondition.all(members["Condition"], allowsClaims: allowsClaims)
        unknownAction = (members["Action"] ?? members["NotAction"])?.texts?.first {
            $0.lowercased.starts(with: "s3:") && !S3Actions.hasAny(like: $0.lowercased)
        }
    }

    /// Why the statement is refused in a new policy; earlier versions stored it.
    var problem: String? {
        if let unknownAction { return "Policy has invalid action: \(SavedText.quoted(unknownAction))" }
        return resources.compiled.lazy.compactMap(\.problem).first ?? conditions.lazy.compactMap(\.problem).first
    }

    fileprivate func applies(to question: PolicyQuestion, _ context: PolicyContext) -> PolicyOutcome {
        guard principals?.match(question.caller) ?? true else { return PolicyOutcome(false) }
        if question.skipsPublicGrants, !isDenial, principals?.isEverybody == true { return PolicyOutcome(false) }
        var outcome = actions.match(question.action, context)
        if let alias = question.alias, actions.patterns.contains(where: { $0.elementsEqual(alias.rawValue.utf8) }) {
            outcome = PolicyOutcome(!actions.isInverse)
        }
        if question.action.starts(with: PolicyQuestion.privilegedPrefix.utf8) {
            outcome = applies(toPrivileged: question.action, context)
        }
        // The action that a misspelled `NotAction` was meant to exclude could be this one.
        if actions.isInverse, unknownAction != nil { outcome.mustHold = false }
        if question.isAdminAction {
            // Otherwise a policy that allows all but `iam:*` would allow the same under another name.
            let namesAdmin = actions.patterns.contains { $0.starts(with: "admin:".utf8) }
            guard namesAdmin, !actions.isInverse else { return PolicyOutcome(false) }
        } else if outcome.mayHold {
            var match = covers(question.resource, context)
            for name in question.formerNames where isDenial && !resources.isInverse && !match.holds {
                let key = question.resource.drop { $0 != UInt8(ascii: "/") }
                let former = covers(PolicyQuestion.arn + name + key, context)
                if former.mayHold { match = former }
            }
            outcome.require(match)
        }
        for condition in conditions where outcome.mayHold {
            if question.ignoresKey?(condition.key) == true {
                if isDenial { return PolicyOutcome(false) }
                continue
            }
            // The member whom a denial singles out could hold the key of this IAM user or role.
            if isDenial, principals != nil, let caller = question.caller, caller.mayBeAnyMember, !caller.isKeyHolder,
                condition.mayName(memberOf: caller.home)
            {
                continue
            }
            if context.budget.probe?.leavesOpen(condition) == true { continue }
            // A denial that singles out a user of the store follows them into a project. An exemption does not.
            if isDenial, !condition.isNegated, let own = question.caller?.valuesInStore(of: condition.key) {
                let (key, values) = (condition.key, question.values)
                let inStore = PolicyContext({ $0 == key ? own : values($0) }, budget: context.budget)
                if condition.outcome(inStore).holds { continue }
            }
            outcome.require(condition.outcome(context))
        }
        return outcome
    }

    private func covers(_ resource: [UInt8], _ context: PolicyContext) -> PolicyOutcome {
        context.budget.probe?.match(resources, resource, context) ?? resources.match(resource, context)
    }

    private func applies(toPrivileged action: [UInt8], _ context: PolicyContext) -> PolicyOutcome {
        let prefix = PolicyQuestion.privilegedPrefix.utf8
        guard isDenial else {
            let isNamed = actions.patterns.contains { $0.starts(with: prefix) && Wildcards.match($0, action) }
            return PolicyOutcome(isNamed && !actions.isInverse)
        }
        let own = actions.match(action, context)
        return own.holds || actions.isInverse
            ? own : actions.match(Array("s3:".utf8) + action.dropFirst(prefix.count), context)
    }

    /// The claims that its conditions and variables name.
    var claimKeys: [String] { resources.compiled.flatMap(\.claimKeys) + conditions.flatMap(\.claimKeys) }

    func looks(at key: String) -> Bool { conditions.contains { $0.key.hasPrefix(key) } }
}
