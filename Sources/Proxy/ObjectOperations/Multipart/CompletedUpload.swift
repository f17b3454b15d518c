package import StorageWire

/// What is noted of an upload that has become an object: a client that did not hear of it may ask again, and the parts are found when the object is gone (`UploadSweeper`).
package enum CompletedUpload {
    /// The object that it has become.
    package struct Object {
        /// Without quotes.
        package var etag: [UInt8]
        package var checksum: ObjectChecksum?
        /// `VersionID` as text, where versions are kept.
        package var version: [UInt8]?
        /// Digest of the numbers and ETags of its parts; `nil` where that was not recorded.
        package var choice: [UInt8]?
    }

    private static let etag = Array("Etag".utf8)
    private static let version = Array("Version".utf8)
    private static let choice = Array("Parts".utf8)
    /// Without `version`: the version that has the parts, or that their object becomes once versions are kept.
    private static let holderItem = Array("Holder".utf8)

    /// Of parts that stay for a while without an object: it has others by now and they may still be read, or it is yet to be made.
    private static let left = Array("application/x-upload-left".utf8)
    /// Seconds that its parts stay.
    private static let leftFor: Int64 = 86_400

    /// - Parameters:
    ///   - whole: ETag of the object, without quotes.
    ///   - version: of the object, as text.
    ///   - isLeft: whether the object is about to have other parts.
    package static func write(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], etag whole: [UInt8], _ checksum: ObjectChecksum?,
        version: [UInt8]? = nil, choice: [UInt8]? = nil, isLeft: Bool = false,
        then: @escaping (StorageFailure?) -> Void
    ) {
        var metadata = ObjectMetadata(
            contentType: isLeft ? left : Array("application/x-upload".utf8),
            items: [MetadataItem(name: Self.etag, value: whole)])
        if let checksum { metadata.items.append(MetadataItem(name: S3Item.checksum, value: checksum.stored)) }
        if let version { metadata.items.append(MetadataItem(name: Self.version, value: version)) }
        if let choice { metadata.items.append(MetadataItem(name: Self.choice, value: choice)) }
        let place = target.beside(UploadName.completed(target.object, id))
        guard version == nil else { return EmptyObject.write(loop, place, metadata, then: then) }
        UploadReferences(loop: loop, target: target.beside(target.object), id: id).currentHolder { holder in
            if let holder { metadata.items.append(MetadataItem(name: holderItem, value: holder.text)) }
            EmptyObject.write(loop, place, metadata, then: then)
        }
    }

    /// The version that a marker names as the one with the parts.
    static func holder(in marker: ObjectHead) -> VersionID? {
        (marker.item(version) ?? marker.item(holderItem)).flatMap { VersionID(parsing: $0) }
    }

    /// Notes parts that are about to be written, so that they are found if no object comes of them.
    static func announce(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8], then: @escaping (StorageFailure?) -> Void
    ) {
        let place = target.beside(UploadName.completed(target.object, id))
        EmptyObject.write(loop, place, ObjectMetadata(contentType: left), then: then)
    }

    /// Seconds since 1970 until which the parts of an upload stay though no object is made of them; `nil`: they go with the object.
    static func respite(of mark: TableRow) -> Int64? {
        (try? ObjectRowValue(decoding: mark.value))?.contentType == left ? mark.timestamp.seconds + leftFor : nil
    }

    /// The object that an upload has become; `nil` when it has not, or when the object is gone.
    package static func find(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ id: [UInt8],
        then: @escaping (Result<Object?, StorageFailure>) -> Void
    ) {
        ObjectRemoval.find(loop, target.beside(UploadName.completed(target.object, id))) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .missing: then(.success(nil))
            case .found(_, let object):
                let checksum = object.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }
                guard let whole = object.item(etag) else { return then(.success(nil)) }
                let made = Object(
                    etag: whole, checksum: checksum, version: object.item(version), choice: object.item(choice))
                exists(made, loop, target) { result in then(result.map { $0 ? made : nil }) }
            }
        }
    }

    /// The note of a completed upload outlives its object until the parts are swept.
    private static func exists(
        _ made: Object, _ loop: ProxyLoop, _ target: ObjectTarget,
        then: @escaping (Result<Bool, StorageFailure>) -> Void
    ) {
        func look(at place: ObjectTarget, found: @escaping (ObjectHead) -> Void) {
            ObjectRemoval.find(loop, place) { outcome in
                switch outcome {
                case .unavailable(let failure): then(.failure(failure))
                case .missing: then(.success(false))
                case .found(_, let object): found(object)
                }
            }
        }
        look(at: target) { current in
            guard let version = made.version.flatMap({ VersionID(parsing: $0) }) else {
                return then(.success(current.visibleETag == made.etag))
            }
            look(at: target.version(version)) { _ in then(.success(true)) }
        }
    }
}
