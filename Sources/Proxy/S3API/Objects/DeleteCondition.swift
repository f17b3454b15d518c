import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// How an object has to be that is deleted.
struct DeleteCondition {
    private let tags: Preconditions
    private let size: [UInt8]?
    private let modified: [UInt8]?

    /// `If-Match`, `x-amz-if-match-size`, `x-amz-if-match-last-modified-time`.
    init(_ head: RequestHead) {
        tags = Preconditions(head)
        size = head.value(of: "x-amz-if-match-size")
        modified = head.value(of: "x-amz-if-match-last-modified-time")
    }

    /// An `Object` of DeleteObjects.
    init(_ object: XMLElement) throws(S3Error) {
        let etag = object.value(of: "ETag")
        tags = Preconditions(etag.map { [MetadataItem(name: Array("If-Match".utf8), value: $0)] } ?? [])
        size = object.value(of: "Size")
        modified = object.value(of: "LastModifiedTime")
        guard etag == nil || tags.hasTags else { throw S3Error(.malformedXML) }
    }

    var isEmpty: Bool { !tags.hasTags && size == nil && modified == nil }

    /// Whether it is an error that there is none. As with Amazon, it is none for a size or a time.
    var needsObject: Bool { tags.hasTags }

    func allows(_ record: ObjectRecord, now: Timestamp) -> Bool {
        let (object, type) = (record.head, record.type)
        // A static symlink is listed and read with its target's ETag.
        let shown = type.listedETag ?? object.visibleETag
        guard tags.allowsWrite(over: object.visibleETag) || tags.allowsWrite(over: shown) else { return false }
        if let size, size.decimal.map({ Int64(clamping: $0) }) != type.size(of: object.size) { return false }
        guard let modified else { return true }
        guard let wanted = HTTPDate.parse(modified) ?? S3Date.seconds(modified) else { return false }
        return ObjectDate(type.modified ?? record.reply.timestamp, now: now).matches(wanted)
    }
}
