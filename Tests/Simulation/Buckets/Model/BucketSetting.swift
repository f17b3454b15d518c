/// A part of a bucket's head, or of its account's, that clients change without touching the others.
enum BucketSetting: Hashable {
    case cors, website, tags, policy, publicAccess, lifecycle, notifications, encryption, ownership, payer
    /// The default retention. Object lock itself is always on.
    case lock
    /// Always enabled.
    case versioning
    /// One of several configurations, which are stored as one list.
    case inventory(Int)
    /// A group of `groupSize` custom items. Only two groups are within the limits.
    case metadata(Int), accountMetadata(Int)
    case readACL

    struct Value: Equatable {
        /// Identifies the change, where the setting has room for it.
        var mark: Int
        /// About the bytes of its document, if it is one that can be long.
        var size: Int
    }

    static let groupSize = 40
    /// A document of this size exceeds the room of any setting.
    static let excessiveSize = 100_000

    /// Those whose documents can have tens of kilobytes.
    static let long: [BucketSetting] = [.cors, .website, .tags, .policy, .lifecycle, .notifications]
    /// Those that change nothing for the requests and workers of `BucketModel`.
    static let harmless: [BucketSetting] =
        [.cors, .website, .tags, .policy, .publicAccess, .readACL] + (0..<6).map(BucketSetting.metadata)
    static let all: [BucketSetting] = {
        let others: [BucketSetting] = [.lifecycle, .notifications, .encryption, .ownership, .payer, .lock, .versioning]
        return harmless + others + (0..<3).map(BucketSetting.inventory) + (0..<3).map(BucketSetting.accountMetadata)
    }()

    var api: BucketCall.API { isCustomMetadata || self == .readACL ? .swift : .s3 }

    var isCustomMetadata: Bool {
        switch self {
        case .metadata, .accountMetadata: true
        default: false
        }
    }

    /// What a read shows of a value.
    func appearance(of value: Value) -> String {
        switch self {
        case .publicAccess, .encryption: value.mark.isMultiple(of: 2) ? "true" : "false"
        case .ownership: value.mark.isMultiple(of: 2) ? "ObjectWriter" : "BucketOwnerPreferred"
        case .payer: "Requester"
        case .lock: "\(value.mark)"
        default: "mark\(value.mark)end"
        }
    }
}
