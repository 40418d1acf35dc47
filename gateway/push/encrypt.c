#include "gateway/push/encrypt.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "base/assert.h"

#define SALT_SIZE 16
#define TAG_SIZE 16
#define HASH_SIZE 32

static EVP_PKEY *key_import(const uint8_t key[WP_PUSH_KEY_SIZE])
{
    char group[] = "P-256";
    uint8_t point[WP_PUSH_KEY_SIZE];
    memcpy(point, key, sizeof point);
    OSSL_PARAM parameters[] = {OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, group, 0),
        OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point),
        OSSL_PARAM_construct_end()};
    EVP_PKEY *imported = NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    if (context && point[0] == POINT_CONVERSION_UNCOMPRESSED && EVP_PKEY_fromdata_init(context) == 1) {
        (void)EVP_PKEY_fromdata(context, &imported, EVP_PKEY_PUBLIC_KEY, parameters);
    }
    EVP_PKEY_CTX_free(context);
    ERR_clear_error(); /* TLS connections on this thread read the same error queue. */
    return imported;
}

bool wp_push_key_valid(const uint8_t key[WP_PUSH_KEY_SIZE])
{
    EVP_PKEY *imported = key_import(key);
    bool valid = imported != NULL;
    EVP_PKEY_free(imported);
    return valid;
}

/* ECDH with a new key pair. */
static bool agree(const uint8_t *key, uint8_t ret_public[WP_PUSH_KEY_SIZE], uint8_t ret_secret[HASH_SIZE])
{
    EVP_PKEY *peer = key_import(key);
    EVP_PKEY *own = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    EVP_PKEY_CTX *context = peer && own ? EVP_PKEY_CTX_new(own, NULL) : NULL;
    size_t size = HASH_SIZE;
    bool done =
        context && EVP_PKEY_derive_init(context) == 1 && EVP_PKEY_derive_set_peer(context, peer) == 1 &&
        EVP_PKEY_derive(context, ret_secret, &size) == 1 &&
        EVP_PKEY_get_octet_string_param(own, OSSL_PKEY_PARAM_PUB_KEY, ret_public, WP_PUSH_KEY_SIZE, &size);
    EVP_PKEY_CTX_free(context);
    EVP_PKEY_free(own);
    EVP_PKEY_free(peer);
    return done;
}

/* One block of HKDF-SHA-256, as in RFC 8291 section 3.4. `info` ends with the block counter. */
static bool derive(
    const uint8_t *salt, const uint8_t *secret, struct wp_slice info, uint8_t ret_key[HASH_SIZE])
{
    uint8_t extracted[HASH_SIZE];
    return HMAC(EVP_sha256(), salt, SALT_SIZE, secret, HASH_SIZE, extracted, NULL) &&
           HMAC(EVP_sha256(), extracted, HASH_SIZE, info.data, info.size, ret_key, NULL);
}

bool wp_push_encrypt(
    const Wp__PushSubscription *subscription, struct wp_slice text, uint8_t ret_body[WP_PUSH_BODY_SIZE])
{
    static const char label[] = "WebPush: info";
    static const char key_info[] = "Content-Encoding: aes128gcm\0\1";
    static const char nonce_info[] = "Content-Encoding: nonce\0\1";
    /* RFC 8188 section 2.1: the salt, a record size of 4096, the key's size and the key. */
    static const uint8_t sizes[] = {0, 0, 0x10, 0, WP_PUSH_KEY_SIZE};
    uint8_t *own_key = ret_body + SALT_SIZE + sizeof sizes;
    uint8_t *record = own_key + WP_PUSH_KEY_SIZE;
    WP_ASSERT(text.size < WP_PUSH_TEXT_SIZE);
    memset(ret_body, 0, WP_PUSH_BODY_SIZE);
    memcpy(ret_body + SALT_SIZE, sizes, sizeof sizes);
    memcpy(record, text.data, text.size);
    record[text.size] = 2; /* The padding delimiter of the last record. */

    uint8_t secret[HASH_SIZE];
    if (RAND_bytes(ret_body, SALT_SIZE) != 1 || !agree(subscription->key.data, own_key, secret)) {
        return false;
    }
    uint8_t info[sizeof label + WP_PUSH_KEY_SIZE + WP_PUSH_KEY_SIZE + 1];
    memcpy(info, label, sizeof label);
    memcpy(info + sizeof label, subscription->key.data, WP_PUSH_KEY_SIZE);
    memcpy(info + sizeof label + WP_PUSH_KEY_SIZE, own_key, WP_PUSH_KEY_SIZE);
    info[sizeof info - 1] = 1;

    uint8_t key[HASH_SIZE];
    uint8_t nonce[HASH_SIZE];
    int size = 0;
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    bool done = cipher && derive(subscription->auth.data, secret, wp_slice(info, sizeof info), secret) &&
                derive(ret_body, secret, wp_slice(key_info, sizeof key_info - 1), key) &&
                derive(ret_body, secret, wp_slice(nonce_info, sizeof nonce_info - 1), nonce) &&
                EVP_EncryptInit_ex(cipher, EVP_aes_128_gcm(), NULL, key, nonce) &&
                EVP_EncryptUpdate(cipher, record, &size, record, WP_PUSH_TEXT_SIZE) &&
                EVP_EncryptFinal_ex(cipher, record + size, &size) &&
                EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, record + WP_PUSH_TEXT_SIZE);
    EVP_CIPHER_CTX_free(cipher);
    return done;
}
