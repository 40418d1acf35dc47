#include "client/core/pages/warnings.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/status/home_status.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/thread_status.h"

#define READERS_MAX 16U /* Of one follow-up. A taker always finds room. */

/* Loads the page of this user's follow-up `key`, and returns the follow-up's event there, or NULL. */
static Wp__HomeEvent *follow_up_find(struct wp_core *core, int64_t key, const Wp__HomeMessage *follow_up,
    struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    if (!follow_up->mine || !wp_message_is_follow_up(follow_up) ||
        wp_message_get(core, follow_up->page_key, ret_row, ret_page) != WP_OK) {
        return NULL;
    }
    for (size_t i = 0; i < (*ret_page)->n_events; i++) {
        Wp__HomeEvent *event = (*ret_page)->events[i];
        if (event->kind == WP_EVENT(FOLLOWED_UP) && event->reply == key) {
            return event;
        }
    }
    return NULL;
}

/* The last forward to the notice's person before the notice, or NULL. A later one has its own deadline. */
static Wp__HomeEvent *forward_find(const Wp__HomeMessage *page, const Wp__HomeNotice *notice)
{
    for (size_t i = page->n_events; i-- > 0;) {
        Wp__HomeEvent *event = page->events[i];
        if (event->kind == WP_EVENT(FORWARDED) && strcmp(event->to, notice->name) == 0 &&
            event->time_ms < notice->time_ms) {
            return event;
        }
    }
    return NULL;
}

/* A page that had reached no device at its deadline gets only `delayed`, and is still unopened when it
 * arrives. */
static bool says_unopened(const Wp__HomeMessage *page, const Wp__HomeNotice *notice)
{
    if (!wp_message_is_page(page)) {
        return false;
    }
    if (!page->mine) { /* It holds only if the sender has added this user, which may not be known yet. */
        return notice->kind == WP__HOME_NOTICE__KIND__UNOPENED;
    }
    return true;
}

void wp_warning_take(struct wp_core *core, int64_t key, const Wp__HomeNotice *notice)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    Wp__HomeEvent *event = NULL;
    Wp__HomeWarning **place = NULL;
    bool is_return = notice->kind == WP__HOME_NOTICE__KIND__RETURNED;
    bool is_unopened = notice->kind == WP__HOME_NOTICE__KIND__UNOPENED;
    if (!(is_return || is_unopened || notice->kind == WP__HOME_NOTICE__KIND__DELAYED) ||
        wp_message_get(core, key, &row, &page) != WP_OK) {
        return;
    }
    if (is_return) {
        event = forward_find(page, notice);
    } else if (is_unopened && page->page_key != 0) {
        const Wp__HomeMessage *follow_up = page;
        event = follow_up_find(core, key, follow_up, &row, &page);
    } else if (says_unopened(page, notice) && wp_stat_ensure(core, page)) {
        place = &page->stat->unopened;
    }
    if (event) {
        place = &event->warning;
    }
    if (!place || *place) {
        return;
    }
    Wp__HomeWarning warning = WP__HOME_WARNING__INIT;
    warning.name = notice->name;
    warning.time_ms = notice->time_ms;
    *place = &warning;
    wp_list_set(core, WP_LIST_WARNED, row.key, true);
    wp_message_change(core, &row, page, wp_slice(NULL, 0));
    *place = NULL;
}

static void reader_add(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *follow_up, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_assignment assignment;
    Wp__HomeEvent *event = follow_up_find(core, key, follow_up, &row, &page);
    if (!event || wp_names_have(event->readers, event->n_readers, person)) {
        return;
    }
    wp_assignment_get(core, page, &assignment);
    if (event->n_readers >= READERS_MAX && !wp_assignment_has_taker(&assignment, person)) {
        return;
    }
    char **readers = (char **)wp_arena_copy(
        core, (void *)event->readers, event->n_readers * sizeof(char *), sizeof(char *));
    if (readers) {
        readers[event->n_readers++] = wp_lend_text(person);
        event->readers = readers;
        wp_message_change_quietly(core, &row, page);
    }
}

void wp_warning_read_note(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &message, alias) == WP_OK) {
        reader_add(core, row.key, message, person);
    }
    wp_scope_end(core, outer);
}

void wp_warning_successor_note(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *follow_up, const char *holder)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    Wp__HomeEvent *event = follow_up_find(core, key, follow_up, &row, &page);
    if (event) {
        event->successor = wp_lend_text(holder);
        wp_message_change_quietly(core, &row, page);
    }
}

static bool dismiss(Wp__HomeWarning *warning)
{
    if (warning) {
        warning->is_dismissed = true;
    }
    return warning != NULL;
}

bool wp_warnings_dismiss(Wp__HomeMessage *page)
{
    bool has_any = page->stat && dismiss(page->stat->unopened);
    for (size_t i = 0; i < page->n_events; i++) {
        has_any = dismiss(page->events[i]->warning) || has_any;
    }
    return has_any;
}
