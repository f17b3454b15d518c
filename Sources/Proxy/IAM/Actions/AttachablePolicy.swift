import Access
import Proxy
import S3Protocol

/// One of Amazon's managed policies, or one of the account's own.
enum AttachablePolicy {
    case builtIn(ManagedPolicy)
    case custom(UserFile.User, PolicyVersions)

    static let missing = IAMError.missing("There is no such policy: ListPolicies shows which there are.")

    init?(_ entry: UserFile.User?) {
        guard let entry, let versions = entry.versions else { return nil }
        self = .custom(entry, versions)
    }

    /// `nil` for one of Amazon's.
    var entry: UserFile.User? { if case .custom(let entry, _) = self { entry } else { nil } }

    var name: [UInt8] {
        switch self {
        case .builtIn(let policy): Array(policy.rawValue.utf8)
        case .custom(let entry, _): entry.shortName
        }
    }

    var arn: [UInt8] {
        switch self {
        case .builtIn(let policy): Array(policy.arn.utf8)
        case .custom(let entry, _): entry.arn
        }
    }

    var path: [UInt8] { entry?.path ?? UserFile.User.root }

    var versions: PolicyVersions {
        switch self {
        case .builtIn(let policy): PolicyVersions(document: policy.policy.document, description: [], now: 0)
        case .custom(_, let versions): versions
        }
    }

    /// Identifies it in a session's token. A later policy of the same name has another ID.
    var sessionID: [UInt8] { entry?.id ?? name }

    /// Orders lists. An account can give its own policy the name of one of Amazon's.
    var sortKey: [UInt8] { entry == nil ? name + [UInt8(ascii: "!")] : name }

    func isAttached(to owner: UserFile.User) -> Bool {
        switch self {
        case .builtIn(let policy): owner.attached.contains(policy)
        case .custom(let entry, _): owner.attachedCustom.contains(entry.shortName)
        }
    }
}
