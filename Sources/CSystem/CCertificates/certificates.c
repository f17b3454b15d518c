#include "CCertificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/ssl.h>
#include <string.h>

// A file says itself how much work it is to decrypt.
enum { MAX_ITERATIONS = 1000000, MAX_ENCRYPTED_PARTS = 4 };

static char *finish(BIO *output, const char *reason, const char **problem) {
    char *bytes = NULL, *text = NULL;
    long count = output == NULL ? 0 : BIO_get_mem_data(output, &bytes);
    if (reason == NULL && count > 0) text = strndup(bytes, count);
    *problem = reason != NULL ? reason : "it has nothing of that kind in PEM";
    BIO_free(output);
    ERR_clear_error();
    return text;
}

static const char *const TOO_COSTLY = "it is encrypted with scrypt, or with more than 1,000,000 iterations";

// Otherwise it sets `problem`.
static bool is_cheap(const X509_ALGOR *algorithm, const char **problem) {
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
    if (iterations > 0 && iterations <= MAX_ITERATIONS) return true;
    *problem = TOO_COSTLY;
    return false;
}

// Some programs write the empty password as none at all.
static EVP_PKEY *decrypt_key(const X509_SIG *sealed, const char *passphrase, const char **problem) {
    const X509_ALGOR *algorithm;
    X509_SIG_get0(sealed, &algorithm, NULL);
    if (!is_cheap(algorithm, problem)) return NULL;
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

static STACK_OF(PKCS12_SAFEBAG) *unpack(PKCS7 *safe, int *budget, const char **problem) {
    if (PKCS7_type_is_data(safe)) return safe->d.data == NULL ? NULL : PKCS12_unpack_p7data(safe);
    if (!PKCS7_type_is_encrypted(safe) || safe->d.encrypted == NULL || safe->d.encrypted->enc_data->enc_data == NULL ||
        (*budget)-- <= 0 || !is_cheap(safe->d.encrypted->enc_data->algorithm, problem))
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
    const char *reason = safes == NULL ? "it is neither PEM nor a PKCS #12 file"
                                       : "the PKCS #12 file has a password, or lacks the key or the certificate";
    bool is_whole = true;
    for (int index = 0; index < sk_PKCS7_num(safes); index++) {
        STACK_OF(PKCS12_SAFEBAG) *bags = unpack(sk_PKCS7_value(safes, index), &budget, &reason);
        if (bags == NULL) is_whole = false;
        for (int position = 0; position < sk_PKCS12_SAFEBAG_num(bags); position++) {
            const PKCS12_SAFEBAG *bag = sk_PKCS12_SAFEBAG_value(bags, position);
            int kind = PKCS12_SAFEBAG_get_nid(bag);
            X509 *certificate = kind == NID_certBag ? PKCS12_SAFEBAG_get1_cert(bag) : NULL;
            if (certificate != NULL && !sk_X509_push(certificates, certificate)) X509_free(certificate);
            if (key == NULL && kind == NID_keyBag) key = EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag));
            if (key == NULL && kind == NID_pkcs8ShroudedKeyBag && budget-- > 0)
                key = decrypt_key(PKCS12_SAFEBAG_get0_pkcs8(bag), "", &reason);
        }
        sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    }
    sk_PKCS7_pop_free(safes, PKCS7_free);
    PKCS12_free(file);
    // The part that cannot be read may hold the chain.
    if (!is_whole) {
        EVP_PKEY_free(key);
        key = NULL;
    }
    return identity(key, certificates, reason, problem);
}

static const char *const DAMAGED = "a part of its PEM is damaged or cut off";

// A marker follows dashes, which a word processor may have made typographic. Within a word, as in "FRONT-END", it takes
// several.
static int count_markers(const char *pem, const char *word) {
    int count = 0;
    for (const char *found = pem; (found = strstr(found, word)) != NULL; found++) {
        const char *start = found;
        while (start > pem && (start[-1] == '-' || (unsigned char)start[-1] >= 0x80)) start--;
        bool begins_line = start == pem || strchr("\r\n\t ", start[-1]) != NULL;
        if (found - start >= (begins_line ? 1 : 4)) count++;
    }
    return count;
}

// Whether the base64 of a certificate or a key stands outside of any block.
static bool has_bare_block(const char *pem) {
    for (const char *line = pem; line != NULL; line = strchr(line, '\n')) {
        line += strspn(line, "\r\n\t ");
        if (strncmp(line, "-----BEGIN ", 11) == 0 && (line = strstr(line, "-----END ")) == NULL) return false;
        if (strncmp(line, "MII", 3) == 0 && strcspn(line, " \r\n") >= 60) return true;
    }
    return false;
}

// Calls `take` with each block. Returns false if it refuses one, or if one cannot be read: OpenSSL's readers treat that
// like the end of the text, or skip it.
static bool read_blocks(const char *pem, bool (*take)(const char *, const unsigned char *, long, void *), void *context) {
    BIO *input = BIO_new_mem_buf(pem, -1);
    bool is_valid = input != NULL;
    int begins = count_markers(pem, "BEGIN "), ends = count_markers(pem, "END "), blocks = 0;
    if (has_bare_block(pem)) is_valid = false;
    char *name, *header;
    unsigned char *bytes;
    for (long count; is_valid && PEM_read_bio(input, &name, &header, &bytes, &count) == 1; blocks++) {
        is_valid = take(name, bytes, count, context);
        OPENSSL_free(name);
        OPENSSL_free(header);
        OPENSSL_clear_free(bytes, count);
    }
    BIO_free(input);
    return is_valid && blocks == begins && blocks == ends;
}

// Some authorities label a PKCS #7 bundle as a certificate. Keys and parameters are passed over.
static bool take_certificates(const char *name, const unsigned char *bytes, long count, void *certificates) {
    if (strstr(name, "CERTIFICATE") == NULL && strstr(name, "PKCS") == NULL && strcmp(name, "CMS") != 0) return true;
    if (strstr(name, "REQUEST") != NULL) return true;
    const unsigned char *cursor = bytes;
    X509 *single = d2i_X509(NULL, &cursor, count);
    if (single != NULL) {
        bool is_whole = cursor == bytes + count || strstr(name, "TRUSTED") != NULL;
        bool is_added = is_whole && X509_add_cert(certificates, single, X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP);
        X509_free(single);
        return is_added;
    }
    cursor = bytes;
    PKCS7 *bundle = d2i_PKCS7(NULL, &cursor, count);
    bool is_added = bundle != NULL && PKCS7_type_is_signed(bundle) && bundle->d.sign != NULL &&
                    X509_add_certs(certificates, bundle->d.sign->cert, X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP);
    PKCS7_free(bundle);
    return is_added;
}

// NULL if a block is damaged.
static STACK_OF(X509) *read_certificates(const char *pem) {
    STACK_OF(X509) *certificates = sk_X509_new_null();
    if (certificates != NULL && read_blocks(pem, take_certificates, certificates)) return certificates;
    sk_X509_pop_free(certificates, X509_free);
    return NULL;
}

// The empty passphrase keeps OpenSSL from asking the terminal for one.
char *certificate_identity_from_pem(const char *certificates, const char *key, const char *passphrase, const char **problem) {
    BIO *input = BIO_new_mem_buf(key, -1);
    EVP_PKEY *parsed = NULL;
    const char *costly = NULL;
    STACK_OF(X509) *chain = read_certificates(certificates);
    if (input != NULL && strstr(key, "ENCRYPTED PRIVATE KEY") != NULL) {
        X509_SIG *sealed = PEM_read_bio_PKCS8(input, NULL, NULL, "");
        if (sealed != NULL) parsed = decrypt_key(sealed, passphrase, &costly);
        X509_SIG_free(sealed);
    } else if (input != NULL) {
        parsed = PEM_read_bio_PrivateKey(input, NULL, NULL, (void *)passphrase);
    }
    BIO_free(input);
    const char *reason = chain == NULL                        ? DAMAGED
                         : costly != NULL                     ? costly
                         : parsed != NULL                     ? "it has no certificate in PEM"
                         : strstr(key, "PRIVATE KEY") == NULL ? "it has no private key in PEM"
                         : strstr(key, "ENCRYPTED") != NULL   ? "its private key is encrypted, and the passphrase is missing or wrong"
                                                              : "its PEM is cut off, or a BEGIN or END is not on a line of its own";
    return identity(parsed, chain, reason, problem);
}

char *certificate_authorities(const char *pem, const char **problem) {
    BIO *output = BIO_new(BIO_s_mem());
    STACK_OF(X509) *certificates = read_certificates(pem);
    for (int index = 0; index < sk_X509_num(certificates); index++) PEM_write_bio_X509(output, sk_X509_value(certificates, index));
    const char *reason = certificates == NULL ? DAMAGED : NULL;
    sk_X509_pop_free(certificates, X509_free);
    return finish(output, reason, problem);
}

static bool take_revocations(const char *name, const unsigned char *bytes, long count, void *output) {
    if (strstr(name, "CRL") == NULL) return true;
    X509_CRL *list = d2i_X509_CRL(NULL, &bytes, count);
    bool is_written = list != NULL && PEM_write_bio_X509_CRL(output, list);
    X509_CRL_free(list);
    return is_written;
}

char *certificate_revocations(const char *pem, const char **problem) {
    BIO *output = BIO_new(BIO_s_mem());
    return finish(output, read_blocks(pem, take_revocations, output) ? NULL : DAMAGED, problem);
}

bool certificate_has_ciphers(const char *list) {
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    bool has = context != NULL && SSL_CTX_set_cipher_list(context, list) == 1;
    SSL_CTX_free(context);
    ERR_clear_error();
    return has;
}
