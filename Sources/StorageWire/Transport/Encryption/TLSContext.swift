internal import CSSL
import TLS

/// What all TLS connections of a cluster have in common: TLS 1.3 with a key that both ends know already (RFC 8446 2.2), and nothing else. Those to
/// others have another one.
///
/// The key is derived from the cluster's, its identity is the id of the cluster; there are no certificates. Every connection also agrees on a
/// fresh secret (`psk_dhe_ke`, X25519), so that who records it and gets hold of the cluster's key later reads nothing.
final class TLSContext: Sendable {
    let configuration: TLSConfiguration
    let identity: [UInt8]
    fileprivate let key: [UInt8]
    /// Whether the other end has to know the key. If not, servers show a certificate.
    let isOfCluster: Bool
    /// Whether clients look at what a server shows.
    let checksServers: Bool

    private static let cipherSuite = "TLS_AES_128_GCM_SHA256"
    /// The number of that in RFC 8446 B.4.
    fileprivate static let cipherSuiteNumber: [UInt8] = [0x13, 0x01]
    private static let label = Array("ringfort storage wire tls\0".utf8)

    init(clusterId: [UInt8], key: ClusterKey) {
        isOfCluster = true
        // Nobody is trusted for a certificate, so a server that shows one instead of the key is refused.
        checksServers = true
        identity = clusterId
        self.key = key.code(for: Self.label + clusterId)
        guard let configuration = try? TLSConfiguration.preSharedKey(cipherSuite: Self.cipherSuite, group: "X25519")
        else { preconditionFailure("libssl does not have TLS 1.3 with AES-GCM and X25519") }
        SSL_CTX_set_psk_use_session_callback(configuration.pointer) { ssl, _, identity, length, session in
            guard let engine = TLSEngine.of(ssl) else { return 0 }
            engine.context.identity.withUnsafeBufferPointer {
                identity?.pointee = $0.baseAddress
                length?.pointee = $0.count
            }
            session?.pointee = engine.context.session(for: ssl)
            return 1
        }
        SSL_CTX_set_psk_find_session_callback(configuration.pointer) { ssl, identity, length, session in
            session?.pointee = nil
            guard let engine = TLSEngine.of(ssl) else { return 0 }
            let shown = UnsafeBufferPointer(start: identity, count: length)
            // Not a secret. Without a session the handshake fails, for there is no certificate.
            guard shown.elementsEqual(engine.context.identity) else { return 1 }
            engine.isOfCluster = true
            session?.pointee = engine.context.session(for: ssl)
            return 1
        }
        self.configuration = configuration
    }

    /// To reach servers that are in no cluster with this one; `nil` when libssl can't tell whom the system trusts.
    ///
    /// - Parameter checksServers: whether they have to show a certificate for their name that the system trusts.
    init?(checksServers: Bool) {
        guard let configuration = try? TLSConfiguration.inspectingClient(caFile: nil) else { return nil }
        self.configuration = configuration
        isOfCluster = false
        self.checksServers = checksServers
        identity = []
        key = []
    }

    /// To serve clients that are in no cluster with this one.
    ///
    /// - Parameters:
    ///   - chain: the server's certificate, then those of who vouches for it, as PEM.
    ///   - key: the private key of the first, as PEM.
    init(chain: [UInt8], key: [UInt8]) throws(CertificateError) {
        do { configuration = try .server(chain: chain, key: key) } catch { throw CertificateError(error.description) }
        isOfCluster = false
        checksServers = false
        identity = []
        self.key = []
    }

    /// The form in which libssl takes the key; it frees it. `nil` without memory.
    private func session(for ssl: OpaquePointer?) -> OpaquePointer? {
        guard let session = SSL_SESSION_new() else { return nil }
        guard let cipher = SSL_CIPHER_find(ssl, Self.cipherSuiteNumber),
            SSL_SESSION_set1_master_key(session, key, key.count) == 1,
            SSL_SESSION_set_cipher(session, cipher) == 1,
            SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1
        else {
            SSL_SESSION_free(session)
            return nil
        }
        return session
    }
}
