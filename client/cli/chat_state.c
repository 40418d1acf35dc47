/* What every part of `wardpost chat` reads from its state, and the queue of requests to the agent. */
#include "client/cli/chat_state.h"

#include <string.h>

#include "client/cli/show.h"
#include "proto/address.h"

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

const json_t *wp_chat_message(const struct wp_chat *chat, json_int_t key)
{
    for (size_t i = 0; i < json_array_size(chat->messages); i++) {
        if (wp_json_number(json_array_get(chat->messages, i), "key") == key) {
            return json_array_get(chat->messages, i);
        }
    }
    return NULL;
}

const char *wp_chat_notice_writer(const struct wp_chat *chat)
{
    for (size_t i = json_array_size(chat->messages); i-- > 0;) {
        const json_t *message = json_array_get(chat->messages, i);
        const json_t *cover = json_object_get(message, "cover");
        const json_t *sender = json_object_get(cover ? cover : json_object_get(message, "service"), "sender");
        if (!wp_json_true(message, "mine")) {
            bool direct = wp_address_parse_chat(chat->name).kind == WP_ADDRESS_USER;
            return sender && direct ? wp_address_of_chat(wp_json_text(sender, "chat")) : NULL;
        }
    }
    return NULL;
}

const json_t *wp_chat_open_row(const struct wp_chat *chat)
{
    const json_t *row;
    size_t i;
    json_array_foreach(chat->chats, i, row)
    {
        if (strcmp(wp_json_text(row, "chat"), chat->name) == 0) {
            return row;
        }
    }
    return NULL;
}
