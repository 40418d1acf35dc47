/* Anybody who knows a message's id can pass on something under it. So what was passed on never keeps out what
 * comes from the sender, not even after its passer has recalled it. */
#include "client/core/pages/merge.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/statement.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"

#define PASSERS_MAX 8U

static bool has_no_text(const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (row->is_damaged) {
        return !message->mine;
    }
    return message->lost || row->state == WP__HOME_STATE__HOME_UNREADABLE ||
           row->state == WP__HOME_STATE__HOME_UNREADABLE_SEEN || (message->recall && message->passed_by[0]);
}

static bool is_better(const Wp__HomeMessage *message, const Wp__HomeMessage *old)
{
    bool is_verified = message->sealing == WP__SEALING__DEVICE;
    if (old->mine || old->recall) {
        return false;
    }
    if (is_verified != (old->sealing == WP__SEALING__DEVICE)) {
        return is_verified;
    }
    return old->passed_by[0] && !message->passed_by[0];
}

static bool differs(const Wp__HomeMessage *message, struct wp_slice text, const struct wp_row *row,
    const Wp__HomeMessage *old)
{
    if (!wp_slice_equal(row->body, text) || !message->photo != !old->photo) {
        return true;
    }
    /* A copy stands in its sender's conversation, wherever the original does. */
    bool is_copy = old->passed_by[0] || message->passed_by[0];
    return !is_copy && (message->mine || message->lane > old->lane || strcmp(old->chat, message->chat) != 0);
}

/* The same text has come in a better form, so it keeps what the user has done with it. A STAT that the
 * cluster brings rings, even if it was forwarded before. */
static void history_keep(
    const struct wp_row *row, Wp__HomeMessage *old, Wp__HomeMessage *message, Wp__HomeState *state)
{
    message->received_ms = old->received_ms;
    message->offered = old->offered || row->state == WP__HOME_STATE__HOME_SEEN;
    if (!old->stat || !old->stat->forwarded) {
        *state = (Wp__HomeState)row->state;
        message->stat = old->stat ? old->stat : message->stat;
        return;
    }
    /* What the passer has said about it does not count for the better form. */
    if (!old->stat->withdrawn && !(message->stat && !message->stat->forwarded)) {
        *state = (Wp__HomeState)row->state;
    }
    if (!message->stat) {
        old->stat->withdrawn = old->stat->closed = NULL;
        message->stat = old->stat;
    }
}

/* The copy then outlasts the recall of the first forward (passed.c). */
static void passer_add(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *old,
    const Wp__HomeMessage *copy, struct wp_slice text)
{
    size_t count = old->n_also_passed_by;
    if (!old->passed_by[0] || !copy->passed_by[0] || count == PASSERS_MAX || differs(copy, text, row, old) ||
        wp_names_have(old->also_passed_by, count, copy->passed_by)) {
        return;
    }
    char **names =
        (char **)wp_arena_copy(core, (void *)old->also_passed_by, count * sizeof(char *), sizeof(char *));
    if (names) {
        names[old->n_also_passed_by++] = copy->passed_by;
        old->also_passed_by = names;
        wp_row_save(core, WP_TABLE_MESSAGES, row, &old->base, wp_slice(NULL, 0));
    }
}

static int message_replace(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, int64_t *ret_key)
{
    struct wp_row row;
    Wp__HomeMessage *old;
    char alias[WP_NAME_SIZE_MAX + 1];
    WP_TRY(wp_message_find(core, message->from, wp_binary_slice(message->id), &row, &old, alias));
    *ret_key = row.key;
    if (old->mine && old->lost) { /* A placeholder has taken the receipts so far. */
        if (!message->mine || old->recall) {
            return WP_E_EXISTS;
        }
        state = (Wp__HomeState)row.state;
        message->lane = old->lane;
        message->stat = old->stat;
        message->people = old->people;
        message->n_people = old->n_people;
    } else if (!has_no_text(&row, old)) {
        if (!is_better(message, old)) {
            passer_add(core, &row, old, message, text);
            return WP_E_EXISTS;
        }
        message->replaced = differs(message, text, &row, old);
        if (!message->replaced) {
            history_keep(&row, old, message, &state);
        }
    }
    /* What this user has done with another text, or with none, does not count for this one. */
    bool is_same_text = message->mine || (!message->replaced && !has_no_text(&row, old));
    message->events = old->events;
    for (size_t i = 0; i < old->n_events; i++) {
        if (is_same_text || strcmp(old->events[i]->person, core->identity.user) != 0) {
            message->events[message->n_events++] = old->events[i];
        }
    }
    message->copies = old->copies;
    message->n_copies = old->n_copies;
    message->exposed = old->exposed;
    message->overtaken_by = old->overtaken_by;
    message->overtaken_lane = old->overtaken_lane;
    message->is_filed = true;
    message->is_page = message->is_page || old->is_page;
    row.state = state;
    WP_TRY(wp_core_fail(core, wp_store_delete_group(core->store, WP_TABLE_PHOTOS, row.key)));
    WP_TRY(wp_message_replace(core, &row, old->chat, message, text));
    if (old->stat && old->stat->forwarded) {
        wp_stat_ring_again(core, row.key);
    }
    return core->failed;
}

int wp_message_store(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, const Wp__Photo *photo, int64_t *ret_key)
{
    if (!text.data) {
        text = wp_slice("", 0);
    }
    int error = wp_message_add(core, message, state, text, ret_key);
    if (error == WP_E_EXISTS) {
        error = message_replace(core, message, state, text, ret_key);
    }
    WP_TRY(error);
    if (!message->photo) {
        return WP_OK;
    }
    return wp_photo_save(core, *ret_key, wp_binary_slice(photo->jpeg));
}

/* Makes a text answer for the notice. */
static void notice_inherit(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *text, const Wp__HomeMessage *notice)
{
    const Wp__HomeStat *said = notice->stat;
    Wp__HomeStat *stat = text->stat;
    stat->forwarded = false;
    stat->covering = !said->followed;
    stat->closed = said->closed;
    stat->withdrawn = said->withdrawn;
    if (said->decline_accepted) {
        stat->declined_ms = said->declined_ms;
        stat->decline_accepted = true;
    }
    text->lane = WP__LANE__STAT;
    text->unreached = notice->unreached;
    text->time_ms = notice->time_ms; /* An earlier decline is not about this round. */
    if (text->passed_by[0] && text->sealing != WP__SEALING__DEVICE &&
        strcmp(said->cover_to, core->identity.user) != 0 && strcmp(said->cover_to, text->from) != 0) {
        text->addressed = said->cover_to;
    }
    text->offered =
        text->offered || row->state == WP__HOME_STATE__HOME_SEEN; /* For a recall, it stays read. */
    row->state = WP__HOME_STATE__HOME_NEW;
    wp_message_replace(core, row, text->chat, text, wp_slice(NULL, 0));
    wp_stat_received(core, row->key, wp_binary_slice(said->cover_id));
}

static bool is_forwarded(const Wp__HomeMessage *text)
{
    return text->stat && text->stat->forwarded && !text->recall;
}

bool wp_notice_absorb(struct wp_core *core, const Wp__HomeMessage *notice)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    const Wp__Reference page = wp_stat_reference(notice);
    if (!notice->stat || !notice->stat->cover_sender[0] ||
        wp_reference_find(core, &page, &row, &text) != WP_OK) {
        return false;
    }
    bool has_returned = notice->stat->followed && wp_stat_can_acknowledge(text) &&
                        !wp_stat_is_set_aside(text->stat) && !wp_message_unauthenticated(core, text);
    if (!is_forwarded(text) && !has_returned) {
        return false;
    }
    notice_inherit(core, &row, text, notice);
    wp_stat_ring_again(core, row.key);
    return true;
}

void wp_notices_replace(struct wp_core *core, int64_t key)
{
    struct wp_row row, notice_row;
    Wp__HomeMessage *text, *notice;
    while (wp_message_get(core, key, &row, &text) == WP_OK && text->stat && !text->stat->cover_sender[0] &&
           !text->recall && wp_stat_notice_find(core, text, &notice_row, &notice)) {
        if (wp_message_delete(core, notice_row.key, notice->chat) != WP_OK) {
            return;
        }
        if (is_forwarded(text)) {
            notice_inherit(core, &row, text, notice);
        }
    }
}
