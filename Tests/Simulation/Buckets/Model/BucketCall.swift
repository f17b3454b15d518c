/// One request, and what its client has learned from it.
final class BucketCall: CustomStringConvertible {
    /// Identifies a write. It is the length of the body, which every listing shows, and the seed of its bytes.
    typealias Content = Int

    enum API { case s3, swift }

    enum Action: Equatable {
        case put(Content, Condition?, Lock?)
        case get
        case getVersion(String)
        case delete
        case deleteVersion(String)
        case hold(String, isOn: Bool)
        /// Sets a compliance retention.
        case retain(String, untilDay: Int)
        /// Makes a version current again.
        case restore(String)
        case tag
        case untag
        /// Replaces the metadata, and so removes an expiry.
        case metadata
        case beginUpload
        case putPart(Content, upload: String)
        case complete(Content, Condition?, upload: String, etag: String)
        case abort(upload: String)
        case listParts(upload: String)
        case list
        case listVersions
        case createBucket
        case deleteBucket
        case versioning(isOn: Bool)
        case enableLock
        /// Converts the bucket to the dialect `minio`.
        case dialect
        /// Changes the storage policy to the one of this name.
        case convert(to: String)
        case lifecycle(Rule?)
        case replication
        case notifications
        case inventory
        /// Sets the key for container sync, and for the modelled bucket the destination.
        case sync
        /// Without a value, it removes the setting.
        case configure(BucketSetting, BucketSetting.Value?)
        case show(BucketSetting)
        /// No two snapshots of a run have the same name.
        case snapshot(String)
        case lockSnapshot(String, untilDay: Int)
        case deleteSnapshot(String)
        case restoreSnapshot(String, prefix: String)
        case listSnapshots
        /// Creates its bucket. Without a snapshot, it forks the parent as it is now.
        case fork(of: String, snapshot: String?)
    }

    /// A variant of an action.
    enum Means: Equatable {
        case plain
        /// A write copies its bytes from another bucket, and a read copies them there.
        case copy
        /// A static large object whose segment is in another bucket.
        case manifest
        /// A static symlink to another bucket.
        case symlink
        case storageClass
        case expiring(onDay: Int)
        /// DeleteObjects.
        case batch
        /// A deletion that bypasses governance retention.
        case bypass
    }

    enum Condition: Equatable {
        case absent
        case matches(Content, etag: String)
    }

    enum Lock: Equatable {
        case hold
        case compliance(untilDay: Int)
        case governance(untilDay: Int)
    }

    struct Rule: Equatable {
        enum Kind { case pastDate, current, noncurrent, uploads, transition }

        var kind: Kind
        var days: Int
        var prefix: String
    }

    enum Outcome {
        case done
        /// It must have no effect.
        case refused
        /// It may take effect or not.
        case unknown
    }

    /// An object, version or delete marker in a response.
    struct Entry {
        var key: String
        /// `nil` for a delete marker, and 0 where a listing shows a symlink's own size.
        var content: Content?
        var version: String?
    }

    static let modelledBucket = "bucket"
    static let keys = ["a", "b", "c", "d"]
    /// What is `shown` of object lock or versioning when it is off.
    static let notEnabled = "not enabled"

    let action: Action
    let means: Means
    var bucket: String
    /// Empty if it is about the bucket.
    let key: String
    let api: API
    /// A lock may refuse it, although in a bucket with object lock none would.
    var expectsRefusal = false
    var number = 0
    var began: UInt64 = 0
    /// Later requests are ordered after it. With an unknown outcome, that is some time after the client gave up.
    var ended: UInt64 = 0
    var outcome = Outcome.unknown
    /// 0 without a whole response.
    var status = 0
    /// The id of the version or delete marker that it made, or `null`. `nil` if the client has not learned it.
    var version: String?
    var etag: String?
    var upload: String?
    var entries: [Entry] = []
    /// The `BucketSetting.appearance` of what it has read, or the headers of an object in a snapshot.
    var shown: String?

    private let deleteCondition: Condition?

    init(
        _ action: Action, _ key: String = "", in bucket: String = modelledBucket, api: API = .s3,
        by means: Means = .plain, if deleteCondition: Condition? = nil
    ) {
        self.action = action
        self.means = means
        self.bucket = bucket
        self.deleteCondition = deleteCondition
        self.key = key
        switch action {
        case .configure(let setting, _), .show(let setting): self.api = setting.api
        default: self.api = api
        }
    }

    /// With the same times and response, and without its condition.
    func copy(as action: Action, _ key: String, by other: Means? = nil) -> BucketCall {
        let copy = BucketCall(action, key, in: bucket, api: api, by: other ?? means)
        (copy.number, copy.began, copy.ended) = (number, began, ended)
        (copy.outcome, copy.status, copy.version, copy.entries) = (outcome, status, version, entries)
        return copy
    }

    /// The name of the snapshot that it takes or deletes.
    var snapshot: String? {
        switch action {
        case .snapshot(let name), .deleteSnapshot(let name): name
        default: nil
        }
    }

    /// The read-only bucket of that snapshot.
    var view: String? { snapshot.map { "\(bucket)--at-\($0)" } }
    var isToView: Bool { bucket.contains("--at-") }

    /// Whether it may alter which versions a key has, or which is current.
    func changes(_ key: String) -> Bool {
        if case .restoreSnapshot(_, let prefix) = action { return key.hasPrefix(prefix) }
        return key == self.key && (replacesCurrent || isRestore || deletedVersion != nil)
    }

    /// What it writes to its key.
    var content: Content? {
        switch action {
        case .put(let content, _, _), .complete(let content, _, _, _): content
        default: nil
        }
    }

    var condition: Condition? {
        switch action {
        case .put(_, let condition, _), .complete(_, let condition, _, _): condition
        default: deleteCondition
        }
    }

    var namedUpload: String? {
        switch action {
        case .putPart(_, let id), .complete(_, _, let id, _), .abort(let id), .listParts(let id): id
        default: nil
        }
    }

    var isRead: Bool {
        switch action {
        case .get, .getVersion, .list, .listVersions, .listParts, .listSnapshots, .show: true
        default: false
        }
    }

    var isPart: Bool { if case .putPart = action { true } else { false } }
    var lock: Lock? { if case .put(_, _, let lock) = action { lock } else { nil } }
    var deletedVersion: String? { if case .deleteVersion(let id) = action { id } else { nil } }
    var readVersion: String? { if case .getVersion(let id) = action { id } else { nil } }
    var isRestore: Bool { if case .restore = action { true } else { restoresSnapshot } }
    var restoresSnapshot: Bool { if case .restoreSnapshot = action { true } else { false } }
    var isFork: Bool { if case .fork = action { true } else { false } }
    var isSettingChange: Bool { if case .configure = action { true } else { false } }
    var expiryDay: Int? { if case .expiring(let day) = means { day } else { nil } }
    var replacesCurrent: Bool { content != nil || action == .delete }
    /// Whether its success tells which version is current.
    var showsCurrent: Bool { action == .get || action == .list || condition != nil }
    var span: ClosedRange<UInt64> { began...ended }

    func precedes(_ other: BucketCall) -> Bool { ended < other.began }

    var description: String {
        let words = "\(action)" + (means == .plain ? "" : " by \(means)") + (deleteCondition.map { " if \($0)" } ?? "")
        let plain: String = ["Simulation.BucketCall.", "Simulation.BucketSetting."].reduce(words) { text, prefix in
            text.split(separator: prefix).joined(separator: "")
        }
        return "#\(number) \(api) \(plain)"
            + (key.isEmpty ? "" : " of \(key)") + (bucket == Self.modelledBucket ? "" : " in \(bucket)")
    }
}
