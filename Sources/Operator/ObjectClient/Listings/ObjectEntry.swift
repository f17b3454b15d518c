import HTTPClient

/// A row of a listing.
package struct ObjectEntry: Sendable {
    /// The raw values appear in JSON output.
    package enum Kind: String, Sendable {
        case object, folder, bucket
        case deleteMarker = "delete_marker"
    }

    package let location: S3Location
    package var kind = Kind.object
    package var size: Int64 = 0
    package var modified: ObjectTime?
    /// Without quotation marks.
    package var etag: String?
    /// `nil` stands for whichever version is current.
    package var versionID: String?
    package var isLatest = true
    /// `nil` unless a listing has named it.
    var storageClass: String?
    /// The listed time, since 1970. `modified` is rounded up.
    var milliseconds: Int64 = 0
    /// What a `SourceStore` that has listed it needs to read it.
    var handle: (any Sendable)?

    /// 1 PiB, far above S3's limit, so that offsets cannot overflow.
    private static let maxSize: Int64 = 1 << 50

    /// A header that makes a request fail if the object has been replaced.
    func condition(_ name: String) -> [HTTPField] { etag.map { [HTTPField(name, "\"\($0)\"")] } ?? [] }

    /// Whether the id of a Ringfort's version shows that it was written after the start of its listed second.
    var followsListedSecond: Bool {
        guard let stamp = versionID.flatMap({ VersionStamp(parsing: $0) }) else { return false }
        return stamp.seconds * 1000 == milliseconds && stamp.ticks > milliseconds * 100
    }

    /// The first whole second at which this version existed. A Ringfort lists the second before it.
    package var existsFrom: ObjectTime? {
        modified.map { followsListedSecond ? ObjectTime(seconds: $0.seconds + 1) : $0 }
    }

    static func unquoted(_ etag: String) -> String { etag.utf8.filter { $0 != UInt8(ascii: "\"") }.text }

    static func size(_ text: String) throws -> Int64 {
        guard let size = Int64(text), (0...maxSize).contains(size) else {
            throw S3Failure.malformed("an object has an impossible size")
        }
        return size
    }
}

/// The versions and delete markers of one key, in the endpoint's order: the newest first.
struct ObjectHistory: Sendable {
    var entries: [ObjectEntry] = []
    /// Why the versions of a key that exists are not known.
    var failure: String?

    /// `nil` if the object is deleted.
    var current: ObjectEntry? { entries.first { $0.isLatest && $0.kind == .object } }

    /// `nil` if the object was deleted then, or not yet written.
    func version(at time: ObjectTime) -> ObjectEntry? {
        let earlier = entries.filter { entry in entry.existsFrom.map { $0 <= time } == true }
        // Some endpoints list delete markers apart from versions, so the order only breaks ties.
        let newest = earlier.compactMap(\.modified).max()
        let found = earlier.first(where: \.isLatest) ?? earlier.first { $0.modified == newest }
        return found?.kind == .object ? found : nil
    }
}
