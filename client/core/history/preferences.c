#include "client/core/history/preferences.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/state/effects.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/push.h"

#define VALUE_NAME "chat-preferences"
/* So many entries without an effect are kept, in case an older choice of another device arrives late. */
#define UNDONE_MAX 32U

Wp__HomePreferences wp_preferences_load(struct wp_core *core)
{
    struct wp_slice value;
    ProtobufCMessage *stored;
    if (wp_store_value_read(core->store, VALUE_NAME, &value) != WP_OK ||
        wp_schema_decode(&wp__home_preferences__descriptor, value, &core->arena, &stored) != WP_OK) {
        return (Wp__HomePreferences)WP__HOME_PREFERENCES__INIT;
    }
    return *(Wp__HomePreferences *)stored;
}

static Wp__ChatPreference entry_of(const Wp__HomePreferences *all, const char *chat)
{
    for (size_t i = 0; i < all->n_chats; i++) {
        if (strcmp(all->chats[i]->chat, chat) == 0) {
            return *all->chats[i];
        }
    }
    Wp__ChatPreference blank = WP__CHAT_PREFERENCE__INIT;
    blank.chat = wp_lend_text(chat);
    return blank;
}

Wp__ChatPreference wp_preference_get(struct wp_core *core, const char *chat)
{
    const Wp__HomePreferences all = wp_preferences_load(core);
    return entry_of(&all, chat);
}

/* Stores `entry` in front of the other chats' entries. */
[[nodiscard]] static int entry_save(
    struct wp_core *core, const Wp__HomePreferences *old, Wp__ChatPreference *entry)
{
    Wp__ChatPreference *kept[1 + WP_PINS_MAX + WP_PUSH_MUTES_MAX + UNDONE_MAX] = {entry};
    Wp__HomePreferences all = WP__HOME_PREFERENCES__INIT;
    all.chats = kept;
    all.n_chats = 1;
    unsigned pins = entry->is_pinned != 0, mutes = entry->muted_until_ms > core->now_ms, undone = 0;
    for (size_t i = 0; i < old->n_chats; i++) {
        Wp__ChatPreference *other = old->chats[i];
        bool is_muted = other->muted_until_ms > core->now_ms;
        if (strcmp(other->chat, entry->chat) == 0) {
            continue;
        }
        pins += other->is_pinned != 0;
        mutes += is_muted;
        if (pins > WP_PINS_MAX || mutes > WP_PUSH_MUTES_MAX) {
            return WP_E_FULL;
        }
        if (other->is_pinned || is_muted || undone++ < UNDONE_MAX) {
            kept[all.n_chats++] = other;
        }
    }
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_pack(&all.base, &packed);
    if (!error) {
        error = wp_store_value_save(core->store, VALUE_NAME, wp_slice(packed.data, packed.size));
    }
    wp_buffer_free(&packed);
    return wp_core_fail(core, error);
}

int wp_preference_merge(struct wp_core *core, const Wp__ChatPreference *choice)
{
    struct wp_address address = wp_address_parse_chat(choice->chat);
    if ((address.kind != WP_ADDRESS_USER && address.kind != WP_ADDRESS_TEAM) ||
        !wp_address_valid(address.name)) {
        return WP_E_INVALID;
    }
    const Wp__HomePreferences all = wp_preferences_load(core);
    Wp__ChatPreference entry = entry_of(&all, choice->chat);
    if (choice->pin_clock > entry.pin_clock) {
        entry.pin_clock = choice->pin_clock;
        entry.is_pinned = choice->is_pinned;
    }
    if (choice->mute_clock > entry.mute_clock) {
        entry.mute_clock = choice->mute_clock;
        entry.muted_until_ms = choice->muted_until_ms;
    }
    WP_TRY(entry_save(core, &all, &entry));
    return wp_effect_tell(core, 0, json_pack("{s:s, s:s}", "event", "preference", "chat", choice->chat));
}

void wp_preferences_json_add(struct wp_core *core, json_t *chats)
{
    const Wp__HomePreferences all = wp_preferences_load(core);
    for (size_t i = 0; i < json_array_size(chats); i++) {
        json_t *chat = json_array_get(chats, i);
        const Wp__ChatPreference entry = entry_of(&all, wp_json_text(chat, "chat"));
        if (entry.is_pinned) {
            json_object_set_new(chat, "pinned", json_true());
        }
        if (entry.muted_until_ms > core->now_ms) {
            json_object_set_new(chat, "muted_until", json_integer((json_int_t)entry.muted_until_ms));
        }
    }
}

bool wp_message_is_chat(const Wp__HomeMessage *message)
{
    const Wp__Thread *thread = message->thread;
    bool names_page = thread && thread->page && (thread->is_chosen || !thread->quote);
    return message->lane == WP__LANE__ROUTINE && !wp_message_is_page(message) && message->page_key == 0 &&
           !(names_page && message->lacks_page) && !wp_message_is_listed(message) && !message->reply &&
           !message->report && !message->has_alert_key && !message->service;
}

bool wp_message_is_muted(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (!wp_message_is_chat(message)) {
        return false;
    }
    const struct wp_arena outer = wp_scope_begin(core);
    bool is_muted = wp_preference_get(core, message->chat).muted_until_ms > core->now_ms;
    wp_scope_end(core, outer);
    return is_muted;
}
