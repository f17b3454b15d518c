internal import CCrypto
import Encoding

/// A cipher or the random source of libcrypto failed, sealed bytes were altered, or a certificate can't be made.
package enum CryptographyError: Error, Equatable {
    case randomUnavailable
    case sealingFailed
    case openingFailed
    case certificateFailed
}

package enum CryptographyLibrary {
    /// Keeps libcrypto from tidying up when the process exits, which pulls it from under the threads that still work with it. To be called first of all.
    package static func staysUntilTheEnd() {
        OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
    }
}

/// Bytes that nobody can guess.
package enum RandomBytes {
    /// `count` bytes from libcrypto's generator.
    package static func make(_ count: Int) throws(CryptographyError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        guard RAND_bytes(&bytes, Int32(count)) == 1 else { throw .randomUnavailable }
        return bytes
    }

    /// A random 64-bit number.
    package static func makeUInt64() throws(CryptographyError) -> UInt64 {
        try make(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// A key for people to copy: 32 base64url characters (192 bits).
    package static func makeKeyText() throws(CryptographyError) -> [UInt8] {
        ByteText.base64URL(try make(24))
    }
}

/// HMAC-SHA256 (RFC 2104) with a fixed key.
package struct MessageAuthenticator: Sendable {
    package static let length = 32
    private let key: [UInt8]

    package init(key: [UInt8]) {
        self.key = key
    }

    package func code(_ message: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Self.length) { output, count in
            var length: UInt32 = 0
            let base = message.baseAddress?.assumingMemoryBound(to: UInt8.self)
            let done = HMAC(Self.sha256, key, Int32(key.count), base, message.count, output.baseAddress, &length)
            precondition(done != nil && length == UInt32(Self.length), "libcrypto refused HMAC-SHA256")
            count = Self.length
        }
    }

    package func code(_ message: [UInt8]) -> [UInt8] {
        message.withUnsafeBytes { code($0) }
    }

    /// Fetched once: an implicit fetch costs more than the digest of a short message.
    nonisolated(unsafe) private static let sha256 = EVP_MD_fetch(nil, "SHA256", nil)
}

/// Comparison whose time tells nothing about where two byte strings differ; their lengths are not secret.
package func equalInConstantTime(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
    guard left.count == right.count, let first = left.baseAddress, let second = right.baseAddress else {
        return left.count == right.count
    }
    return CRYPTO_memcmp(first, second, left.count) == 0
}

/// The secret that all nodes of a cluster share, from which keys for single purposes are derived.
package struct ClusterKey: Sendable {
    private let extracted: MessageAuthenticator
    /// The keys that a store has used while it ran without this one.
    package let former: [ClusterKey]

    /// - Parameter secret: any length; HKDF-Extract (RFC 5869) makes it uniform.
    package init(secret: [UInt8]) { self.init(secret: secret, former: []) }

    package init(secret: [UInt8], former: [ClusterKey]) {
        self.former = former
        let salt = MessageAuthenticator(key: Array("ringfort cluster key".utf8))
        extracted = MessageAuthenticator(key: salt.code(secret))
    }

    /// A 256-bit key for `purpose` (HKDF-Expand with one block). Different purposes give independent keys.
    package func derive(_ purpose: String) -> [UInt8] {
        extracted.code(Array(purpose.utf8) + [1])
    }

    /// For data that is stored. It also opens what a former key has encrypted.
    package func box(_ purpose: String) -> SealedBox {
        SealedBox(key: derive(purpose), former: former.map { $0.box(purpose) })
    }
}

/// AES-256-GCM with a random nonce for each message: nonce (12 bytes), ciphertext, tag (16 bytes).
package struct SealedBox: Sendable {
    private static let nonceLength = 12
    private static let tagLength = 16
    private let key: [UInt8]
    /// Tried for what `key` does not open.
    private let former: [SealedBox]

    /// - Parameter key: 32 bytes.
    package init(key: [UInt8]) { self.init(key: key, former: []) }

    fileprivate init(key: [UInt8], former: [SealedBox]) {
        precondition(key.count == 32, "AES-256 needs a key of 32 bytes")
        self.key = key
        self.former = former
    }

    package func seal(_ message: [UInt8], context: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try seal(message, context: context, nonce: RandomBytes.make(Self.nonceLength))
    }

    /// For a result that is the same each time.
    ///
    /// - Parameter code: a `MessageAuthenticator`'s code of the message and the context, under another key.
    package func seal(_ message: [UInt8], context: [UInt8], code: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try seal(message, context: context, nonce: Array(code.prefix(Self.nonceLength)))
    }

    private func seal(_ message: [UInt8], context: [UInt8], nonce: [UInt8]) throws(CryptographyError) -> [UInt8] {
        guard let cipher = EVP_CIPHER_CTX_new() else { throw .sealingFailed }
        defer { EVP_CIPHER_CTX_free(cipher) }
        // One allocation, because a backup encrypts a MiB at a time on several threads.
        var output = [UInt8](repeating: 0, count: nonce.count + message.count + Self.tagLength)
        var tag = [UInt8](repeating: 0, count: Self.tagLength)
        var length: Int32 = 0
        guard EVP_EncryptInit_ex2(cipher, EVP_aes_256_gcm(), key, nonce, nil) == 1,
            EVP_EncryptUpdate(cipher, nil, &length, context, Int32(context.count)) == 1,
            output.withUnsafeMutableBufferPointer({
                EVP_EncryptUpdate(cipher, $0.baseAddress?.advanced(by: nonce.count), &length, message, Int32(message.count))
            }) == 1,
            EVP_EncryptFinal_ex(cipher, &tag, &length) == 1,
            EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, Int32(Self.tagLength), &tag) == 1
        else { throw .sealingFailed }
        output.replaceSubrange(..<nonce.count, with: nonce)
        output.replaceSubrange((output.count - tag.count)..., with: tag)
        return output
    }

    package func open(_ sealed: [UInt8], context: [UInt8]) throws(CryptographyError) -> [UInt8] {
        let overhead = Self.nonceLength + Self.tagLength
        guard sealed.count >= overhead, let cipher = EVP_CIPHER_CTX_new() else { throw .openingFailed }
        defer { EVP_CIPHER_CTX_free(cipher) }
        let nonce = Array(sealed.prefix(Self.nonceLength))
        let message = Array(sealed.dropFirst(Self.nonceLength).dropLast(Self.tagLength))
        var tag = Array(sealed.suffix(Self.tagLength))
        var output = [UInt8](repeating: 0, count: message.count)
        var length: Int32 = 0
        var nothing = [UInt8](repeating: 0, count: 16)
        guard EVP_DecryptInit_ex2(cipher, EVP_aes_256_gcm(), key, nonce, nil) == 1,
            EVP_DecryptUpdate(cipher, nil, &length, context, Int32(context.count)) == 1,
            EVP_DecryptUpdate(cipher, &output, &length, message, Int32(message.count)) == 1,
            EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, Int32(Self.tagLength), &tag) == 1,
            EVP_DecryptFinal_ex(cipher, &nothing, &length) == 1
        else {
            for box in former { if let opened = try? box.open(sealed, context: context) { return opened } }
            throw .openingFailed
        }
        return output
    }
}
