internal import CCrypto

/// What a TLS server shows to those who don't know it, and the private key to that.
package struct ServerIdentity: Equatable, Sendable {
    /// Its certificate, then those of who vouches for it, as PEM.
    package var chain: [UInt8]
    /// As PEM: a secret.
    package var key: [UInt8]

    package init(chain: [UInt8], key: [UInt8]) {
        self.chain = chain
        self.key = key
    }
}

/// Vouches for the servers of a cluster to its clients, who hold no key of it (RFC 5280).
///
/// Its key is derived from the cluster's. So all nodes have the same authority without a word about it, and a client that trusts one of them
/// trusts them all.
package struct CertificateAuthority: Sendable {
    private let secret: [UInt8]
    private let name: String

    /// Seconds for which a server's certificate is good: browsers take none of more than 398 days.
    package static let lifetime = 397 * day
    private static let day = 86_400
    /// The years 2025 to 2049, in seconds since 1970: the certificate of the authority says the same whoever makes it.
    private static let years = 1_735_689_600..<2_524_608_000

    /// - Parameter clusterID: tells the authorities of several clusters apart.
    package init(clusterKey: ClusterKey, clusterID: String) {
        secret = clusterKey.derive("certificates")
        name = "Ringfort " + clusterID.prefix(8)
    }

    /// What clients are to trust, as PEM. The signature is another one each time, the authority is the same.
    package func certificate() throws(CryptographyError) -> [UInt8] {
        let key = try KeyPair(secret: secret)
        return try certificate(key).pem()
    }

    /// A new key, and a certificate for it.
    ///
    /// - Parameters:
    ///   - hosts: the names and addresses by which clients know the server; a name may begin with `*.`.
    ///   - now: seconds since 1970.
    /// - Throws: also when none of the hosts is a name or an address.
    package func issue(for hosts: [String], now: Int) throws(CryptographyError) -> ServerIdentity {
        let names = hosts.compactMap(Self.alternativeName)
        guard !names.isEmpty else { throw .certificateFailed }
        let authorityKey = try KeyPair(secret: secret)
        let authority = try certificate(authorityKey)
        let key = try KeyPair(secret: try RandomBytes.make(KeyPair.length))
        // Clocks of clients may be behind.
        let certificate = try Certificate(
            subject: "Ringfort", issuer: name, key: key, serial: try RandomBytes.makeUInt64() >> 1,
            valid: now - Self.day..<now + Self.lifetime - Self.day)
        try certificate.add(NID_basic_constraints, "critical,CA:FALSE", issuer: authority)
        try certificate.add(NID_key_usage, "critical,digitalSignature", issuer: authority)
        try certificate.add(NID_ext_key_usage, "serverAuth,clientAuth", issuer: authority)
        try certificate.add(NID_subject_key_identifier, "hash", issuer: authority)
        try certificate.add(NID_authority_key_identifier, "keyid:always", issuer: authority)
        try certificate.add(NID_subject_alt_name, names.joined(separator: ","), issuer: authority)
        try certificate.sign(authorityKey)
        return ServerIdentity(chain: try certificate.pem(), key: try key.pem())
    }

    private func certificate(_ key: KeyPair) throws(CryptographyError) -> Certificate {
        let certificate = try Certificate(subject: name, issuer: name, key: key, serial: 1, valid: Self.years)
        try certificate.add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0", issuer: certificate)
        try certificate.add(NID_key_usage, "critical,keyCertSign,cRLSign", issuer: certificate)
        try certificate.add(NID_subject_key_identifier, "hash", issuer: certificate)
        try certificate.sign(key)
        return certificate
    }

    /// As libcrypto writes one; `nil` for what is none, or would be taken for two.
    private static func alternativeName(_ host: String) -> String? {
        if let address = a2i_IPADDRESS(host) {
            ASN1_OCTET_STRING_free(address)
            return "IP:" + host
        }
        let isSound = host.utf8.allSatisfy {
            switch $0 {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "*"):
                true
            default: false
            }
        }
        return isSound && !host.isEmpty ? "DNS:" + host : nil
    }
}

/// A private and a public key on the curve P-256.
private final class KeyPair {
    let pointer: OpaquePointer

    /// Bytes of a secret.
    static let length = 32

    /// - Parameter secret: 32 bytes; the same ones make the same keys.
    init(secret: [UInt8]) throws(CryptographyError) {
        guard let pointer = Self.make(secret) else { throw .certificateFailed }
        self.pointer = pointer
    }

    deinit { EVP_PKEY_free(pointer) }

    private static func make(_ secret: [UInt8]) -> OpaquePointer? {
        guard let group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1) else { return nil }
        defer { EC_GROUP_free(group) }
        guard let order = EC_GROUP_get0_order(group), let work = BN_CTX_new() else { return nil }
        defer { BN_CTX_free(work) }
        guard let number = BN_bin2bn(secret, Int32(secret.count), nil) else { return nil }
        defer { BN_clear_free(number) }
        guard BN_nnmod(number, number, order, work) == 1, let point = EC_POINT_new(group) else { return nil }
        defer { EC_POINT_free(point) }
        // Twice 32 bytes, and what says that both numbers are there.
        var open = [UInt8](repeating: 0, count: 65)
        guard EC_POINT_mul(group, point, number, nil, nil, work) == 1,
            EC_POINT_point2oct(group, point, POINT_CONVERSION_UNCOMPRESSED, &open, open.count, work) == open.count
        else { return nil }
        return crypto_p256_pair(number, open, open.count)
    }

    func pem() throws(CryptographyError) -> [UInt8] {
        try PEM.write { PEM_write_bio_PrivateKey($0, pointer, nil, nil, 0, nil, nil) }
    }
}

/// An X.509 certificate (version 3) that is being written.
private final class Certificate {
    let pointer: OpaquePointer

    /// - Parameter valid: seconds since 1970.
    init(
        subject: String, issuer: String, key: KeyPair, serial: UInt64, valid: Range<Int>
    ) throws(CryptographyError) {
        guard let pointer = X509_new() else { throw .certificateFailed }
        self.pointer = pointer
        var (begin, end) = (valid.lowerBound, valid.upperBound - 1)
        // 2 stands for the third version.
        guard X509_set_version(pointer, 2) == 1,
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(pointer), serial) == 1,
            X509_time_adj_ex(X509_getm_notBefore(pointer), 0, 0, &begin) != nil,
            X509_time_adj_ex(X509_getm_notAfter(pointer), 0, 0, &end) != nil,
            X509_set_pubkey(pointer, key.pointer) == 1,
            Self.with(name: subject, { X509_set_subject_name(pointer, $0) }),
            Self.with(name: issuer, { X509_set_issuer_name(pointer, $0) })
        else { throw .certificateFailed }
    }

    deinit { X509_free(pointer) }

    private static func with(name text: String, _ use: (OpaquePointer) -> Int32) -> Bool {
        guard let name = X509_NAME_new() else { return false }
        defer { X509_NAME_free(name) }
        let isNamed = X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, text, -1, -1, 0) == 1
        return isNamed && use(name) == 1
    }

    /// - Parameter value: as in libcrypto's configuration files (x509v3_config).
    func add(_ extensionID: Int32, _ value: String, issuer: Certificate) throws(CryptographyError) {
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, issuer.pointer, pointer, nil, nil, 0)
        guard let made = X509V3_EXT_conf_nid(nil, &context, extensionID, value) else { throw .certificateFailed }
        defer { X509_EXTENSION_free(made) }
        guard X509_add_ext(pointer, made, -1) == 1 else { throw .certificateFailed }
    }

    func sign(_ key: KeyPair) throws(CryptographyError) {
        guard X509_sign(pointer, key.pointer, EVP_sha256()) > 0 else { throw .certificateFailed }
    }

    func pem() throws(CryptographyError) -> [UInt8] { try PEM.write { PEM_write_bio_X509($0, pointer) } }
}

/// Text around base64 (RFC 7468).
private enum PEM {
    static func write(_ body: (OpaquePointer) -> Int32) throws(CryptographyError) -> [UInt8] {
        guard let output = BIO_new(BIO_s_mem()) else { throw .certificateFailed }
        defer { BIO_free(output) }
        guard body(output) == 1 else { throw .certificateFailed }
        var text = [UInt8](repeating: 0, count: BIO_ctrl_pending(output))
        var count = 0
        guard BIO_read_ex(output, &text, text.count, &count) == 1, count == text.count else { throw .certificateFailed }
        return text
    }
}
