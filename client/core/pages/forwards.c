/* HomeStat.forwards has one entry for each new reader of this user's own page. Its kind is NOTIFIED until
 * that person has read it, and then BY_RECIPIENT. */
#include "client/core/pages/forwards.h"

#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/page_people.h"
#include "client/core/pages/stat.h"
#include "client/core/pages/statement.h"
#include "client/core/pages/tracking.h"
#include "client/core/status/home_status.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"

static Wp__HomeNotice *entry_find(const Wp__HomeStat *stat, const char *person)
{
    for (size_t i = 0; stat && i < stat->n_forwards; i++) {
        if (strcmp(stat->forwards[i]->name, person) == 0) {
            return stat->forwards[i];
        }
    }
    return NULL;
}

static void entry_add(struct wp_core *core, Wp__HomeStat *stat, char *person)
{
    Wp__HomeNotice entry = WP__HOME_NOTICE__INIT;
    Wp__HomeNotice *known = entry_find(stat, person);
    entry.name = person;
    entry.time_ms = core->now_ms;
    if (known) {
        *known = entry;
        return;
    }
    Wp__HomeNotice *kept = wp_arena_copy(core, &entry, sizeof entry, 0);
    if (kept) {
        wp_stat_list_add(core, &stat->forwards, &stat->n_forwards, kept);
    }
}

bool wp_page_was_forwarded_to(const Wp__HomeMessage *page, const char *person)
{
    for (size_t i = 0; i < page->n_events; i++) {
        if (page->events[i]->kind == WP_EVENT(FORWARDED) && strcmp(page->events[i]->to, person) == 0) {
            return true;
        }
    }
    return false;
}

/* Reports what this user's reply has done to its page. A reader who forwards the page back or on has
 * answered, so the cluster is to stop waiting for them. That must not make an open STAT of their own
 * escalate. */
static void answer_report(struct wp_core *core, int64_t key, const Wp__Thread *thread)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_assignment assignment;
    if (wp_message_get(core, key, &row, &page) != WP_OK) {
        return;
    }
    wp_assignment_get(core, page, &assignment);
    const struct wp_assignee *own = &assignment.people[0];
    bool passes_on = thread->n_newcomers > 0 && (own->forwarder || own->state == WP_ASSIGNEE_DECLINED) &&
                     !wp_stat_can_acknowledge(page);
    bool gives_back = thread->effect == WP__THREAD__EFFECT__DECLINES || passes_on;
    bool may_climb = core->policy.urgent_climbs && page->lane == WP__LANE__URGENT &&
                     thread->effect == WP__THREAD__EFFECT__DECLINES;
    if (thread->effect == WP__THREAD__EFFECT__TAKES) {
        wp_track_taken(core, page);
    } else if (may_climb || (gives_back && wp_page_was_forwarded_to(page, core->identity.user))) {
        wp_track_declined(core, page);
    }
}

void wp_forward_take(struct wp_core *core, int64_t page, const Wp__HomeMessage *reply)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    const Wp__Thread *thread = reply->thread;
    if (page != 0 && thread && reply->mine) {
        answer_report(core, page, thread);
    } else if (page != 0 && thread && thread->effect == WP__THREAD__EFFECT__DECLINES &&
               wp_message_get(core, page, &row, &message) == WP_OK) {
        wp_page_people_verify(core, page, message);
    }
    if (page == 0 || !thread || thread->n_newcomers == 0 || reply->sealing != WP__SEALING__DEVICE ||
        wp_message_get(core, page, &row, &message) != WP_OK || message->recall ||
        !wp_stat_ensure(core, message)) {
        return;
    }
    Wp__HomeStat *stat = message->stat;
    stat->done = NULL;
    if (reply->mine) {
        stat->handed_on = true;
    } else if (!message->mine && wp_message_introduces(reply, core->identity.user)) {
        stat->handed_on = false;
    }
    for (size_t i = 0; message->mine && i < thread->n_newcomers; i++) {
        if (strcmp(thread->newcomers[i], core->identity.user) != 0) {
            entry_add(core, stat, thread->newcomers[i]);
            wp_closure_send(core, message, thread->newcomers[i]);
        }
    }
    wp_stat_save(core, &row, message);
    /* The cluster now tells this user how the page or its forward ends, and may have been faster. */
    if (message->mine) {
        wp_stat_catch_up(core, page, wp_binary_slice(wp_message_reference(message).id));
    } else {
        wp_stat_watch(core, page, wp_binary_slice(message->id));
    }
    if (wp_message_introduces(reply, core->identity.user) && !wp_row_is_unread(&row)) {
        wp_stat_ring_again(core, page); /* An unread STAT has just rung. */
    }
}

/* The newest copy of the message that the forward `key` has brought to the person, or NULL. A correction
 * recalls the copy, but the person must still get that correction. */
static Wp__HomeCopy *copy_find(const Wp__HomeMessage *message, int64_t key, const char *person)
{
    const Wp__HomeNotice *withdrawn = message->stat ? message->stat->withdrawn : NULL;
    bool is_replaced = withdrawn && withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED;
    for (size_t i = message->n_copies; i-- > 0;) {
        Wp__HomeCopy *copy = message->copies[i];
        if (copy->reply == key && (!copy->recalled || is_replaced) && strcmp(copy->person, person) == 0) {
            return copy;
        }
    }
    return NULL;
}

/* The cluster has ignored a Take that was quicker than the forward's report, and knows nothing of its taker.
 */
static bool had_taken_by(const struct wp_assignment *assignment, const char *person, uint64_t time_ms)
{
    for (size_t i = 0; i < assignment->count; i++) {
        const struct wp_assignee *each = &assignment->people[i];
        if (strcmp(each->person, person) == 0) {
            return each->state == WP_ASSIGNEE_TAKEN && each->taken_ms <= time_ms;
        }
    }
    return false;
}

/* Whether the cluster is to hear of the person, who otherwise gets no correction. A resent forward must not
 * ask for a second answer. */
static bool is_owed(struct wp_core *core, const Wp__HomeMessage *page, const Wp__HomeMessage *forward,
    const char *person, bool is_resend)
{
    struct wp_assignment assignment;
    wp_assignment_get(core, page, &assignment);
    if (is_resend) {
        return wp_assignment_state(&assignment, person) == WP_ASSIGNEE_ASKED &&
               wp_assignment_is_forwarding(&assignment, core->identity.user);
    }
    return !had_taken_by(&assignment, person, wp_message_written_ms(forward)) &&
           assignment.people[0].state != WP_ASSIGNEE_DECLINED;
}

static void brought_add(
    struct wp_core *core, const struct wp_thread *thread, int64_t key, uint8_t *ids, Wp__ForwardAsk *ask)
{
    for (size_t i = 0; i < thread->count; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &message) == WP_OK &&
            copy_find(message, key, ask->person)) {
            uint8_t *id = ids + ask->n_brought * WP_UUID_SIZE;
            memcpy(id, wp_message_reference(message).id.data, WP_UUID_SIZE);
            ask->brought[ask->n_brought++] = wp_lend_bytes(id, WP_UUID_SIZE);
        }
        wp_scope_end(core, outer);
    }
}

static bool forwards_to(const Wp__Letter *letter, const char *person)
{
    return letter->thread && wp_names_have(letter->thread->newcomers, letter->thread->n_newcomers, person);
}

/* The page's copy is no longer sent, so the forward's note would stand alone: an order without its patient.
 */
bool wp_forward_is_outdated(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *reply, *page;
    return forwards_to(letter, outgoing->to) &&
           wp_message_get(core, outgoing->message, &row, &reply) == WP_OK &&
           wp_message_get(core, reply->page_key, &row, &page) == WP_OK &&
           (page->recall || (page->stat && page->stat->withdrawn));
}

void wp_forward_accepted(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_row row;
    Wp__HomeMessage *reply, *page;
    struct wp_thread thread;
    if (!forwards_to(letter, outgoing->to) ||
        wp_message_get(core, outgoing->message, &row, &reply) != WP_OK || reply->recall) {
        return;
    }
    wp_thread_load(core, outgoing->message, reply, &thread);
    if (wp_message_get(core, thread.key, &row, &page) != WP_OK) {
        return;
    }
    bool is_resend = false;
    for (size_t i = 0; i < page->n_copies; i++) {
        const Wp__HomeCopy *each = page->copies[i];
        is_resend = is_resend || (each->reported && each->reply == outgoing->message &&
                                     strcmp(each->person, outgoing->to) == 0);
    }
    Wp__HomeCopy *copy = copy_find(page, outgoing->message, outgoing->to);
    if (!copy || !is_owed(core, page, reply, outgoing->to, is_resend)) {
        return;
    }
    uint8_t ids[WP_THREAD_MESSAGES_MAX * WP_UUID_SIZE];
    ProtobufCBinaryData brought[WP_THREAD_MESSAGES_MAX];
    Wp__ForwardAsk ask = WP__FORWARD_ASK__INIT;
    ask.person = outgoing->to;
    ask.brought = brought;
    brought_add(core, &thread, outgoing->message, ids, &ask);
    wp_track_forward(core, page, ask);
    copy->reported = true;
    wp_row_save(core, WP_TABLE_MESSAGES, &row, &page->base, wp_slice(NULL, 0));
}

/* Whether another forward of this user's still stands. */
static bool is_handed_on(struct wp_core *core, const struct wp_thread *thread)
{
    bool found = false;
    for (size_t i = 0; i < thread->count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &reply) == WP_OK && !reply->recall && reply->thread) {
            bool stands = reply->mine && reply->thread->n_newcomers > 0 && !wp_forward_is_void(reply, NULL);
            found = stands || (found && !wp_message_introduces(reply, core->identity.user));
        }
        wp_scope_end(core, outer);
    }
    return found;
}

void wp_forward_undo(struct wp_core *core, int64_t key, Wp__HomeMessage *reply)
{
    struct wp_thread thread;
    struct wp_row row;
    Wp__HomeMessage *page;
    wp_thread_load(core, key, reply, &thread);
    if (thread.key == key) {
        return;
    }
    wp_copies_recall_forward(core, &thread, key, reply);
    if (wp_message_get(core, thread.key, &row, &page) != WP_OK || !page->stat) {
        return;
    }
    Wp__HomeStat *stat = page->stat;
    bool was_replaced = stat->withdrawn && stat->withdrawn->kind == WP__HOME_NOTICE__KIND__REPLACED;
    struct wp_row own;
    if (was_replaced && reply->mine && !reply->exposed &&
        wp_store_get(core->store, WP_TABLE_MESSAGES, key, &own) == WP_OK) {
        reply->exposed = true; /* The cluster has sent them the correction, which no recall takes back. */
        wp_row_save(core, WP_TABLE_MESSAGES, &own, &reply->base, wp_slice(NULL, 0));
    }
    size_t kept = 0;
    for (size_t i = 0; i < stat->n_forwards; i++) {
        if (!wp_forward_is_void(reply, stat->forwards[i]->name) ||
            stat->forwards[i]->kind != WP__HOME_NOTICE__KIND__NOTIFIED) {
            stat->forwards[kept++] = stat->forwards[i];
        }
    }
    bool changed = kept < stat->n_forwards;
    stat->n_forwards = kept;
    if (reply->mine && stat->handed_on && !is_handed_on(core, &thread)) {
        stat->handed_on = false;
        changed = true;
        if (stat->done && strcmp(stat->done->name, core->identity.user) == 0) {
            stat->done = NULL; /* The user had put it away as somebody else's. */
        }
    }
    if (changed) {
        wp_stat_save(core, &row, page);
    }
}

void wp_forward_read(struct wp_core *core, const Wp__HomeMessage *reply)
{
    if (!wp_message_introduces(reply, core->identity.user) || !reply->thread->page) {
        return;
    }
    Wp__Reference *page = reply->thread->page;
    struct wp_row row;
    Wp__HomeMessage *message;
    if (wp_reference_find(core, page, &row, &message) == WP_OK && !message->mine && !message->recall &&
        message->sealing == WP__SEALING__DEVICE) {
        wp_read_marks_send(core, page->sender, &page->id, 1);
    }
}

void wp_forward_confirm(struct wp_core *core, struct wp_slice id, const char *person)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    char alias[WP_NAME_SIZE_MAX + 1];
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_find(core, core->identity.user, id, &row, &page, alias) == WP_OK) {
        Wp__HomeNotice *entry = entry_find(page->stat, person);
        if (entry && entry->kind == WP__HOME_NOTICE__KIND__NOTIFIED) {
            entry->kind = WP__HOME_NOTICE__KIND__BY_RECIPIENT;
            wp_stat_save(core, &row, page);
        }
    }
    wp_scope_end(core, outer);
}
