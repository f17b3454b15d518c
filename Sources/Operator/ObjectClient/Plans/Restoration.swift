import HTTPClient
import LocalNode

/// Makes a copy of an old version the current one.
struct Restoration: Sendable {
    let entry: ObjectEntry
    let storageHeaders: [HTTPField]
    /// See `StoredVersion`.
    let isPointer, needsTargets: Bool
    /// The copy of a large object is one object, with another ETag.
    let changesETag: Bool
    /// An expiry that is still to come.
    let expiry: ObjectTime?

    init(_ version: StoredVersion, listedAs entry: ObjectEntry, now: ObjectTime) {
        self.entry = entry
        storageHeaders = version.head.storageHeaders
        isPointer = version.isPointer
        needsTargets = version.needsTargets
        changesETag = version.kind == .staticManifest || entry.etag?.utf8.contains(UInt8(ascii: "-")) == true
        expiry = version.expiry.flatMap { $0 > now ? $0 : nil }
    }

    func run(_ context: TransferContext) throws {
        if isPointer, needsTargets, try S3Failure.ignoring(404, 409, in: { try context.client.head(entry) }) == nil {
            throw CommandError("the target of this static symlink is missing or has changed")
        }
        var copy = ServerCopy(source: entry, target: entry.location, context: context)
        copy.storageHeaders = storageHeaders
        // Only one request can carry these over, whatever --part-size says.
        copy.keepsStoredForm = isPointer || expiry != nil && entry.size <= TransferSettings.partSizes.upperBound
        try copy.run()
        guard let expiry, !copy.keepsStoredForm else { return }
        throw CommandError("it is restored, but is too large to keep its expiry at \(expiry)")
    }
}
