package import NIOCore
package import Ring
package import StorageWire

/// What the replicated record of an erasure-coded object has in place of its body: which fragments hold the bytes.
///
/// Format: Documentation/formats/fragments.md.
package struct FragmentedBody: Equatable, Sendable {
    /// Different for every upload of an object, so that an overwrite never touches the fragments that it replaces.
    package let id: UInt64
    package let layout: StripeLayout
    /// Bytes of the body.
    package var size: Int64 = 0

    private static let encodedLength = 27
    private static let magic: UInt32 = 0x5246_4543  // "RFEC"
    private static let version: UInt8 = 1

    package init(id: UInt64, layout: StripeLayout, size: Int64) {
        (self.id, self.layout, self.size) = (id, layout, size)
    }

    /// - Parameter nonce: a timestamp that is used for nothing else.
    package static func id(of object: PathHash, nonce: Timestamp) -> UInt64 {
        // Indexes use the low bits of a key as its hash. This mixing is one-to-one.
        var value = nonce.rawValue &+ object.low
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }

    /// Whether a stored body in a policy with erasure coding is a reference. A user's body for which this is true must
    /// be stored as fragments, although it is small.
    package static func isReference(_ body: ByteBuffer?) -> Bool {
        guard let body, body.readableBytes == encodedLength else { return false }
        return body.getInteger(at: body.readerIndex) == magic
    }

    /// Reads the reference of a record that was fetched with its body. Returns `nil` for any other record.
    package init?(of record: ObjectReply) {
        guard Self.isReference(record.body), var body = record.body,
            let (_, version, data, parity, unit, id, size) = body.readMultipleIntegers(
                as: (UInt32, UInt8, UInt8, UInt8, UInt32, UInt64, Int64).self),
            version == Self.version, (1...ReadBody.maximumLength).contains(Int(unit)), size > 0,
            let scheme = ErasureScheme(data: Int(data), parity: Int(parity))
        else { return nil }
        self.id = id
        self.size = size
        layout = StripeLayout(scheme, unit: Int(unit))
    }

    package func encoded() -> ByteBuffer {
        let scheme = layout.scheme
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(
            Self.magic, Self.version, UInt8(scheme.data), UInt8(scheme.parity), UInt32(layout.unit), id, size)
        return buffer
    }

    /// The key of every fragment. It falls into the object's partition.
    package func hash(of object: PathHash) -> PathHash { PathHash(high: object.high, low: id) }
}
