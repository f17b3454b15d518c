import NIOCore
package import StorageWire

/// Where a bucket reads the records that it does not have. It is set at the creation, and removed after the fill.
///
/// Format: Documentation/formats/table-head.md.
package enum BucketBase: Equatable, Sendable {
    case snapshot(Parent)
    /// The id of a source outside the store, such as MinIO's drives.
    case foreign(String)
    /// No source is left, but whiteouts may be.
    case filled

    /// The snapshot of which a bucket is a fork. Both buckets have the same storage policy.
    package struct Parent: Equatable, Sendable {
        package var account: [UInt8]
        package var container: [UInt8]
        /// The parent's `TableHead.generation`.
        package var generation: Timestamp
        package var number: UInt64
        /// The snapshot's time, at which the expiry of its records is judged.
        package var time: Timestamp
        /// How many bases were below the fork at its creation: 1 if the parent had none.
        package var depth: UInt8
        /// The parent's containers of segments that were forked with it.
        package var segments: [SegmentContainer] = []
    }

    package static let item = Array("s3-base".utf8)
    package static let maxDepth: UInt8 = 4
    /// Detaches a bucket from its base.
    package static var removal: ObjectHead.Header { ObjectHead.Header(name: item, value: []) }

    /// Stays when a base outside the store is detached. A bucket that was lost and created again lacks it.
    static let migrated = ObjectHead.Header(name: Array("s3-migrated".utf8), value: Array("1".utf8))

    package var parent: Parent? { if case .snapshot(let parent) = self { parent } else { nil } }
    package var isForeign: Bool { if case .foreign = self { true } else { false } }

    package var header: ObjectHead.Header {
        var buffer = ByteBuffer()
        switch self {
        case .snapshot(let parent):
            buffer.writeInteger(UInt8(1))
            buffer.writeShortBytes(parent.account)
            buffer.writeShortBytes(parent.container)
            let flags = parent.segments.reduce(parent.depth) { $0 | $1.bit << 4 }
            buffer.writeMultipleIntegers(parent.generation.rawValue, parent.number, parent.time.rawValue, flags)
        case .foreign(let id):
            buffer.writeInteger(UInt8(2))
            buffer.writeShortBytes(id.utf8)
        case .filled: buffer.writeInteger(UInt8(3))
        }
        return ObjectHead.Header(name: Self.item, value: Array(buffer.readableBytesView))
    }

    fileprivate init(stored: [UInt8]) throws(WireError) {
        var reader = WireReader(ByteBuffer(bytes: stored))
        switch try reader.integer(UInt8.self) {
        case 1:
            var parent = Parent(
                account: try reader.shortBytes(), container: try reader.shortBytes(),
                generation: Timestamp(rawValue: try reader.integer()), number: try reader.integer(),
                time: Timestamp(rawValue: try reader.integer()), depth: 0)
            let flags: UInt8 = try reader.integer()
            parent.depth = flags & 15
            parent.segments = SegmentContainer.allCases.filter { flags & ($0.bit << 4) != 0 }
            self = .snapshot(parent)
        case 2: self = .foreign(String(decoding: try reader.shortBytes(), as: UTF8.self))
        case 3: self = .filled
        default: throw .malformed("kind of base")
        }
        try reader.expectEnd()
    }
}

extension TableHead {
    static let ancestorsName = Array("s3-ancestors".utf8)

    package var isFork: Bool { storedItem(Self.ancestorsName) != nil }

    /// The buckets that a fork descends from, its parent first. It keeps their names after its fill.
    package var ancestors: [[UInt8]] {
        storedItem(Self.ancestorsName)?.split(separator: UInt8(ascii: "/")).map(Array.init) ?? []
    }

    /// A base that cannot be decoded counts as a foreign one that nobody serves, so its bucket fails with 503.
    package var base: BucketBase? {
        storedItem(BucketBase.item).map { (try? BucketBase(stored: $0)) ?? .foreign("") }
    }
}
