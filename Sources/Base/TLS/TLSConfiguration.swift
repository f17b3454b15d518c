import CSSL

/// The protocol versions, trust and certificates from which libssl makes connections: an `SSL_CTX`.
///
/// Unchecked: libssl lets many threads make connections from one context.
package final class TLSConfiguration: @unchecked Sendable {
    /// For setting callbacks before the first connection.
    package let pointer: OpaquePointer

    /// A client that trusts the certificates in `caFile`, or else the system's, whether or not they are roots, as libcurl does.
    ///
    /// The handshake succeeds with any server: the caller must name the host and check `SSL_get_verify_result`.
    package static func inspectingClient(caFile: String?) throws(TLSError) -> TLSConfiguration {
        let client = try TLSConfiguration(TLS_client_method())
        guard
            caFile.map({ SSL_CTX_load_verify_file(client.pointer, $0) }) ?? ssl_context_trust_system(client.pointer)
                == 1
        else { throw TLSError("cannot load the certificates of \(caFile ?? "the system")") }
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(client.pointer), UInt(X509_V_FLAG_PARTIAL_CHAIN))
        return client
    }

    /// A client that presents `cert.pem` and `key.pem` of a directory, and accepts only servers that its `ca.pem` trusts.
    package static func mutualClient(directory: String) throws(TLSError) -> TLSConfiguration {
        let client = try TLSConfiguration(TLS_client_method())
        guard SSL_CTX_load_verify_file(client.pointer, directory + "/ca.pem") == 1,
            SSL_CTX_use_certificate_chain_file(client.pointer, directory + "/cert.pem") == 1,
            SSL_CTX_use_PrivateKey_file(client.pointer, directory + "/key.pem", SSL_FILETYPE_PEM) == 1
        else { throw TLSError("cannot load ca.pem, cert.pem and key.pem from \(directory)") }
        SSL_CTX_set_verify(client.pointer, SSL_VERIFY_PEER, nil)
        return client
    }

    /// A server of TLS 1.2 or newer, from a certificate chain and its unencrypted private key, both as PEM.
    package static func server(chain: [UInt8], key: [UInt8]) throws(TLSError) -> TLSConfiguration {
        let server = try TLSConfiguration(TLS_server_method())
        guard ssl_context_serve(server.pointer) == 1 else { throw TLSError("libssl does not have TLS 1.2") }
        // libssl's default is two, and each costs a fifteenth of a handshake. A resumed session gets a new one.
        SSL_CTX_set_num_tickets(server.pointer, 1)
        try server.useCertificates(chain)
        try server.useKey(key)
        return server
    }

    /// Either end of TLS 1.3 without certificates or tickets. The caller sets the callbacks that supply the key.
    package static func preSharedKey(cipherSuite: String, group: String) throws(TLSError) -> TLSConfiguration {
        let peer = try TLSConfiguration(TLS_method())
        guard ssl_context_restrict(peer.pointer, cipherSuite, group) == 1 else {
            throw TLSError("libssl does not have TLS 1.3 with \(cipherSuite) and \(group)")
        }
        return peer
    }

    private init(_ method: OpaquePointer?) throws(TLSError) {
        guard let pointer = SSL_CTX_new(method) else { throw TLSError("libssl cannot be set up") }
        self.pointer = pointer
    }

    deinit { SSL_CTX_free(pointer) }

    /// A new `SSL`, which the caller frees and which may outlive this object; `nil` without memory.
    package func makeConnection() -> OpaquePointer? { withExtendedLifetime(self) { SSL_new(pointer) } }

    private func useCertificates(_ chain: [UInt8]) throws(TLSError) {
        ERR_clear_error()
        let input = ssl_memory_bio()
        defer { BIO_free(input) }
        var written = 0
        guard BIO_write_ex(input, chain, chain.count, &written) == 1,
            let first = PEM_read_bio_X509(input, nil, nil, nil)
        else { throw TLSError("there is no certificate in it") }
        defer { X509_free(first) }
        guard SSL_CTX_use_certificate(pointer, first) == 1 else {
            throw TLSError("libssl does not take the certificate: \(TLSError.reason(ERR_peek_last_error()))")
        }
        while let next = PEM_read_bio_X509(input, nil, nil, nil) {
            guard ssl_context_add_to_chain(pointer, next) == 1 else {
                X509_free(next)
                throw TLSError("libssl does not take one of the certificates after the first")
            }
        }
        let reason = Int32(truncatingIfNeeded: ERR_peek_last_error() & UInt(ERR_REASON_MASK))
        guard reason == PEM_R_NO_START_LINE else { throw TLSError("one of its certificates is damaged") }
    }

    private func useKey(_ text: [UInt8]) throws(TLSError) {
        ERR_clear_error()
        let input = ssl_memory_bio()
        defer { BIO_free(input) }
        var written = 0
        // Nobody is there who could type a password.
        guard BIO_write_ex(input, text, text.count, &written) == 1,
            let key = PEM_read_bio_PrivateKey(input, nil, { _, _, _, _ in -1 }, nil)
        else { throw TLSError("there is no private key in it, or a password is needed for it") }
        defer { EVP_PKEY_free(key) }
        guard SSL_CTX_use_PrivateKey(pointer, key) == 1, SSL_CTX_check_private_key(pointer) == 1 else {
            throw TLSError("the private key is not that of the certificate")
        }
    }
}
