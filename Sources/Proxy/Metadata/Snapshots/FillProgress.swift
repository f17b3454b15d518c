import NIOCore
package import StorageWire

/// How far the `bucket-fill` worker has copied a bucket's base. A restart goes on from here.
///
/// Format: Documentation/formats/table-head.md.
package struct FillProgress: Equatable, Sendable {
    /// The bucket needs its base for no stored name up to this one.
    package private(set) var marker: [UInt8] = []
    /// Of the base, up to `marker`. Versions and parts count as bytes only.
    package private(set) var objects: Int64 = 0
    package private(set) var bytes: Int64 = 0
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
            let objects = try? reader.integer(Int64.self), let bytes = try? reader.integer(Int64.self),
            let marker = try? reader.shortBytes()
        else { return }
        self.marker = marker
        self.objects = objects
        self.bytes = bytes
    }

    /// Notes that these rows are done, and all other names up to `end`.
    mutating func advance(over rows: [TableRow], to end: [UInt8]) {
        marker = end
        objects &+= rows.reduce(0) { $0 &+ $1.count }
        bytes &+= rows.reduce(0) { $0 &+ $1.bytes }
    }

    var header: ObjectHead.Header {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.version, digest, objects, bytes)
        buffer.writeShortBytes(marker)
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }
}
