/* OpenSSL trusts certificates, not keys. The one signature made by the anchor is therefore checked here, and
 * OpenSSL validates the path from the leaf to the certificate that bears it. */
#include "proto/x509/chain.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

#include "base/error.h"
#include "base/input.h"

#define SIGNATURE_BITS_MIN 112 /* Excludes MD5 and SHA-1. */
#define AUTH_LEVEL 2           /* The same strength in OpenSSL's terms. */

STACK_OF(X509) * wp_x509_read(const char *path, char *ret_text, size_t text_size)
{
    struct wp_input_copy copy;
    BIO *bio = BIO_new_file(wp_input_copy_open(path, &copy), "r");
    wp_input_copy_close(&copy);
    STACK_OF(X509) *chain = bio ? sk_X509_new_null() : NULL;
    ERR_clear_error();
    while (chain) {
        X509 *next = PEM_read_bio_X509_AUX(bio, NULL, NULL, NULL);
        if (!next || sk_X509_push(chain, next) <= 0) {
            X509_free(next);
            break;
        }
    }
    bool ended = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (!ended || sk_X509_num(chain) <= 0) {
        snprintf(ret_text, text_size,
            !bio    ? "cannot read \"%s\""
            : ended ? "\"%s\" does not contain a PEM certificate"
                    : "\"%s\" contains a damaged certificate",
            path);
        wp_x509_free(chain);
        chain = NULL;
    }
    ERR_clear_error();
    BIO_free(bio);
    return chain;
}

void wp_x509_free(STACK_OF(X509) * chain)
{
    sk_X509_pop_free(chain, X509_free);
}

X509 *wp_x509_last(STACK_OF(X509) * chain)
{
    return sk_X509_value(chain, sk_X509_num(chain) - 1);
}

X509 *wp_x509_pinned(STACK_OF(X509) * chain, const uint8_t pin[WP_CHAIN_PIN_SIZE])
{
    for (int i = 0; i < sk_X509_num(chain); i++) {
        uint8_t digest[WP_CHAIN_PIN_SIZE];
        X509 *certificate = sk_X509_value(chain, i);
        if (X509_digest(certificate, EVP_sha256(), digest, NULL) == 1 &&
            memcmp(digest, pin, sizeof digest) == 0) {
            return certificate;
        }
    }
    return NULL;
}

bool wp_x509_anchor(const X509 *certificate, struct wp_anchor *ret_anchor)
{
    const X509_NAME *name = X509_get_subject_name(certificate);
    const X509_PUBKEY *key = X509_get_X509_PUBKEY(certificate);
    int name_size = i2d_X509_NAME(name, NULL);
    int key_size = i2d_X509_PUBKEY(key, NULL);
    if (name_size <= 0 || key_size <= 0 || (size_t)name_size + (size_t)key_size > sizeof ret_anchor->der) {
        return false;
    }
    uint8_t *end = ret_anchor->der;
    ret_anchor->size = (size_t)name_size + (size_t)key_size;
    return i2d_X509_NAME(name, &end) == name_size && i2d_X509_PUBKEY(key, &end) == key_size;
}

enum relation { UNRELATED, IS_ANCHOR, SIGNED_BY_ANCHOR };

static enum relation relation_of(const struct wp_anchor *anchor, X509 *certificate)
{
    const uint8_t *at = anchor->der;
    X509_NAME *name = d2i_X509_NAME(NULL, &at, (long)anchor->size);
    EVP_PKEY *key = name ? d2i_PUBKEY(NULL, &at, anchor->der + anchor->size - at) : NULL;
    const EVP_PKEY *own = X509_get0_pubkey(certificate);
    enum relation relation = UNRELATED;
    int bits = 0;
    if (key && own && X509_NAME_cmp(name, X509_get_subject_name(certificate)) == 0 &&
        EVP_PKEY_eq(key, own) == 1) {
        relation = IS_ANCHOR;
    } else if (key && X509_NAME_cmp(name, X509_get_issuer_name(certificate)) == 0 &&
               X509_get_signature_info(certificate, NULL, NULL, &bits, NULL) == 1 &&
               bits >= SIGNATURE_BITS_MIN && X509_verify(certificate, key) == 1) {
        relation = SIGNED_BY_ANCHOR;
    }
    X509_NAME_free(name);
    EVP_PKEY_free(key);
    return relation;
}

bool wp_x509_vouches(const struct wp_anchor *anchor, X509 *certificate)
{
    ERR_set_mark();
    bool vouches = relation_of(anchor, certificate) != UNRELATED;
    ERR_pop_to_mark();
    return vouches;
}

[[nodiscard]] static int path_validate(
    X509 *leaf, STACK_OF(X509) * trusted, STACK_OF(X509) * others, const char *host)
{
    int result = X509_V_ERR_OUT_OF_MEM;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    if (check && X509_STORE_CTX_init(check, NULL, leaf, others) == 1 &&
        X509_STORE_CTX_set_default(check, "ssl_server") == 1) {
        X509_VERIFY_PARAM *rules = X509_STORE_CTX_get0_param(check);
        X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
        X509_VERIFY_PARAM_set_auth_level(rules, AUTH_LEVEL);
        X509_STORE_CTX_set0_trusted_stack(check, trusted);
        if (!host || X509_VERIFY_PARAM_set1_ip_asc(rules, host) == 1 ||
            X509_VERIFY_PARAM_set1_host(rules, host, 0) == 1) {
            bool good = X509_verify_cert(check) == 1;
            result = X509_STORE_CTX_get_error(check);
            result = !good && result == X509_V_OK ? X509_V_ERR_UNSPECIFIED : result;
        }
    }
    X509_STORE_CTX_free(check);
    return result;
}

int wp_x509_verify(STACK_OF(X509) * chain, const struct wp_anchor *anchor, const char *host)
{
    STACK_OF(X509) *trusted = sk_X509_new_null();
    STACK_OF(X509) *others = sk_X509_new_null();
    int result = X509_V_ERR_CERT_UNTRUSTED;
    ERR_set_mark();
    for (int i = 0; trusted && others && i < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        enum relation relation = relation_of(anchor, certificate);
        if (i == 0 && relation != UNRELATED) {
            host = relation == IS_ANCHOR ? NULL : host;
            sk_X509_push(trusted, certificate);
            break;
        }
        if (relation != IS_ANCHOR) {
            sk_X509_push(relation == SIGNED_BY_ANCHOR ? trusted : others, certificate);
        }
    }
    if (sk_X509_num(trusted) > 0) {
        result = path_validate(sk_X509_value(chain, 0), trusted, others, host);
    }
    ERR_pop_to_mark();
    sk_X509_free(trusted);
    sk_X509_free(others);
    return result;
}

int wp_x509_verify_any(STACK_OF(X509) * chain, const struct wp_anchors *anchors, const char *host,
    const struct wp_anchor **ret_anchor)
{
    int result = X509_V_ERR_CERT_UNTRUSTED;
    for (unsigned i = 0; i < anchors->count && result != X509_V_OK; i++) {
        int own = wp_x509_verify(chain, &anchors->items[i], host);
        result = own == X509_V_ERR_CERT_UNTRUSTED ? result : own;
        if (own == X509_V_OK && ret_anchor) {
            *ret_anchor = &anchors->items[i];
        }
    }
    return result;
}

const char *wp_x509_reason(int result)
{
    return result == X509_V_ERR_CERT_UNTRUSTED ? "the chain does not lead to a CA that devices trust"
                                               : X509_verify_cert_error_string(result);
}

bool wp_x509_rooted(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size)
{
    bool rooted = X509_self_signed(wp_x509_last(chain), 0) == 1;
    if (!rooted) {
        snprintf(ret_text, text_size,
            "\"%s\" does not end with a root certificate. Append it: devices that enrol with this chain are "
            "cut "
            "off when the intermediate CA changes",
            path);
    }
    return rooted;
}

bool wp_x509_permitted(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size)
{
    X509 *leaf = sk_X509_value(chain, 0);
    NAME_CONSTRAINTS *constraints = X509_get_ext_d2i(wp_x509_last(chain), NID_name_constraints, NULL, NULL);
    (void)X509_get_extension_flags(leaf); /* It decodes the names, which the check takes for granted. */
    bool permitted = !constraints || NAME_CONSTRAINTS_check(leaf, constraints) == X509_V_OK;
    NAME_CONSTRAINTS_free(constraints);
    if (!permitted) {
        snprintf(ret_text, text_size,
            "browsers would reject \"%s\": it has a name outside its CA's name constraints. Use a name below "
            "the "
            "one that the CA was created for, or another CA",
            path);
    }
    return permitted;
}

static time_t seconds_of(const ASN1_TIME *moment)
{
    struct tm parts;
    return ASN1_TIME_to_tm(moment, &parts) == 1 ? timegm(&parts) : 0;
}

uint64_t wp_x509_expires_s(STACK_OF(X509) * chain)
{
    time_t first = 0;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        time_t end = seconds_of(X509_get0_notAfter(sk_X509_value(chain, i)));
        first = i == 0 || end < first ? end : first;
    }
    return first > 0 ? (uint64_t)first : 0;
}

uint64_t wp_x509_trust_expires_s(const char *path)
{
    if (!path || !path[0]) {
        return 0;
    }
    char problem[256];
    STACK_OF(X509) *authorities = wp_x509_read(path, problem, sizeof problem);
    time_t last = 0;
    for (int i = 0; i < sk_X509_num(authorities); i++) {
        time_t end = seconds_of(X509_get0_notAfter(sk_X509_value(authorities, i)));
        last = end > last ? end : last;
    }
    wp_x509_free(authorities);
    return (uint64_t)last;
}

bool wp_x509_current(STACK_OF(X509) * chain, const char *path, char *ret_text, size_t text_size)
{
    time_t now = time(NULL);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        const X509 *certificate = sk_X509_value(chain, i);
        time_t start = seconds_of(X509_get0_notBefore(certificate));
        time_t end = seconds_of(X509_get0_notAfter(certificate));
        if (end < now || start > now + 1) { /* time() may lag the issuing tool's clock by a tick. */
            char name[128];
            char date[32];
            struct tm parts;
            strftime(date, sizeof date, "%Y-%m-%d %H:%M UTC", gmtime_r(end < now ? &end : &start, &parts));
            X509_NAME_oneline(X509_get_subject_name(certificate), name, sizeof name);
            snprintf(ret_text, text_size, "certificate %d (%s) in \"%s\" %s %s", i + 1, name, path,
                end < now ? "expired on" : "is not valid before", date);
            return false;
        }
    }
    return true;
}

bool wp_x509_key_encrypted(const char *path, char *ret_text, size_t text_size)
{
    struct wp_input file;
    if (wp_input_read(path, WP_INPUT_SIZE_MAX, &file) != WP_OK) {
        return false;
    }
    bool encrypted = strstr(file.text, "-----BEGIN ENCRYPTED PRIVATE KEY-----") ||
                     strstr(file.text, "Proc-Type: 4,ENCRYPTED");
    wp_input_free(&file);
    if (encrypted) {
        snprintf(ret_text, text_size,
            "the private key in \"%s\" is encrypted, and a passphrase cannot be entered here; decrypt it "
            "with "
            "openssl pkey -in FILE -out NEW-FILE",
            path);
    }
    return encrypted;
}
