package import NIOCore
package import Ring
package import StorageWire

/// How a fragment is stored on a device: as an immutable object in a key space beside that of its policy.
///
/// All fragments of a body have the same key, so devices compare them as they compare replicas. The timestamp of the
/// fragment's data holds its index. Format: Documentation/formats/fragments.md.
package enum Fragment {
    private static let spaceBit: UInt8 = 0x80

    /// The key space of a policy's fragments.
    package static func space(of policy: UInt8) -> UInt8 { policy | spaceBit }

    package static func isSpace(_ space: UInt8) -> Bool { space & spaceBit != 0 }

    /// The policy whose fragments a key space holds; `nil` for a space of whole objects.
    package static func policy(ofSpace space: UInt8) -> UInt8? { isSpace(space) ? space & ~spaceBit : nil }

    package static func dataTimestamp(index: Int) -> Timestamp { Timestamp(rawValue: UInt64(index) + 1) }

    package static func index(dataTimestamp: Timestamp, in scheme: ErasureScheme) -> Int? {
        (1...UInt64(scheme.fragments)).contains(dataTimestamp.rawValue) ? Int(dataTimestamp.rawValue) - 1 : nil
    }

    /// Whether a fragment with this timestamp is confirmed: its upload is over, and this is the time of its record.
    package static func isConfirmed(_ timestamp: Timestamp) -> Bool {
        timestamp.rawValue > UInt64(ErasureScheme.maximumFragments)
    }

    /// The metadata of a fragment: the hash of the object that it belongs to.
    package static func head(object: PathHash, length: Int64, type: [UInt8] = []) -> ByteBuffer {
        var hash = ByteBuffer()
        hash.writeMultipleIntegers(object.high, object.low)
        return ObjectHead(
            account: [], container: [], object: [], size: length, etag: Array(hash.readableBytesView), contentType: type
        ).encoded()
    }

    package static func object(ofHead head: ByteBuffer) -> PathHash? {
        guard let head = try? ObjectHead(decoding: head) else { return nil }
        var hash = ByteBuffer(bytes: head.etag)
        return hash.readMultipleIntegers(as: (UInt64, UInt64).self).map { PathHash(high: $0, low: $1) }
    }
}
