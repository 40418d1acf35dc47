/* What servers read of a mailbox key (docs/developer/history.md). Nothing here checks a signature; devices
 * use proto/crypto/mailbox.h for that. Pure. */
#ifndef WP_PROTO_MAILBOX_KEY_H
#define WP_PROTO_MAILBOX_KEY_H

#include "base/arena.h"
#include "proto/schema.h"

#define WP_MAILBOX_KEY_SIZE 32U
#define WP_MAILBOX_SALT_SIZE 16U
#define WP_MAILBOX_KEYS_MAX 64U /* Of one person, with the current one. */
/* A nonce, the secrets and a tag. */
#define WP_MAILBOX_SECRETS_SIZE_MAX (24U + WP_MAILBOX_KEYS_MAX * WP_MAILBOX_KEY_SIZE + 16U)

/* KeyPart.key_id of the parts for this public key. */
uint64_t wp_mailbox_key_id(const uint8_t key[WP_MAILBOX_KEY_SIZE]);
/* Decodes the body into `arena`. Returns NULL if `item` is NULL or malformed, or if the arena is full. */
const Wp__MailboxKey *wp_mailbox_key_claim(const Wp__SignedMailboxKey *item, struct wp_arena *arena);

#endif
