/* The state of `wardpost chat`: the queue of requests to the agent, and moving between screens. */
#include "client/cli/chat_state.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"

#define BATCH_COUNT 60 /* Messages that are asked for at a time. */
#define FAR_COUNT 1000 /* Likewise on the way to one that was found, or to the first new one. */

void wp_chat_keep(json_t **kept, json_t *value)
{
    json_decref(*kept);
    *kept = value;
}

void wp_chat_ask(struct wp_chat *chat, json_t *request)
{
    const json_t *other;
    size_t i;
    json_array_foreach(chat->requests, i, other)
    {
        if (json_equal(other, request)) {
            json_decref(request);
            return;
        }
    }
    json_array_append_new(chat->requests, request);
}

void wp_chat_ask_key(struct wp_chat *chat, const char *verb, json_int_t key)
{
    wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", verb, "key", key));
}

void wp_chat_statuses_ask(struct wp_chat *chat)
{
    wp_chat_ask(chat, json_pack("{s:s}", "do", "overview"));
    if (wp_chat_on_page(chat)) {
        wp_chat_ask_key(chat, "page", chat->place.page_key);
    }
    if (json_object_get(chat->details, "message")) {
        wp_chat_ask_key(chat, "details", wp_json_number(json_object_get(chat->details, "message"), "key"));
    }
}

void wp_chat_profile_ask(struct wp_chat *chat)
{
    struct wp_address peer = wp_address_parse_chat(chat->place.name);
    if (peer.kind == WP_ADDRESS_USER && wp_json_true(chat->state, "enrolled")) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "profile", "user", peer.name));
    } else if (peer.kind == WP_ADDRESS_ROLE && wp_json_true(chat->state, "online")) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "role", "role", peer.name));
    } else {
        wp_chat_keep(&chat->profile, NULL); /* A role's holder may change while this device is offline. */
    }
}

void wp_chat_newest(struct wp_chat *chat)
{
    if (chat->mode == WP_CHAT_TALK && !chat->place.page_key) {
        wp_chat_ask(chat, json_pack("{s:s, s:s, s:i, s:b}", "do", "messages", "chat", chat->place.name,
                              "count", BATCH_COUNT, "replies", false));
    }
}

void wp_chat_older(struct wp_chat *chat)
{
    json_int_t first = wp_chat_oldest_key(chat);
    if (!chat->older_done && !chat->older_asked && first > 0) {
        chat->older_asked = true;
        wp_chat_ask(
            chat, json_pack("{s:s, s:s, s:I, s:i, s:b}", "do", "messages", "chat", chat->place.name, "before",
                      first, "count", chat->jump ? FAR_COUNT : BATCH_COUNT, "replies", false));
    }
}

void wp_chat_previewed(struct wp_chat *chat, json_t *message)
{
    if (wp_show_new(message) && !wp_json_true(message, "previewed")) {
        json_object_set_new(message, "previewed", json_true());
        wp_chat_ask_key(chat, "previewed", wp_json_number(message, "key"));
    }
}

void wp_chat_draft_name(const struct wp_chat *chat, char ret_name[WP_ADDRESS_SIZE])
{
    if (chat->place.page_key) {
        (void)snprintf(ret_name, WP_ADDRESS_SIZE, "page %lld %d", (long long)chat->place.page_key,
            chat->place.name[0] ? (int)chat->purpose : 0);
    } else {
        memcpy(ret_name, chat->place.name, WP_ADDRESS_SIZE);
    }
}

void wp_chat_draft_keep(struct wp_chat *chat)
{
    char name[WP_ADDRESS_SIZE];
    wp_chat_draft_name(chat, name);
    if (chat->mode == WP_CHAT_TALK && chat->edit.size > 0) {
        json_t *quote = wp_show_work(chat->selected) ? NULL : chat->selected;
        json_t *draft = json_pack("{s:s, s:i, s:i, s:O?}", "text", chat->edit.text, "lane", (int)chat->lane,
            "choice", (int)chat->choice, "quote", quote);
        json_object_set_new(draft, "heading", chat->heading ? json_integer(chat->heading) : NULL);
        json_object_update_missing(draft, json_object_get(chat->drafts, name));
        json_object_set_new(chat->drafts, name, draft);
    } else if (chat->mode == WP_CHAT_TALK) {
        json_object_del(chat->drafts, name);
    }
}

void wp_chat_draft_show(struct wp_chat *chat)
{
    if (chat->mode != WP_CHAT_TALK) {
        return;
    }
    char name[WP_ADDRESS_SIZE];
    wp_chat_draft_name(chat, name);
    const json_t *draft = json_object_get(chat->drafts, name);
    json_t *quote = json_object_get(draft, "quote");
    wp_edit_set(&chat->edit, wp_json_text(draft, "text"));
    chat->lane = (enum wp_chat_lane)wp_json_number(draft, "lane");
    chat->choice = (enum wp_chat_choice)wp_json_number(draft, "choice");
    chat->heading = wp_json_number(draft, "heading");
    wp_chat_select(chat, json_is_object(quote) ? quote : NULL);
}

void wp_chat_select(struct wp_chat *chat, json_t *message)
{
    wp_chat_keep(&chat->selected, json_incref(message));
}

bool wp_chat_can_quote(const json_t *message)
{
    return message && !wp_show_work(message) && !json_object_get(message, "recalled") &&
           !wp_json_is(message, "from", WP_SERVICE_NAME);
}

void wp_chat_leave(struct wp_chat *chat)
{
    wp_chat_draft_keep(chat);
    chat->mode = WP_CHAT_LIST;
    chat->asks_send = false;
    json_array_clear(chat->messages);
    wp_edit_free(&chat->edit); /* Its older lines were for another screen. */
    wp_chat_keep(&chat->details, NULL);
    wp_chat_keep(&chat->subject, NULL);
    wp_chat_select(chat, NULL);
    if (!chat->found) {
        wp_chat_top(chat);
    }
}

void wp_chat_open(struct wp_chat *chat, const char *name, json_int_t page_key)
{
    struct wp_chat_place place = {.page_key = page_key};
    (void)snprintf(place.name, sizeof place.name, "%s", name);
    wp_chat_leave(chat);
    wp_chat_keep(&chat->profile, NULL);
    wp_chat_keep(&chat->page, NULL);
    chat->place = place;
    chat->mode = WP_CHAT_TALK;
    chat->older_done = page_key != 0;
    chat->older_asked = false;
    chat->sought_key = chat->unread_key = 0;
    chat->jump = true;
    chat->scroll = 0;
    wp_chat_draft_show(chat);
    wp_chat_newest(chat);
    wp_chat_statuses_ask(chat);
    wp_chat_profile_ask(chat);
}

void wp_chat_top(struct wp_chat *chat)
{
    chat->chosen = chat->rows = 0;
    chat->picked = chat->is_vacant = false;
}

bool wp_chat_on_page(const struct wp_chat *chat)
{
    return chat->mode == WP_CHAT_TALK && !chat->place.name[0];
}

size_t wp_chat_index(const struct wp_chat *chat, json_int_t key)
{
    for (size_t i = json_array_size(chat->messages); i-- > 0;) {
        if (wp_json_number(json_array_get(chat->messages, i), "key") == key) {
            return i;
        }
    }
    return json_array_size(chat->messages);
}

json_int_t wp_chat_oldest_key(const struct wp_chat *chat)
{
    json_int_t oldest = 0;
    for (size_t i = 0; i < json_array_size(chat->messages); i++) {
        json_int_t key = wp_json_number(json_array_get(chat->messages, i), "key");
        if (i == 0 || key < oldest) {
            oldest = key;
        }
    }
    return oldest;
}

bool wp_chat_unread(const json_t *message)
{
    return wp_show_new(message) && !wp_show_work(message);
}

const json_t *wp_chat_open_row(const struct wp_chat *chat)
{
    const json_t *row;
    size_t i;
    json_array_foreach(json_object_get(chat->overview, "chats"), i, row)
    {
        if (wp_json_is(row, "chat", chat->place.name)) {
            return row;
        }
    }
    return NULL;
}
