#include "client/core/history/page_upgrade.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/status/page_facts.h"
#include "client/core/status/status.h"

#define CONVERTED_VALUE "pages-converted"
#define EVENT(name) WP__HOME_EVENT__KIND__##name

/* Whether the earlier release showed the page as unfinished. There, reading ended a page below STAT. */
static bool was_open(const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = page->stat;
    if (!page->mine) {
        return wp_row_is_unread(row) || (stat && stat->assigned);
    }
    if ((wp_stat_is_delayed(row, page) && !stat->dismissed) || row->state == WP__HOME_STATE__HOME_WAITING) {
        return true;
    }
    return wp_time_distance_ms(core->now_ms, page->time_ms) < WP_SHIFT_MS &&
           (page->lane == WP__LANE__STAT || row->state < WP__HOME_STATE__HOME_READ);
}

/* Anybody who knew a page's id could write a statement, so only people who were given the page count. */
static bool event_counts(
    const struct wp_page_status *status, const Wp__HomeMessage *page, const Wp__HomeEvent *event)
{
    return event->kind > EVENT(DONE) || event->is_listed || event->is_successors ||
           wp_part_of(status, event->person) || wp_message_had(page, event->person) ||
           wp_message_plans_for(page, event->person);
}

/* `followed_up` is the clock of the last follow-up before the event. A Done that crossed it is only a Take.
 */
static struct wp_page_act act_of(
    const Wp__HomeMessage *page, const Wp__HomeEvent *event, uint64_t followed_up)
{
    struct wp_page_act act = {.person = event->person, .seen = UINT64_MAX, .time_ms = event->time_ms};
    bool has_crossed = event->unseen_from != 0 && followed_up >= event->unseen_from;
    if (event->kind == EVENT(TAKEN) || (event->kind == EVENT(DONE) && has_crossed)) {
        act.kind = WP_ACT_TAKE;
    } else if (event->kind == EVENT(DONE) || event->kind == EVENT(ENDED)) {
        act.kind = WP_ACT_DONE;
    } else if (event->kind == EVENT(DECLINED)) {
        act.kind = WP_ACT_DECLINE;
    } else if (event->kind == EVENT(FOLLOWED_UP)) {
        act.kind = WP_ACT_WRITE;
        act.manner = WP_MANNER_NORMAL;
    } else if (event->kind == EVENT(FORWARDED)) {
        act.kind = WP_ACT_FORWARD;
        act.target = event->to;
        if (strcmp(event->person, page->from) == 0) {
            act.passing = event->effect == WP__THREAD__EFFECT__REASSIGNS ? WP_PASS_INSTEAD : WP_PASS_ADD;
        }
    }
    return act;
}

/* Gives the page the status that its events lead to. Its people have signed them all. */
static void events_convert(struct wp_core *core, Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    struct wp_page_status *status = wp_page_facts_apply(core, NULL, page, &buffer);
    const char *user = core->identity.user;
    uint64_t followed_up = 0;
    for (size_t i = 0; i < page->n_events; i++) {
        const Wp__HomeEvent *event = page->events[i];
        bool is_own = strcmp(event->person, user) == 0;
        if (event->kind == EVENT(FOLLOWED_UP)) {
            followed_up = event->clock;
        }
        if (is_own || event->kind == EVENT(FOLLOWED_UP) || strcmp(event->to, user) == 0) {
            page->is_put_away = event->kind == EVENT(HIDDEN);
        }
        if (is_own || event_counts(status, page, event)) {
            wp_page_act_predict(status, act_of(page, event, followed_up), status->number);
        }
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        status->texts[i].is_seen = true; /* No event says otherwise, and its row says what is unread. */
    }
    struct wp_page_status_message *encoded = wp_arena_copy(core, NULL, 0, sizeof *encoded);
    if (encoded) {
        wp_page_status_encode(status, page->id.data, encoded);
        page->status = &encoded->message;
        page->proven = UINT64_MAX;
    }
}

/* Release 0.4.0 kept only the last Done. */
static void page_settle(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    Wp__HomeEvent event = WP__HOME_EVENT__INIT, *events = &event;
    event.person = wp_lend_text(core->identity.user);
    event.time_ms = page->time_ms;
    event.is_listed = true;
    if (stat->done && !(stat->handed_on && strcmp(stat->done->name, event.person) == 0)) {
        event.kind = EVENT(DONE);
        event.person = stat->done->name;
        event.time_ms = stat->done->time_ms;
    }
    if (event.kind != EVENT(DONE) && page->passed_by[0]) { /* Its reader could not take a forward. */
        event.kind = EVENT(FORWARDED);
        event.to = event.person;
        event.person = page->passed_by;
        event.effect = WP__THREAD__EFFECT__REASSIGNS;
    }
    if (event.kind == EVENT(DONE) || stat->assigned) {
        page->events = &events;
        page->n_events = 1;
        events_convert(core, page);
        page->events = NULL;
        page->n_events = 0;
    }
    page->is_untracked = true;
    struct wp_work work;
    wp_work_get(core, row, page, &work);
    bool awaits_answer = work.is_escalating && (page->mine || wp_stat_can_acknowledge(page));
    page->is_put_away = work.is_open && !awaits_answer && !was_open(core, row, page);
    wp_row_save(core, WP_TABLE_MESSAGES, row, &page->base, wp_slice(NULL, 0));
}

/* A page with a home had events too: for its texts, for its queued acts and for a confirmed withdrawal. */
static void page_convert(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page)
{
    bool has_home = !page->is_homeless && (page->status || page->n_acts > 0);
    for (size_t i = 0; has_home && i < page->n_events; i++) {
        page->is_put_away =
            page->is_put_away || (page->events[i]->kind == EVENT(HIDDEN) && !page->events[i]->is_acted);
    }
    if (!has_home) {
        events_convert(core, page);
        page->is_untracked = true;
    }
    page->is_homeless = false;
    page->n_events = 0;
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

[[nodiscard]] static int pages_file(struct wp_core *core)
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
    return core->failed;
}

[[nodiscard]] static int pages_convert(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .no_values = true};
    struct wp_row row;
    struct wp_slice value;
    if (wp_store_value_read(core->store, CONVERTED_VALUE, &value) == WP_OK && value.size > 0) {
        return WP_OK;
    }
    for (Wp__HomeMessage *page; (page = message_next(core, &scan, &row));) {
        /* With a home, a STAT's Take brings a status. */
        bool lacks_status = !page->status && !page->is_untracked && wp_stat_of(page)->n_takers > 0 &&
                            !wp_stat_of(page)->cover_sender[0];
        if (page->is_homeless || page->n_events > 0 || lacks_status) {
            page_convert(core, &row, page);
        }
    }
    WP_TRY(core->failed);
    return wp_store_value_save(core->store, CONVERTED_VALUE, wp_slice("1", 1));
}

int wp_pages_upgrade(struct wp_core *core)
{
    WP_TRY(pages_file(core));
    WP_TRY(pages_convert(core));
    return wp_store_commit(core->store);
}
