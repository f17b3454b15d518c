internal import CCrypto
import Encoding

/// HMAC (RFC 2104) with keys that users choose, for URLs and forms that they sign.
package enum KeyedDigest: String, CaseIterable, Sendable {
    /// Still asked for by older clients.
    case sha1
    case sha256
    case sha512

    /// Bytes of a code.
    package var length: Int {
        switch self {
        case .sha1: 20
        case .sha256: 32
        case .sha512: 64
        }
    }

    package func code(of message: [UInt8], key: [UInt8]) -> [UInt8] {
        let length = length
        return [UInt8](unsafeUninitializedCapacity: length) { output, count in
            var written: UInt32 = 0
            let done = HMAC(
                algorithm, key, Int32(key.count), message, message.count, output.baseAddress, &written)
            precondition(done != nil && written == UInt32(length), "libcrypto refused HMAC")
            count = length
        }
    }

    /// Whether `code` is that of the message; takes as long wherever they differ.
    package func verify(_ code: [UInt8], of message: [UInt8], key: [UInt8]) -> Bool {
        let expected = self.code(of: message, key: key)
        return expected.withUnsafeBytes { expected in code.withUnsafeBytes { equalInConstantTime(expected, $0) } }
    }

    /// Fetched once: an implicit fetch costs more than the digest of a short message.
    private var algorithm: OpaquePointer? {
        switch self {
        case .sha1: Self.sha1Algorithm
        case .sha256: Self.sha256Algorithm
        case .sha512: Self.sha512Algorithm
        }
    }

    nonisolated(unsafe) private static let sha1Algorithm = EVP_MD_fetch(nil, "SHA1", nil)
    nonisolated(unsafe) private static let sha256Algorithm = EVP_MD_fetch(nil, "SHA256", nil)
    nonisolated(unsafe) private static let sha512Algorithm = EVP_MD_fetch(nil, "SHA512", nil)
}

/// A code as it stands in URLs and forms: hexadecimal digits, whose number tells the algorithm, or `sha256:` and base64 of either alphabet.
package struct KeyedSignature: Equatable, Sendable {
    package var digest: KeyedDigest
    package var code: [UInt8]

    package init?(_ text: some BidirectionalCollection<UInt8>) {
        let digest: KeyedDigest?
        if let colon = text.firstIndex(of: UInt8(ascii: ":")) {
            digest = KeyedDigest(rawValue: String(decoding: text[..<colon], as: UTF8.self))
            let base64 = text[text.index(after: colon)...]
            let end = base64.lastIndex { $0 != UInt8(ascii: "=") }.map { base64.index(after: $0) } ?? base64.startIndex
            guard let code = ByteText.bytes(base64: base64) ?? ByteText.bytes(base64URL: base64[..<end]) else {
                return nil
            }
            self.code = code
        } else {
            guard let code = ByteText.bytes(hex: text) else { return nil }
            self.code = code
            digest = KeyedDigest.allCases.first { $0.length == code.count }
        }
        guard let digest, code.count == digest.length else { return nil }
        self.digest = digest
    }
}
