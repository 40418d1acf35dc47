#include "client/core/history/salvage.h"

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/lists.h"
#include "proto/schema.h"

#define KEYS_TRIED 20000 /* Each costs one hash, at every read of the row. */

[[nodiscard]] static int head_set(struct wp_row *row, const ProtobufCMessage *head, struct wp_buffer *spare)
{
    spare->size = 0;
    WP_TRY(wp_pack(head, spare));
    row->head = wp_slice(spare->data, spare->size);
    return WP_OK;
}

/* Returns the conversation whose messages have this group, or NULL. The caller frees it. */
static Wp__HomeChat *chat_find(struct wp_store *store, int64_t group)
{
    struct wp_scan scan = {.table = WP_TABLE_CHATS, .no_values = true};
    struct wp_row row;
    while (wp_store_next(store, &scan, &row) == WP_OK) {
        if (wp_store_get(store, WP_TABLE_CHATS, row.key, &row) != WP_OK) {
            continue;
        }
        Wp__HomeChat *chat = wp__home_chat__unpack(NULL, row.head.size, row.head.data);
        if (chat && wp_store_group(store, WP_TABLE_MESSAGES, chat->chat) == group) {
            return chat;
        }
        wp__home_chat__free_unpacked(chat, NULL);
    }
    return NULL;
}

/* An intact text is not shown without its head, which says who wrote it and whether it was withdrawn. */
[[nodiscard]] static int message_salvage(struct wp_store *store, struct wp_row *row, struct wp_buffer *spare)
{
    row->is_damaged = true;
    row->body = wp_text_slice(WP_DAMAGED_TEXT);
    if (row->head.data) {
        return WP_OK;
    }
    Wp__HomeChat *chat = chat_find(store, row->group);
    if (!chat) {
        return WP_E_CORRUPT;
    }
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    message.id = wp_binary(wp_slice(row->mark, sizeof row->mark));
    message.chat = chat->chat;
    message.from = wp_lend_text(WP_SERVICE_NAME);
    message.mine = row->state < WP__HOME_STATE__HOME_NEW;
    message.time_ms = row->time_ms;
    message.sealing = WP__SEALING__DEVICE;
    int error = head_set(row, &message.base, spare);
    wp__home_chat__free_unpacked(chat, NULL);
    return error;
}

/* A conversation whose messages are gone has no name until it gets another. */
[[nodiscard]] static int chat_salvage(struct wp_store *store, struct wp_row *row, struct wp_buffer *spare)
{
    struct wp_row last = {0};
    int error = wp_store_get(store, WP_TABLE_MESSAGES, row->group, &last);
    if (error != WP_E_NOT_FOUND && !last.head.data) {
        return WP_E_CORRUPT;
    }
    Wp__HomeMessage *message = wp__home_message__unpack(NULL, last.head.size, last.head.data);
    if (!message) {
        return WP_E_CORRUPT;
    }
    Wp__HomeChat chat = WP__HOME_CHAT__INIT;
    chat.chat = message->chat;
    chat.stat = row->group;
    error = head_set(row, &chat.base, spare);
    wp__home_message__free_unpacked(message, NULL);
    return error;
}

/* The mark of a list's entry is a hash of its message's key, so the newest keys are tried. Any other
 * reference stays empty, and counts as one to a deleted message. */
[[nodiscard]] static int reference_salvage(
    struct wp_store *store, struct wp_row *row, struct wp_buffer *spare)
{
    Wp__HomeReference reference = WP__HOME_REFERENCE__INIT;
    int64_t next = wp_store_key_next(store, WP_TABLE_MESSAGES);
    for (int64_t key = next - 1; row->has_mark && key > 0 && next - key <= KEYS_TRIED; key--) {
        uint8_t mark[WP_MARK_SIZE];
        wp_list_mark(store, row->group, key, mark);
        if (memcmp(mark, row->mark, sizeof mark) == 0) {
            reference.message = key;
            return head_set(row, &reference.base, spare);
        }
    }
    return WP_OK;
}

int wp_row_salvage(struct wp_store *store, enum wp_table table, struct wp_row *row, struct wp_buffer *spare)
{
    switch (table) {
    case WP_TABLE_MESSAGES:
        return message_salvage(store, row, spare);
    case WP_TABLE_CHATS:
        return chat_salvage(store, row, spare);
    case WP_TABLE_STATS:
        return reference_salvage(store, row, spare);
    case WP_TABLE_CONTACTS:
        row->is_damaged = true;
        return WP_OK;
    case WP_TABLE_SEEN: /* Its values are empty. */
        return WP_OK;
    default:
        return WP_E_CORRUPT;
    }
}
