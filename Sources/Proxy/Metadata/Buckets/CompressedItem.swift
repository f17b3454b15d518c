import StorageWire
import Zlib

/// The stored form of a bucket configuration that is too long for one metadata item, such as 1,000 lifecycle rules.
///
/// Format: Documentation/formats/bucket-configuration.md. Shorter documents are stored as they are.
package enum CompressedItem {
    /// The bytes of an item as it is stored. Its length has 16 bits.
    package static let maxStoredLength = 60_000
    /// The bytes of a document before compression.
    package static let maxLength = 1 << 20

    /// No text begins with a zero byte. The second byte is the version.
    private static let marker: [UInt8] = [0, 1]
    private static let headerLength = 6

    /// Returns the value to store; `nil` if it is too long even when compressed.
    package static func stored(_ value: [UInt8]) -> [UInt8]? {
        guard value.count > maxStoredLength else { return value }
        guard value.count <= maxLength else { return nil }
        let compressed = Deflater(.zlib).compress(value, flush: .finish)
        guard headerLength + compressed.count <= maxStoredLength else { return nil }
        let size = withUnsafeBytes(of: UInt32(value.count).bigEndian) { Array($0) }
        return marker + size + compressed
    }

    /// Returns the value that was stored; `nil` if it is damaged or of a later version.
    static func value(ofStored stored: [UInt8]) -> [UInt8]? {
        guard stored.first == 0 else { return stored }
        guard stored.starts(with: marker), stored.count > headerLength else { return nil }
        let size = stored[marker.count..<headerLength].reduce(0) { $0 << 8 | Int($1) }
        guard 1...maxLength ~= size else { return nil }
        return Inflater.decompress(stored[headerLength...], .zlib, size: size)
    }
}

extension TableHead {
    /// Returns an item as it is stored, which may be compressed.
    func storedItem(_ name: [UInt8]) -> [UInt8]? { metadata.first { $0.name == name && !$0.value.isEmpty }?.value }
}
