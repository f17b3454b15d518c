#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/md5.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

/// SHA-256 with its state in the caller's memory. `EVP_Digest` and its kin take and wipe memory for every message, which costs more than the digest
/// of a short one, and a signed request needs four. libcrypto has nothing else for that than these, which it calls deprecated.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
static inline void crypto_sha256_begin(SHA256_CTX *state) { SHA256_Init(state); }
static inline void crypto_sha256_update(SHA256_CTX *state, const void *bytes, size_t count) { SHA256_Update(state, bytes, count); }
static inline void crypto_sha256_finish(SHA256_CTX *state, void *digest) { SHA256_Final(digest, state); }
#pragma clang diagnostic pop

/// A pair of keys on the curve P-256; NULL when libcrypto does not make it. What the builder is given has to stay where it is until the end, which
/// Swift does not promise.
///
/// `point`: the public key, uncompressed.
static inline EVP_PKEY *crypto_p256_pair(const BIGNUM *number, const unsigned char *point, size_t length) {
    EVP_PKEY *pair = NULL;
    OSSL_PARAM *parameters = NULL;
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    if (builder != NULL && maker != NULL
        && OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "prime256v1", 0) == 1
        && OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_PRIV_KEY, number) == 1
        && OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, length) == 1) {
        parameters = OSSL_PARAM_BLD_to_param(builder);
        if (parameters != NULL && EVP_PKEY_fromdata_init(maker) == 1) {
            EVP_PKEY_fromdata(maker, &pair, EVP_PKEY_KEYPAIR, parameters);
        }
    }
    OSSL_PARAM_free(parameters);
    OSSL_PARAM_BLD_free(builder);
    EVP_PKEY_CTX_free(maker);
    return pair;
}
