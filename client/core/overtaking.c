#include "client/core/overtaking.h"

#include <string.h>

#include "base/error.h"
#include "client/core/messages.h"
#include "client/core/thread_status.h"
#include "proto/address.h"

#define SCANNED_MAX 32U
#define CLOCK_ERROR_MS (2ULL * WP_TIME_STEP_MS)

/* A copy that was passed on is always old, and says so itself. */
static bool is_ordered(const Wp__HomeMessage *message)
{
    return !message->change && !message->service && !message->lost && !message->recall &&
           !message->passed_by[0];
}

/* Only one sender's lanes are expected to overtake each other. Elsewhere a small difference is more likely an
 * error of the clocks, and must not make a correction look old. */
static bool overtakes(struct wp_core *core, const Wp__HomeMessage *other, const Wp__HomeMessage *message)
{
    bool is_expected = other->lane > message->lane && strcmp(other->from, message->from) == 0;
    uint64_t margin_ms = is_expected ? 0 : CLOCK_ERROR_MS;
    return is_ordered(other) && wp_message_written_ms(other) > wp_message_written_ms(message) + margin_ms &&
           !wp_message_unauthenticated(core, other);
}

/* Compares `message` with a row above it, and with what overtook that. Returns whether the search is over. */
static bool row_compare(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message)
{
    Wp__HomeMessage *above;
    Wp__HomeMessage *newer;
    int64_t key = row->key;
    if (wp_row_head(core, row, &wp__home_message__descriptor, (ProtobufCMessage **)&above) != WP_OK) {
        return true;
    }
    if (above->overtaken_by && !above->overtaken_elsewhere &&
        wp_message_get(core, above->overtaken_by, row, &newer) == WP_OK && overtakes(core, newer, message)) {
        message->overtaken_by = above->overtaken_by;
        message->overtaken_lane = newer->lane;
        return true;
    }
    if (overtakes(core, above, message)) {
        message->overtaken_by = key;
        message->overtaken_lane = above->lane;
        return true;
    }
    bool is_predecessor = is_ordered(above) && strcmp(above->from, message->from) == 0;
    return is_predecessor || (above->received_ms && above->received_ms < wp_message_written_ms(message));
}

/* Whether it is an answer that stands with its page, while a new message from its sender would not. */
static bool is_refiled(const Wp__HomeMessage *message)
{
    struct wp_address chat = wp_address_parse_chat(message->chat);
    return !message->mine && is_ordered(message) && wp_message_address(message).kind != WP_ADDRESS_TEAM &&
           (chat.kind != WP_ADDRESS_USER || strcmp(chat.name, message->from) != 0);
}

/* Marks `answer` if `newer`, whose key is `key`, may correct it. */
static bool answer_mark(
    struct wp_core *core, Wp__HomeMessage *answer, const Wp__HomeMessage *newer, int64_t key)
{
    if (newer->lane <= answer->lane || strcmp(newer->from, answer->from) != 0 ||
        !overtakes(core, newer, answer)) {
        return false;
    }
    answer->overtaken_by = key;
    answer->overtaken_lane = newer->lane;
    answer->overtaken_elsewhere = true;
    return true;
}

static void senders_chat_compare(struct wp_core *core, Wp__HomeMessage *answer)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    wp_address_format_chat(WP_ADDRESS_USER, answer->from, chat);
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat)};
    struct wp_row row;
    for (unsigned i = 0;
        i < SCANNED_MAX && !answer->overtaken_by && wp_store_next(core->store, &scan, &row) == WP_OK; i++) {
        Wp__HomeMessage *other;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&other) == WP_OK) {
            answer_mark(core, answer, other, row.key);
        }
        wp_scope_end(core, outer);
    }
}

void wp_overtaking_mark_unread(struct wp_core *core, const Wp__HomeMessage *message, int64_t key)
{
    if (message->mine || message->lane != WP__LANE__STAT || is_refiled(message) ||
        wp_message_address(message).kind != WP_ADDRESS_USER) {
        return;
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .down = true, .no_values = true};
    struct wp_row row;
    for (unsigned i = 0; i < SCANNED_MAX && wp_store_next(core->store, &scan, &row) == WP_OK; i++) {
        Wp__HomeMessage *answer;
        const struct wp_arena outer = wp_scope_begin(core);
        if (row.state == WP__HOME_STATE__HOME_NEW && wp_message_get(core, row.key, &row, &answer) == WP_OK &&
            !answer->overtaken_by && is_refiled(answer) && answer_mark(core, answer, message, key)) {
            wp_message_change_quietly(core, &row, answer);
        }
        wp_scope_end(core, outer);
    }
}

void wp_overtaking_mark(struct wp_core *core, Wp__HomeMessage *message, int64_t key)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, message->chat),
        .from = key};
    struct wp_row row;
    bool is_over = !is_ordered(message);
    message->overtaken_by = 0;
    message->overtaken_elsewhere = false;
    for (unsigned i = 0; i < SCANNED_MAX && !is_over && wp_store_next(core->store, &scan, &row) == WP_OK;
        i++) {
        bool is_own = row.state < WP__HOME_STATE__HOME_NEW;
        bool is_readable = row.state <= WP__HOME_STATE__HOME_SEEN;
        if (is_readable && is_own == (bool)message->mine) {
            const struct wp_arena outer = wp_scope_begin(core);
            is_over = row_compare(core, &row, message);
            wp_scope_end(core, outer);
        }
    }
    if (is_refiled(message)) {
        senders_chat_compare(core, message);
    }
}

json_t *wp_overtaking_preview(struct wp_core *core, const Wp__HomeMessage *last)
{
    struct wp_row row;
    Wp__HomeMessage *newer;
    if (!last->overtaken_by || wp_message_get(core, last->overtaken_by, &row, &newer) != WP_OK ||
        newer->recall || newer->lane < last->lane || strcmp(newer->chat, last->chat) != 0) {
        return NULL;
    }
    return wp_message_json(core, &row, newer);
}
