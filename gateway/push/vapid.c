#include "gateway/push/vapid.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/input.h"

/* A token is reused for one period and expires at the end of the next: Apple allows one new token an hour,
 * and RFC 8292 a lifetime of 24 hours. */
#define PERIOD_S 21600U
#define ORIGINS_MAX 256U
#define CLAIMS_SIZE_MAX 1024U
#define TOKEN_SIZE 2048U
#define SIGNATURE_SIZE 64

struct wp_vapid {
    EVP_PKEY *key;
    uint8_t public_key[WP_PUSH_KEY_SIZE];
    const char *contact;
    json_t *headers; /* By origin: [line, when it was made]. */
};

/* Returns NULL, or what is wrong with the file. */
static const char *key_read(struct wp_vapid *vapid, const struct wp_input *file)
{
    char no_password[] = "";
    char group[32] = "";
    size_t size = 0;
    BIO *text = BIO_new_mem_buf(file->text, (int)file->size);
    vapid->key = text ? PEM_read_bio_PrivateKey(text, NULL, NULL, no_password) : NULL;
    BIO_free(text);
    if (!vapid->key || !EVP_PKEY_get_group_name(vapid->key, group, sizeof group, NULL) ||
        strcmp(group, "prime256v1") != 0 ||
        !EVP_PKEY_get_octet_string_param(
            vapid->key, OSSL_PKEY_PARAM_PUB_KEY, vapid->public_key, WP_PUSH_KEY_SIZE, &size) ||
        size != WP_PUSH_KEY_SIZE) {
        return "not a P-256 private key in PEM; create one with \"wardpostctl keygen push\"";
    }
    return file->mode & (S_IRWXG | S_IRWXO) ? "other users can access it; run chmod 600 on it" : NULL;
}

int wp_vapid_create(
    const char *path, const char *contact, struct wp_vapid **ret_vapid, char *ret_text, size_t text_size)
{
    struct wp_vapid *vapid = calloc(1, sizeof *vapid);
    if (!vapid) {
        return WP_E_NOMEM;
    }
    struct wp_input file = {0};
    const char *problem =
        wp_input_read(path, WP_INPUT_SIZE_MAX, &file) ? strerror(errno) : key_read(vapid, &file);
    wp_input_free(&file);
    if (problem) {
        (void)snprintf(ret_text, text_size, "push.key_file \"%s\": %s", path, problem);
    }
    vapid->contact = contact;
    vapid->headers = json_object();
    if (problem || !vapid->headers) {
        wp_vapid_destroy(&vapid);
        return problem ? WP_E_CONFIG : WP_E_NOMEM;
    }
    *ret_vapid = vapid;
    return WP_OK;
}

void wp_vapid_destroy(struct wp_vapid **vapid)
{
    if (*vapid) {
        EVP_PKEY_free((*vapid)->key);
        json_decref((*vapid)->headers);
        free(*vapid);
        *vapid = NULL;
    }
}

const uint8_t *wp_vapid_public_key(const struct wp_vapid *vapid)
{
    return vapid->public_key;
}

/* ES256 (RFC 7518 section 3.4) is R and S side by side, where OpenSSL writes DER. */
static bool sign(EVP_PKEY *key, struct wp_slice text, uint8_t ret_signature[SIGNATURE_SIZE])
{
    const int half = SIGNATURE_SIZE / 2;
    uint8_t der[SIGNATURE_SIZE + 16];
    size_t size = sizeof der;
    const uint8_t *at = der;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool done = context && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
                EVP_DigestSign(context, der, &size, text.data, text.size) == 1;
    ECDSA_SIG *pair = done ? d2i_ECDSA_SIG(NULL, &at, (long)size) : NULL;
    done = pair && BN_bn2binpad(ECDSA_SIG_get0_r(pair), ret_signature, half) == half &&
           BN_bn2binpad(ECDSA_SIG_get0_s(pair), ret_signature + half, half) == half;
    ECDSA_SIG_free(pair);
    EVP_MD_CTX_free(context);
    return done;
}

static void token_append(char token[TOKEN_SIZE], const char *separator, struct wp_slice bytes)
{
    size_t size = strlen(token);
    size += (size_t)snprintf(token + size, TOKEN_SIZE - size, "%s", separator);
    sodium_bin2base64(
        token + size, TOKEN_SIZE - size, bytes.data, bytes.size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

static json_t *header_make(const struct wp_vapid *vapid, const char *origin, uint64_t unix_s)
{
    char text[CLAIMS_SIZE_MAX];
    json_t *claims = json_pack(
        "{s:s, s:I, s:s}", "aud", origin, "exp", (json_int_t)unix_s + 2LL * PERIOD_S, "sub", vapid->contact);
    size_t size = json_dumpb(claims, text, sizeof text, JSON_COMPACT);
    json_decref(claims);
    if (size == 0 || size > sizeof text) {
        return NULL;
    }
    char token[TOKEN_SIZE] = "";
    uint8_t signature[SIGNATURE_SIZE];
    token_append(token, "", wp_text_slice("{\"typ\":\"JWT\",\"alg\":\"ES256\"}"));
    token_append(token, ".", wp_slice(text, size));
    if (!sign(vapid->key, wp_text_slice(token), signature)) {
        return NULL;
    }
    token_append(token, ".", wp_slice(signature, sizeof signature));
    token_append(token, ", k=", wp_slice(vapid->public_key, WP_PUSH_KEY_SIZE));
    return json_pack("[s+, I]", "Authorization: vapid t=", token, (json_int_t)unix_s);
}

const char *wp_vapid_header(struct wp_vapid *vapid, const char *origin, uint64_t unix_s)
{
    const json_t *known = json_object_get(vapid->headers, origin);
    if (!known || unix_s - (uint64_t)json_integer_value(json_array_get(known, 1)) >= PERIOD_S) {
        if (json_object_size(vapid->headers) >= ORIGINS_MAX) {
            json_object_clear(vapid->headers);
        }
        json_object_set_new(vapid->headers, origin, header_make(vapid, origin, unix_s));
    }
    return json_string_value(json_array_get(json_object_get(vapid->headers, origin), 0));
}
