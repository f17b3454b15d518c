import Testing

@testable import Access

/// What the certificates say is looked at by other programs: `Tests/Integration/access/test_tls.py`.
struct CertificateAuthorityTests {
    private let authority = CertificateAuthority(clusterKey: ClusterKey(secret: [1, 2, 3]), clusterID: "0123456789")
    private let now = 1_800_000_000

    @Test func eachServerHasAKeyOfItsOwn() throws {
        let first = try authority.issue(for: ["store.example.com"], now: now)
        let second = try authority.issue(for: ["store.example.com"], now: now)
        #expect(first.chain.starts(with: "-----BEGIN CERTIFICATE-----\n".utf8))
        #expect(first.key.starts(with: "-----BEGIN PRIVATE KEY-----\n".utf8))
        #expect(first.key != second.key)
        #expect(try authority.certificate().starts(with: "-----BEGIN CERTIFICATE-----\n".utf8))
    }

    @Test func whatIsNoNameGetsIntoNoCertificate() throws {
        let wrong = ["", "a,DNS:bank.example.com", "a b", "store:80", "x\n", "é.example.com"]
        #expect(throws: CryptographyError.certificateFailed) { try authority.issue(for: wrong, now: now) }
        _ = try authority.issue(for: wrong + ["*.example.com", "10.0.0.1", "fd00::1"], now: now)
    }
}
