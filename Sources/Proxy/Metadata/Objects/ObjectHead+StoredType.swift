package import StorageWire

/// What an object's content type says about it. Code that needs several of these decodes `storedType` once.
extension ObjectHead {
    package var storedType: StoredType { StoredType(contentType) }

    /// The same object with another stored type.
    package func with(type: StoredType) -> ObjectHead {
        var head = self
        head.contentType = type.bytes
        return head
    }

    package var isDeleteMarker: Bool { contentType.withUnsafeBytes(StoredType.isDeleteMarker(_:)) }

    /// See `StoredType.isPending`.
    var isPending: Bool { storedType.isPending }

    /// The multipart upload whose parts it is made of.
    package var upload: [UInt8]? { storedType.manifest?.upload }

    /// See `StoredType.segmentCopies`.
    package var segmentCopies: [UInt8]? { storedType.segmentCopies }

    /// Whether it has bytes that can move to another storage policy: its own, or those of its parts. The segments of
    /// any other large object are objects that move by themselves.
    var isMovable: Bool {
        let type = storedType
        return size > 0 && type.link == nil && type.pointer == nil
            && (type.manifest == nil || type.manifest?.upload != nil)
    }

    /// The storage policy that a transition has moved the record's own bytes to.
    var movedPolicy: UInt8? {
        if let index = item(S3Item.movedPolicy)?.decimal { return UInt8(exactly: index) }
        let type = storedType
        return type.manifest == nil && type.body == nil ? type.policy : nil
    }

    /// The S3 API's `Last-Modified` of an object whose head was written at this time.
    package func modified(_ written: Timestamp) -> Timestamp {
        contentType.contains(UInt8(ascii: ";")) ? storedType.modified ?? written : written
    }

    /// The same head, for being written again without counting as modified.
    package func unmodified(since written: Timestamp) -> ObjectHead {
        isDeleteMarker ? self : with(type: storedType.unmodified(since: written))
    }
}

extension ObjectMetadata {
    package var storedType: StoredType { StoredType(contentType) }

    /// The same metadata with another stored type.
    package func with(type: StoredType) -> ObjectMetadata {
        var metadata = self
        metadata.contentType = type.bytes
        return metadata
    }

    package var isDeleteMarker: Bool { contentType == StoredType.deleteMarker }
}
