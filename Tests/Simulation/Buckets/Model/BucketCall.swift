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
        case tag
        case beginUpload
        case putPart(Content, upload: String)
        case complete(Content, Condition?, upload: String, etag: String)
        case abort(upload: String)
        case list
        case listVersions
        case createBucket
        case deleteBucket
        case versioning(isOn: Bool)
        case enableLock
        case lifecycle(Rule?)
    }

    enum Condition: Equatable {
        case absent
        case matches(Content, etag: String)
    }

    enum Lock: Equatable {
        case hold
        case compliance(untilDay: Int)
    }

    struct Rule: Equatable {
        enum Kind { case pastDate, current, noncurrent, uploads }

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
        /// `nil` for a delete marker.
        var content: Content?
        var version: String?
    }

    let action: Action
    /// Empty if it is about the bucket.
    let key: String
    let api: API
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

    init(_ action: Action, _ key: String = "", api: API = .s3) {
        self.action = action
        self.key = key
        self.api = api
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
        default: nil
        }
    }

    var lock: Lock? { if case .put(_, _, let lock) = action { lock } else { nil } }
    var deletedVersion: String? { if case .deleteVersion(let id) = action { id } else { nil } }
    var replacesCurrent: Bool { content != nil || action == .delete }
    /// Whether its success tells which version is current.
    var showsCurrent: Bool { action == .get || action == .list || condition != nil }
    var span: ClosedRange<UInt64> { began...ended }

    func precedes(_ other: BucketCall) -> Bool { ended < other.began }

    var description: String {
        let words = "\(action)".split(separator: "Simulation.BucketCall.").joined()
        return "#\(number) \(api) \(words)" + (key.isEmpty ? "" : " of \(key)")
    }
}
