/// What is stored with an object beside its bytes, size, ETag and timestamp.
package struct ObjectMetadata: Sendable, Equatable {
    package var contentType: [UInt8]
    /// `X-Object-Meta-*` and the optional headers, under canonical names.
    package var items: [MetadataItem]
    /// Second of the epoch from which the object is gone (`X-Delete-At`).
    package var deleteAt: UInt64?
    /// Of a new object: the storage policy that its bytes go to, where its client has named one (`ClassedUpload`).
    var policy: UInt8?

    package init(contentType: [UInt8], items: [MetadataItem] = [], deleteAt: UInt64? = nil) {
        self.contentType = contentType
        self.items = items
        self.deleteAt = deleteAt
    }

    /// The metadata of a PUT.
    /// - Parameters:
    ///   - now: timestamp of the request, in 10 µs ticks.
    ///   - isManifest: of a static large object.
    /// - Throws: 400 with OpenStack Swift's sentence.
    package init(
        put headers: some HeaderFields, object: [UInt8], now: UInt64, constraints: Constraints, isManifest: Bool = false
    ) throws(SwiftError) {
        let given = try ObjectHeaders(headers, now: now, constraints: constraints, isManifest: isManifest)
        let type: [UInt8]
        if let contentType = given.contentType, !given.detectsContentType {
            type = contentType
        } else {
            type = ContentTypeTable.guess(object)
        }
        self.init(contentType: type, items: given.items, deleteAt: given.deleteAt)
    }

    /// What is left after a POST: all user metadata and optional headers are replaced, the Content-Type is kept unless
    /// given, and a static large object stays one.
    package func posted(
        _ headers: some HeaderFields, now: UInt64, constraints: Constraints
    ) throws(SwiftError) -> ObjectMetadata {
        posted(try ObjectHeaders(headers, now: now, constraints: constraints))
    }

    /// `posted(_:now:constraints:)` with headers that were read before the object was.
    package func posted(_ given: ObjectHeaders) -> ObjectMetadata {
        let stored = StoredType(contentType)
        let type = stored.with(visible: given.contentType ?? Array(stored.visible)).bytes
        var result = ObjectMetadata(contentType: type, items: given.items, deleteAt: given.deleteAt)
        for item in items where Self.lasting.contains(item.name) || S3Item.isOne(item.name) {
            result.items.append(item)
        }
        if result.isDynamicManifest { result.removeChecksum() }
        return result
    }

    /// The metadata of a copy of this object.
    ///
    /// Given headers override those of the source; `X-Fresh-Metadata: true` drops the source's. What made the source a
    /// large object is dropped, since the copy has the bytes themselves.
    /// - Parameter keepsManifest: with `multipart-manifest=get` the manifest is what is copied.
    package func copied(
        _ headers: some HeaderFields, keepsManifest: Bool, now: UInt64, constraints: Constraints
    ) throws(SwiftError) -> ObjectMetadata {
        let given = try ObjectHeaders(headers, now: now, constraints: constraints)
        let manifests = Self.lasting + [Self.manifest]
        var result = ObjectMetadata(contentType: given.contentType ?? Array(StoredType(contentType).visible))
        // Whom the source is open to, and how it is locked, says nothing of the copy.
        let own = [S3Item.accessControlList, S3Item.owner, S3Item.retention, S3Item.legalHold]
        for item in items where !own.contains(item.name) {
            let isManifest = manifests.contains(item.name)
            if isManifest ? keepsManifest : !given.isFresh { result.items.append(item) }
        }
        result.deleteAt = given.deleteAt ?? (given.isFresh ? nil : deleteAt)
        for item in given.items {
            result.items.set(item)
        }
        // A copy has no parts, nor the checksum of theirs.
        if let checksum = result.checksum, checksum.isFullObject, !result.isDynamicManifest {
            result.set(checksum)
        } else {
            result.removeChecksum()
        }
        try result.check(constraints)
        return result
    }

    private var isDynamicManifest: Bool { items.contains { $0.name == Self.manifest } }

    private func check(_ constraints: Constraints) throws(SwiftError) {
        var limits = MetadataLimits(.object, constraints)
        let prefix = MetadataTarget.object.prefix
        for item in items where item.name.hasPrefixIgnoringCase(prefix) {
            try limits.add(name: item.name.dropFirst(prefix.utf8CodeUnitCount), value: item.value)
        }
    }

    static let staticLargeObject = Array("X-Static-Large-Object".utf8)
    static let manifest = Array("X-Object-Manifest".utf8)
    static let linkTarget = Array("X-Symlink-Target".utf8)
    static let linkAccount = Array("X-Symlink-Target-Account".utf8)
    static let linkETag = Array("X-Symlink-Target-Etag".utf8)
    static let linkBytes = Array("X-Symlink-Target-Bytes".utf8)
    /// Which version an object's name leads to.
    static let versionID = Array("X-Object-Version-Id".utf8)
    /// They say what the object is, which only a PUT changes.
    private static let lasting = [staticLargeObject, linkTarget, linkAccount, linkETag, linkBytes, versionID]
}
