internal import Access
internal import CCrypto

/// The digests that the S3 API asks for, besides the ETag's.
enum DigestAlgorithm {
    case sha1
    case sha256

    /// Bytes of a digest.
    var length: Int { self == .sha1 ? 20 : 32 }

    /// Of a whole message.
    func digest(of message: [UInt8]) -> [UInt8] { message.withUnsafeBytes { digest(of: $0) } }

    func digest(of message: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](count: length) { output in
            let done = EVP_Digest(message.baseAddress, message.count, output.baseAddress, nil, algorithm, nil)
            precondition(done == 1, "libcrypto refused a digest")
        }
    }

    /// Fetched once: an implicit fetch costs more than the digest of a short message.
    fileprivate var algorithm: OpaquePointer? { self == .sha1 ? Self.sha1Algorithm : Self.sha256Algorithm }

    nonisolated(unsafe) private static let sha1Algorithm = EVP_MD_fetch(nil, "SHA1", nil)
    nonisolated(unsafe) private static let sha256Algorithm = EVP_MD_fetch(nil, "SHA256", nil)
}

/// A digest over bytes that go by.
final class RunningDigest: @unchecked Sendable {
    // Unchecked: one user at a time.
    private let context: OpaquePointer
    private let algorithm: DigestAlgorithm
    /// libcrypto takes memory for each beginning, and most of these are used once.
    private var hasBegun = false

    init(_ algorithm: DigestAlgorithm) {
        self.algorithm = algorithm
        context = EVP_MD_CTX_new()
    }

    deinit { EVP_MD_CTX_free(context) }

    func update(_ bytes: UnsafeRawBufferPointer) {
        begin()
        EVP_DigestUpdate(context, bytes.baseAddress, bytes.count)
    }

    private func begin() {
        if !hasBegun { EVP_DigestInit_ex2(context, algorithm.algorithm, nil) }
        hasBegun = true
    }

    private func finish(into output: UnsafeMutableRawBufferPointer) {
        begin()
        EVP_DigestFinal_ex(context, output.baseAddress, nil)
        hasBegun = false
    }

    /// That of a whole message, when no other is under way; takes no memory, unlike `DigestAlgorithm.digest`.
    func digest(of message: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer) {
        update(message)
        finish(into: output)
    }

    /// The digest of what came since the last call. The next one begins with this.
    func finish() -> [UInt8] {
        [UInt8](count: algorithm.length) { finish(into: $0) }
    }
}
