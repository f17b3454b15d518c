import HTTPClient
import S3Protocol

/// What an import stores with each copy, so that a later run can tell its own copies from what others have written.
///
/// See "Imports" in `Documentation/formats/replica.md`.
struct ImportMark: Equatable {
    /// A digest of the source store, its bucket and the key.
    let origin: String
    /// The `VersionStamp` under which it was written.
    let id: String
    /// A digest of the original's listed size and ETag. The copy of an encrypted object has another ETag.
    let content: String
    /// A digest of the tags with which it was written.
    let tags: String

    static let header = "x-ringfort-import"

    static func origin(store: String, _ location: S3Location) -> String {
        digest(Array("\(store) \(location.bucket) ".utf8) + location.key.bytes)
    }

    static func content(of entry: ObjectEntry) -> String { digest(Array("\(entry.size) \(entry.etag ?? "")".utf8)) }

    static func digest(_ bytes: [UInt8]) -> String { String(Checksum(.sha256, of: bytes).hex.prefix(16)) }

    var text: String { "\(origin) \(id) \(content) \(tags)" }

    /// Whether an import from this origin wrote the entry. A copy that has inherited the mark has another id or a later time.
    func isOf(_ copy: ObjectEntry, from origin: String) -> Bool {
        guard origin == self.origin else { return false }
        guard copy.isNullVersion else { return copy.versionID == id }
        guard let stamp = VersionStamp(parsing: id), let listed = copy.modified else { return false }
        // 1.0 rounds up, and a time in the future is listed as the present.
        return (listed.seconds - 1) * VersionStamp.ticksPerSecond < stamp.ticks
    }
}

extension ImportMark {
    /// - Parameter tags: as `S3Client.tagQuery` returns them.
    init(origin: String, id: String, of original: ObjectEntry, tags: String) {
        self.init(origin: origin, id: id, content: Self.content(of: original), tags: Self.digest(Array(tags.utf8)))
    }

    init?(_ response: HTTPClientResponse) {
        let words = response.header(Self.header)?.split(separator: " ").map(String.init) ?? []
        guard words.count == 4 else { return nil }
        self.init(origin: words[0], id: words[1], content: words[2], tags: words[3])
    }
}

extension VersionStamp {
    /// Rounded down, as in a Ringfort's listings.
    var seconds: Int64 { ticks / Self.ticksPerSecond }
}

extension ObjectEntry {
    /// Whether it was written without versioning, so that its id does not identify its content.
    var isNullVersion: Bool { versionID == nil || versionID == "null" }

    /// Makes a read fail if the object has been replaced. SeaweedFS would judge it by the current version.
    var sameContent: [HTTPField] { isNullVersion ? condition("If-Match") : [] }

    func hasListedContent(of other: ObjectEntry) -> Bool { size == other.size && etag == other.etag }
}
