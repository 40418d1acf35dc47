#include "proto/mailbox_key.h"

#include <sodium.h>

#include "base/error.h"

#define SIGNED_KEY_SIZE_MAX 1024U

uint64_t wp_mailbox_key_id(const uint8_t key[WP_MAILBOX_KEY_SIZE])
{
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, key, WP_MAILBOX_KEY_SIZE, NULL, 0);
    return wp_get_u64le(hash);
}

const Wp__MailboxKey *wp_mailbox_key_claim(const Wp__SignedMailboxKey *item, struct wp_arena *arena)
{
    ProtobufCMessage *message;
    if (!item || !item->issuer || !item->key ||
        wp__signed_mailbox_key__get_packed_size(item) > SIGNED_KEY_SIZE_MAX ||
        wp_schema_decode(&wp__mailbox_key__descriptor, wp_slice(item->key->body.data, item->key->body.len),
            arena, &message) != WP_OK) {
        return NULL;
    }
    const Wp__MailboxKey *key = (const Wp__MailboxKey *)message;
    if (key->version != 1 || key->key.len != WP_MAILBOX_KEY_SIZE || key->salt.len != WP_MAILBOX_SALT_SIZE) {
        return NULL;
    }
    return key;
}
