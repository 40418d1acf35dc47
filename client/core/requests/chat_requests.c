#include "client/core/requests/chat_requests.h"

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/preferences.h"
#include "client/core/outbox/outbox.h"
#include "client/core/outbox/reactions.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/requests/named_message.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/push.h"

int wp_react_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    const json_t *remove = json_object_get(request->in, "remove");
    if (remove && !json_is_boolean(remove)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"remove\" must be true or false");
    }
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &message));
    const char *group = wp_group_id_of_chat(message->chat);
    if (group && wp_groups_is_out(wp_groups_find(core, group))) {
        return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT, "you are not in this group");
    }
    if (!json_is_true(remove) && !wp_message_is_reactable(core, &row, message)) {
        return WP_REFUSE(request, WP_E_INVALID,
            "a thumbs-up is only for a colleague's message, and not for a page that waits to be taken");
    }
    return wp_reaction_send(core, &row, message, json_is_true(remove));
}

static uint64_t clock_next(const struct wp_core *core, uint64_t last)
{
    return last < core->now_ms ? core->now_ms : last + 1;
}

int wp_preference_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *pinned = json_object_get(request->in, "pinned");
    const json_t *until = json_object_get(request->in, "muted_until");
    if ((!pinned && !until) || (pinned && !json_is_boolean(pinned)) ||
        (until && (!json_is_integer(until) || json_integer_value(until) < 0))) {
        return WP_REFUSE(
            request, WP_E_INVALID, "expected \"pinned\" (true or false) or \"muted_until\" (a time, or 0)");
    }
    Wp__ChatPreference choice = wp_preference_get(core, wp_json_text(request->in, "chat"));
    if (pinned) {
        choice.is_pinned = json_is_true(pinned);
        choice.pin_clock = clock_next(core, choice.pin_clock);
    }
    if (until) {
        choice.muted_until_ms = (uint64_t)json_integer_value(until);
        choice.mute_clock = clock_next(core, choice.mute_clock);
    }
    int error = wp_preference_merge(core, &choice);
    if (error == WP_E_INVALID) {
        return WP_REFUSE(request, error, "\"chat\" must be @USER or #TEAM");
    }
    if (error == WP_E_FULL) {
        return WP_REFUSE(request, WP_E_TOO_LARGE, "at most %u chats can be pinned, and %u muted", WP_PINS_MAX,
            WP_PUSH_MUTES_MAX);
    }
    WP_TRY(error);
    Wp__HomeOutgoing outgoing = WP__HOME_OUTGOING__INIT;
    Wp__Letter letter = WP__LETTER__INIT;
    outgoing.to = wp_lend_text(core->identity.user);
    letter.kind = WP__LETTER__KIND__PREFERENCE;
    letter.preference = &choice;
    (void)wp_outbox_add(
        core, &outgoing, &letter); /* If the queue is full, the choice stays on this device. */
    return core->failed;
}

static bool is_listed(const json_t *chats, const char *chat)
{
    for (size_t i = 0; i < json_array_size(chats); i++) {
        if (wp_json_is(json_array_get(chats, i), "chat", chat)) {
            return true;
        }
    }
    return false;
}

void wp_empty_pinned_add(struct wp_core *core, json_t *overview)
{
    const Wp__HomePreferences all = wp_preferences_load(core);
    json_t *rows = json_array();
    for (size_t i = 0; i < all.n_chats; i++) {
        const char *chat = all.chats[i]->chat;
        if (!all.chats[i]->is_pinned || is_listed(json_object_get(overview, "chats"), chat)) {
            continue;
        }
        const struct wp_arena outer = wp_scope_begin(core);
        json_t *row = json_pack("{s:s, s:i}", "chat", chat, "unread", 0);
        const char *group = wp_group_id_of_chat(chat);
        if (group) {
            json_object_set_new(row, "group", wp_groups_json(core, group, false));
        } else {
            wp_name_add_profile(core, row, wp_address_of_chat(chat));
        }
        json_array_append_new(rows, row);
        wp_scope_end(core, outer);
    }
    wp_preferences_json_add(core, rows);
    json_object_set_new(overview, "empty_pinned", rows);
}
