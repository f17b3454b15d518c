// Users' certificates and keys, parsed by OpenSSL and written again as PEM, so that nothing else passes through.
//
// Each function returns a text for the caller to free, or NULL with a reason in `problem`.
#pragma once
#include <stdbool.h>
#include <stddef.h>

/// A private key, its certificate and the chain, from a PKCS #12 file without a password.
char *certificate_identity_from_pkcs12(const unsigned char *bytes, int count, const char **problem);

/// The same from PEM. `certificates` has them in any order.
char *certificate_identity_from_pem(const char *certificates, const char *key, const char *passphrase, const char **problem);

char *certificate_authorities(const char *pem, const char **problem);
char *certificate_revocations(const char *pem, const char **problem);

/// Whether OpenSSL finds a cipher in a list.
bool certificate_has_ciphers(const char *list);
