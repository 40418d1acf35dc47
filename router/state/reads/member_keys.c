/* The devices that are listed are those for which wp_mailbox_sealed_check demands a key part. */
#include "router/state/reads/member_keys.h"

#include "base/assert.h"
#include "proto/wire.h"
#include "router/state/directory/history.h"
#include "router/state/directory/users.h"

struct listed_member {
    Wp__MemberKeys keys;
    char user[WP_NAME_SIZE_MAX + 1];
    Wp__MemberDevice *list[WP_DEVICES_MAX + 1];
    Wp__MemberDevice devices[];
};

/* Empty if there is none. */
static struct wp_slice bytes_field(struct wp_slice message, uint32_t number)
{
    struct wp_wire_field field;
    struct wp_slice found = {0};
    while (wp_wire_next(&message, &field) == 1) {
        found = field.number == number && field.type == WP_WIRE_BYTES ? field.bytes : found;
    }
    return found;
}

static struct wp_slice agree_key_of(const struct wp_enrolled *enrolled)
{
    enum { CHAIN_DEVICE = 3, SIGNED_BODY = 1, CERTIFICATE_AGREE_KEY = 6 };
    struct wp_slice chain = wp_slice(enrolled->chain->data, enrolled->chain->size);
    return bytes_field(bytes_field(bytes_field(chain, CHAIN_DEVICE), SIGNED_BODY), CERTIFICATE_AGREE_KEY);
}

Wp__MemberKeys *wp_machine_member_keys(
    const struct wp_machine *machine, struct wp_slice member, struct wp_arena *arena)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, member);
    uint32_t count = mailbox ? mailbox->device_count : 0;
    WP_ASSERT(member.size <= WP_NAME_SIZE_MAX && count <= WP_DEVICES_MAX);
    bool has_key = mailbox && wp_history_is_on(machine, mailbox);
    struct listed_member *listed =
        wp_arena_alloc(arena, sizeof *listed + (count + has_key) * sizeof listed->devices[0]);
    if (!listed) {
        return NULL;
    }
    memcpy(listed->user, member.data, member.size);
    listed->user[member.size] = '\0';
    wp__member_keys__init(&listed->keys);
    listed->keys.user = listed->user;
    listed->keys.integration = wp_machine_is_integration(machine, listed->user);
    listed->keys.devices = listed->list;
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        if (device->enrolled) {
            struct wp_slice key = agree_key_of(device->enrolled);
            Wp__MemberDevice *row = &listed->devices[i];
            wp__member_device__init(row);
            row->device = wp_lend_text(device->name);
            row->key_id = device->enrolled->key_id;
            row->agree_key = wp_lend_bytes(key.data, key.size);
            listed->list[listed->keys.n_devices++] = row;
        }
    }
    if (has_key) {
        const Wp__MailboxKey *key = wp_mailbox_key_claim(mailbox->history->current, arena);
        if (!key) {
            return NULL;
        }
        Wp__MemberDevice *row = &listed->devices[count];
        wp__member_device__init(row);
        row->device = wp_lend_text(WP_MAILBOX_DEVICE);
        row->key_id = wp_history_current_id(machine, mailbox);
        row->agree_key = key->key;
        listed->list[listed->keys.n_devices++] = row;
    }
    return &listed->keys;
}
