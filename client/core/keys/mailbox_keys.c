/* The stored value is the time of the enrolment, followed by each key's id and secret. */
#include "client/core/keys/mailbox_keys.h"

#include <sodium.h>

#include "base/error.h"
#include "base/log.h"
#include "proto/crypto/mailbox.h"

#define TIME_SIZE 8U
#define ID_SIZE 8U
#define ENTRY_SIZE (ID_SIZE + WP_KEY_SIZE)
#define SECRETS_KEPT_MS (UINT64_C(8) * 24 * 3600 * 1000)

static const char value_name[] = "mailbox_secrets";

static bool is_known(const Wp__HomeContact *contact, const Wp__MailboxKey *key)
{
    return key->created_ms >= contact->mailbox_key_ms &&
           wp_slice_equal(wp_binary_slice(contact->mailbox_key), wp_binary_slice(key->key));
}

void wp_mailbox_key_take(struct wp_core *core, Wp__HomeContact *contact, const Wp__SignedMailboxKey *item)
{
    const Wp__MailboxKey *key = wp_mailbox_key_claim(item, &core->arena);
    if (key && is_known(contact, key)) {
        return;
    }
    contact->mailbox_key = wp_binary(wp_slice(NULL, 0));
    if (!item) {
        return;
    }
    /* Phones hold the secrets of earlier keys. */
    if (wp_mailbox_key_check(item, core->identity.link, contact->name, &core->arena, &key) != WP_OK ||
        key->created_ms < contact->mailbox_key_ms) {
        wp_log(WP_LOG_WARN, "mailbox_key_untrusted", "user=%s", contact->name);
        return;
    }
    contact->mailbox_key = key->key;
    contact->mailbox_key_ms = key->created_ms;
    if (core->policy.history_hours == 0) {
        core->prekeys_due_ms = 0; /* The answer has the policies. */
    }
}

int wp_mailbox_secrets_save(
    struct wp_store *store, const struct wp_enrol_link *link, const Wp__Devices *devices)
{
    uint8_t secrets[WP_MAILBOX_KEYS_MAX * WP_KEY_SIZE];
    uint8_t value[TIME_SIZE + WP_MAILBOX_KEYS_MAX * ENTRY_SIZE];
    size_t count = 0;
    if (wp_mailbox_secrets_open(link, wp_binary_slice(devices->secrets), secrets, &count) != WP_OK) {
        wp_log(WP_LOG_WARN, "mailbox_secrets_unreadable", "%s", "");
        return WP_OK;
    }
    wp_put_u64le(value, devices->enrolled_ms);
    for (size_t i = 0; i < count; i++) {
        uint8_t public_key[WP_KEY_SIZE];
        uint8_t *entry = value + TIME_SIZE + i * ENTRY_SIZE;
        crypto_scalarmult_base(public_key, secrets + i * WP_KEY_SIZE);
        wp_put_u64le(entry, wp_mailbox_key_id(public_key));
        memcpy(entry + ID_SIZE, secrets + i * WP_KEY_SIZE, WP_KEY_SIZE);
    }
    int error = wp_store_value_save(store, value_name, wp_slice(value, TIME_SIZE + count * ENTRY_SIZE));
    sodium_memzero(secrets, sizeof secrets);
    sodium_memzero(value, sizeof value);
    return error;
}

/* It is empty if there is none. */
static struct wp_slice value_read(struct wp_core *core)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, value_name, &value);
    if (!error) {
        return value;
    }
    if (error != WP_E_NOT_FOUND) {
        wp_core_fail(core, error);
    }
    return wp_slice(NULL, 0);
}

int wp_mailbox_secret_find(struct wp_core *core, uint64_t key_id, uint8_t ret_secret[WP_KEY_SIZE])
{
    struct wp_slice value = value_read(core);
    for (size_t at = TIME_SIZE; at + ENTRY_SIZE <= value.size; at += ENTRY_SIZE) {
        if (wp_get_u64le(value.data + at) == key_id) {
            memcpy(ret_secret, value.data + at + ID_SIZE, WP_KEY_SIZE);
            return WP_OK;
        }
    }
    return WP_E_NOT_FOUND;
}

void wp_mailbox_secrets_tidy(struct wp_core *core)
{
    static const uint8_t none[TIME_SIZE];
    struct wp_slice value = value_read(core);
    if (core->time_known && value.size > TIME_SIZE &&
        wp_get_u64le(value.data) + SECRETS_KEPT_MS < core->now_ms) {
        wp_core_fail(core, wp_store_value_save(core->store, value_name, wp_slice(none, sizeof none)));
        wp_store_forget(core->store);
    }
}
