import CCrypto
import Encoding

extension String? {
    /// Clients send an empty string for an optional field that they have no value for.
    var nonEmpty: String? { self == "" ? nil : self }
}

/// A digest in hexadecimal. `algorithm` is libcrypto's name for it.
func hexDigest(_ algorithm: String, of bytes: [UInt8], separator: String = "") -> String {
    var digest = [UInt8](repeating: 0, count: 64)
    var count = 0
    EVP_Q_digest(nil, algorithm, nil, bytes, bytes.count, &digest, &count)
    return digest.prefix(count).map { String(decoding: ByteText.hex([$0]), as: UTF8.self) }.joined(separator: separator)
}
