/* Why this file exists: TLS must be tried on the first day, and an integration given a certificate, without
 * reading an OpenSSL manual. */
#include "ctl/pki/certificate.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input.h"
#include "ctl/io/file.h"
#include "node/config/config.h"
#include "proto/x509/chain.h"

#define DAY_S (24L * 60 * 60)
#define LIFE_DAYS 3650L
#define SERVER_LIFE_DAYS 820L /* Apple devices reject server certificates that last over 825 days. */
#define KEY_BITS_MIN 112      /* of security: RSA with 2048 bits */
#define ONE_IPV4 "/255.255.255.255"
#define ONE_IPV6 "/ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"

struct extension {
    int nid;
    const char *value;
};

/* What goes into a certificate; `issuer` NULL = signed by itself. */
struct request {
    const char *name;
    EVP_PKEY *key;
    X509 *issuer;
    EVP_PKEY *issuer_key;
    const struct extension *extensions;
    const char *hosts;       /* subjectAltName; may be NULL */
    const char *constraints; /* nameConstraints of a CA for servers; may be NULL */
    long life_days;          /* 0 = LIFE_DAYS */
    bool foreign_key;        /* its secret half is elsewhere */
};

static const struct extension authority_extensions[] = {
    {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
    {NID_key_usage, "critical,keyCertSign,cRLSign"},
    {NID_subject_key_identifier, "hash"},
    {NID_undef, NULL},
};

static const struct extension server_extensions[] = {
    {NID_basic_constraints, "critical,CA:FALSE"},
    {NID_key_usage, "critical,digitalSignature"},
    {NID_ext_key_usage, "serverAuth"},
    {NID_subject_key_identifier, "hash"},
    {NID_authority_key_identifier, "keyid"},
    {NID_undef, NULL},
};

static const struct extension client_extensions[] = {
    {NID_basic_constraints, "critical,CA:FALSE"},
    {NID_key_usage, "critical,digitalSignature"},
    {NID_ext_key_usage, "clientAuth"},
    {NID_subject_key_identifier, "hash"},
    {NID_authority_key_identifier, "keyid"},
    {NID_undef, NULL},
};

static bool serial_set(X509 *certificate)
{
    BIGNUM *number = BN_new();
    bool good = number && BN_rand(number, 126, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return good;
}

static bool extensions_add(X509 *certificate, X509 *issuer, const struct extension *extensions)
{
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    for (; extensions->value; extensions++) {
        X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, extensions->nid, extensions->value);
        bool good = extension && X509_add_ext(certificate, extension, -1) == 1;
        X509_EXTENSION_free(extension);
        if (!good) {
            return false;
        }
    }
    return true;
}

/* A signed certificate, or NULL with the reason in OpenSSL's error queue. */
static X509 *certificate_sign(const struct request *request)
{
    const struct extension hosts[] = {{NID_subject_alt_name, request->hosts}, {NID_undef, NULL}};
    const struct extension limits[] = {
        {NID_name_constraints, request->constraints}, {NID_ext_key_usage, "serverAuth"}, {NID_undef, NULL}};
    long life_days = request->life_days ? request->life_days : LIFE_DAYS;
    X509 *certificate = X509_new();
    X509 *issuer = request->issuer ? request->issuer : certificate;
    X509_NAME *name = certificate ? X509_get_subject_name(certificate) : NULL;
    bool good = certificate && X509_set_version(certificate, X509_VERSION_3) == 1 &&
                serial_set(certificate) && X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S) &&
                X509_gmtime_adj(X509_getm_notAfter(certificate), life_days * DAY_S) &&
                X509_NAME_add_entry_by_txt(
                    name, "CN", MBSTRING_UTF8, (const unsigned char *)request->name, -1, -1, 0) == 1 &&
                X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
                X509_set_pubkey(certificate, request->key) == 1 &&
                extensions_add(certificate, issuer, request->extensions) &&
                extensions_add(certificate, issuer, hosts) && extensions_add(certificate, issuer, limits) &&
                X509_sign(certificate, request->issuer_key, EVP_sha256()) > 0;
    if (!good) {
        X509_free(certificate);
        return NULL;
    }
    return certificate;
}

static int bio_save(BIO *bio, const char *path, mode_t mode, char *ret_text, size_t text_size)
{
    char *data;
    long size = BIO_get_mem_data(bio, &data);
    return ctl_file_write(path, mode, data, (size_t)size, ret_text, text_size);
}

/* Writes FOLDER/BASE.pem (with the issuer's certificate behind it) and, when it is here, FOLDER/BASE.key. */
static int pair_save(const struct request *request, X509 *certificate, const char *folder, const char *base,
    char *ret_text, size_t text_size)
{
    char path[4096];
    BIO *chain = BIO_new(BIO_s_mem()), *key = BIO_new(BIO_s_secmem());
    int error = WP_E_NOMEM;
    snprintf(ret_text, text_size, "cannot encode the certificate of \"%s\"", request->name);
    if (chain && key && PEM_write_bio_X509(chain, certificate) == 1 &&
        (!request->issuer || PEM_write_bio_X509(chain, request->issuer) == 1) &&
        (request->foreign_key ||
            PEM_write_bio_PKCS8PrivateKey(key, request->key, NULL, NULL, 0, NULL, NULL) == 1)) {
        snprintf(path, sizeof path, "%s/%s.key", folder, base);
        error = request->foreign_key ? WP_OK : bio_save(key, path, 0600, ret_text, text_size);
        snprintf(path, sizeof path, "%s/%s.pem", folder, base);
        error = error ? error : bio_save(chain, path, 0644, ret_text, text_size);
    }
    BIO_free(chain);
    BIO_free(key);
    return error;
}

static int openssl_fail(const char *what, char *ret_text, size_t text_size)
{
    char reason[256];
    ERR_error_string_n(ERR_get_error(), reason, sizeof reason);
    snprintf(ret_text, text_size, "%s: %s", what, reason);
    return WP_E_NOMEM;
}

static BIO *pem_open(const char *path)
{
    struct wp_input_copy copy;
    BIO *bio = BIO_new_file(wp_input_copy_open(path, &copy), "r");
    wp_input_copy_close(&copy);
    return bio;
}

static EVP_PKEY *key_load(const char *path)
{
    BIO *bio = pem_open(path);
    EVP_PKEY *key = bio ? PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL) : NULL;
    BIO_free(bio);
    return key;
}

/* A key that is there already is certified again, so that whatever trusts it by name and key keeps working.
 */
static int authority_make(const char *dir, const char *base, const char *name, const char *constraints,
    char *ret_text, size_t text_size)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s.key", dir, base);
    struct request request = {.name = name,
        .extensions = authority_extensions,
        .constraints = constraints,
        .foreign_key = access(path, F_OK) == 0};
    request.key = request.foreign_key ? key_load(path) : EVP_EC_gen("P-256");
    request.issuer_key = request.key;
    X509 *certificate = request.key ? certificate_sign(&request) : NULL;
    int error = certificate ? pair_save(&request, certificate, dir, base, ret_text, text_size)
                            : openssl_fail("cannot create the certificate authority", ret_text, text_size);
    X509_free(certificate);
    EVP_PKEY_free(request.key);
    return error;
}

int ctl_ca_make(const char *dir, char *ret_text, size_t text_size)
{
    return authority_make(dir, "ca", "Wardpost playground",
        "critical,permitted;DNS:localhost,permitted;IP:127.0.0.1" ONE_IPV4 ",permitted;IP:::1" ONE_IPV6,
        ret_text, text_size);
}

static void authority_load(const char *dir, const char *base, struct request *request)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s.pem", dir, base);
    BIO *bio = pem_open(path);
    request->issuer = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
    BIO_free(bio);
    snprintf(path, sizeof path, "%s/%s.key", dir, base);
    request->issuer_key = key_load(path);
}

static int server_make(
    const char *dir, const char *folder, struct request request, char *ret_text, size_t text_size)
{
    request.extensions = server_extensions;
    authority_load(dir, "ca", &request);
    request.key = EVP_EC_gen("P-256");
    X509 *certificate =
        request.issuer && request.issuer_key && request.key ? certificate_sign(&request) : NULL;
    int error = certificate ? pair_save(&request, certificate, folder, "tls", ret_text, text_size)
                            : openssl_fail("cannot create a certificate", ret_text, text_size);
    X509_free(certificate);
    X509_free(request.issuer);
    EVP_PKEY_free(request.issuer_key);
    EVP_PKEY_free(request.key);
    return error;
}

int ctl_certificate_make(
    const char *dir, const char *folder, const char *name, char *ret_text, size_t text_size)
{
    struct request request = {.name = name, .hosts = "DNS:localhost,IP:127.0.0.1,IP:::1"};
    return server_make(dir, folder, request, ret_text, text_size);
}

/* A kind of name that the constraints do not mention is unrestricted (RFC 5280 section 4.2.1.10), so they
 * close the other kind too. No host has a name in the domain "invalid" (RFC 6761 section 6.4). */
static void constraints_format(const char *host, char *ret_text, size_t text_size)
{
    int family = wp_config_host_family(host);
    if (family == AF_UNSPEC) {
        snprintf(ret_text, text_size,
            "critical,permitted;DNS:%s,excluded;IP:0.0.0.0/0.0.0.0,excluded;IP:::/::", host);
    } else {
        snprintf(ret_text, text_size, "critical,permitted;DNS:invalid,permitted;IP:%s%s", host,
            family == AF_INET ? ONE_IPV4 : ONE_IPV6);
    }
}

int ctl_server_certificate_make(const char *dir, const char *host, char *ret_text, size_t text_size)
{
    char key[4096], certificate[4096], hosts[256], constraints[384];
    snprintf(key, sizeof key, "%s/ca.key", dir);
    snprintf(certificate, sizeof certificate, "%s/ca.pem", dir);
    snprintf(hosts, sizeof hosts, "%s:%s", wp_config_host_family(host) ? "IP" : "DNS", host);
    constraints_format(host, constraints, sizeof constraints);
    struct request request = {.name = "Wardpost gateway", .hosts = hosts, .life_days = SERVER_LIFE_DAYS};
    int error = access(key, F_OK) == 0 && access(certificate, F_OK) == 0
                    ? WP_OK
                    : authority_make(dir, "ca", "Wardpost CA", constraints, ret_text, text_size);
    return error ? error : server_make(dir, dir, request, ret_text, text_size);
}

bool ctl_ca_unconstrained(const char *path)
{
    char ignored[256];
    STACK_OF(X509) *chain = wp_x509_read(path, ignored, sizeof ignored);
    bool unconstrained = chain && X509_get_ext_by_NID(wp_x509_last(chain), NID_name_constraints, -1) < 0;
    wp_x509_free(chain);
    return unconstrained;
}

static bool server_usable(STACK_OF(X509) * chain, const char *chain_path, const char *key_path,
    const char *host, char *ret_text, size_t text_size)
{
    struct wp_anchor anchor;
    int result = wp_x509_anchor(wp_x509_last(chain), &anchor) ? wp_x509_verify(chain, &anchor, host)
                                                              : X509_V_ERR_INVALID_CA;
    if (result != X509_V_OK) {
        snprintf(ret_text, text_size, "devices would reject \"%s\" for %s: %s", chain_path, host,
            wp_x509_reason(result));
        return false;
    }
    EVP_PKEY *key = key_load(key_path);
    bool matches = key && X509_check_private_key(sk_X509_value(chain, 0), key) == 1;
    if (!matches) {
        snprintf(ret_text, text_size, "\"%s\" is unreadable or is not the private key of \"%s\"", key_path,
            chain_path);
    }
    EVP_PKEY_free(key);
    return matches;
}

int ctl_server_certificate_check(
    const char *chain_path, const char *key_path, const char *host, char *ret_text, size_t text_size)
{
    uint8_t digest[32];
    STACK_OF(X509) *chain = wp_x509_read(chain_path, ret_text, text_size);
    bool good = chain && wp_x509_current(chain, chain_path, ret_text, text_size) &&
                ctl_certificate_digest(chain_path, digest, ret_text, text_size) == WP_OK &&
                wp_x509_permitted(chain, chain_path, ret_text, text_size) &&
                !wp_x509_key_encrypted(key_path, ret_text, text_size) &&
                server_usable(chain, chain_path, key_path, host, ret_text, text_size);
    wp_x509_free(chain);
    return good ? WP_OK : WP_E_INVALID;
}

int ctl_certificate_digest(const char *path, uint8_t ret_digest[32], char *ret_text, size_t text_size)
{
    BIO *bio = pem_open(path);
    X509 *last = NULL;
    for (X509 *next = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL; next;
        next = PEM_read_bio_X509(bio, NULL, NULL, NULL)) {
        X509_free(last);
        last = next;
    }
    bool good = last && X509_digest(last, EVP_sha256(), ret_digest, NULL) == 1;
    if (good && X509_check_ca(last) == 0 && X509_self_signed(last, 0) != 1) {
        good = false;
        snprintf(ret_text, text_size,
            "\"%s\" does not include the certificate of the CA that signed it; append it, or devices will "
            "reject a gateway's next certificate",
            path);
    } else if (!good) {
        snprintf(ret_text, text_size,
            bio ? "\"%s\" does not contain a PEM certificate" : "cannot read \"%s\"", path);
    }
    ERR_clear_error(); /* the end of the file is an error there */
    X509_free(last);
    BIO_free(bio);
    return good ? WP_OK : WP_E_IO;
}

/* --- integrations ------------------------------------------------------------------------------------------
 */

int ctl_clients_ca_make(const char *dir, char *ret_text, size_t text_size)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s.key", dir, CTL_CLIENTS_CA);
    if (access(path, F_OK) == 0) {
        return WP_OK;
    }
    snprintf(path, sizeof path, "%s/%s.pem", dir, CTL_CLIENTS_CA);
    if (access(path, F_OK) == 0) {
        snprintf(ret_text, text_size,
            "\"%s\" exists but its key %s.key is missing; restore the key from a backup. If it is lost, move "
            "the .pem file away: the next certificate is then issued by a new CA, and gateways must trust "
            "both",
            path, CTL_CLIENTS_CA);
        return WP_E_NOT_FOUND;
    }
    return authority_make(dir, CTL_CLIENTS_CA, "Wardpost integrations", NULL, ret_text, text_size);
}

/* The key that a signing request is about, or NULL with a sentence. */
static EVP_PKEY *request_read(const char *path, char *ret_text, size_t text_size)
{
    BIO *bio = pem_open(path);
    X509_REQ *request = bio ? PEM_read_bio_X509_REQ(bio, NULL, NULL, NULL) : NULL;
    EVP_PKEY *key = request ? X509_REQ_get_pubkey(request) : NULL;
    if (!key || X509_REQ_verify(request, key) != 1) {
        snprintf(ret_text, text_size,
            "\"%s\" is not a certificate signing request; create one with: openssl req -new -newkey ec "
            "-pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -keyout FILE.key -out FILE.csr",
            path);
    } else if (EVP_PKEY_get_security_bits(key) < KEY_BITS_MIN) {
        snprintf(ret_text, text_size,
            "the key in \"%s\" is too weak: use P-256, Ed25519 or RSA with at least 2048 bits", path);
    } else {
        X509_REQ_free(request);
        BIO_free(bio);
        return key;
    }
    ERR_clear_error();
    EVP_PKEY_free(key);
    X509_REQ_free(request);
    BIO_free(bio);
    return NULL;
}

/* The key that a certificate for `name` is about, or NULL with a sentence. */
static EVP_PKEY *certificate_read(const char *path, const char *name, char *ret_text, size_t text_size)
{
    char found[CTL_CLIENT_NAME_MAX + 2] = "";
    BIO *bio = pem_open(path);
    X509 *certificate = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
    EVP_PKEY *key = certificate ? X509_get_pubkey(certificate) : NULL;
    if (!key) {
        snprintf(ret_text, text_size, "\"%s\" does not contain a certificate", path);
    } else if (X509_NAME_get_text_by_NID(
                   X509_get_subject_name(certificate), NID_commonName, found, sizeof found) < 0 ||
               strcmp(found, name) != 0) {
        snprintf(ret_text, text_size,
            "\"%s\" was issued to \"%s\", not \"%s\"; specify this device's current certificate", path, found,
            name);
        EVP_PKEY_free(key);
        key = NULL;
    }
    ERR_clear_error();
    X509_free(certificate);
    BIO_free(bio);
    return key;
}

int ctl_client_key_take(const char *csr, const char *certificate, const char *name,
    struct ctl_client_key *ret_key, char *ret_text, size_t text_size)
{
    uint8_t *packed = NULL;
    struct ctl_client_key key = {.here = !csr && !certificate};
    snprintf(ret_text, text_size, "cannot generate a key");
    key.key = csr           ? request_read(csr, ret_text, text_size)
              : certificate ? certificate_read(certificate, name, ret_text, text_size)
                            : EVP_EC_gen("P-256");
    int size = key.key ? i2d_PUBKEY(key.key, &packed) : 0;
    bool good = size > 0 && EVP_Digest(packed, (size_t)size, key.digest, NULL, EVP_sha256(), NULL) == 1;
    OPENSSL_free(packed);
    if (!good) {
        ctl_client_key_free(&key);
        return WP_E_INVALID;
    }
    *ret_key = key;
    return WP_OK;
}

void ctl_client_key_free(struct ctl_client_key *key)
{
    EVP_PKEY_free(key->key);
    X509_free(key->certificate);
    X509_free(key->issuer);
    *key = (struct ctl_client_key){0};
}

int ctl_client_certificate_sign(
    const char *dir, const char *name, struct ctl_client_key *key, char *ret_text, size_t text_size)
{
    char what[4200];
    struct request request = {.name = name, .extensions = client_extensions, .key = key->key};
    authority_load(dir, CTL_CLIENTS_CA, &request);
    key->issuer = request.issuer;
    key->certificate = request.issuer && request.issuer_key ? certificate_sign(&request) : NULL;
    EVP_PKEY_free(request.issuer_key);
    snprintf(what, sizeof what, "cannot sign with \"%s/" CTL_CLIENTS_CA ".pem\" and \".key\"", dir);
    return key->certificate ? WP_OK : openssl_fail(what, ret_text, text_size);
}

int ctl_client_certificate_save(
    const struct ctl_client_key *key, const char *base, char *ret_text, size_t text_size)
{
    const struct request request = {
        .name = base, .key = key->key, .issuer = key->issuer, .foreign_key = !key->here};
    return pair_save(&request, key->certificate, ".", base, ret_text, text_size);
}
