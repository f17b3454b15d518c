import CCrypto
import Encoding
import PlatformKit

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
        let fields = [Array("ssh-rsa".utf8), try integer("e", of: key), try integer("n", of: key)]
        let blob = fields.flatMap { field in withUnsafeBytes(of: UInt32(field.count).bigEndian) { Array($0) } + field }
        return ("ssh-rsa \(String(decoding: ByteText.base64(blob), as: UTF8.self)) Generated-by-Nova", privateKey)
    }

    /// MD5 of an SSH key or SHA-1 of a certificate, as clients expect them; `nil` if the text is neither.
    static func fingerprint(of text: String, _ kind: KeyPair.Kind) -> String? {
        guard kind == .x509 else { return sshBlob(text).map { hexDigest("MD5", of: $0, separator: ":") } }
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

    /// The key in an OpenSSH line, if it has the fields that its type needs (RFC 4253 6.6).
    private static func sshBlob(_ line: String) -> [UInt8]? {
        let fieldCounts: [Substring: Int] = [
            "ssh-rsa": 3, "ssh-dss": 5, "ssh-ed25519": 2, "ecdsa-sha2-nistp256": 3, "ecdsa-sha2-nistp384": 3,
            "ecdsa-sha2-nistp521": 3, "sk-ssh-ed25519@openssh.com": 3, "sk-ecdsa-sha2-nistp256@openssh.com": 4,
        ]
        let words = line.split(whereSeparator: \.isWhitespace)
        guard words.count >= 2, let blob = ByteText.bytes(base64: Array(words[1].utf8)) else { return nil }
        var (rest, fields) = (blob[...], [ArraySlice<UInt8>]())
        while !rest.isEmpty {
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            guard rest.count >= 4 + length else { return nil }
            fields.append(rest.dropFirst(4).prefix(length))
            rest = rest.dropFirst(4 + length)
        }
        return fields.count == fieldCounts[words[0]] && fields[0].elementsEqual(words[0].utf8) ? blob : nil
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
