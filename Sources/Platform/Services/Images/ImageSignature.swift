import Access
internal import CCrypto
import Daemon
import NIOCore
import PlatformKit
import SQL

/// Checks an image's data against its `img_signature` properties and a certificate in the key manager.
///
/// Source: Glance's manual, "Image Signature Verification".
final class ImageSignature {
    static let prefix = "img_signature"

    private static let suffixes = ["", "_hash_method", "_key_type", "_certificate_uuid"]
    private static let hashMethods = ["SHA-224", "SHA-256", "SHA-384", "SHA-512"]

    private let context = EVP_MD_CTX_new()
    private let signature: [UInt8]

    /// `nil` for an image that is not signed.
    ///
    /// - Parameter certificate: returns the payload of a secret.
    init?(of image: Image, now: Int64, certificate: (_ id: String) throws -> [UInt8]) throws {
        guard image.isSigned else { return nil }
        let values = try Self.suffixes.map { suffix in
            guard let value = image.properties.first(where: { $0.name == Self.prefix + suffix })?.value else {
                throw Self.failure("the property \(Self.prefix + suffix) is missing")
            }
            return value
        }
        let (method, type, id) = (values[1], values[2], values[3])
        guard let signature = ByteText.bytes(base64: values[0].utf8.filter { $0 > 32 }) else {
            throw Self.failure("\(Self.prefix) is not in Base64")
        }
        self.signature = signature
        guard Self.hashMethods.contains(method) else {
            throw Self.failure("the hash method is none of \(Self.hashMethods.joined(separator: ", "))")
        }
        guard let algorithm = type.hasPrefix("ECC_") ? "EC" : ["RSA-PSS": "RSA", "DSA": "DSA"][type] else {
            throw Self.failure("the key type is none of RSA-PSS, DSA and ECC_…")
        }
        guard id.utf8.count == 36, id.allSatisfy({ $0.isHexDigit || $0 == "-" }) else {
            throw Self.failure("the certificate's id is not a UUID")
        }
        try begin(with: try certificate(id), algorithm, method, now: now)
    }

    deinit { EVP_MD_CTX_free(context) }

    private func begin(with stored: [UInt8], _ algorithm: String, _ method: String, now: Int64) throws(Fault) {
        defer { ERR_clear_error() }
        let certificate = stored.withUnsafeBytes { bytes in
            let input = BIO_new_mem_buf(bytes.baseAddress, Int32(clamping: bytes.count))
            defer { BIO_free(input) }
            // The empty passphrase keeps OpenSSL from asking for one.
            return stored.contains("-----BEGIN ".utf8)
                ? PEM_read_bio_X509(input, nil, { _, _, _, _ in 0 }, nil) : d2i_X509_bio(input, nil)
        }
        defer { X509_free(certificate) }
        guard let certificate, let key = X509_get0_pubkey(certificate) else {
            throw Self.failure("the secret is not an X.509 certificate in PEM or DER")
        }
        var time = Int(now)
        guard X509_cmp_time(X509_get0_notBefore(certificate), &time) < 0,
            X509_cmp_time(X509_get0_notAfter(certificate), &time) > 0
        else { throw Self.failure("the certificate has expired, or is not valid yet") }
        var options: OpaquePointer?
        guard EVP_PKEY_is_a(key, algorithm) == 1,
            EVP_DigestVerifyInit_ex(context, &options, method, nil, nil, key, nil) == 1,
            algorithm != "RSA" || EVP_PKEY_CTX_ctrl_str(options, "rsa_padding_mode", "pss") > 0
        else { throw Self.failure("the certificate's key is not of the given key type") }
    }

    /// Passes the data on, and throws in place of its end if the signature is false.
    func checking(_ next: @escaping () throws -> ByteBuffer?) -> () throws -> ByteBuffer? {
        var isVerified = false
        return { [self] in
            if let chunk = try next() {
                _ = chunk.withUnsafeReadableBytes { EVP_DigestVerifyUpdate(context, $0.baseAddress, $0.count) }
                return chunk
            }
            defer { ERR_clear_error() }
            isVerified = isVerified || EVP_DigestVerifyFinal(context, signature, signature.count) == 1
            guard isVerified else { throw Self.failure("the signature does not match the data") }
            return nil
        }
    }

    static func failure(_ reason: String) -> Fault { .invalid("Signature verification failed: \(reason).") }
}

extension Image {
    var isSigned: Bool { properties.contains { $0.name.hasPrefix(ImageSignature.prefix) } }
}

extension ImageData {
    /// Adds the check of the image's signature, if it has one. The certificate is read with the caller's rights.
    ///
    /// - Parameter call: `nil` for an import that goes on after an interruption.
    func verifying(_ id: String, for call: Call?) throws -> (@escaping () throws -> ByteBuffer?) -> () throws ->
        ByteBuffer?
    {
        guard let image = try images.database.read({ try images.image(id, $0) }) else { throw Self.gone }
        let signature = try ImageSignature(of: image, now: images.now()) { secret in
            guard let call, let caller = call.caller else {
                throw ImageSignature.failure("the import was interrupted. Begin it again")
            }
            guard let keyManager = keyManager() else { throw Fault(503, "The key manager is not running.") }
            final class Sink { var bytes: [UInt8] = [] }
            let sink = Sink()
            do {
                try keyManager.send(
                    "GET", ["v1", "secrets", secret, "payload"], as: caller, requestID: call.id, isByService: false
                )
                .stream?.produce { sink.bytes += $0.readableBytesView }
            } catch let fault as Fault where fault.status < 500 {
                throw ImageSignature.failure("the key manager has no certificate \(secret) that you may read")
            }
            return sink.bytes
        }
        return signature?.checking ?? { $0 }
    }
}
