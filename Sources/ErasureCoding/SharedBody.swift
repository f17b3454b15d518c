package import NIOCore
package import Ring
package import StorageWire

/// What a record has in place of its body if it is a copy, or its bytes are in another storage policy: the links that
/// hold the bytes, in order.
///
/// Format: Documentation/formats/shared-body.md.
package struct SharedBody: Equatable, Sendable {
    /// One whole stored body.
    package struct Extent: Equatable, Sendable {
        /// The key of its replicas or fragments.
        package var hash: PathHash
        package var size: Int64
        /// See `BodyLink`.
        package var origin: UInt64
        /// Set if it is stored as fragments.
        package var layout: StripeLayout?

        package init(hash: PathHash, size: Int64, origin: UInt64, layout: StripeLayout?) {
            self.hash = hash
            self.size = size
            self.origin = origin
            self.layout = layout
        }
    }

    package let extents: [Extent]
    /// The storage policy of the links, if that is not the record's.
    package let policy: UInt8?

    package static let maxExtents = 1024
    private static let magic: UInt32 = 0x5246_5342  // "RFSB"
    private static let version: UInt8 = 1
    private static let policyVersion: UInt8 = 2
    private static let (headBytes, extentBytes) = (5, 38)

    package init(_ extents: [Extent], policy: UInt8? = nil) {
        self.extents = extents
        self.policy = policy
    }

    package var size: Int64 { extents.reduce(0) { $0 &+ $1.size } }

    /// Whether it can be stored: a reference is known by being shorter than the size in its head.
    package var isValid: Bool {
        (1...Self.maxExtents).contains(extents.count) && extents.allSatisfy { (1..<1 << 50).contains($0.size) }
            && size > Self.headBytes + (policy == nil ? 0 : 1) + extents.count * Self.extentBytes
    }

    /// Whether the body of a record, which need not be at hand, may be a reference.
    package static func mayBeIn(_ record: ObjectReply) -> Bool {
        (headBytes + extentBytes...headBytes + 1 + maxExtents * extentBytes).contains(Int(clamping: record.bodyLength))
            && ObjectHead.size(of: record.head) > record.bodyLength
    }

    /// For a record that was fetched with its body.
    package static func isReference(_ record: ObjectReply) -> Bool {
        mayBeIn(record) && record.body?.peekInteger() == magic
    }

    /// `nil` for any other record.
    package init?(of record: ObjectReply) {
        guard Self.isReference(record), var body = record.body,
            let (_, version) = body.readMultipleIntegers(as: (UInt32, UInt8).self),
            version == Self.version || version == Self.policyVersion
        else { return nil }
        policy = version == Self.version ? nil : body.readInteger()
        guard !Fragment.isSpace(policy ?? 0) else { return nil }
        var extents: [Extent] = []
        while let (high, low, size, origin, data, parity, unit) = body.readMultipleIntegers(
            as: (UInt64, UInt64, Int64, UInt64, UInt8, UInt8, UInt32).self)
        {
            var extent = Extent(hash: PathHash(high: high, low: low), size: size, origin: origin, layout: nil)
            if data > 0 {
                guard let scheme = ErasureScheme(data: Int(data), parity: Int(parity)),
                    (1...ReadBody.maximumLength).contains(Int(unit))
                else { return nil }
                extent.layout = StripeLayout(scheme, unit: Int(unit))
            }
            extents.append(extent)
        }
        self.extents = extents
        guard body.readableBytes == 0, isValid, size == ObjectHead.size(of: record.head) else { return nil }
    }

    package func encoded() -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(Self.magic, policy == nil ? Self.version : Self.policyVersion)
        if let policy { buffer.writeInteger(policy) }
        for extent in extents {
            let scheme = extent.layout?.scheme
            buffer.writeMultipleIntegers(
                extent.hash.high, extent.hash.low, extent.size, extent.origin, UInt8(scheme?.data ?? 0),
                UInt8(scheme?.parity ?? 0), UInt32(extent.layout?.unit ?? 0))
        }
        return buffer
    }
}

/// An immutable object without a name that keeps a body for one copy. It is in the partition of that body, so that
/// devices can give both the same file.
package struct BodyLink: Equatable, Sendable {
    /// The hash of the copy.
    package let owner: PathHash
    /// The storage policy of the copy's record, if that is not the link's.
    package let ownerPolicy: UInt8?
    /// Tells the first body from others of its object: `origin(of:at:)`, or the id of the fragments.
    package let origin: UInt64

    /// The top bits of the second half of each link's hash, so that the index shows which objects may be links.
    private static let (mark, markShift): (UInt64, UInt64) = (0xB0D1, 48)

    package init(owner: PathHash, ownerPolicy: UInt8? = nil, origin: UInt64) {
        self.owner = owner
        self.ownerPolicy = ownerPolicy
        self.origin = origin
    }

    /// `nil` for the head of anything else.
    package init?(head encoded: ByteBuffer) {
        guard let head = try? ObjectHead(decoding: encoded), head.account.isEmpty,
            (8...9).contains(head.contentType.count), let owner = Fragment.object(ofHead: encoded),
            let origin: UInt64 = ByteBuffer(bytes: head.contentType).peekInteger()
        else { return nil }
        self.init(owner: owner, ownerPolicy: head.contentType.dropFirst(8).first, origin: origin)
    }

    package func head(length: Int64) -> ByteBuffer {
        let type = withUnsafeBytes(of: origin.bigEndian) { Array($0) } + (ownerPolicy.map { [$0] } ?? [])
        return Fragment.head(object: owner, length: length, type: type)
    }

    /// A new key beside a stored body.
    ///
    /// - Parameter nonce: a timestamp that is used for nothing else.
    package func hash(beside body: PathHash, nonce: Timestamp) -> PathHash {
        let id = FragmentedBody.id(of: owner, nonce: nonce)
        return PathHash(high: body.high, low: Self.mark << Self.markShift | id & (1 << Self.markShift - 1))
    }

    /// Of a replicated body. Its time alone is not enough, because container sync can write other bytes with the same.
    package static func origin(of encoded: ByteBuffer, at dataTimestamp: UInt64) -> UInt64 {
        guard let head = try? ObjectHead(decoding: encoded) else { return dataTimestamp }
        let dataKey = head.headers.first { $0.name.elementsEqual("s3-encryption".utf8) }?.value ?? []
        // FNV-1a, seeded with the time.
        return (head.etag + dataKey).reduce(dataTimestamp) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    package static func mayBe(_ hash: PathHash) -> Bool { hash.low >> markShift == mark }
}
