import Access
import StorageWire

/// The UUID that a version had at the MinIO from which it was migrated. Requests can name the version by it.
///
/// It is stored with the version, and a digest of it is the tie-break of the version's own id. So the rows of a key
/// are its index; see `Documentation/decisions/0109-minio-ids-sessions-and-webhooks.md`.
package struct SourceVersion: Equatable, Sendable {
    /// In lower case, with hyphens.
    package let text: [UInt8]

    /// Of an object from before its bucket had versioning, which a migration makes an ordinary version.
    static let null = SourceVersion(text: VersionChoice.unversioned.text)
    private static let groupLengths = [8, 4, 4, 4, 12]

    /// `nil` for anything but a UUID.
    package init?(parsing text: some Collection<UInt8>) {
        guard text.count == 36 else { return nil }
        let groups = text.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard groups.map(\.count) == Self.groupLengths, groups.joined().allSatisfy({ ASCII.hexValue($0) != nil })
        else { return nil }
        self.text = text.map(ASCII.lower)
    }

    /// As it is stored and replicated: a UUID, or `null`.
    init?(stored text: [UInt8]) {
        guard let source = text == Self.null.text ? Self.null : SourceVersion(parsing: text) else { return nil }
        self = source
    }

    private init(text: [UInt8]) { self.text = text }

    /// The first 13 bits of its MD5, as the importer's `ObjectHistory.importIDs` has them.
    var tieBreak: UInt64 { BodyDigest.md5(text).prefix(2).reduce(0) { $0 << 8 | UInt64($1) } >> 3 }

    /// Whether a version with this id can be found by it.
    package func fits(_ id: VersionID) -> Bool { id.tieBreak == tieBreak }
}

extension VersionID {
    /// Stands for a `SourceVersion` that names nothing. No version can be dated so far ahead.
    package static let absent = VersionID(Timestamp(ticks: 9_999_999_999 * SwiftTimestamp.ticksPerSecond))

    var tieBreak: UInt64 { timestamp.rawValue & ((1 << Timestamp.tieBreakBits) - 1) }
}

extension ObjectHead {
    var sourceVersion: SourceVersion? { item(S3Item.sourceVersion).flatMap { SourceVersion(stored: $0) } }
}
