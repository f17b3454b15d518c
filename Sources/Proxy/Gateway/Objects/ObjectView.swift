import Access
import Daemon
import NIOCore
import Ring
package import StorageWire

/// An object as a reader sees it: its own bytes, those of the objects that it is made of, or its manifest.
package struct ObjectView {
    enum Body {
        /// What was found.
        case own
        /// From the first segment on, each time.
        case segments(() -> any SegmentSource)
        case text(ByteBuffer)
    }

    /// What `part-number` asks for.
    package struct Part {
        /// `nil` when there are not so many.
        package var range: Range<UInt64>?
        /// Of all parts; 0 where the object was sent as a whole.
        package var count: Int
        /// Of its bytes, as clients of the S3 API send them.
        package var checksum: ObjectChecksum?

        package init(range: Range<UInt64>? = nil, count: Int, checksum: ObjectChecksum? = nil) {
            self.range = range
            self.count = count
            self.checksum = checksum
        }
    }

    /// That of the object, in which its segments are too.
    var account: [UInt8]
    package internal(set) var contentType: ArraySlice<UInt8>
    /// As text, without quotes; empty when it is not known.
    package internal(set) var etag: [UInt8]
    /// In bytes; `nil` for a dynamic large object of more segments than one page lists.
    package internal(set) var size: UInt64?
    var body = Body.own
    /// Made of others: its ETag is that of no bytes, and has quotes.
    package internal(set) var isLarge = false
    /// Several ranges at once are not for dynamic large objects, as in OpenStack Swift.
    var takesRanges = true
    package internal(set) var part: Part?
    /// The upload whose parts it is made of.
    var upload: [UInt8]?
    /// See `StoredType.segmentCopies`.
    var segmentCopies: [UInt8]?

    /// The object's own bytes.
    package init(_ object: ObjectHead) { self.init(object, object.storedType) }

    init(_ object: ObjectHead, _ type: StoredType) {
        account = object.account
        contentType = type.visible
        etag = ByteText.hex(object.etag)
        size = UInt64(clamping: object.size)
    }
}
