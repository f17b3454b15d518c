import Access
import StorageWire

/// What a stored object is. `StoredType` decodes it from the object's content type.
package enum ObjectKind: Equatable, Sendable {
    /// Readers get the object's body.
    case plain
    /// It is stored under a key that has versions, and names the current one.
    case pointer(Pointer)
    /// Its body lists the segments of a static large object, or the parts of a multipart upload.
    case manifest(Manifest)
    /// A symlink.
    case link(Link)
    /// A version without bytes that records a deletion.
    case deleteMarker

    /// What listings show of a key's current version.
    package struct Pointer: Equatable, Sendable {
        /// The `VersionID` as text.
        package let id: [UInt8]
        /// Of the version's own bytes, as text.
        package let etag: [UInt8]
        /// The bytes that a reader gets.
        package let size: Int64
        /// Of the large object, if the version is a manifest.
        package let largeETag: [UInt8]?

        package init(id: [UInt8], etag: [UInt8], size: Int64, largeETag: [UInt8]? = nil) {
            self.id = id
            self.etag = etag
            self.size = size
            self.largeETag = largeETag
        }
    }

    /// The large object that a manifest stands for.
    package struct Manifest: Equatable, Sendable {
        /// In bytes.
        package let size: Int64
        /// As text, without quotes.
        package let etag: [UInt8]
        /// The upload whose parts it is made of, and which are deleted with it; `nil` if its segments are objects of
        /// their own.
        package let upload: [UInt8]?

        /// In bytes. Nested manifests can describe any size, and this limit keeps sums of sizes from overflowing.
        package static let maxSize = Int64.max / 64

        package init(size: Int64, etag: [UInt8], upload: [UInt8]? = nil) {
            self.size = size
            self.etag = etag
            self.upload = upload
        }

        /// The sum of these lengths; `nil` if it exceeds `maxSize`.
        static func size(of lengths: some Sequence<Int64>) -> Int64? {
            var size: Int64 = 0
            for length in lengths {
                guard length <= maxSize - size else { return nil }
                size += length
            }
            return size
        }
    }

    /// Where a symlink leads.
    package struct Link: Equatable, Sendable {
        /// `container/object`, percent-encoded.
        package let path: [UInt8]
        /// Percent-encoded; `nil` for the link's own account.
        package let account: [UInt8]?
        /// The ETag and the size that the target of a static symlink must have.
        package let etag: [UInt8]?
        package let size: Int64?
        /// Of the large object, if the target is a manifest.
        package let largeETag: [UInt8]?

        /// A dynamic symlink or large object has this ETag too, and may lead anywhere.
        private static let emptyETag = ByteText.hex(BodyDigest.md5([]))

        package init(
            path: [UInt8], account: [UInt8]? = nil, etag: [UInt8]? = nil, size: Int64? = nil, largeETag: [UInt8]? = nil
        ) {
            self.path = path
            self.account = account
            self.etag = etag
            self.size = size
            self.largeETag = largeETag
        }

        /// Whether a reader always gets the same bytes through it, or none.
        package var hasFixedBytes: Bool { etag != nil && etag != Self.emptyETag }

        /// Whether a static symlink may lead to this object.
        func accepts(_ object: ObjectHead) -> Bool {
            if etag == ByteText.hex(object.etag) { return true }
            // A multipart object keeps only this ETag when it moves to another storage class, and so does its copy.
            return (object.upload != nil || object.segmentCopies != nil) && largeETag == object.visibleETag
        }
    }
}
