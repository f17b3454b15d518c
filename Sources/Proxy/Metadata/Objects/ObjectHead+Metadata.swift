import Access
import NIOCore
package import S3Protocol
package import StorageWire

/// What the stored metadata says about an object.
extension ObjectHead {
    func isExpired(by timestamps: TimestampSource) -> Bool { deleteAt > 0 && deleteAt <= timestamps.trustedSeconds }

    /// The metadata as the rules of the API take it.
    package var metadata: ObjectMetadata {
        ObjectMetadata(
            contentType: contentType, items: headers.map { MetadataItem(name: $0.name, value: $0.value) },
            deleteAt: deleteAt > 0 ? UInt64(deleteAt) : nil)
    }

    /// The same object with other metadata.
    package func with(_ metadata: ObjectMetadata) -> ObjectHead {
        var head = self
        head.contentType = metadata.contentType
        head.deleteAt = Int64(clamping: metadata.deleteAt ?? 0)
        head.headers = metadata.items.map { Header(name: $0.name, value: $0.value) }
        return head
    }

    init(_ target: ObjectTarget, etag: [UInt8], size: Int64, metadata: ObjectMetadata) {
        self = ObjectHead(
            account: target.account, container: target.container, object: target.object, size: size, etag: etag,
            contentType: []
        ).with(metadata)
    }

    package var isStaticManifest: Bool { header(ObjectMetadata.staticLargeObject) != nil }

    /// Value of `X-Object-Manifest`.
    package var dynamicManifest: [UInt8]? { header(ObjectMetadata.manifest) }

    /// Whether there is more to show than its own bytes.
    package var isPlain: Bool {
        !headers.contains {
            $0.name == ObjectMetadata.staticLargeObject || $0.name == ObjectMetadata.manifest
                || $0.name == ObjectMetadata.linkTarget || $0.name == ObjectMetadata.versionID
        }
    }

    /// Where it leads when it is a symbolic link.
    package var link: ObjectKind.Link? { header(ObjectMetadata.linkTarget) == nil ? nil : storedType.link }

    private func header(_ name: [UInt8]) -> [UInt8]? { headers.first { $0.name == name }?.value }

    /// What readers get as the ETag, without quotes.
    package var visibleETag: [UInt8] {
        let type = storedType
        return type.manifest?.etag ?? type.pointer?.largeETag ?? type.pointer?.etag ?? ByteText.hex(etag)
    }

    /// `nil` when they can't be read.
    package var tagSet: TagSet? { try? TagSet(query: item(S3Item.tags) ?? []) }

    package var retention: Retention? { item(S3Item.retention).flatMap { Retention(stored: $0) } }
    var isHeld: Bool { item(S3Item.legalHold)?.equals("ON") ?? false }

    /// - Parameters:
    ///   - bypassing: whether whoever deletes it may end what governance wants.
    ///   - now: seconds since 1970.
    package func isLocked(bypassing: Bool, now: Int64) -> Bool {
        isHeld || retention.map { !$0.allows(nil, bypassesGovernance: bypassing, now: now) } ?? false
    }
}

/// What a row of a listing says about an object.
extension TableRow {
    /// The upload that an object has its bytes from, if its parts go with it.
    var upload: [UInt8]? { storedType.flatMap { $0.manifest?.upload ?? $0.body ?? $0.segmentCopies } }

    /// What readers of the object get as its ETag, without quotes.
    var visibleETag: [UInt8] {
        let value = try? ObjectRowValue(decoding: value)
        return StoredType(value?.contentType ?? []).listedETag ?? ByteText.hex(value?.etag ?? [])
    }

    /// Of a part.
    package var checksum: ObjectChecksum? {
        (try? ObjectRowValue(decoding: unlabeled.value)).flatMap { ObjectChecksum(stored: $0.contentType) }
    }

    /// Of the object's own bytes, as text.
    package var etag: [UInt8] { ByteText.hex((try? ObjectRowValue(decoding: value))?.etag ?? []) }

    /// The time of the last change of an object, to the S3 API.
    var modified: Timestamp { storedType?.modified ?? timestamp }

    /// `nil` if the row's value cannot be decoded.
    package var storedType: StoredType? { (try? ObjectRowValue(decoding: value)).map { StoredType($0.contentType) } }

    package var isDeleteMarker: Bool { readContentType(StoredType.isDeleteMarker(_:)) == true }

    /// Whether it is the row of a version that is not committed yet.
    var isPending: Bool { VersionName.isOne(name) && readContentType(StoredType.isPending(_:)) == true }

    /// The version that it points to, if it is the row of a key with versions.
    var pointerID: VersionID? { readContentType(StoredType.pointerID(in:)) }

    private func readContentType<Value>(_ read: (UnsafeRawBufferPointer) -> Value?) -> Value? {
        value.withUnsafeReadableBytes { ObjectRowValue.contentType(in: $0).flatMap(read) }
    }
}
