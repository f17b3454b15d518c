import CCrypto
import PlatformKit
import ServiceAPI

/// Generates and checks keys with libcrypto.
enum KeyMaterial {
    private static let failure = Fault(500, "The key could not be generated.", detail: "libcrypto has failed")

    /// A new RSA key: the public half as an OpenSSH line or a self-signed certificate, the private half as PEM.
    static func generate(_ kind: KeyPair.Kind, for user: String) throws -> (publicKey: String, privateKey: String) {
        var key: OpaquePointer?
        let generator = EVP_PKEY_CTX_new_from_name(nil, "RSA", nil)
        defer {
            EVP_PKEY_CTX_free(generator)
            EVP_PKEY_free(key)
        }
        guard EVP_PKEY_keygen_init(generator) == 1, EVP_PKEY_CTX_set_rsa_keygen_bits(generator, 2048) == 1,
            EVP_PKEY_generate(generator, &key) == 1
        else { throw failure }
        let privateKey = try pem { PEM_write_bio_PrivateKey_traditional($0, key, nil, nil, 0, nil, nil) }
        if kind == .x509 { return (try certificate(of: key, for: user), privateKey) }
        guard let publicKey = try sshKey(key) else { throw failure }
        return ("\(publicKey.text) Generated-by-Nova", privateKey)
    }

    /// The key in a SubjectPublicKeyInfo or, with `isPKCS1`, an RSAPublicKey. `nil` if SSH has no such key.
    static func sshKey(der: [UInt8], isPKCS1: Bool) throws -> SSHKey? {
        let key = der.withUnsafeBufferPointer { bytes in
            var cursor = bytes.baseAddress
            return isPKCS1
                ? d2i_PublicKey(EVP_PKEY_RSA, nil, &cursor, bytes.count) : d2i_PUBKEY(nil, &cursor, bytes.count)
        }
        defer {
            EVP_PKEY_free(key)
            ERR_clear_error()
        }
        return try key.flatMap(sshKey)
    }

    /// The SHA-1 of a certificate, as clients expect it; `nil` if the text has none.
    static func fingerprint(ofCertificate text: String) -> String? {
        let certificate = Array(text.utf8).withUnsafeBytes { bytes -> OpaquePointer? in
            guard !bytes.isEmpty, let input = BIO_new_mem_buf(bytes.baseAddress, Int32(bytes.count)) else { return nil }
            defer { BIO_free(input) }
            return PEM_read_bio_X509(input, nil, { _, _, _, _ in 0 }, nil)
        }
        var encoded: UnsafeMutablePointer<UInt8>?
        defer {
            X509_free(certificate)
            CRYPTO_free(encoded, nil, 0)
            ERR_clear_error()
        }
        let count = certificate == nil ? 0 : Int(i2d_X509(certificate, &encoded))
        guard count > 0 else { return nil }
        return hexDigest("SHA1", of: Array(UnsafeBufferPointer(start: encoded, count: count)), separator: ":")
    }

    /// RFC 4253 6.6, RFC 5656 3.1 and RFC 8709 4.
    private static func sshKey(_ key: OpaquePointer?) throws -> SSHKey? {
        if EVP_PKEY_is_a(key, "RSA") == 1 {
            return SSHKey(type: "ssh-rsa", fields: [try integer("e", of: key), try integer("n", of: key)])
        }
        var (point, count) = ([UInt8](repeating: 0, count: 256), 0)
        let parameter = EVP_PKEY_is_a(key, "EC") == 1 ? "encoded-pub-key" : "pub"
        guard EVP_PKEY_get_octet_string_param(key, parameter, &point, point.count, &count) == 1 else { return nil }
        point.removeLast(point.count - count)
        if EVP_PKEY_is_a(key, "ED25519") == 1 { return SSHKey(type: "ssh-ed25519", fields: [point]) }
        var group = [CChar](repeating: 0, count: 64)
        guard EVP_PKEY_get_group_name(key, &group, group.count, &count) == 1, point.first == 4 else { return nil }
        let curves = ["prime256v1": "nistp256", "secp384r1": "nistp384", "secp521r1": "nistp521"]
        let name = String(decoding: group.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return curves[name].map { SSHKey(type: "ecdsa-sha2-\($0)", fields: [Array($0.utf8), point]) }
    }

    /// A parameter of a key as SSH writes integers: big-endian, with a sign bit.
    private static func integer(_ name: String, of key: OpaquePointer?) throws -> [UInt8] {
        var number: OpaquePointer?
        defer { BN_free(number) }
        guard EVP_PKEY_get_bn_param(key, name, &number) == 1 else { throw failure }
        let count = BN_num_bits(number) / 8 + 1
        var bytes = [UInt8](repeating: 0, count: Int(count))
        guard BN_bn2binpad(number, &bytes, count) == count else { throw failure }
        return bytes
    }

    private static func certificate(of key: OpaquePointer?, for user: String) throws -> String {
        guard let certificate = X509_new() else { throw failure }
        defer { X509_free(certificate) }
        let (name, common) = (X509_get_subject_name(certificate), Array(user.utf8.prefix(64)))
        guard X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, common, Int32(common.count), -1, 0) == 1,
            X509_set_issuer_name(certificate, name) == 1, X509_set_pubkey(certificate, key) == 1,
            ASN1_INTEGER_set(X509_get_serialNumber(certificate), Int.random(in: 1...Int.max)) == 1,
            X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != nil,
            X509_gmtime_adj(X509_getm_notAfter(certificate), 3650 * 86400) != nil,
            X509_sign(certificate, key, EVP_sha256()) > 0
        else { throw failure }
        return try pem { PEM_write_bio_X509($0, certificate) }
    }

    private static func pem(_ write: (OpaquePointer) -> Int32) throws -> String {
        guard let output = BIO_new(BIO_s_mem()) else { throw failure }
        defer { BIO_free(output) }
        guard write(output) == 1 else { throw failure }
        let count = Int32(BIO_ctrl_pending(output))
        var bytes = [UInt8](repeating: 0, count: Int(count))
        guard BIO_read(output, &bytes, count) == count else { throw failure }
        return String(decoding: bytes, as: UTF8.self)
    }
}
