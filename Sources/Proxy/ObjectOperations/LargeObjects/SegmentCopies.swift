import Access
import StorageWire

/// Where the hidden copies of a locked large object's segments, or of a symlink's target, are.
/// `SegmentRetention` writes them; see decision 78.
///
/// They are named like the parts of an upload, so that `UploadSweeper` removes them with their version. The copy of a
/// nested manifest or of a symlink has copies of its own, under the same id.
struct SegmentCopies {
    let id: [UInt8]
    /// The stored name of the manifest or symlink that refers to the segments.
    let holder: [UInt8]

    /// The name of a segment's copy, in the holder's bucket.
    func name(of segment: ObjectName) -> [UInt8] {
        // A version's own name does not count, because that of a `null` version changes when it is replaced.
        let scope = holder.starts(with: UploadName.parts) ? holder : []
        let path = [scope, segment.container, segment.object].joined(separator: [UInt8(ascii: "/")])
        return UploadName.parts(of: id) + ByteText.hex(BodyDigest.md5(Array(path)))
    }

    /// Whether a name among the parts is that of a copy, which ends with a digest where a part has its number.
    static func isCopy(_ name: [UInt8]) -> Bool {
        let fields = name.dropFirst(UploadName.parts.count).split(separator: 0)
        return fields.count == 2 && fields[1].count == 32
    }

    /// Leads to a segment's copy where there is one. The reader still needs the right to read the original.
    ///
    /// - Parameter id: the holder's `StoredType.segmentCopies`.
    static func finder(
        _ id: [UInt8]?, at holder: ObjectTarget, _ loop: ProxyLoop, original: @escaping LinkedRead.Finder
    ) -> LinkedRead.Finder {
        guard let id else { return original }
        return { segment, then in
            guard segment.account == holder.account else { return original(segment, then) }
            let copy = holder.beside(SegmentCopies(id: id, holder: holder.object).name(of: segment))
            func findCopy(otherwise: @escaping () -> Void) {
                ObjectRemoval.find(loop, copy) { found in
                    switch found {
                    case .found: then(.success(copy))
                    case .missing: otherwise()
                    case .unavailable: then(.failure(OperationError(.unavailable)))
                    }
                }
            }
            // The parts of a nested multipart object have no permissions of their own.
            guard !segment.object.starts(with: UploadName.parts) else { return findCopy { original(segment, then) } }
            original(segment) { result in
                if case .failure(let error) = result, error.kind != .notFound { return then(result) }
                findCopy { then(result) }
            }
        }
    }
}

extension StoredType {
    /// Whether it stands for fixed bytes of objects that clients can name, unlike the parts of an upload.
    var hasNamedSegments: Bool { whole != nil && whole?.upload == nil || link?.hasFixedBytes == true }
}

extension StoredType.Link {
    /// Also that of a dynamic symlink or large object, which may lead anywhere.
    private static let emptyETag = ByteText.hex(BodyDigest.md5([]))

    package var hasFixedBytes: Bool { etag != nil && etag != Self.emptyETag }

    /// Whether a static symlink may lead to this object.
    func accepts(_ object: ObjectHead) -> Bool {
        if etag == ByteText.hex(object.etag) { return true }
        // A multipart object keeps only this ETag when it moves to another storage class, and so does its copy.
        return (object.upload != nil || object.segmentCopies != nil) && largeETag == object.visibleETag
    }
}

extension ObjectHead {
    /// See `StoredType.segmentCopies`.
    package var segmentCopies: [UInt8]? { StoredType(contentType).segmentCopies }
}
