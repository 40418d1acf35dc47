/* Mailbox keys: how the issuer makes them and hands their secrets to a new device, and how a sender checks
 * one (docs/developer/cryptography.md, "Mailbox keys"). Pure but for random numbers; any thread. The caller
 * wipes all secrets. */
#ifndef WP_CRYPTO_MAILBOX_H
#define WP_CRYPTO_MAILBOX_H

#include "proto/crypto/link.h"
#include "proto/mailbox_key.h"

#define WP_HISTORY_KEY_SIZE 32U

struct wp_mailbox_pair {
    uint8_t secret[WP_KEY_SIZE];
    uint8_t public_key[WP_KEY_SIZE];
};

void wp_mailbox_pair_derive(const uint8_t history_key[WP_HISTORY_KEY_SIZE], uint64_t cluster_id,
    const char *user, const uint8_t salt[WP_MAILBOX_SALT_SIZE], struct wp_mailbox_pair *ret_pair);

/* Who makes mailbox keys. The members are borrowed. */
struct wp_mailbox_issuer {
    const struct wp_sign_key *key;
    struct wp_slice certificate; /* A packed Signed. */
    const uint8_t *history_key;
    uint64_t cluster_id;
};

/* Draws a salt, and appends the packed SignedMailboxKey. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mailbox_key_make(
    const struct wp_mailbox_issuer *issuer, const char *user, uint64_t created_ms, struct wp_buffer *out);
/* Checks the key against the root key and the cluster of `link`. It lives in `arena`. WP_OK, WP_E_MALFORMED
 * or WP_E_UNTRUSTED. */
[[nodiscard]] int wp_mailbox_key_check(const Wp__SignedMailboxKey *item, const struct wp_enrol_link *link,
    const char *user, struct wp_arena *arena, const Wp__MailboxKey **ret_key);

/* Encrypts up to WP_MAILBOX_KEYS_MAX secrets, one after the other, for the code, cluster and user of `link`,
 * and appends the result. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mailbox_secrets_seal(
    const struct wp_enrol_link *link, struct wp_slice secrets, struct wp_buffer *out);
/* The reverse. WP_OK or WP_E_UNREADABLE. */
[[nodiscard]] int wp_mailbox_secrets_open(const struct wp_enrol_link *link, struct wp_slice sealed,
    uint8_t ret_secrets[WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE], size_t *ret_count);

#endif
