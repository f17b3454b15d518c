internal import CCrypto

/// The SHA-256 digest of data that arrives in chunks.
package struct StreamingSHA256 {
    private var state = SHA256_CTX()

    package init() { crypto_sha256_begin(&state) }

    /// Adds the next chunk.
    package mutating func update(_ bytes: [UInt8]) { crypto_sha256_update(&state, bytes, bytes.count) }

    /// The digest of all chunks so far, in hexadecimal.
    package var hex: String {
        var (state, digest) = (state, [UInt8](repeating: 0, count: 32))
        crypto_sha256_finish(&state, &digest)
        return String(decoding: ByteText.hex(digest), as: UTF8.self)
    }
}
