import CCertificates
import HAProxy
import PlatformKit

/// What the TLS of listeners and pools has in common.
struct TLSSettings: RowDocument {
    @Field(["tls_ciphers", .clearable, .maxLength(2048), .word(or: ":+-_!@=,"), .writable]) var ciphers: String?
    @Field([
        "tls_versions", .clearable, .maxCount(4), .each(.oneOf(HAProxyConfiguration.tlsVersions, ignoringCase: true)),
        .writable,
    ])
    var versions: [String]?
    @Field([.clearable, .maxCount(3), .each(.oneOf(["h2", "http/1.1", "http/1.0"], ignoringCase: true)), .writable])
    var alpnProtocols: [String]?
    /// The copies that `BalancerCertificates` makes, by `CertificateReference.key`.
    @Field var certificates: [String: String]?

    /// Checks the settings, and keeps the copies that these references need.
    mutating func settle(for references: [CertificateReference], _ tx: Transaction) throws {
        if let ciphers, !certificate_has_ciphers(ciphers) {
            throw Fault.invalid("tls_ciphers names no cipher for TLS 1.2 that OpenSSL knows.")
        }
        let places = Set((versions ?? []).compactMap(HAProxyConfiguration.tlsVersions.firstIndex))
        guard (places.max() ?? 0) - (places.min() ?? 0) < max(places.count, 1) else {
            throw Fault.invalid("tls_versions cannot leave out a version between two others.")
        }
        var copies: [String: String] = [:]
        for key in references.map(\.key) {
            guard let copy = tx.certificates[key] ?? certificates?[key] else {
                throw Fault(503, "The key manager is not running.")
            }
            copies[key] = copy
        }
        certificates = copies.isEmpty ? nil : copies
    }
}

/// The address of a secret or container in the key manager, and what it is read as.
struct CertificateReference: Hashable {
    /// An identity is a private key with its certificate chain.
    enum Use: String {
        case identity, authorities, revocations
    }

    let use: Use
    let url: String

    var key: String { "\(use.rawValue) \(url)" }

    static func all(identities: [String?], authorities: String?, revocations: String?) -> [Self] {
        let named = identities.map { (Use.identity, $0) } + [(.authorities, authorities), (.revocations, revocations)]
        return named.compactMap { use, url in url.map { Self(use: use, url: $0) } }
    }
}
