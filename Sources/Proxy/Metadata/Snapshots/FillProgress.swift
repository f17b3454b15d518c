import NIOCore
package import StorageWire

/// How far the `bucket-fill` worker has copied a bucket's base. A restart goes on from here.
///
/// Format: Documentation/formats/table-head.md.
package struct FillProgress: Equatable, Sendable {
    /// The bucket needs its base for no stored name up to this one.
    package private(set) var marker: [UInt8] = []
    /// Of the base, up to `marker`.
    package private(set) var objects: Int64 = 0
    /// Whether a whole pass has ended, and has met objects that cannot be read.
    package var isStuck = false
    /// Of the bucket's generation and base, so that a late note does not count for another bucket of this name.
    private let digest: UInt64

    static let item = Array("s3-fill".utf8)
    static var removal: ObjectHead.Header { ObjectHead.Header(name: item, value: []) }
    private static let version: UInt8 = 1

    /// Empty before the fill has begun, and after its end.
    package init(of head: TableHead) {
        var sum = Digest64()
        sum.add(head.generation.rawValue)
        sum.add(head.storedItem(BucketBase.item) ?? [])
        digest = sum.value
        var reader = WireReader(ByteBuffer(bytes: head.storedItem(Self.item) ?? []))
        guard (try? reader.integer(UInt8.self)) == Self.version, (try? reader.integer(UInt64.self)) == sum.value,
            let objects = try? reader.integer(Int64.self), let isStuck = try? reader.flag(),
            let marker = try? reader.shortBytes()
        else { return }
        self.marker = marker
        self.objects = objects
        self.isStuck = isStuck
    }

    mutating func advance(to end: [UInt8], objects more: Int64) {
        marker = end
        objects &+= more
    }

    var header: ObjectHead.Header {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.version, digest, objects, UInt8(isStuck ? 1 : 0))
        buffer.writeShortBytes(marker)
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }
}
