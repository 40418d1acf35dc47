/* Search within `wardpost chat`: words are typed, what was found takes the place of the list, and the
 * conversation opens where the chosen message stands. */
#include <stdio.h>
#include <string.h>

#include "client/cli/chat_state.h"
#include "client/cli/show.h"

#define FOUND_COUNT 100

json_t *wp_chat_rows(const struct wp_chat *chat)
{
    return chat->found ? chat->found : chat->chats;
}

void wp_chat_find_end(struct wp_chat *chat)
{
    json_decref(chat->found);
    chat->found = NULL;
    wp_chat_top(chat);
}

void wp_chat_find_key(struct wp_chat *chat, uint32_t key)
{
    if (key == WP_KEY_ESCAPE) {
        chat->mode = WP_CHAT_LIST;
    } else if (key != WP_KEY_ENTER) {
        wp_edit_key(&chat->edit, key);
    } else if (strspn(chat->edit.text, " \n") < chat->edit.size) {
        wp_chat_ask(chat,
            json_pack("{s:s, s:s, s:i}", "do", "search", "text", chat->edit.text, "count", FOUND_COUNT));
        chat->mode = WP_CHAT_LIST;
    }
}

/* Each message as a row of the list. */
void wp_chat_found(struct wp_chat *chat, const json_t *answer)
{
    json_t *messages = json_object_get(answer, "messages"), *message;
    size_t i;
    wp_chat_find_end(chat);
    if (json_array_size(messages) == 0) {
        snprintf(chat->notice, sizeof chat->notice, "no messages found");
        return;
    }
    chat->found = json_array();
    json_array_foreach(messages, i, message)
    {
        json_array_append_new(
            chat->found, json_pack("{s:O, s:O}", "chat", json_object_get(message, "chat"), "last", message));
    }
}

void wp_chat_row_open(struct wp_chat *chat)
{
    const json_t *row = json_array_get(wp_chat_rows(chat), chat->chosen);
    if (row) {
        wp_chat_open(chat, wp_json_text(row, "chat"));
        chat->sought_key = chat->found ? wp_json_number(json_object_get(row, "last"), "key") : 0;
    }
}
