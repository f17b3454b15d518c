import StorageWire

/// The marker that an upload leaves when it becomes an object.
///
/// It lets a client that has missed the response repeat its request, and `UploadSweeper` find the parts once the
/// object is gone.
package struct CompletedUpload {
    /// The object that the upload has become.
    package struct Object {
        /// Without quotes.
        package let etag: [UInt8]
        package let checksum: ObjectChecksum?
        /// The `VersionID` as text, where versions are kept.
        package let version: [UInt8]?
        /// The digest of the numbers and ETags of its parts; `nil` if that was not recorded.
        package let choice: [UInt8]?
    }

    private let loop: ProxyLoop
    private let key: ObjectTarget
    private let id: [UInt8]

    /// For parts that stay for a grace period without an object. Either the object is yet to be made, or it has other
    /// parts by now and a reader may still be using these.
    private static let graceContentType = Array("application/x-upload-left".utf8)
    private static let graceSeconds: Int64 = 86_400

    init(_ loop: ProxyLoop, _ key: ObjectTarget, _ id: [UInt8]) {
        self.loop = loop
        self.key = key
        self.id = id
    }

    var place: ObjectTarget { key.beside(UploadName.completed(key.object, id)) }

    /// Writes the marker before the parts, so that they are found even if no object comes of them.
    func announce() async throws(OperationError) {
        try await loop.records.putEmpty(at: place, ObjectMetadata(contentType: Self.graceContentType))
    }

    /// Records the object; see `Object` for the parameters.
    ///
    /// - Parameter hasGracePeriod: whether the object is about to get other parts.
    package func write(
        etag: [UInt8], checksum: ObjectChecksum? = nil, version: [UInt8]? = nil, choice: [UInt8]? = nil,
        hasGracePeriod: Bool = false
    ) async throws(OperationError) {
        var items = [MetadataItem(name: CompletedMarker.etag, value: etag)]
        if let checksum { items.append(MetadataItem(name: S3Item.checksum, value: checksum.stored)) }
        if let version { items.append(MetadataItem(name: CompletedMarker.version, value: version)) }
        if let choice { items.append(MetadataItem(name: CompletedMarker.choice, value: choice)) }
        if version == nil, let holder = await UploadReferences(loop, key, id).currentHolder() {
            items.append(MetadataItem(name: CompletedMarker.holder, value: holder.text))
        }
        let contentType = hasGracePeriod ? Self.graceContentType : CompletedMarker.contentType
        try await loop.records.putEmpty(at: place, ObjectMetadata(contentType: contentType, items: items))
    }

    /// Returns `nil` if the upload has not become an object, or that is gone.
    package func find() async throws(OperationError) -> Object? {
        guard let marker = try await loop.records.find(place)?.head, let etag = marker.item(CompletedMarker.etag) else {
            return nil
        }
        let object = Object(
            etag: etag, checksum: marker.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) },
            version: marker.item(CompletedMarker.version), choice: marker.item(CompletedMarker.choice))
        // The marker outlives its object until the parts are swept.
        guard let current = try await loop.records.find(key) else { return nil }
        guard let version = object.version.flatMap({ VersionID(parsing: $0) }) else {
            return current.head.visibleETag == etag ? object : nil
        }
        return try await loop.records.find(key.version(version)) == nil ? nil : object
    }

    /// The version that a marker names as the one with the parts.
    static func holder(in marker: ObjectHead) -> VersionID? {
        (marker.item(CompletedMarker.version) ?? marker.item(CompletedMarker.holder)).flatMap { VersionID(parsing: $0) }
    }

    /// Until when the parts stay even without an object, in seconds since 1970; `nil` if they go with their object.
    static func endOfGrace(for marker: TableRow) -> Int64? {
        guard (try? ObjectRowValue(decoding: marker.unlabeled.value))?.contentType == graceContentType else {
            return nil
        }
        return marker.timestamp.seconds + graceSeconds
    }
}
