#include "CCertificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/ssl.h>
#include <string.h>

// A file says itself how much work it is to decrypt.
enum { MAX_ITERATIONS = 200000, MAX_ENCRYPTED_PARTS = 4 };

static char *finish(BIO *output, const char *reason, const char **problem) {
    char *bytes = NULL, *text = NULL;
    long count = output == NULL ? 0 : BIO_get_mem_data(output, &bytes);
    if (reason == NULL && count > 0) text = strndup(bytes, count);
    *problem = reason != NULL ? reason : "it has nothing of that kind in PEM";
    BIO_free(output);
    ERR_clear_error();
    return text;
}

static bool is_cheap(const X509_ALGOR *algorithm) {
    long iterations = -1;
    if (OBJ_obj2nid(algorithm->algorithm) == NID_pbes2) {
        PBE2PARAM *scheme = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBE2PARAM), algorithm->parameter);
        if (scheme != NULL && OBJ_obj2nid(scheme->keyfunc->algorithm) == NID_id_pbkdf2) {
            PBKDF2PARAM *derivation = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBKDF2PARAM), scheme->keyfunc->parameter);
            if (derivation != NULL) iterations = ASN1_INTEGER_get(derivation->iter);
            PBKDF2PARAM_free(derivation);
        }
        PBE2PARAM_free(scheme);
    } else {
        PBEPARAM *derivation = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), algorithm->parameter);
        if (derivation != NULL) iterations = ASN1_INTEGER_get(derivation->iter);
        PBEPARAM_free(derivation);
    }
    return iterations > 0 && iterations <= MAX_ITERATIONS;
}

// Some programs write the empty password as none at all.
static EVP_PKEY *decrypt_key(const X509_SIG *sealed, const char *passphrase) {
    const X509_ALGOR *algorithm;
    X509_SIG_get0(sealed, &algorithm, NULL);
    if (!is_cheap(algorithm)) return NULL;
    PKCS8_PRIV_KEY_INFO *plain = PKCS8_decrypt(sealed, passphrase, (int)strlen(passphrase));
    if (plain == NULL && *passphrase == 0) plain = PKCS8_decrypt(sealed, NULL, 0);
    EVP_PKEY *key = plain == NULL ? NULL : EVP_PKCS82PKEY(plain);
    PKCS8_PRIV_KEY_INFO_free(plain);
    return key;
}

// Takes over the key and the certificates.
static char *identity(EVP_PKEY *key, STACK_OF(X509) *certificates, const char *unreadable, const char **problem) {
    BIO *output = BIO_new(BIO_s_mem());
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    X509 *own = NULL;
    for (int index = 0; key != NULL && own == NULL && index < sk_X509_num(certificates); index++)
        if (X509_check_private_key(sk_X509_value(certificates, index), key) == 1) own = sk_X509_value(certificates, index);
    const char *reason = key == NULL || sk_X509_num(certificates) <= 0 || context == NULL ? unreadable
                         : own == NULL ? "no certificate in it belongs to the private key"
                         : SSL_CTX_use_certificate(context, own) != 1 ? "its key or signature is too weak"
                         : !PEM_write_bio_X509(output, own) ? unreadable : NULL;
    for (int index = 0; reason == NULL && index < sk_X509_num(certificates); index++) {
        X509 *other = sk_X509_value(certificates, index);
        if (X509_cmp(other, own) == 0) continue;
        if (SSL_CTX_add1_chain_cert(context, other) != 1) reason = "a key or signature in its chain is too weak";
        else if (!PEM_write_bio_X509(output, other)) reason = unreadable;
    }
    if (reason == NULL && !PEM_write_bio_PrivateKey(output, key, NULL, NULL, 0, NULL, NULL)) reason = unreadable;
    SSL_CTX_free(context);
    EVP_PKEY_free(key);
    sk_X509_pop_free(certificates, X509_free);
    return finish(output, reason, problem);
}

static STACK_OF(PKCS12_SAFEBAG) *unpack(PKCS7 *safe, int *budget) {
    if (PKCS7_type_is_data(safe)) return safe->d.data == NULL ? NULL : PKCS12_unpack_p7data(safe);
    if (!PKCS7_type_is_encrypted(safe) || safe->d.encrypted == NULL || safe->d.encrypted->enc_data->enc_data == NULL ||
        (*budget)-- <= 0 || !is_cheap(safe->d.encrypted->enc_data->algorithm))
        return NULL;
    // Many programs still encrypt the certificates with RC2, which only this context gets to know.
    OSSL_LIB_CTX *library = OSSL_LIB_CTX_new();
    if (library == NULL) return NULL;
    OSSL_PROVIDER *usual = OSSL_PROVIDER_load(library, "default"), *legacy = OSSL_PROVIDER_load(library, "legacy");
    const PKCS7_ENC_CONTENT *content = safe->d.encrypted->enc_data;
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    for (int attempt = 0; attempt < 2 && bags == NULL; attempt++)
        bags = PKCS12_item_decrypt_d2i_ex(content->algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), attempt == 0 ? "" : NULL, 0,
                                          content->enc_data, 1, library, NULL);
    if (legacy != NULL) OSSL_PROVIDER_unload(legacy);
    if (usual != NULL) OSSL_PROVIDER_unload(usual);
    OSSL_LIB_CTX_free(library);
    return bags;
}

// Not PKCS12_parse, which does whatever work the file asks for. Without a password its MAC proves nothing.
char *certificate_identity_from_pkcs12(const unsigned char *bytes, int count, const char **problem) {
    PKCS12 *file = d2i_PKCS12(NULL, &bytes, count);
    STACK_OF(PKCS7) *safes = file == NULL ? NULL : PKCS12_unpack_authsafes(file);
    STACK_OF(X509) *certificates = sk_X509_new_null();
    EVP_PKEY *key = NULL;
    int budget = MAX_ENCRYPTED_PARTS;
    for (int index = 0; index < sk_PKCS7_num(safes); index++) {
        STACK_OF(PKCS12_SAFEBAG) *bags = unpack(sk_PKCS7_value(safes, index), &budget);
        for (int position = 0; position < sk_PKCS12_SAFEBAG_num(bags); position++) {
            const PKCS12_SAFEBAG *bag = sk_PKCS12_SAFEBAG_value(bags, position);
            int kind = PKCS12_SAFEBAG_get_nid(bag);
            X509 *certificate = kind == NID_certBag ? PKCS12_SAFEBAG_get1_cert(bag) : NULL;
            if (certificate != NULL && !sk_X509_push(certificates, certificate)) X509_free(certificate);
            if (key == NULL && kind == NID_keyBag) key = EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag));
            if (key == NULL && kind == NID_pkcs8ShroudedKeyBag && budget-- > 0)
                key = decrypt_key(PKCS12_SAFEBAG_get0_pkcs8(bag), "");
        }
        sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    }
    sk_PKCS7_pop_free(safes, PKCS7_free);
    PKCS12_free(file);
    return identity(key, certificates, "it is neither PEM in UTF-8 nor a PKCS #12 file with a key, a certificate and no password", problem);
}

// The empty passphrase keeps OpenSSL from asking the terminal for one.
static STACK_OF(X509) *read_certificates(const char *pem) {
    STACK_OF(X509) *certificates = sk_X509_new_null();
    BIO *input = BIO_new_mem_buf(pem, -1);
    for (X509 *next; input != NULL && (next = PEM_read_bio_X509(input, NULL, NULL, "")) != NULL;)
        if (!sk_X509_push(certificates, next)) X509_free(next);
    BIO_free(input);
    return certificates;
}

char *certificate_identity_from_pem(const char *certificates, const char *key, const char *passphrase, const char **problem) {
    BIO *input = BIO_new_mem_buf(key, -1);
    EVP_PKEY *parsed = NULL;
    if (input != NULL && strstr(key, "ENCRYPTED PRIVATE KEY") != NULL) {
        X509_SIG *sealed = PEM_read_bio_PKCS8(input, NULL, NULL, "");
        if (sealed != NULL) parsed = decrypt_key(sealed, passphrase);
        X509_SIG_free(sealed);
    } else if (input != NULL) {
        parsed = PEM_read_bio_PrivateKey(input, NULL, NULL, (void *)passphrase);
    }
    BIO_free(input);
    const char *reason = parsed != NULL                       ? "it has no certificate in PEM"
                         : strstr(key, "PRIVATE KEY") == NULL ? "it has no private key in PEM"
                         : strstr(key, "ENCRYPTED") != NULL   ? "its private key is encrypted, and the passphrase is missing or wrong"
                                                              : "its PEM is cut off, or a BEGIN or END is not on a line of its own";
    return identity(parsed, read_certificates(certificates), reason, problem);
}

char *certificate_authorities(const char *pem, const char **problem) {
    BIO *output = BIO_new(BIO_s_mem());
    STACK_OF(X509) *certificates = read_certificates(pem);
    for (int index = 0; index < sk_X509_num(certificates); index++) PEM_write_bio_X509(output, sk_X509_value(certificates, index));
    sk_X509_pop_free(certificates, X509_free);
    return finish(output, NULL, problem);
}

char *certificate_revocations(const char *pem, const char **problem) {
    BIO *input = BIO_new_mem_buf(pem, -1), *output = BIO_new(BIO_s_mem());
    for (X509_CRL *list; input != NULL && (list = PEM_read_bio_X509_CRL(input, NULL, NULL, "")) != NULL; X509_CRL_free(list))
        PEM_write_bio_X509_CRL(output, list);
    BIO_free(input);
    return finish(output, NULL, problem);
}

bool certificate_has_ciphers(const char *list) {
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    bool has = context != NULL && SSL_CTX_set_cipher_list(context, list) == 1;
    SSL_CTX_free(context);
    ERR_clear_error();
    return has;
}
