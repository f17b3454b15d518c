import Access
import Daemon
import JSON
import LocalNode

/// A node's certificate from the cluster's authority. It is kept in a file, so that a restart changes no fingerprint.
struct OwnCertificate: StoredValue, Equatable {
    /// What a certificate is for.
    struct Hosts: StoredValue, Equatable {
        /// What the operator has configured.
        let names: [String]
        /// The machine's.
        let addresses: [String]
    }

    let hosts: Hosts
    /// Seconds since 1970.
    let issued: Int
    /// As PEM.
    let certificate, key, authority: [UInt8]

    private static let maxFileBytes = 1 << 20
    private static let purpose = "node certificate 1"
    /// A certificate is valid from a day before it was issued.
    private static let maxSecondsAhead = 43_200

    /// With the authority, so that `ringfort login` goes on trusting a renewed certificate.
    var identity: ServerIdentity { ServerIdentity(chain: certificate + authority, key: key) }

    /// Returns `last` while it still serves, and otherwise a new certificate.
    static func current(
        after last: OwnCertificate?, for hosts: Hosts, from authority: CertificateAuthority, now: Int
    ) throws -> OwnCertificate {
        if let last, last.serves(hosts, now: now) { return last }
        let new = try authority.issue(for: hosts.addresses + hosts.names, now: now)
        return OwnCertificate(
            hosts: hosts, issued: now, certificate: new.chain, key: new.key,
            authority: try last?.authority ?? authority.certificate())
    }

    /// An address that is missing is no reason for a new one: bridges and a virtual IP come only after the start.
    private func serves(_ wanted: Hosts, now: Int) -> Bool {
        let period = (issued - Self.maxSecondsAhead)..<(issued + CertificateAuthority.lifetime / 2)
        return period.contains(now) && Set(wanted.names) == Set(hosts.names)
            && Set(wanted.addresses).isSubset(of: hosts.addresses + hosts.names)
    }

    /// `nil` if the file is missing, damaged or another cluster's.
    static func read(from directory: ClusterDirectory, key: ClusterKey) -> OwnCertificate? {
        guard let sealed = try? AtomicFile.read(directory.file(ClusterDirectory.certificateName), limit: maxFileBytes),
            let bytes = try? SealedBox(key: key.derive(purpose)).open(sealed, context: [])
        else { return nil }
        return try? JSONValue(parsing: bytes).read(as: OwnCertificate.self)
    }

    func write(to directory: ClusterDirectory, key: ClusterKey) throws {
        let sealed = try SealedBox(key: key.derive(Self.purpose)).seal(stored.encoded, context: [])
        try AtomicFile.write(sealed, to: directory.file(ClusterDirectory.certificateName), mode: 0o600)
    }
}
