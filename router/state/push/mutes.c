#include "router/state/push/mutes.h"

#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "proto/address.h"

static uint64_t address_hash(const char *name, bool is_team)
{
    return XXH3_64bits_withSeed(name, strlen(name), is_team);
}

struct wp_slice wp_mutes_pack(const Wp__PushChoice *choice, uint8_t room[WP_MUTES_SIZE_MAX])
{
    size_t count = MIN(choice->n_mutes, WP_PUSH_MUTES_MAX);
    for (size_t i = 0; i < count; i++) {
        struct wp_address address = wp_address_parse(choice->mutes[i]->address);
        wp_put_u64le(room + i * WP_MUTE_SIZE, address_hash(address.name, address.kind == WP_ADDRESS_TEAM));
        wp_put_u64le(room + i * WP_MUTE_SIZE + 8, choice->mutes[i]->until_ms);
    }
    return wp_slice(room, count * WP_MUTE_SIZE);
}

/* Only a person's device knows whether its message replies to a page, and release 0.4.0 does not say. */
static bool is_chat(const Wp__Header *header)
{
    if (header->lane != WP__LANE__ROUTINE || header->to_role) {
        return false;
    }
    if (header->sealing == WP__SEALING__DEVICE || header->from_person) {
        return header->purpose == WP__PURPOSE__PURPOSE_CHAT;
    }
    return header->alert.len == 0 && header->link_key.len == 0;
}

static uint64_t chat_hash(const Wp__Header *header)
{
    if (header->team[0]) {
        return address_hash(header->team, true);
    }
    if (header->to_team) {
        return address_hash(header->recipient, true);
    }
    return address_hash(header->sender, false);
}

bool wp_mutes_cover(struct wp_slice mutes, const Wp__Header *header, uint64_t now_ms)
{
    WP_ASSERT(mutes.size % WP_MUTE_SIZE == 0);
    if (mutes.size == 0 || !is_chat(header)) {
        return false;
    }
    uint64_t hash = chat_hash(header);
    for (size_t at = 0; at < mutes.size; at += WP_MUTE_SIZE) {
        if (wp_get_u64le(mutes.data + at) == hash) {
            return now_ms < wp_get_u64le(mutes.data + at + 8);
        }
    }
    return false;
}
