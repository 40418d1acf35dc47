/* Not every unknown id gets a placeholder: it may be that of a letter which is not shown, or of a message
 * whose copy from another device is on its way. Deletions are one group of the table EARLY. */
#include "client/core/pages/placeholder.h"

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/order.h"
#include "client/core/pages/stat.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define DELETIONS 1

int wp_placeholder_deletion_note(struct wp_core *core, const char *chat)
{
    Wp__HomeChat head = WP__HOME_CHAT__INIT;
    struct wp_row row = {.group = DELETIONS,
        .state = wp_store_group(core->store, WP_TABLE_EARLY, chat),
        .time_ms = core->now_ms};
    return wp_row_save(core, WP_TABLE_EARLY, &row, &head.base, wp_slice(NULL, 0));
}

/* With NULL, any conversation counts: a reply can go to somebody other than its conversation's address. */
static bool is_deleted_since(struct wp_core *core, const char *chat, uint64_t time_ms)
{
    struct wp_scan scan = {.table = WP_TABLE_EARLY, .by_group = true, .group = DELETIONS};
    struct wp_row row;
    while (wp_store_next(core->store, &scan, &row) == WP_OK) {
        if (row.time_ms >= time_ms &&
            (!chat || row.state == wp_store_group(core->store, WP_TABLE_EARLY, chat))) {
            return true;
        }
    }
    return false;
}

/* The notice `delayed` has a name, but does not say of what. */
static enum wp_address_kind delayed_kind(struct wp_core *core, const char *name, uint64_t sent_ms)
{
    for (enum wp_address_kind kind = 0; kind < WP_ADDRESS_NONE; kind++) {
        char chat[WP_ADDRESS_SIZE];
        wp_address_format_chat(kind, name, chat);
        if (wp_group_id_of_chat(chat) || is_deleted_since(core, chat, sent_ms)) {
            return kind;
        }
    }
    return WP_ADDRESS_USER;
}

void wp_placeholder_add(struct wp_core *core, const struct wp_connection_receipt *notice)
{
    bool is_stat = wp_slice_equal(notice->state, wp_text_slice("overdue"));
    bool is_urgent = wp_slice_equal(notice->state, wp_text_slice("delayed")) ||
                     wp_slice_equal(notice->state, wp_text_slice("unopened"));
    if (!notice->has_id || !(is_stat || is_urgent)) {
        return;
    }
    struct wp_row row;
    Wp__HomeMessage *known;
    char alias[WP_NAME_SIZE_MAX + 1], chat[WP_ADDRESS_SIZE];
    const struct wp_slice id = wp_slice(notice->id, WP_UUID_SIZE);
    const char *name = wp_address_copy(core, WP_ADDRESS_USER, notice->person);
    uint64_t sent_ms = wp_uuid7_time_ms(notice->id);
    if (!name || wp_message_find(core, core->identity.user, id, &row, &known, alias) != WP_E_NOT_FOUND ||
        (sent_ms >= wp_order_enrolled_ms(core) && !is_deleted_since(core, NULL, sent_ms))) {
        return;
    }
    enum wp_address_kind kind = WP_ADDRESS_USER;
    if (notice->team) {
        kind = WP_ADDRESS_TEAM;
    } else if (notice->role) {
        kind = WP_ADDRESS_ROLE;
    } else if (!is_stat) {
        kind = delayed_kind(core, name, sent_ms);
    }
    wp_address_format_chat(kind, name, chat);
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    message.id = wp_binary(id);
    message.chat = chat;
    message.from = wp_lend_text(core->identity.user);
    message.mine = message.lost = true;
    message.people_known = kind == WP_ADDRESS_ROLE;
    message.time_ms = sent_ms;
    message.lane = is_stat ? WP__LANE__STAT : WP__LANE__URGENT;
    message.sealing = WP__SEALING__DEVICE;
    int64_t key;
    const struct wp_slice text = wp_text_slice("(Text not on this device.)");
    if (wp_message_add(core, &message, WP__HOME_STATE__HOME_SENT, text, &key) == WP_OK) {
        wp_stat_catch_up(core, key, id);
    }
}
