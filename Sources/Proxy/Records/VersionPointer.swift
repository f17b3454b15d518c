package import StorageWire

/// What a key holds in a bucket that keeps versions: the id of its current version, and what listings show of that.
package struct VersionPointer: Equatable {
    package let id: VersionID
    private let type: StoredType
    private let deleteAt: Int64
    private let followsArrival: Bool

    /// - Parameters:
    ///   - modified: when the version was written. Without it, the version counts as new when the pointer is written.
    ///   - deleteAt: when the key ceases to lead to the version, in seconds since 1970; 0 for never. The version stays.
    ///   - followsArrival: whether the arrival of another site's version sets the pointer, and not a client.
    package init(
        _ id: VersionID, _ version: ObjectHead, modified: Timestamp? = nil, deleteAt: Int64 = 0,
        followsArrival: Bool = false
    ) {
        self.id = id
        self.deleteAt = deleteAt
        self.followsArrival = followsArrival
        type = version.storedType.asPointer(to: id, etag: version.etag, size: version.size, modified: modified)
    }

    func head(at key: ObjectTarget) -> ObjectHead {
        ObjectHead(
            account: key.account, container: key.container, object: key.object, size: 0, etag: BodyDigest.ofEmptyBody,
            contentType: type.bytes, deleteAt: deleteAt,
            headers: [ObjectHead.Header(name: ObjectMetadata.versionID, value: id.text)]
        ).with(S3Item.arrival, followsArrival ? [UInt8(ascii: "1")] : nil)
    }
}
