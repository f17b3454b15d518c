import HTTPClient
import JSON
import S3Protocol

/// What an import reads: an S3 endpoint, or the drives of a stopped MinIO. Any number of threads may use it.
///
/// Drives answer as the MinIO would. A `CommandError` fails only the version or setting that was asked for.
protocol SourceStore: Sendable {
    /// The versions and delete markers of each key, with the keys in the order of their bytes.
    func keys(in bucket: S3Location, listsVersions: Bool) throws -> any KeyCursor

    /// The headers of a response to `HEAD`, with `x-amz-tagging-count` if the version has tags.
    func head(_ object: ObjectEntry) throws -> ObjectHead

    /// The headers and the bytes at once; `nil` if that saves no request, or the object has more bytes than `limit`.
    func smallObject(_ object: ObjectEntry, limit: Int64) throws -> (head: ObjectHead, bytes: [UInt8])?

    /// The parts in which it was uploaded; `nil` if they are not known.
    ///
    /// - Parameter count: their number according to the ETag.
    func parts(of object: ObjectEntry, count: Int) throws -> [SourcePart]?

    /// Reads a range that is not empty. An import asks for up to 8 MiB at a time, within one part.
    func bytes(of object: ObjectEntry, in range: Range<Int64>) throws -> [UInt8]

    /// An object's tags as the value of `x-amz-tagging`: percent-encoded `key=value` pairs, sorted.
    func tagQuery(of entry: ObjectEntry) throws -> String

    /// A bucket's configuration, such as `lifecycle`, or `nil` if it has none or the store lacks the feature.
    func configuration(_ subresource: String, _ root: StaticString, of bucket: S3Location) throws -> XMLElement?

    func policy(of bucket: S3Location) throws -> JSONValue?
}

extension SourceStore {
    func smallObject(_ object: ObjectEntry, limit: Int64) throws -> (head: ObjectHead, bytes: [UInt8])? { nil }

    /// `nil` unless it was a multipart upload, and the source tells where its parts end.
    func storedParts(of object: ObjectEntry) throws -> [SourcePart]? {
        guard let count = object.etag?.split(separator: "-").dropFirst().first.flatMap({ Int($0) }),
            1...TransferSettings.maxParts ~= count, let parts = try parts(of: object, count: count)
        else { return nil }
        return parts.map(\.size).reduce(0, &+) == object.size ? parts : nil
    }
}

/// A part of a multipart upload.
struct SourcePart {
    let size: Int64
    /// The header with which a Ringfort describes SSE-C bytes that it returns as they are stored.
    var ciphertext: [HTTPField] = []
}

/// Reads a bucket key by key, with a bounded number of them in memory.
protocol KeyCursor {
    /// The key of the next history; `nil` at the end.
    var key: ObjectKey? { get }

    /// Returns the versions of `key`, and moves on.
    mutating func take() throws -> ObjectHistory
}

/// What only a MinIO has, through its admin API or on its drives.
protocol MinIOSource: Sendable {
    /// As `get-bucket-quota` returns it; `nil` without one.
    func quota(of bucket: S3Location) throws -> JSONValue?

    func identities() throws -> MinIOIdentities

    /// Names what the server itself is configured with, such as "the sign-in through LDAP".
    func serverNotes() throws -> [String]
}

/// The drives of a stopped MinIO.
protocol StoppedMinIO: SourceStore, MinIOSource {
    /// The same as the running MinIO tells, so that one migration can use both.
    var deploymentID: String { get }
    /// The directories that are drives.
    var drives: [String] { get }
    /// What the owner should know, such as that a drive is missing.
    var warnings: [String] { get }
    /// With the times of their creation.
    var buckets: [ObjectEntry] { get }

    /// Changes whenever a MinIO has run on the drives. Its cost does not grow with the number of objects.
    func revision() throws -> String

    /// What `mc admin config set` has stored: the values of each target of each subsystem.
    func serverConfiguration() throws -> [String: [String: [String: String]]]

    /// Deletes a bucket's files. Returns the directories that stay because they hold files that are not MinIO's.
    func remove(bucket: String) throws -> [String]

    /// Deletes the users and settings, after which the drives can no longer be opened. Returns the same.
    func removeSystemFiles() throws -> [String]
}
