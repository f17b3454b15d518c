import HTTPClient
import LocalNode

/// Makes a copy of an old version the current one.
struct Restoration: Sendable {
    let entry: ObjectEntry
    let storageHeaders: [HTTPField]
    /// See `StoredVersion`.
    let isPointer, needsTargets: Bool
    /// Of a multipart upload in a Ringfort, where static large objects may name it by its ETag.
    private let partCount: Int?
    private let kind: StoredVersion.Kind
    /// An expiry that is still to come.
    let expiry: ObjectTime?

    init(_ version: StoredVersion, listedAs entry: ObjectEntry, now: ObjectTime) {
        self.entry = entry
        storageHeaders = version.head.storageHeaders
        isPointer = version.isPointer
        needsTargets = version.needsTargets
        kind = version.kind
        let count = entry.etag?.split(separator: "-").dropFirst().last.flatMap { Int($0) } ?? 0
        let hasParts = version.written != nil && version.kind == .plain && 1...TransferSettings.maxParts ~= count
        partCount = hasParts ? count : nil
        expiry = version.expiry.flatMap { $0 > now ? $0 : nil }
    }

    /// Whether a static large object or a static symlink may take the copy for another object.
    var mayChangeETag: Bool { partCount != nil || kind == .lockableManifest }

    /// Whether the objects that the version names by their ETags are as they were.
    func hasTargets(_ client: S3Client) throws -> Bool {
        guard needsTargets else { return true }
        guard kind != .symlink else { return try S3Failure.ignoring(404, 409) { try client.head(entry) } != nil }
        // Only reading it compares every segment, also those of nested manifests.
        return try S3Failure.ignoring(404, 409) { try client.read(entry, finalStatus: 409, receive: { _ in }) } != nil
    }

    func run(_ context: TransferContext) throws {
        var copy = ServerCopy(source: entry, target: entry.location, context: context)
        copy.storageHeaders = storageHeaders
        // Only one request can carry these over, whatever --part-size says.
        copy.keepsStoredForm = isPointer || expiry != nil && entry.size <= TransferSettings.partSizes.upperBound
        let keptParts = try partCount.map { try !copy.keepsStoredForm && copy.runKeepingParts(count: $0) }
        if keptParts != true { try copy.run() }
        if kind == .symlink, needsTargets {
            // A lock may have kept the target for the old version alone.
            var key = entry
            key.versionID = nil
            guard try S3Failure.ignoring(404, 409, in: { try context.client.head(key) }) != nil else {
                throw CommandError("it is restored, but its target is missing or has changed")
            }
        }
        guard let expiry, !copy.keepsStoredForm else { return }
        throw CommandError("it is restored, but is too large to keep its expiry at \(expiry)")
    }
}
