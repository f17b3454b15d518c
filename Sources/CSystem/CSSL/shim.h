#ifndef RINGFORT_CSSL_SHIM_H
#define RINGFORT_CSSL_SHIM_H

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

// What libssl has as macros only, which Swift does not see.

/// TLS 1.3 and nothing else, one group, no tickets and no cache of sessions: 1 when libssl knows all of that.
static inline int ssl_context_restrict(SSL_CTX *context, const char *ciphers, const char *groups) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1
        && SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1
        && SSL_CTX_set_ciphersuites(context, ciphers) == 1
        && SSL_CTX_set1_groups_list(context, groups) == 1
        && SSL_CTX_set_num_tickets(context, 0) == 1;
}

/// TLS 1.2 or newer with servers whose certificates the system trusts: 1 when libssl knows all of that.
static inline int ssl_context_trust_system(SSL_CTX *context) {
    return SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1 && SSL_CTX_set_default_verify_paths(context) == 1;
}

/// TLS 1.2 or newer for clients of all kinds. What a session needs to go on is kept by them and not here: 1 when libssl knows all of that.
static inline int ssl_context_serve(SSL_CTX *context) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
    return SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
}

/// Shows one more certificate after the server's; it belongs to the context when 1 comes back.
static inline int ssl_context_add_to_chain(SSL_CTX *context, X509 *certificate) {
    return SSL_CTX_add0_chain_cert(context, certificate);
}

/// The certificate has to be for this address or name: 1 when libssl takes it.
static inline int ssl_expect_host(SSL *ssl, const char *host) {
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) == 1) return 1;
    return SSL_set_tlsext_host_name(ssl, host) == 1 && SSL_set1_host(ssl, host) == 1;
}

static inline int ssl_verify_for_address(X509_STORE_CTX *store, void *address) {
    if (X509_verify_cert(store) != 1) return 0;
    X509 *certificate = X509_STORE_CTX_get0_cert(store);
    if (X509_check_ip_asc(certificate, address, 0) == 1) return 1;
    if (X509_check_host(certificate, address, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1) return 1;
    X509_STORE_CTX_set_error(store, X509_V_ERR_IP_ADDRESS_MISMATCH);
    return 0;
}

/// Servers must have a trusted certificate that lists this IP address, as an address or as a name.
/// The string must outlive the context.
static inline void ssl_context_expect_address(SSL_CTX *context, char *address) {
    SSL_CTX_set_cert_verify_callback(context, ssl_verify_for_address, address);
}

/// A memory BIO that asks for more when it is empty, instead of telling the end.
static inline BIO *ssl_memory_bio(void) {
    BIO *bio = BIO_new(BIO_s_mem());
    if (bio != NULL) BIO_set_mem_eof_return(bio, -1);
    return bio;
}

/// Bytes that wait in a BIO.
static inline size_t ssl_bio_waiting(BIO *bio) { return BIO_ctrl_pending(bio); }

#endif
