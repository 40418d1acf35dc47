/* Who vouches for a device: root -> issuer -> grant -> device (docs/developer/device.md). Pure but for random numbers;
 * any thread.
 *
 * Signatures are Ed25519 (RFC 8032) over a context word and the packed body, so none can pass for one of
 * another kind. */
#ifndef WP_SECURE_CERTIFICATE_H
#define WP_SECURE_CERTIFICATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buffer.h"
#include "proto/address.h"
#include "proto/schema.h"

#define WP_KEY_SIZE 32u
#define WP_SIGN_SECRET_SIZE 64u
#define WP_GRANT_CODE_SIZE 16u
#define WP_GRANT_LIFE_MS (10ull * 60 * 1000) /* unless another is asked for */
#define WP_TOKEN_WINDOW_MS (5ull * 60 * 1000)
#define WP_ISSUER_LIFE_MS (5ull * 365 * 24 * 3600 * 1000)
#define WP_SHIFT_MAX_MS (16ull * 3600 * 1000)
#define WP_PASSWORD_SIZE_MAX 2048u /* of a Token or an Enrol, as text */

struct wp_sign_key {
    uint8_t public_key[WP_KEY_SIZE];
    uint8_t secret_key[WP_SIGN_SECRET_SIZE]; /* libsodium's form: seed and public half */
};

/* Keys of a device. The caller keeps them in memory that does not reach a disk and wipes them
 * (sodium_memzero). */
struct wp_device_keys {
    struct wp_sign_key sign;
    uint8_t agree_public[WP_KEY_SIZE]; /* X25519 */
    uint8_t agree_secret[WP_KEY_SIZE];
};

void wp_sign_key_make(struct wp_sign_key *ret_key);
void wp_device_keys_make(struct wp_device_keys *ret_keys);
/* The key pair that a code stands for. */
void wp_grant_key_derive(const uint8_t code[WP_GRANT_CODE_SIZE], struct wp_sign_key *ret_key);

/* Each signs and appends a packed Signed to `out`. WP_OK or WP_E_NOMEM. */
int wp_issuer_sign(const struct wp_sign_key *root, uint64_t cluster_id, const uint8_t issuer[WP_KEY_SIZE],
    uint64_t now_ms, struct wp_buffer *out);
int wp_grant_sign(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], uint64_t now_ms, struct wp_buffer *out);
int wp_grant_sign_for(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], uint64_t now_ms, uint64_t life_ms, struct wp_buffer *out);
/* The same with the fields of `body` from `created_ms` on; it fills in the others. */
int wp_grant_sign_body(const struct wp_sign_key *issuer, uint64_t cluster_id, const char *user,
    const uint8_t grant[WP_KEY_SIZE], Wp__Grant body, struct wp_buffer *out);
int wp_device_sign(const struct wp_sign_key *grant, uint64_t cluster_id, const char *user, const char *device,
    const struct wp_device_keys *keys, uint64_t now_ms, struct wp_buffer *out);

/* Decodes and checks a device certificate against the grant's public key, the cluster and the name (NULL:
 * any). What the router does at enrolment. WP_OK, WP_E_MALFORMED, WP_E_AUTH. The certificate lives in
 * `arena`. */
int wp_device_certificate_check(const Wp__Signed *device, const uint8_t grant_key[WP_KEY_SIZE],
    uint64_t cluster_id, const char *user, const char *name, struct wp_arena *arena,
    Wp__DeviceCertificate **ret_certificate);

/* Checks an issuer's certificate against the root key and the cluster. WP_OK, WP_E_MALFORMED, WP_E_UNTRUSTED.
 */
int wp_issuer_check(const Wp__Signed *certificate, const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id,
    struct wp_arena *arena, Wp__IssuerCertificate **ret_issuer);

/* Checks a whole chain against the root key: signatures, cluster, names as above, and that each was made
 * while the one before was valid (clocks may differ by WP_TOKEN_WINDOW_MS). It does not matter whether issuer
 * and grant are valid now. WP_OK, WP_E_MALFORMED, WP_E_UNTRUSTED. */
int wp_chain_check(const Wp__Chain *chain, const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id,
    const char *user, const char *name, struct wp_arena *arena, Wp__DeviceCertificate **ret_certificate);

/* The grant of a chain that has been checked, in `arena`; NULL if that is full. */
const Wp__Grant *wp_chain_grant(const Wp__Chain *chain, struct wp_arena *arena);
/* When the device of this grant and certificate ends; 0: it is a personal device. */
uint64_t wp_shift_end_ms(const Wp__Grant *grant, const Wp__DeviceCertificate *certificate);
/* Whether something was made during its signer's validity, give or take WP_TOKEN_WINDOW_MS. */
bool wp_made_within(uint64_t made_ms, uint64_t from_ms, uint64_t until_ms);

/* KeyPart.key_id of a packed DeviceCertificate (Signed.body). */
uint64_t wp_certificate_key_id(struct wp_slice certificate_body);

/* The MQTT passwords of an enrolled device: "t1..." and "e1...", NUL-terminated text appended to `out` (the
 * NUL is not counted). `time_ms` must grow with each; `heard` as in Token, WP_OK: nothing. WP_OK or WP_E_NOMEM. */
int wp_token_write(const struct wp_sign_key *device, uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, int heard, struct wp_buffer *out);
/* The token that signs a shift device out; `left_ms` as in Token. */
int wp_sign_out_write(const struct wp_sign_key *device, uint64_t cluster_id, const char *user,
    const char *name, uint64_t time_ms, uint64_t left_ms, struct wp_buffer *out);
int wp_enrol_write(const struct wp_device_keys *keys, const struct wp_sign_key *grant,
    const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, struct wp_buffer *out);
/* The same, with Enrol.is_shared. */
int wp_enrol_write_for(const struct wp_device_keys *keys, const struct wp_sign_key *grant,
    const uint8_t root_key[WP_KEY_SIZE], uint64_t cluster_id, const char *user, const char *name,
    uint64_t time_ms, bool is_shared, struct wp_buffer *out);

enum wp_password_kind { WP_PASSWORD_SECRET, WP_PASSWORD_TOKEN, WP_PASSWORD_ENROL };
/* What a password is; TOKEN and ENROL are decoded into `arena`, with all their parts there and of the right
 * size, and nothing checked. WP_OK, WP_E_MALFORMED (begins like one of ours and is none), WP_E_NOMEM. */
int wp_password_read(struct wp_slice password, struct wp_arena *arena, enum wp_password_kind *ret_kind,
    Wp__Token **ret_token, Wp__Enrol **ret_enrol);
/* Appends a token that voids the grant's link, and can do nothing else. WP_OK or WP_E_NOMEM. */
int wp_link_cancel_write(const struct wp_sign_key *grant, uint64_t cluster_id, const char *user,
    const char *name, struct wp_buffer *out);
/* The highest feature level that the token's client can know. */
uint32_t wp_token_level(const Wp__Token *token);
/* WP_OK or WP_E_AUTH; the time is the caller's to judge. */
int wp_token_check(const Wp__Token *token, const uint8_t sign_key[WP_KEY_SIZE], uint64_t cluster_id,
    const char *user, const char *name);

#define WP_SAFETY_SIZE 72u /* 60 digits in groups of five, and the end mark */
/* Safety number of two persons, the same for both; each list holds the packed certificates (Signed.body) of
 * all devices of one, in any order. */
void wp_safety_number(const char *user_a, const struct wp_slice *certificates_a, unsigned count_a,
    const char *user_b, const struct wp_slice *certificates_b, unsigned count_b,
    char ret_text[WP_SAFETY_SIZE]);

#endif
