import Access
import S3Protocol
import StorageWire

/// The `Deny` statements of a bucket's policy and of its users' policies, as they apply outside the S3 API.
///
/// An `Allow` has no effect there: access still needs ownership or an ACL. Does no I/O.
struct PolicyDenials {
    /// An action is denied if it is denied to any of them.
    let subjects: [PolicySubject]
    let account: [UInt8]
    /// Empty for an action on the account.
    let bucket: [UInt8]
    /// `nil` if the bucket does not exist.
    let head: TableHead?
    let policy: BucketPolicy?
    let now: Timestamp
    /// See `PolicyQuestion.ignoresKey`.
    var ignoresKey: ((String) -> Bool)?
    /// A second value of `s3:versionid`.
    var sourceVersion: SourceVersion?

    private static let existingTag = "s3:existingobjecttag/"

    /// Whether a condition key depends on how a client sends its request, and not on who asks for what, and when.
    static func describesRequest(_ key: String, _ knowsTags: Bool) -> Bool {
        if key.hasPrefix("s3:existingobjecttag/") { return !knowsTags }
        if key.hasPrefix("s3:") { return key != "s3:resourceaccount" }
        return RuleAuthor.connectionKeys.contains(key) || key == "aws:referer" || key == "aws:useragent"
    }

    /// Whether nothing can be denied.
    var isEmpty: Bool { !(policy?.hasDenials ?? false) && !subjects.contains(where: \.hasPolicies) }

    /// Whether `denies` needs the tags of the object.
    var needsTags: Bool { looks(at: Self.existingTag) }

    func looks(at key: String) -> Bool {
        policy?.looks(at: key) ?? false || subjects.contains { $0.policies?.looks(at: key) ?? false }
    }

    /// - Parameters:
    ///   - action: without its prefix, such as `GetObject`.
    ///   - key: the object's name; `nil` for an action on the bucket.
    ///   - requestValue: returns the value of a condition key, given in lower case, that describes the request.
    func denies(
        _ action: String, key: [UInt8]? = nil, tags: TagSet? = nil, budget: MatchBudget = MatchBudget(),
        requestValue: @escaping (String) -> [UInt8]?
    ) -> Bool {
        let resource = bucket + (key.map { [UInt8(ascii: "/")] + $0 } ?? [])
        return subjects.contains { subject in
            var question = PolicyQuestion(action: "s3:" + action, resource: resource, caller: subject.caller) { key in
                if let sourceVersion, key == "s3:versionid", let own = requestValue(key) {
                    return [sourceVersion.text, own]
                }
                return subject.conditionValues(key) ?? conditionValues(key, tags) ?? requestValue(key).map { [$0] }
            }
            question.budget = budget
            question.ignoresKey = ignoresKey
            if subject.policies != nil { question.formerNames = head?.formerNames(for: action) ?? [] }
            if subject.hasUnreadablePolicy || subject.policies?.judge(question) == .denied { return true }
            question.formerNames = []
            question.isByOwner = subject.caller?.accounts.contains(account) ?? false
            return policy?.judge(question) == .denied
        }
    }

    private func conditionValues(_ key: String, _ tags: TagSet?) -> [[UInt8]]? {
        switch key {
        case "aws:currenttime": return [SwiftTimestamp.s3(now.ticks)]
        case "aws:epochtime": return [Array("\(now.seconds)".utf8)]
        case "aws:resourceaccount", "s3:resourceaccount": return [account]
        case "aws:requestedregion": return [head?.item(S3Item.region) ?? Array("\(S3Item.defaultRegion)".utf8)]
        default:
            guard key.hasPrefix(Self.existingTag) else { return nil }
            let name = Array(key.dropFirst(Self.existingTag.count).utf8)
            return tags?.tags.filter { $0.key.map(ASCII.lower) == name }.map(\.value)
        }
    }
}

extension PolicyDenials {
    init(_ subjects: [PolicySubject], in head: TableHead, policy: BucketPolicy?, now: Timestamp) {
        self.init(
            subjects: subjects, account: head.account, bucket: head.container, head: head, policy: policy, now: now)
    }
}

extension TableHead {
    /// Whether the bucket has a restriction that binds the Swift API only with `Setting.swiftEnforcesPolicies`.
    package var hasPolicyRestrictions: Bool { bucketPolicy?.hasDenials ?? false || publicAccess?.blocksACLs ?? false }
}
