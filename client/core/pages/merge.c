/* Anybody who knows a message's id can pass on something under it. So what was passed on never keeps out what
 * comes from the sender, not even after its passer has recalled it. Nor does an unproven copy (proof.h)
 * overrule what the cluster has said about the message. */
#include "client/core/pages/merge.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "client/core/history/thread.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/pages/stat.h"
#include "client/core/people/groups.h"
#include "client/core/status/proof.h"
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

/* What an incoming message shows. */
struct content {
    struct wp_slice text;
    const Wp__Photo *photo; /* Valid if the message has a photo. */
};

/* The row's body is invalid afterwards. */
static bool differs(struct wp_core *core, const Wp__HomeMessage *message, struct content content,
    const struct wp_row *row, const Wp__HomeMessage *old)
{
    struct wp_slice jpeg;
    if (!wp_slice_equal(row->body, content.text) || !message->photo != !old->photo) {
        return true;
    }
    if (message->photo && wp_copy_is_unproven(old) && wp_photo_load(core, row->key, &jpeg) == WP_OK &&
        !wp_slice_equal(jpeg, wp_binary_slice(content.photo->jpeg))) {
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
    message->offered = old->offered || wp_row_was_opened(row, old);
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
static void passer_add(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *old, const Wp__HomeMessage *copy)
{
    size_t count = old->n_also_passed_by;
    if (count == PASSERS_MAX || wp_names_have(old->also_passed_by, count, copy->passed_by)) {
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

/* A further copy proves no more than the stored one. If two unproven ones differ, either may be the false
 * one.
 */
static void copy_compare(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *old,
    const Wp__HomeMessage *copy, struct content content)
{
    if (!old->passed_by[0] || !copy->passed_by[0]) {
        return;
    }
    if (!differs(core, copy, content, row, old)) {
        passer_add(core, row, old, copy);
    } else if (wp_copy_is_unproven(old) && !old->contradicted_by[0]) {
        old->contradicted_by = copy->passed_by;
        row->state = WP__HOME_STATE__HOME_NEW;
        wp_message_change(core, row, old, wp_slice(NULL, 0));
    }
}

void wp_announcement_apply(Wp__HomeMessage *copy)
{
    if (copy->announced && wp_copy_is_unproven(copy)) {
        copy->addressed = copy->announced->addressed;
        copy->written_ms = copy->announced->written_ms;
        copy->floor_us = 0;
    }
}

void wp_announcement_keep(struct wp_core *core, Wp__HomeMessage *copy, char *addressed, uint64_t written_ms)
{
    Wp__HomeAnnouncement announced = WP__HOME_ANNOUNCEMENT__INIT;
    announced.addressed = addressed;
    announced.written_ms = written_ms;
    copy->announced = wp_arena_copy(core, &announced, sizeof announced, 0);
    wp_announcement_apply(copy);
}

/* The cluster has delivered `old` without a text that this device can show. */
static void placeholder_inherit(struct wp_core *core, Wp__HomeMessage *copy, const Wp__HomeMessage *old)
{
    wp_announcement_keep(core, copy, old->addressed, wp_message_written_ms(old));
    if (wp_copy_is_unproven(copy)) {
        copy->lane = old->lane;
        copy->chat = old->chat;
        copy->page_key = old->page_key;
        copy->thread = old->thread;
        copy->lacks_page = old->lacks_page;
    }
}

/* A signed copy takes the place of an unproven one, so it has to answer for the same notice. */
static void announcement_inherit(struct wp_core *core, Wp__HomeMessage *copy, const Wp__HomeMessage *old)
{
    copy->announced = old->announced;
    if (!old->stat || old->stat->forwarded || copy->stat == old->stat || !wp_stat_ensure(core, copy)) {
        return;
    }
    copy->lane = old->lane;
    copy->time_ms = old->time_ms;
    copy->unreached = old->unreached;
    copy->stat->forwarded = false;
    copy->stat->covering = old->stat->covering;
    copy->stat->ids = old->stat->ids;
    copy->stat->n_ids = old->stat->n_ids;
}

[[nodiscard]] static int message_replace(struct wp_core *core, Wp__HomeMessage *message, Wp__HomeState state,
    struct content content, int64_t *ret_key)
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
            copy_compare(core, &row, old, message, content);
            return WP_E_EXISTS;
        }
        message->replaced = differs(core, message, content, &row, old);
        if (!message->replaced) {
            history_keep(&row, old, message, &state);
        }
        if (wp_copy_is_unproven(old) && (message->lane > old->lane || message->page_key != old->page_key)) {
            state =
                WP__HOME_STATE__HOME_NEW; /* The user has read it as less urgent, or about another page. */
        }
    } else if (message->passed_by[0] && !old->passed_by[0]) {
        placeholder_inherit(core, message, old);
    }
    if (message->passed_by[0] && wp_copy_is_announced(old)) {
        announcement_inherit(core, message, old);
    }
    if (old->passed_by[0] && old->page_key != 0 && old->page_key != message->page_key) {
        wp_thread_remove(core, old->page_key, row.key);
    }
    /* What this user has done with another text, or with none, does not count for this one. */
    bool is_same_text = message->mine || (!message->replaced && !has_no_text(&row, old));
    if (is_same_text) {
        message->is_put_away = old->is_put_away;
        message->finished_ms = old->finished_ms;
    }
    if (!message->replaced) {
        message->reactions = old->reactions;
        message->n_reactions = old->n_reactions;
    }
    message->status = old->status;
    message->proven = old->proven;
    message->level = old->level;
    message->is_untracked = old->is_untracked && !message->replaced;
    message->first_sent_ms = old->first_sent_ms;
    message->refused_texts = old->refused_texts;
    message->acts = old->acts;
    message->n_acts = old->n_acts;
    if (message->replaced) {
        wp_act_queue_answers_drop(core, row.key, message);
    }
    message->copies = old->copies;
    message->n_copies = old->n_copies;
    message->exposed = old->exposed;
    message->overtaken_by = old->overtaken_by;
    message->overtaken_lane = old->overtaken_lane;
    message->is_filed = true;
    message->is_page = message->is_page || old->is_page;
    message->corrected_by = old->corrected_by;
    row.state = state;
    WP_TRY(wp_core_fail(core, wp_store_delete_group(core->store, WP_TABLE_PHOTOS, row.key)));
    WP_TRY(wp_message_replace(core, &row, old->chat, message, content.text));
    if (wp_copy_is_announced(message)) {
        wp_stat_received(core, row.key, wp_slice(NULL, 0));
    }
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
    const char *group = wp_group_id_of_chat(message->chat);
    message->is_from_former_group = group && wp_groups_is_out(wp_groups_find(core, group));
    int error = wp_message_add(core, message, state, text, ret_key);
    if (error == WP_E_EXISTS) {
        error = message_replace(core, message, state, (struct content){text, photo}, ret_key);
    }
    WP_TRY(error);
    if (!message->photo) {
        return WP_OK;
    }
    return wp_photo_save(core, *ret_key, wp_binary_slice(photo->jpeg));
}

/* Makes a text answer for the notice. If that `has_rung`, an unproven text is no reason to ring again. */
static void notice_inherit(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *text,
    const Wp__HomeMessage *notice, bool has_rung)
{
    const Wp__HomeStat *said = notice->stat;
    Wp__HomeStat *stat = text->stat;
    stat->forwarded = false;
    stat->covering = !said->followed;
    stat->had_earlier = said->had_earlier;
    stat->closed = said->closed;
    stat->withdrawn = said->withdrawn;
    if (said->decline_accepted) {
        stat->declined_ms = said->declined_ms;
        stat->decline_accepted = true;
    }
    text->lane = WP__LANE__STAT;
    text->unreached = notice->unreached;
    text->time_ms = notice->time_ms; /* An earlier decline is not about this round. */
    if (text->passed_by[0]) {
        char *addressed = said->cover_to;
        if (strcmp(addressed, core->identity.user) == 0 || strcmp(addressed, text->from) == 0) {
            addressed = wp_lend_text("");
        }
        wp_announcement_keep(
            core, text, addressed, said->cover_time_ms ? said->cover_time_ms : notice->time_ms);
    }
    text->offered =
        text->offered || row->state == WP__HOME_STATE__HOME_SEEN; /* For a recall, it stays read. */
    row->state = WP__HOME_STATE__HOME_NEW;
    if (has_rung && wp_copy_is_unproven(text)) {
        row->time_ms = text->time_ms;
        wp_message_change_quietly(core, row, text);
    } else {
        wp_message_replace(core, row, text->chat, text, wp_slice(NULL, 0));
    }
    wp_stat_received(core, row->key, wp_binary_slice(said->cover_id));
}

static bool is_forwarded(const Wp__HomeMessage *text)
{
    return text->stat && text->stat->forwarded && !text->recall;
}

/* A system's STAT for a former device has left a placeholder, which cannot be answered. The notice says more,
 * and the two together would pass for two emergencies. A placeholder stays if replies stand under it. */
static void placeholder_remove(struct wp_core *core, const struct wp_row *row, Wp__HomeMessage *text)
{
    if (!text->lost || text->mine || text->stat || text->lane != WP__LANE__STAT) {
        return;
    }
    struct wp_thread thread;
    wp_thread_load(core, row->key, text, &thread);
    if (thread.count == 0) {
        wp_message_delete(core, row->key, text->chat);
    }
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
                        !wp_stat_is_set_aside(text->stat) &&
                        (text->passed_by[0] || !wp_message_unauthenticated(core, text));
    if (!is_forwarded(text) && !has_returned) {
        placeholder_remove(core, &row, text);
        return false;
    }
    notice_inherit(core, &row, text, notice, false);
    wp_stat_ring_again(core, row.key);
    return true;
}

void wp_notices_replace(struct wp_core *core, int64_t key)
{
    struct wp_row row, notice_row;
    Wp__HomeMessage *text, *notice;
    while (wp_message_get(core, key, &row, &text) == WP_OK && text->stat && !text->stat->cover_sender[0] &&
           !text->recall && wp_stat_notice_find(core, text, &notice_row, &notice)) {
        if (wp_copy_is_unproven(text) && notice->stat->acknowledged_here) {
            return; /* The user has answered, and a carrier's word does not ask again. */
        }
        if (wp_message_delete(core, notice_row.key, notice->chat) != WP_OK) {
            return;
        }
        if (is_forwarded(text)) {
            notice_inherit(core, &row, text, notice, true);
        }
    }
}
