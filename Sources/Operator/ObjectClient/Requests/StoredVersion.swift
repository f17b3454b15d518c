import HTTPClient
import LocalNode
import S3Protocol

/// A version with what only the Swift API knows of it. An endpoint other than Ringfort has nothing to add.
struct StoredVersion: Sendable {
    enum Kind: String {
        case plain, symlink
        case staticManifest = "static-manifest"
        /// A static one whose copy has to hold the bytes, because of an object lock.
        case lockableManifest = "lockable-manifest"
        case dynamicManifest = "dynamic-manifest"
    }

    static let parameter = "x-ringfort-stored"

    /// Of a symlink or a dynamic large object itself, and not of what it points to.
    let head: ObjectHead

    init(_ entry: ObjectEntry, _ client: S3Client) throws {
        var request = S3Request("HEAD", entry)
        request.query[Self.parameter] = ""
        guard let response = try S3Failure.ignoring(400, in: { try client.send(request) }) else {
            throw CommandError("version \(entry.versionID ?? "null") cannot be read; it may need its SSE-C key")
        }
        head = try ObjectHead(response, of: entry)
    }

    var kind: Kind { field("kind").flatMap(Kind.init) ?? .plain }
    /// Whether a restored copy points to the same objects, and does not hold their bytes.
    var isPointer: Bool { kind != .plain && kind != .lockableManifest }
    /// Whether it can be read only while the objects that it points to are as they were.
    var needsTargets: Bool { kind == .staticManifest || kind == .lockableManifest || field("target-etag") != nil }
    /// When its bytes were written. Its listed time is later after a Swift POST.
    var written: ObjectTime? { time("written") }
    /// When its key was to expire.
    var expiry: ObjectTime? { time("expiry") }
    /// Equal for versions that point to the same objects.
    var pointer: [String?] { isPointer ? ["kind", "target", "target-account", "target-etag"].map(field) : [] }

    /// The target of a symlink, or the prefix of a dynamic large object's segments; `nil` in another account.
    var target: S3Location? {
        guard field("target-account") == nil, let path = field("target"),
            let decoded = S3Escaping.decoded(Array(path.utf8))
        else { return nil }
        return try? S3Location(parsing: S3Location.scheme + decoded.text)
    }

    private func field(_ name: String) -> String? {
        head.response.headers.first { $0.isNamed("x-ringfort-" + name) }?.value.text
    }

    private func time(_ name: String) -> ObjectTime? {
        field(name).flatMap { Int64($0) }.map(ObjectTime.init(seconds:))
    }
}
