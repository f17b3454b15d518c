import CSSL
import Glibc
package import HTTPClient
import TLS

/// A blocking TCP or TLS connection, for what `HTTPClient` does not offer: a peer's certificates, and a WebSocket.
package final class StreamConnection {
    /// What a server presents in its handshake.
    struct Certificates {
        /// As PEM, with the server's own first.
        let chain: [[UInt8]]
        /// The SHA-256 of the server's own.
        let digest: [UInt8]
        /// The SHA-256 of the public key of the root that has signed it, if the chain is just those two.
        let authorityDigest: [UInt8]?
        let isTrusted: Bool
    }

    /// For connecting, and for each read and write.
    package static let timeoutSeconds = 20
    /// A whole TLS record, so that libssl holds nothing back that `poll` would miss.
    private static let readBytes = 16 << 10

    package let descriptor: Int32
    private let url: HTTPURL
    private var tls: OpaquePointer?

    /// Connects to a server whose certificate `caFile`, or else the system, trusts.
    package static func open(_ url: HTTPURL, caFile: String?) throws -> StreamConnection {
        let connection = try StreamConnection(url, caFile: caFile)
        guard !url.isTLS || connection.isTrusted else {
            throw LaunchError("the certificate of \(url.authority) is not trusted")
        }
        return connection
    }

    /// Completes a handshake with an `https` server, trusted or not, and sends nothing else.
    static func certificates(of url: HTTPURL, caFile: String?) throws -> Certificates {
        let connection = try StreamConnection(url, caFile: caFile)
        defer { withExtendedLifetime(connection) {} }
        var digest = [UInt8](repeating: 0, count: 32)
        guard let own = SSL_get0_peer_certificate(connection.tls), let stack = SSL_get_peer_cert_chain(connection.tls),
            X509_digest(own, EVP_sha256(), &digest, nil) == 1
        else { throw LaunchError("\(url.authority) sent no certificate") }
        let chain = try (0..<OPENSSL_sk_num(stack)).map { try pem(OpaquePointer(OPENSSL_sk_value(stack, $0))) }
        let root = chain.count == 2 ? OpaquePointer(OPENSSL_sk_value(stack, 1)) : nil
        return Certificates(
            chain: chain, digest: digest, authorityDigest: root.flatMap { keyDigest(ofRoot: $0, over: own) },
            isTrusted: connection.isTrusted)
    }

    /// `nil` unless the root has signed itself and the certificate. Anybody can send a root's certificate along.
    private static func keyDigest(ofRoot root: OpaquePointer, over certificate: OpaquePointer) -> [UInt8]? {
        defer { ERR_clear_error() }
        guard let key = X509_get0_pubkey(root), X509_verify(root, key) == 1, X509_verify(certificate, key) == 1
        else { return nil }
        var encoded: UnsafeMutablePointer<UInt8>?
        let length = i2d_PUBKEY(key, &encoded)
        defer { CRYPTO_free(encoded, nil, 0) }
        var digest = [UInt8](repeating: 0, count: 32)
        guard length > 0, EVP_Digest(encoded, Int(length), &digest, nil, EVP_sha256(), nil) == 1 else { return nil }
        return digest
    }

    private init(_ url: HTTPURL, caFile: String?) throws {
        // libssl writes without MSG_NOSIGNAL.
        signal(SIGPIPE, SIG_IGN)
        self.url = url
        descriptor = try Self.connectedSocket(url)
        guard url.isTLS else { return }
        do {
            tls = try TLSConfiguration.inspectingClient(caFile: caFile).makeConnection()
        } catch {
            throw LaunchError(error.description)
        }
        guard tls != nil, ssl_expect_host(tls, url.host) == 1, SSL_set_fd(tls, descriptor) == 1, SSL_connect(tls) == 1
        else { throw LaunchError("the TLS handshake with \(url.authority) has failed. Does it serve http instead?") }
        // A record without data, such as a session ticket, must not make a read wait for the next one.
        SSL_ctrl(tls, SSL_CTRL_CLEAR_MODE, Int(SSL_MODE_AUTO_RETRY), nil)
    }

    deinit {
        SSL_free(tls)
        close(descriptor)
    }

    private var isTrusted: Bool { SSL_get0_peer_certificate(tls) != nil && SSL_get_verify_result(tls) == X509_V_OK }

    /// The next bytes, which may be none; `nil` once the connection has ended.
    package func read() -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: Self.readBytes)
        guard let tls else {
            let count = recv(descriptor, &bytes, Self.readBytes, 0)
            return count > 0 ? Array(bytes.prefix(count)) : nil
        }
        ERR_clear_error()
        let count = SSL_read(tls, &bytes, Int32(Self.readBytes))
        guard count <= 0 else { return Array(bytes.prefix(Int(count))) }
        return SSL_get_error(tls, count) == SSL_ERROR_WANT_READ ? [] : nil
    }

    package func write(_ bytes: [UInt8]) throws {
        let count = tls.map { Int(SSL_write($0, bytes, Int32(bytes.count))) } ?? send(descriptor, bytes, bytes.count, 0)
        guard count == bytes.count else { throw LaunchError("the connection to \(url.authority) is lost") }
    }

    private static func connectedSocket(_ url: HTTPURL) throws -> Int32 {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(url.host, String(url.port), &hints, &list) == 0, let list else {
            throw LaunchError("cannot resolve \(url.host)")
        }
        defer { freeaddrinfo(list) }
        var failure = EAFNOSUPPORT
        var timeout = timeval(tv_sec: timeoutSeconds, tv_usec: 0)
        for address in sequence(first: list.pointee, next: { $0.ai_next?.pointee }) {
            let descriptor = socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { continue }
            for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
                setsockopt(descriptor, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
            }
            if connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 { return descriptor }
            failure = errno == EINPROGRESS ? ETIMEDOUT : errno
            close(descriptor)
        }
        throw LaunchError("cannot connect to \(url.authority): \(String(cString: strerror(failure)))")
    }

    private static func pem(_ certificate: OpaquePointer?) throws -> [UInt8] {
        let output = ssl_memory_bio()
        defer { BIO_free(output) }
        guard PEM_write_bio_X509(output, certificate) == 1 else { throw LaunchError("cannot encode a certificate") }
        var text = [UInt8](repeating: 0, count: ssl_bio_waiting(output))
        BIO_read(output, &text, Int32(text.count))
        return text
    }
}
