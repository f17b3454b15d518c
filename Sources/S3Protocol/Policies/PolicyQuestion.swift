internal import Access

/// What a policy says of a request.
package enum PolicyVerdict: Sendable {
    case allowed
    /// Whatever else allows it.
    case denied
    case silent
}

/// One thing that somebody wants to do.
package struct PolicyQuestion {
    /// Such as `s3:GetObject`, in lower case.
    let action: [UInt8]
    /// `arn:aws:s3:::photos/cat.jpg`
    let resource: [UInt8]
    /// `nil`: nobody has signed.
    let caller: PolicyCaller?
    /// What conditions look at, by their keys in lower case; `nil` for what there is not.
    let values: (_ key: String) -> [[UInt8]]?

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
    }

    /// A denial counts, whatever else is allowed.
    func judge(_ statements: some Sequence<PolicyStatement>) -> PolicyVerdict {
        var verdict = PolicyVerdict.silent
        for statement in statements where statement.isDenial || verdict == .silent {
            guard statement.actions.match(action), statement.resources.match(resource, values),
                statement.conditions.allSatisfy({ $0.holds(values) })
            else { continue }
            if statement.isDenial { return .denied }
            verdict = .allowed
        }
        return verdict
    }
}

/// What statements of all policies have.
struct PolicyStatement: Sendable {
    /// The fields of a JSON object.
    struct Members {
        fileprivate let members: [(key: [UInt8], value: JSONDocument)]

        subscript(_ name: String) -> JSONDocument? { members.first { $0.key == Array(name.utf8) }?.value }
    }

    /// Texts with `*` and `?`, of which one has to match, or none may.
    struct Patterns: Sendable {
        fileprivate(set) var patterns: [[UInt8]]
        fileprivate var isInverse: Bool

        /// - Parameter values: what `${aws:username}` and the like stand for; one that has none matches nothing.
        func match(_ text: [UInt8], _ values: ((String) -> [[UInt8]]?)? = nil) -> Bool {
            patterns.contains { pattern in
                guard let values, pattern.contains(UInt8(ascii: "$")) else { return Wildcards.match(pattern, text) }
                return Wildcards.expanded(pattern, values).map { Wildcards.match($0, text) } ?? false
            } != isInverse
        }
    }

    private static let mostStatements = 500
    private static let fields = [
        "Sid", "Effect", "Action", "NotAction", "Condition",
    ]

    let isDenial: Bool
    /// In lower case.
    let actions: Patterns
    let resources: Patterns
    let conditions: [PolicyCondition]

    /// The statements of a document, still to be looked at.
    ///
    /// - Parameter hasNames: whether each has a name of its own, if any; S3 doesn't mind.
    /// - Throws: `MalformedPolicy`
    static func members(of text: [UInt8], hasNames: Bool = false) throws(S3Error) -> [Members] {
        guard case .object(let members) = JSONDocument(parsing: text) else {
            throw BucketPolicy.malformed("Policies must be valid JSON and the first byte must be '{'")
        }
        let document = Members(members: members)
        if let version = document["Version"] {
            let known = ["2012-10-17", "2008-10-17"].map { JSONDocument.string(Array($0.utf8)) }
            guard known.contains(version) else {
                throw BucketPolicy.malformed("The policy must contain a valid version string")
            }
        }
        let elements: [JSONDocument] =
            switch document["Statement"] {
            case .array(let elements): elements
            case .object(let members): [.object(members)]
            default: []
            }
        guard 1...mostStatements ~= elements.count else {
            throw BucketPolicy.malformed("Missing required field Statement")
        }
        var names: Set<[UInt8]> = []
        return try elements.map { element throws(S3Error) in
            guard case .object(let members) = element else { throw BucketPolicy.malformed("A statement is an object") }
            let statement = Members(members: members)
            if hasNames, case .string(let name) = statement["Sid"], !name.isEmpty, !names.insert(name).inserted {
                throw BucketPolicy.malformed("Statement IDs (SID) in a single policy must be unique")
            }
            return statement
        }
    }

    /// - Parameters:
    ///   - others: fields that the policy has beside those of all.
    ///   - hasResources: without them it is about what the policy belongs to.
    init(_ members: Members, others: [String] = [], hasResources: Bool = true) throws(S3Error) {
        let known = (Self.fields + others + (hasResources ? ["Resource", "NotResource"] : [])).map { Array($0.utf8) }
        if let unknown = members.members.first(where: { !known.contains($0.key) }) {
            throw BucketPolicy.malformed("Unknown field \(String(decoding: unknown.key, as: UTF8.self))")
        }
        func patterns(_ name: String) throws(S3Error) -> Patterns {
            let (plain, inverse) = (members[name], members["Not" + name])
            guard let given = plain ?? inverse, (plain == nil) != (inverse == nil), let texts = given.texts,
                !texts.isEmpty
            else { throw BucketPolicy.malformed("Missing required field \(name)") }
            return Patterns(patterns: texts, isInverse: plain == nil)
        }
        switch members["Effect"] {
        case .string(let text) where text.elementsEqual("Allow"): isDenial = false
        case .string(let text) where text.elementsEqual("Deny"): isDenial = true
        default: throw BucketPolicy.malformed("Invalid effect")
        }
        var actions = try patterns("Action")
        actions.patterns = actions.patterns.map(\.lowercased)
        self.actions = actions
        var resources = hasResources ? try patterns("Resource") : Patterns(patterns: [], isInverse: true)
        resources.patterns = resources.patterns.flatMap(ARNAccount.spellings)
        self.resources = resources
        conditions = try PolicyCondition.all(members["Condition"])
    }

    func looks(at key: String) -> Bool { conditions.contains { $0.key.hasPrefix(key) } }
}
