#include "client/core/history/page_upgrade.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"

/* Whether the earlier release showed the page as unfinished. There, reading ended a page below STAT. */
static bool was_open(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = page->stat;
    if (!page->mine) {
        return wp_row_is_unread(row) || (stat && stat->assigned);
    }
    if ((wp_stat_is_delayed(row, page) && !stat->dismissed) || wp_stat_awaits_reader(page, core->now_ms) ||
        row->state == WP__HOME_STATE__HOME_WAITING) {
        return true;
    }
    return wp_time_distance_ms(core->now_ms, page->time_ms) < WP_SHIFT_MS &&
           (page->lane == WP__LANE__STAT || row->state < WP__HOME_STATE__HOME_READ);
}

static void event_append(struct wp_core *core, Wp__HomeMessage *page, Wp__HomeEvent__Kind kind,
    const char *person, uint64_t time_ms)
{
    Wp__HomeEvent event = WP__HOME_EVENT__INIT;
    event.kind = kind;
    event.person = wp_lend_text(person);
    event.clock = wp_event_clock_next(page);
    event.time_ms = time_ms;
    wp_event_add(core, page, &event);
}

static void page_settle(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page)
{
    const Wp__HomeNotice *done = page->stat ? page->stat->done : NULL;
    struct wp_work work;
    if (done && !(page->stat->handed_on && strcmp(done->name, core->identity.user) == 0)) {
        event_append(core, page, WP_EVENT(DONE), done->name, done->time_ms);
    }
    wp_work_get(core, row, page, &work);
    bool awaits_answer = work.is_escalating && (page->mine || wp_stat_can_acknowledge(page));
    if (work.is_open && !awaits_answer && !was_open(core, row, page)) {
        event_append(core, page, WP_EVENT(HIDDEN), core->identity.user, core->now_ms);
    } else if (!work.is_open && !work.is_finished && page->stat && page->stat->assigned) {
        event_append(core, page, WP_EVENT(TAKEN), core->identity.user, core->now_ms);
    }
    wp_row_save(core, WP_TABLE_MESSAGES, row, &page->base, wp_slice(NULL, 0));
}

/* Skips rows that cannot be read, so that one damaged message does not keep the store closed. */
static Wp__HomeMessage *message_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *row)
{
    Wp__HomeMessage *message = NULL;
    while (!message && !core->failed && wp_store_next(core->store, scan, row) == WP_OK) {
        wp_arena_reset(&core->arena);
        if (wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, row) == WP_OK) {
            message = wp_decoded(core, &wp__home_message__descriptor, row->head);
        }
    }
    return message;
}

int wp_pages_upgrade(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .down = true, .no_values = true};
    struct wp_row row;
    Wp__HomeMessage *message;
    int64_t first = 0;
    while ((message = message_next(core, &scan, &row)) && !message->is_filed) {
        first = row.key;
    }
    if (first == 0) {
        return core->failed;
    }
    core->is_upgrading = true;
    scan.down = false;
    for (scan.from = first - 1; (message = message_next(core, &scan, &row));) {
        wp_thread_upgrade(core, &row, message);
    }
    /* A page's state depends on its forwards, which are all filed by now. */
    for (scan.from = first - 1; (message = message_next(core, &scan, &row));) {
        message->is_filed = true;
        if (wp_message_is_page(message)) {
            page_settle(core, &row, message);
        } else {
            wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
        }
    }
    core->is_upgrading = false;
    WP_TRY(core->failed);
    return wp_store_commit(core->store);
}
