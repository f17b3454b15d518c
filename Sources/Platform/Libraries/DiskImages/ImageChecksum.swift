internal import CCrypto
import Encoding

/// The SHA-256 or SHA-512 of an image file, written as `sha256:HEX`.
package struct ImageChecksum: Equatable, Sendable, CustomStringConvertible {
    package enum Algorithm: String, CaseIterable, Sendable {
        case sha256, sha512

        var hexDigits: Int { self == .sha256 ? 64 : 128 }

        /// `SHA-256`
        package var title: String { "SHA-\(rawValue.suffix(3))" }
    }

    package let algorithm: Algorithm
    /// In lower case.
    package let hex: String

    /// For messages about a value that is none.
    package static let syntax = "sha256:HEX with 64 digits, or sha512:HEX with 128"

    /// The number of digits decides the algorithm.
    package init?(hex: some StringProtocol) {
        guard let algorithm = Algorithm.allCases.first(where: { $0.hexDigits == hex.utf8.count }),
            hex.utf8.allSatisfy({ ByteText.hexValue($0) != nil })
        else { return nil }
        self.algorithm = algorithm
        self.hex = hex.lowercased()
    }

    /// Reads `sha256:HEX`, `sha512:HEX` or the digits alone.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard let digits = parts.last, let checksum = ImageChecksum(hex: digits),
            parts.count == 1 || parts[0].lowercased() == checksum.algorithm.rawValue
        else { return nil }
        self = checksum
    }

    package var description: String { "\(algorithm.rawValue):\(hex)" }
}

/// Hashes data that arrives in pieces. Used by one thread.
package final class ImageHasher {
    private let context = EVP_MD_CTX_new()

    package init(_ algorithm: ImageChecksum.Algorithm) {
        EVP_DigestInit_ex(context, algorithm == .sha256 ? EVP_sha256() : EVP_sha512(), nil)
    }

    deinit { EVP_MD_CTX_free(context) }

    package func update(_ bytes: UnsafeRawBufferPointer) { EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) }

    /// The digest in hexadecimal digits. To be called once.
    package func finish() -> String {
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var length: UInt32 = 0
        EVP_DigestFinal_ex(context, &digest, &length)
        return String(decoding: ByteText.hex(Array(digest.prefix(Int(length)))), as: UTF8.self)
    }
}
