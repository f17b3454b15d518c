import Access
package import StorageWire

extension ObjectHead {
    /// What clients call the object, also if this is a version of it.
    package var clientName: [UInt8] { VersionName.decode(object)?.object ?? object }

    /// The version that a key's pointer leads to; `nil` for any other object.
    package var currentVersion: VersionID? {
        headers.first { $0.name == ObjectMetadata.versionID }.flatMap { VersionID(parsing: $0.value) }
    }

    /// The id that an object stored under its key has as a null version.
    func nullID(_ reply: ObjectReply) -> VersionID { VersionID(nullAt: storedType.written ?? reply.dataTimestamp) }
}

extension VersionID {
    /// No `TimestampSource` produces this tie-break, so it tells null versions from all others.
    private static let nullTieBreak: UInt64 = 1 << Timestamp.tieBreakBits - 1

    /// The id of a null version that was written at this time.
    init(nullAt time: Timestamp) { self.init(Timestamp(ticks: time.ticks, tieBreak: Self.nullTieBreak)) }

    package var isNull: Bool { self == VersionID(nullAt: timestamp) }

    /// What the S3 API calls it.
    package var s3Text: [UInt8] { isNull ? VersionChoice.unversioned.text : text }

    /// The location of this version of the object whose pointer is given.
    func location(of object: ObjectHead) -> [UInt8] {
        location(account: object.account, container: object.container, object: object.object)
    }

    /// `/v1/account/container/object?version-id=…`, percent-encoded.
    package func location(account: [UInt8], container: [UInt8], object: [UInt8]) -> [UInt8] {
        let slash = [UInt8(ascii: "/")]
        return Array("/v1/".utf8) + PercentEncoding.encoded(account + slash + container + slash + object)
            + Array("?version-id=".utf8) + text
    }
}
