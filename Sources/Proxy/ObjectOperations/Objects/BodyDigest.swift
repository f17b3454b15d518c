package import Access
import CCrypto
package import NIOCore

/// What makes the ETag of a body that comes in pieces.
package protocol RunningMD5: AnyObject, Sendable {
    /// The next bytes.
    func update(_ bytes: ByteBuffer)
    /// The 16 bytes of the body's MD5. To be called once for it.
    func finish() -> [UInt8]
}

extension SeriesMD5: RunningMD5 {
    package func update(_ bytes: ByteBuffer) { bytes.withUnsafeReadableBytes { update($0) } }
}

/// A running MD5 over a body: the object's ETag.
package final class BodyDigest: RunningMD5, @unchecked Sendable {
    // Unchecked: one user at a time. An upload hands it to one worker after another, never to two at once.
    private let context: OpaquePointer

    package init() {
        context = EVP_MD_CTX_new()
        EVP_DigestInit_ex2(context, Self.md5, nil)
    }

    deinit { EVP_MD_CTX_free(context) }

    package func update(_ bytes: ByteBuffer) {
        bytes.withUnsafeReadableBytes { _ = EVP_DigestUpdate(context, $0.baseAddress, $0.count) }
    }

    /// 16 bytes; the digest is of no more use after this.
    package func finish() -> [UInt8] {
        [UInt8](count: 16) { bytes in
            var length: UInt32 = 16
            EVP_DigestFinal_ex(context, bytes.baseAddress, &length)
        }
    }

    /// Of a whole body.
    static func md5(_ body: ByteBuffer) -> [UInt8] {
        let digest = BodyDigest()
        digest.update(body)
        return digest.finish()
    }

    static func md5(_ bytes: [UInt8]) -> [UInt8] {
        let digest = BodyDigest()
        bytes.withUnsafeBytes { _ = EVP_DigestUpdate(digest.context, $0.baseAddress, $0.count) }
        return digest.finish()
    }

    /// Fetched once: an implicit fetch for each digest costs more than a small digest.
    nonisolated(unsafe) private static let md5 = EVP_MD_fetch(nil, "MD5", nil)
}
