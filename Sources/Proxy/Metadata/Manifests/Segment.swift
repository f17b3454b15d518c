/// A piece of a large object.
package struct Segment: Equatable, Sendable {
    package enum Content: Equatable, Sendable {
        /// Kept in the manifest.
        case bytes([UInt8])
        case object(SegmentObject)
    }

    package var content: Content

    package init(_ content: Content) { self.content = content }

    /// Bytes that it gives to the whole.
    package var length: Int64 {
        switch content {
        case .bytes(let bytes): Int64(bytes.count)
        case .object(let object): Int64(object.range.count)
        }
    }
}

/// An object, or a part of one, that is a piece of another object of the same account.
package struct SegmentObject: Equatable, Sendable {
    package var container: [UInt8]
    package var object: [UInt8]
    /// What it has to have, as text without quotes; `nil`: whatever is there.
    package var etag: [UInt8]?
    /// Bytes of the whole object, which it has to have too.
    package var size: Int64
    /// What of them counts.
    package var range: Range<Int64>
    /// Whether it is made of others itself.
    package var isManifest: Bool

    package init(
        container: [UInt8], object: [UInt8], etag: [UInt8]?, size: Int64, range: Range<Int64>? = nil,
        isManifest: Bool = false
    ) {
        self.container = container
        self.object = object
        self.etag = etag
        self.size = size
        self.range = range ?? 0..<size
        self.isManifest = isManifest
    }

    /// `/container/object`
    package var path: [UInt8] { [UInt8(ascii: "/")] + container + [UInt8(ascii: "/")] + object }
}

/// Where the segments of a large object come from, in order.
protocol SegmentSource: AnyObject {
    func next() -> SegmentStep
    /// Fetches what `next` lacked when it returned `wait`.
    func load() async
    /// Before the first `next`: passes over segments that end before an offset, where that is cheap. Returns their bytes.
    func skip(to offset: Int64) -> Int64
}

extension SegmentSource {
    func load() async {}
    func skip(to offset: Int64) -> Int64 { 0 }
}

package enum SegmentStep: Equatable {
    case segment(Segment)
    /// There are no more.
    case end
    case wait
    /// What the segments are can't be known; the reason is for the log.
    case failed(String, isTemporary: Bool = false)
}
