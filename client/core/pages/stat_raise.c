/* 1. epoch.c queues a raise, and until the cluster answers it counts as a STAT that has not been sent.
 * 2. Only the device that wrote a STAT raises it. That one may be lost or off, so on the user's other devices
 *    the STAT lapses until they hear of the raise.
 * 3. The new home knows nothing of the page. So the sender gives it her texts again, and each reader their
 *    opening and their answer.
 * 4. A recovery may keep the old home too. A STAT's readers answer under both IDs. The sender of an urgent
 * page ends it under the old ID, or it would go on climbing there. */
#include "client/core/pages/stat_raise.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/tracking.h"
#include "client/core/status/home_status.h"
#include "client/core/status/stat_status.h"
#include "proto/address.h"

bool wp_stat_is_open(const struct wp_row *row, const Wp__HomeMessage *message)
{
    return message->lane == WP__LANE__STAT && row->state != WP__HOME_STATE__HOME_WAITING &&
           wp_stat_can_close(row, message);
}

bool wp_urgent_page_is_open(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    struct wp_page_status_buffer buffer;
    bool is_accepted = row->state >= WP__HOME_STATE__HOME_SENT && row->state <= WP__HOME_STATE__HOME_READ;
    if (!message->mine || message->lane != WP__LANE__URGENT || !is_accepted || !wp_page_has_home(message) ||
        wp_time_distance_ms(core->now_ms, message->time_ms) >= WP_SHIFT_MS) {
        return false;
    }
    const struct wp_page_status *status = wp_home_status_get(core, message, &buffer);
    return !status->was_taken && !status->has_answer && !status->is_ended;
}

void wp_former_home_end(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) != WP_OK) {
        return;
    }
    Wp__HomeAct *queued = wp_act_queue_kind(core, key, page, WP__ACT__KIND__LEAVE);
    if (queued) {
        queued->ends_former = true;
        queued->act->page->id = page->wire_id.len > 0 ? page->wire_id : page->id;
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
    }
}

/* The page begins anew with its new home. The caller saves it. */
static void page_retrack(Wp__HomeMessage *page, struct wp_slice id, uint64_t first_sent_ms)
{
    if (page->status && !wp_slice_equal(wp_binary_slice(page->status->page->id), id)) {
        page->status = NULL;
        page->proven = 0;
    }
    page->list = NULL;
    page->overtaken_act = NULL;
    page->is_untracked = page->is_full = page->is_put_away = page->awaits_look = false;
    page->finished_ms = 0;
    page->first_sent_ms = first_sent_ms;
}

static void text_repeat(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, const Wp__PageStatus *old, int64_t text_key)
{
    static const Wp__HomeLink unlinked = WP__HOME_LINK__INIT;
    struct wp_row row;
    Wp__HomeMessage *text;
    Wp__Act act = WP__ACT__INIT;
    if (wp_message_get(core, text_key, &row, &text) != WP_OK || !text->mine || text->page_key != key ||
        text->recall || text->thread->n_newcomers > 0 || text->thread->is_automatic) {
        return;
    }
    act.kind = WP__ACT__KIND__WRITE;
    act.id = wp_message_reference(text).id;
    for (size_t i = 0; i < old->n_texts; i++) {
        if (old->texts[i]->tag == wp_text_tag(act.id.data)) {
            act.manner = old->texts[i]->manner;
        }
    }
    Wp__HomeAct *queued =
        act.manner == WP__ACT__MANNER__NO_TEXT ? NULL : wp_act_queue_add(core, key, page, act);
    if (!queued) {
        return;
    }
    queued->text = text_key;
    queued->was_offered = true; /* People have it, so a recall must follow it. */
    queued->act->heading =
        text->thread->heading.len == WP_UUID_SIZE ? wp_text_tag(text->thread->heading.data) : 0;
    if (!text->link) {
        text->link = wp_arena_copy(core, &unlinked, sizeof unlinked, 0);
        wp_row_save(core, WP_TABLE_MESSAGES, &row, &text->base, wp_slice(NULL, 0));
    }
}

/* The texts go ahead of the acts that are still queued. */
static void own_page_retrack(struct wp_core *core, int64_t key, bool repeats_texts)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_thread thread;
    if (wp_message_get(core, key, &row, &page) != WP_OK) {
        return;
    }
    const Wp__PageStatus *old = page->status;
    const size_t waiting = page->n_acts;
    page_retrack(page, wp_binary_slice(page->wire_id), page->time_ms);
    wp_thread_load(core, key, page, &thread);
    for (size_t i = 0; repeats_texts && old && i < thread.count; i++) {
        if (!wp_page_act_of(page, thread.keys[i])) {
            text_repeat(core, key, page, old, thread.keys[i]);
        }
    }
    for (size_t i = 0; i < waiting; i++) {
        Wp__HomeAct *first = page->acts[0];
        memmove((void *)page->acts, (void *)(page->acts + 1), (page->n_acts - 1) * sizeof(Wp__HomeAct *));
        page->acts[page->n_acts - 1] = first;
    }
    wp_message_change_quietly(core, &row, page);
}

/* What this user has told the old home, or has tried to. A Done whose text was refused does not count. */
static Wp__Act__Kind answer_of(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const Wp__Act *refused = page->refusal[0] && page->refused_texts == 0 ? page->overtaken_act : NULL;
    if (refused && refused->kind != WP__ACT__KIND__FORWARD) {
        return refused->kind;
    }
    const struct wp_page_part *own =
        wp_part_find(wp_home_status_get(core, page, &buffer), core->identity.user);
    if (own && own->state == WP_PART_DECLINED) {
        return WP__ACT__KIND__DECLINE;
    }
    if (!own || !own->has_taken || own->side != WP_SIDE_ANSWERER || own->state == WP_PART_RELIEVED) {
        return WP__ACT__KIND__OPEN;
    }
    return own->state == WP_PART_DONE ? WP__ACT__KIND__DONE : WP__ACT__KIND__TAKE;
}

void wp_page_raised(struct wp_core *core, int64_t key, struct wp_slice id, uint64_t first_sent_ms)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) != WP_OK || page->mine || !wp_message_is_page(page) ||
        wp_slice_equal(wp_binary_slice(page->id), id) || !wp_stat_ensure(core, page)) {
        return;
    }
    for (size_t i = 0; i < page->stat->n_ids; i++) {
        if (wp_slice_equal(wp_binary_slice(page->stat->ids[i]), id)) {
            return;
        }
    }
    page->finished_ms = 0; /* Nobody else was to hear of that Done. */
    const Wp__Act__Kind answer = answer_of(core, page);
    page_retrack(page, id, first_sent_ms ? first_sent_ms : wp_message_written_ms(page));
    if (answer != WP__ACT__KIND__OPEN && page->n_acts == 0 && !core->is_replaying) {
        wp_act_queue_kind(core, key, page, answer);
    }
    wp_message_change_quietly(core, &row, page);
    wp_stat_received(core, key, id);
    if (wp_message_get(core, key, &row, &page) == WP_OK && wp_row_was_opened(&row, page) &&
        !core->is_replaying) {
        wp_track_opened(core, &row, page);
    }
}

void wp_stat_lapse(struct wp_core *core, int64_t key, bool lapsed)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_message_get(core, key, &row, &message) != WP_OK || !wp_stat_is_open(&row, message)) {
        return;
    }
    if (!wp_stat_ensure(core, message) || (bool)message->stat->lapsed == lapsed) {
        return;
    }
    message->stat->lapsed = lapsed;
    /* Whoever has just dismissed a warning may be waiting for the covers. */
    if (lapsed && core->now_ms < message->time_ms + WP_STAT_RAISE_AGE_MAX_S * 1000ULL) {
        message->stat->dismissed = false;
    }
    wp_stat_save(core, &row, message);
}

void wp_stat_raise_check(struct wp_core *core, Wp__HomeOutgoing *outgoing)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    if (outgoing->raises && outgoing->lane == WP__LANE__STAT && !outgoing->submitted &&
        wp_message_get(core, outgoing->message, &row, &message) == WP_OK && !wp_stat_is_open(&row, message)) {
        outgoing->lane = WP__LANE__ROUTINE;
        outgoing->resends.len = 0;
    }
}

/* Those whom the restored team lacks will get neither a copy nor a receipt. */
static void former_members_end(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    Wp__HomeContact *team;
    if (wp_message_get(core, key, &row, &message) != WP_OK ||
        wp_contact_load(core, message->chat, &team) != WP_OK) {
        return;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        if (person->state == WP__HOME_STATE__HOME_SENT && !person->outsider &&
            !wp_contact_has_member(team, person->person)) {
            wp_outcome_add(core, wp_binary_slice(message->id), person->person, WP__HOME_STATE__HOME_REFUSED,
                WP_E_UNKNOWN_RECIPIENT, core->now_ms);
        }
    }
}

void wp_stat_raise_done(struct wp_core *core, const Wp__HomeOutgoing *outgoing, int error)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    if (!error && outgoing->lane != WP__LANE__ROUTINE) {
        own_page_retrack(core, outgoing->message, true);
    } else if (wp_message_get(core, outgoing->message, &row, &page) == WP_OK) {
        page->is_untracked = true;
        wp_message_change_quietly(core, &row, page);
    }
    wp_stat_lapse(core, outgoing->message, error != WP_OK);
    if (!error && outgoing->to_team) {
        former_members_end(core, outgoing->message);
    }
}

void wp_stat_raise_copied(struct wp_core *core, const Wp__Letter *copy)
{
    struct wp_row row, other;
    Wp__HomeMessage *message, *known;
    char alone[WP_NAME_SIZE_MAX + 1];
    const char *own = core->identity.user;
    struct wp_slice id = wp_binary_slice(copy->resent_id);
    if (id.size != WP_UUID_SIZE ||
        wp_message_find(core, own, wp_binary_slice(copy->id), &row, &message, alone)) {
        return;
    }
    /* A close or recall from this device must name the id that escalates. */
    message->letter_id = copy->id;
    message->wire_id = copy->resent_id;
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0));
    if (wp_message_find(core, own, id, &other, &known, alone) == WP_E_NOT_FOUND) {
        wp_message_alias_add(core, row.key, id, "");
    }
    own_page_retrack(core, row.key, false);
    wp_stat_lapse(core, row.key, false);
    wp_outcomes_apply(core, id, row.key);
}
