import Access
package import Daemon
package import NIOCore

/// A client's connection, which also takes what is decrypted from the page cache.
package protocol ResponseOutlet: CachedBytesOutlet {
    /// Takes the place of `send`. It cuts the connection instead if `bytes` are no longer intact.
    func send(_ plaintext: ByteBuffer, decryptedFrom bytes: CachedBytes)
}

/// Decrypts a range of a body, whose pieces come in order: in buffers, or straight from the page cache.
final class BodyDecryption: CachedBytesOutlet, @unchecked Sendable {
    // Unchecked: it is bound to its event loop, like the connection.
    private let cipher: BodyCipher
    private let response: (any ResponseOutlet)?
    private var offset: Int64

    /// - Parameter response: takes the pieces that do not come in buffers.
    init(_ cipher: BodyCipher, from offset: Int64, to response: (any ResponseOutlet)?) {
        self.cipher = cipher
        self.offset = offset
        self.response = response
    }

    func decrypt(_ piece: ByteBuffer) -> ByteBuffer { piece.withUnsafeReadableBytes { decrypt(bytes: $0) } }

    func prepareToSend() -> Bool { response?.prepareToSend() ?? false }

    func send(_ bytes: CachedBytes) { response?.send(decrypt(bytes: bytes.bytes), decryptedFrom: bytes) }

    private func decrypt(bytes: UnsafeRawBufferPointer) -> ByteBuffer {
        var plaintext = ByteBuffer()
        cipher.append(bytes, at: offset, to: &plaintext)
        offset += Int64(bytes.count)
        return plaintext
    }
}
