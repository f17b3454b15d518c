import Access
import S3Protocol
import StorageWire

/// What has become of one version at one remote destination. It is a hidden object in the bucket.
///
///     ␀␀r offsite/photos ␀ cats/tom.jpg ␀ 18446744073709551615 less the version's timestamp
///
/// Its fields are in its content type, so that a listing returns them.
struct Receipt: Equatable {
    enum State: String {
        /// A request may or may not have made the copy. Only the remote can tell.
        case sending
        case copied
        /// The rules exclude the version, or it is a replica itself.
        case skipped
        /// The version can never be replicated.
        case failed
    }

    var state: State
    var isMarker = false
    /// The version id of the copy at the remote.
    var copy = ""
    /// False if the copy only looks like ours, or also stands for another version. Such a copy is never deleted.
    var isOwn = true
    /// Orders the copies of a key as the remote has them. With 0 the version is sent again.
    var sequence: UInt64 = 0
    /// The tick of the version's last change that the remote has.
    var changed: UInt64 = 0
    /// The ETag of the copy; while it is being sent, the expected one.
    var etag = ""
    /// Digests of the headers and of the tags that were sent. The latter is empty while new tags are being sent.
    var headers = ""
    var tags = ""
    /// Of a skipped version: a digest of the rules that excluded it.
    var rules = ""
    /// An unfinished multipart upload at the remote.
    var upload = ""
    /// An earlier copy of ours, to be deleted once the new one is there.
    var replaced = ""
    /// The retention and the legal hold that the copy has been given; see `ReplicaLock`.
    var lock = ""
    /// Why it has failed, or why its copy lacks the lock.
    var reason = ""
    /// A dynamic large object. Its bytes can change, so a copy is deleted only in favor of one with the same ETag.
    var isDynamic = false
    /// Of a dynamic large object: the ETag of the `replaced` copy.
    var replacedETag = ""
    /// The version was sent again because the delete marker above it was removed here.
    var isUndeleted = false

    var lacksLock: Bool { state == .copied && !reason.isEmpty }

    /// The `copy` of a version for which the remote has made no version of its own.
    static let unversioned = "null"

    /// What the names of a destination's receipts begin with. A `VersionName` follows.
    static func prefix(of destination: RemoteDestination) -> [UInt8] {
        [0, 0, UInt8(ascii: "r")] + Array(destination.description.utf8)
    }

    static func name(_ key: [UInt8], _ id: VersionID, in destination: RemoteDestination) -> [UInt8] {
        prefix(of: destination) + VersionName.encode(key, id)
    }

    /// `state=copied&copy=3HL4kqtJ&sequence=2&…`
    var stored: [UInt8] {
        let fields = [
            ("state", state.rawValue), ("marker", isMarker ? "1" : ""), ("copy", copy), ("foreign", isOwn ? "" : "1"),
            ("sequence", "\(sequence)"), ("changed", "\(changed)"), ("etag", etag), ("headers", headers),
            ("tags", tags), ("rules", rules), ("upload", upload), ("replaced", replaced), ("reason", reason),
            ("dynamic", isDynamic ? "1" : ""), ("replaced-etag", replacedETag), ("lock", lock),
            ("undeleted", isUndeleted ? "1" : ""),
        ]
        let pairs = fields.filter { !$0.1.isEmpty }.map { Array("\($0.0)=".utf8) + PercentEncoding.encoded($0.1.utf8) }
        return Array(pairs.joined(separator: [UInt8(ascii: "&")]))
    }
}

extension Receipt {
    /// What cannot be read counts as `sending`, so that the remote is asked.
    init(stored: [UInt8]) {
        var fields: [String: String] = [:]
        for pair in stored.split(separator: UInt8(ascii: "&")).map({ $0.split(separator: UInt8(ascii: "=")) })
        where pair.count == 2 {
            fields[String(decoding: pair[0], as: UTF8.self)] = String(
                decoding: PercentEncoding.decoded(pair[1]), as: UTF8.self)
        }
        func text(_ name: String) -> String { fields[name, default: ""] }
        self.init(
            state: State(rawValue: text("state")) ?? .sending, isMarker: text("marker") == "1", copy: text("copy"),
            isOwn: text("foreign") != "1", sequence: UInt64(text("sequence")) ?? 0,
            changed: UInt64(text("changed")) ?? 0, etag: text("etag"), headers: text("headers"), tags: text("tags"),
            rules: text("rules"), upload: text("upload"), replaced: text("replaced"), lock: text("lock"),
            reason: text("reason"), isDynamic: text("dynamic") == "1", replacedETag: text("replaced-etag"),
            isUndeleted: text("undeleted") == "1")
    }

    /// A short digest by which a change is noticed.
    static func digest(_ bytes: [UInt8]) -> String {
        String(BodyDigest.md5(bytes).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 36)
    }
}
