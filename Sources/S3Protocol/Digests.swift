internal import Access
internal import CCrypto

/// The digests that the S3 API asks for, besides the ETag's.
enum DigestAlgorithm {
    case sha1
    case sha256
    case sha512
    case md5

    /// Bytes of a digest.
    var length: Int {
        switch self {
        case .sha1: 20
        case .sha256: 32
        case .sha512: 64
        case .md5: 16
        }
    }

    /// Of a whole message.
    func digest(of message: [UInt8]) -> [UInt8] { message.withUnsafeBytes { digest(of: $0) } }

    func digest(of message: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](count: length) { output in
            let done = EVP_Digest(message.baseAddress, message.count, output.baseAddress, nil, algorithm, nil)
            precondition(done == 1, "libcrypto refused a digest")
        }
    }

    /// Fetched once: an implicit fetch costs more than the digest of a short message.
    fileprivate var algorithm: OpaquePointer? {
        switch self {
        case .sha1: Self.sha1Algorithm
        case .sha256: Self.sha256Algorithm
        case .sha512: Self.sha512Algorithm
        case .md5: Self.md5Algorithm
        }
    }

    nonisolated(unsafe) private static let sha1Algorithm = EVP_MD_fetch(nil, "SHA1", nil)
    nonisolated(unsafe) private static let sha256Algorithm = EVP_MD_fetch(nil, "SHA256", nil)
    nonisolated(unsafe) private static let sha512Algorithm = EVP_MD_fetch(nil, "SHA512", nil)
    nonisolated(unsafe) private static let md5Algorithm = EVP_MD_fetch(nil, "MD5", nil)
}

/// A digest over bytes that go by.
final class RunningDigest: @unchecked Sendable {
    // Unchecked: one user at a time.
    private let algorithm: DigestAlgorithm
    private var sha256 = SHA256_CTX()
    /// Of other algorithms.
    private let context: OpaquePointer?

    init(_ algorithm: DigestAlgorithm) {
        self.algorithm = algorithm
        context = algorithm == .sha256 ? nil : EVP_MD_CTX_new()
        begin()
    }

    deinit { if let context { EVP_MD_CTX_free(context) } }

    private func begin() {
        guard algorithm != .sha256 else { return crypto_sha256_begin(&sha256) }
        EVP_DigestInit_ex2(context, algorithm.algorithm, nil)
    }

    func update(_ bytes: UnsafeRawBufferPointer) {
        guard algorithm != .sha256 else { return crypto_sha256_update(&sha256, bytes.baseAddress, bytes.count) }
        EVP_DigestUpdate(context, bytes.baseAddress, bytes.count)
    }

    /// Writes the digest of what came since the last call. The next one begins with this.
    func finish(into output: UnsafeMutableRawBufferPointer) {
        precondition(output.count == algorithm.length, "\(algorithm) has \(algorithm.length) bytes")
        if algorithm == .sha256 {
            crypto_sha256_finish(&sha256, output.baseAddress)
        } else {
            EVP_DigestFinal_ex(context, output.baseAddress, nil)
        }
        begin()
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
