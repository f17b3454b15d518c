import CZlib

/// What surrounds a deflate stream. The raw value is zlib's `windowBits` for it, with the largest window.
package enum ZlibFormat: Int32, Sendable {
    /// Nothing, as in a zip archive (RFC 1951).
    case raw = -15
    /// RFC 1950.
    case zlib = 15
    /// RFC 1952.
    case gzip = 31

    /// The checksum of gzip and zip. `previous` is that of the bytes before these.
    package static func crc32(_ bytes: [UInt8], after previous: UInt32 = 0) -> UInt32 {
        UInt32(crc32_z(uLong(previous), bytes, bytes.count))
    }
}
