/* The request is the cluster's word, so this device decides from what it knows itself.
 *
 * Invariants:
 *   1. A page leaves only while it is recent and unanswered. Otherwise only its recent messages do, and only
 *      to somebody who is among its people by a signed letter. So the cluster cannot ask for old messages.
 *   2. A request covers what was written before it arrived. Later messages have links of their own.
 *   3. What a person was given does not go again, unless they have enrolled a device since. So a request
 *      waits for their device list.
 *   4. The person may have lost the page since the request was made. So nothing leaves before the page's list
 *      has been fetched again. A STAT's text must not depend on that, so the wait is short. */
#include "client/core/pages/wanted.h"
#include "client/core/history/lists.h"

#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "client/core/history/former_readers.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/outcome.h"
#include "client/core/pages/page_people.h"
#include "client/core/pages/stat.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define REPEATS_MAX 3U /* Copies of one message for one person, who may get another phone meanwhile. */
#define LIST_WAIT_MS 5000U
#define LIST_LAG_MS 30000U /* A request can arrive before the page's home lists the person. */
#define RETRY_MIN_MS 250U

enum admission { ADMITTED, NOT_ADMITTED, LIST_AWAITED };

struct request {
    const char *person;
    uint64_t until_ms;    /* Invariant 2. */
    uint64_t enrolled_ms; /* Of the person's newest device. */
    bool is_unanswered;
    bool *is_lacking; /* Set by lack_note. */
};

/* The status is the cluster's word, so a signed follow-up has to confirm that the page was asked again. */
static bool is_asked_again(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    struct wp_scan scan = wp_list_scan(-key);
    bool found = false;
    if (!page->status || !wp_page_status_follows_role(wp_home_status_get(core, page, &buffer))) {
        return false;
    }
    for (int64_t next; !found && (next = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        found = wp_message_get(core, next, &row, &reply) == WP_OK && wp_message_is_follow_up(reply) &&
                reply->sealing == WP__SEALING__DEVICE && !reply->recall &&
                strcmp(reply->from, page->from) == 0;
        wp_scope_end(core, outer);
    }
    return found;
}

static bool is_unanswered(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page)
{
    if (page->lane == WP__LANE__STAT) {
        return wp_copies_stat_is_open(core, page);
    }
    struct wp_work work;
    wp_work_get(core, row, page, &work);
    /* A forward's reader does not hear of the answers, and a forward turns any chat message into a page. */
    bool is_roles = page->status && wp_address_parse(page->status->address).kind == WP_ADDRESS_ROLE;
    bool was_paged = !page->passed_by[0] &&
                     (page->lane == WP__LANE__URGENT || page->as_page || is_roles || !page->is_page);
    bool is_waiting = (!work.is_finished && !work.was_taken) || is_asked_again(core, row->key, page);
    return was_paged && is_waiting && wp_copies_is_recent(core, page);
}

static bool is_named_in(const Wp__HomeMessage *message, const char *person)
{
    const Wp__Thread *thread = message->thread;
    if (message->sealing != WP__SEALING__DEVICE || message->recall || message->lost) {
        return false;
    }
    bool is_listed = thread && wp_names_have(thread->people, thread->n_people, person);
    return strcmp(message->from, person) == 0 || (is_listed && !wp_forward_is_void(message, person));
}

/* Whether the page's sender has addressed the person, or the person has signed that they took the page. */
static bool is_party_to(const Wp__HomeMessage *page, const char *person)
{
    const char *address = page->original ? page->original->address : "";
    bool found = is_named_in(page, person) ||
                 strcmp(page->mine ? wp_address_of_chat(page->chat) : address, person) == 0;
    return found || wp_take_is_proven(page, person);
}

static bool is_among_people(struct wp_core *core, const struct wp_thread *thread, const char *person)
{
    bool found = strcmp(person, core->identity.user) == 0 || is_party_to(thread->page, person);
    for (size_t i = 0; i < thread->count && !found; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        const struct wp_arena outer = wp_scope_begin(core);
        found =
            wp_message_get(core, thread->keys[i], &row, &message) == WP_OK && is_named_in(message, person);
        wp_scope_end(core, outer);
    }
    return found;
}

static bool lacks(struct wp_core *core, const struct wp_copy_order *order, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message)
{
    const struct request *request = order->context;
    const char *person = request->person;
    size_t copies = 0;
    for (size_t i = 0; i < message->n_copies; i++) {
        const Wp__HomeCopy *copy = message->copies[i];
        if (!copy->recalled && strcmp(copy->person, person) == 0 &&
            (++copies == REPEATS_MAX || wp_uuid7_time_ms(copy->id.data) > request->enrolled_ms)) {
            return false;
        }
    }
    if (message->n_copies == WP_COPIES_MAX) {
        return false;
    }
    if (message == page) { /* A key part for the person may have failed to open, so it does not count. */
        return request->is_unanswered;
    }
    uint64_t written_ms = wp_message_written_ms(message);
    if (written_ms > request->until_ms || (!request->is_unanswered && !wp_copies_is_recent(core, message))) {
        return false;
    }
    const Wp__HomeLink *link = message->link;
    bool is_refused = message->error == WP_E_RECALLED || message->error == WP_E_EXISTS;
    if (message->mine && (link ? link->state == WP_LINK(QUEUED) : is_refused)) {
        return false; /* A text leaves only inside its act, which the home may refuse. */
    }
    if (written_ms <= request->enrolled_ms) {
        return true;
    }
    bool is_linked = link && link->state == WP_LINK(LINKED);
    bool has_part = is_linked && wp_names_have(link->readers, link->n_readers, person);
    bool was_given = wp_copies_was_given(message, person);
    /* An act's recipient gets no letter, and so needs a key part. A key part alone proves nothing either,
     * because the home erases the text when the page ends. */
    return !was_given || (is_linked && !has_part);
}

/* Takes the place of `lacks` to find out whether anything would be passed on. */
static bool lack_note(struct wp_core *core, const struct wp_copy_order *order, const Wp__HomeMessage *page,
    const Wp__HomeMessage *message)
{
    const struct request *request = order->context;
    if (!message->recall && strcmp(message->from, request->person) != 0 &&
        lacks(core, order, page, message)) {
        *request->is_lacking = true;
    }
    return false;
}

static void review_at(struct wp_core *core, uint64_t due_ms)
{
    if (core->wanted_due_ms == 0 || due_ms < core->wanted_due_ms) {
        core->wanted_due_ms = due_ms;
    }
}

/* A large team's members are not on the page's list, so the team's own list decides. */
static enum admission member_admit(
    struct wp_core *core, const char *address, const char *person, uint64_t since_ms, bool can_wait)
{
    Wp__HomeContact *team;
    const struct wp_address to = wp_address_parse(address);
    if (to.kind != WP_ADDRESS_TEAM) {
        return NOT_ADMITTED;
    }
    if (can_wait && (wp_contact_load(core, address, &team) != WP_OK || team->listed_ms < since_ms)) {
        (void)wp_question_team(core, to.name);
        return LIST_AWAITED;
    }
    return wp_address_includes(core, address, person) ? ADMITTED : NOT_ADMITTED;
}

/* Invariant 4. It fetches the lists that are older than `since_ms`. */
static enum admission admit(
    struct wp_core *core, const struct wp_thread *thread, char *person, uint64_t since_ms)
{
    const Wp__HomeMessage *page = thread->page;
    if (strcmp(person, page->from) == 0 || strcmp(person, core->identity.user) == 0) {
        return ADMITTED;
    }
    bool can_wait = core->now_ms - since_ms < LIST_WAIT_MS;
    bool is_fresh = wp_page_people_are_fresh(page, since_ms, 0);
    if (!is_fresh && can_wait) {
        wp_page_people_fetch(core, thread->key, page);
        return LIST_AWAITED;
    }
    if (!is_fresh || wp_page_is_unlisted(page)) {
        struct wp_people people = {.count = 1, .names = {person}};
        wp_former_readers_remove(core, thread, &people, 0);
        return people.count > 0 ? ADMITTED : NOT_ADMITTED;
    }
    if (wp_page_lists(page, person)) {
        return ADMITTED;
    }
    return member_admit(core, page->home_address, person, since_ms, can_wait);
}

static uint64_t enrolled_ms(struct wp_core *core, const char *person)
{
    Wp__HomeContact *contact;
    uint64_t newest_ms = 0;
    size_t count = wp_contact_load(core, person, &contact) == WP_OK ? contact->n_devices : 0;
    for (size_t i = 0; i < count; i++) {
        const Wp__HomeDevice *device = contact->devices[i];
        if (!device->gone && device->created_ms > newest_ms) {
            newest_ms = device->created_ms;
        }
    }
    return newest_ms;
}

/* A link is wanted as soon as a new phone is enrolled. Until that has prekeys, a copy would go in an
 * anonymous box, and be shown as unverified chat. Returns whether the request waits for a later list. */
static bool prekeys_await(struct wp_core *core, const struct wp_row *entry, const Wp__HomeWanted *wanted)
{
    Wp__HomeContact *contact;
    uint64_t age_ms = wp_time_distance_ms(core->now_ms, entry->time_ms);
    if (age_ms >= LIST_LAG_MS || wp_contact_load(core, wanted->person, &contact) != WP_OK) {
        return false;
    }
    for (size_t i = 0; i < contact->n_devices; i++) {
        const Wp__HomeDevice *device = contact->devices[i];
        if (!device->gone && !device->prekey &&
            wp_time_distance_ms(device->created_ms, entry->time_ms) < LIST_LAG_MS) {
            struct wp_row awaiting = *entry;
            awaiting.state = WP_WANTED_DEVICES_AWAITED;
            wp_row_save(core, WP_TABLE_EARLY, &awaiting, &wanted->base, wp_slice(NULL, 0));
            review_at(core, core->now_ms + MAX(age_ms, RETRY_MIN_MS));
            return true;
        }
    }
    return false;
}

/* The notice names no sender. */
static bool page_find(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_page)
{
    char alias[WP_NAME_SIZE_MAX + 1];
    if (wp_message_find(core, core->identity.user, id, ret_row, ret_page, alias) == WP_OK ||
        wp_stat_find(core, id, ret_row, ret_page) == WP_OK) {
        return wp_page_can_travel(*ret_page);
    }
    return wp_recent_page_find(core, id, ret_row, ret_page) && wp_page_can_travel(*ret_page);
}

/* A list counts for the request if it was fetched at this time or later. */
static uint64_t wait_start_ms(const struct wp_core *core, const struct wp_row *entry)
{
    return MIN(MAX(core->wanted_since_ms, entry->time_ms), core->now_ms);
}

/* Arranges the next look at a request. Returns false while it waits for a list. */
static bool review_plan(struct wp_core *core, const struct wp_row *entry, enum admission admission)
{
    uint64_t age_ms = wp_time_distance_ms(core->now_ms, entry->time_ms);
    if (admission == LIST_AWAITED) {
        review_at(core, wait_start_ms(core, entry) + LIST_WAIT_MS);
        if (wp_questions_count(core) >= WP_QUESTIONS_MAX / 2) { /* The RPC may have had no room. */
            wp_wanted_review(core);
        }
    } else if (admission == NOT_ADMITTED && age_ms < LIST_LAG_MS) {
        review_at(core, core->now_ms + MAX(age_ms, RETRY_MIN_MS));
    }
    return admission != LIST_AWAITED;
}

/* A new member does not get a STAT that has been taken meanwhile. Invariant 1 would hold back its follow-ups,
 * so the member would read "Bed 1" without "I meant bed 11". */
static bool resend_serve(struct wp_core *core, const struct wp_row *entry, struct wp_row *row,
    Wp__HomeMessage *page, const char *person)
{
    if (page->lane == WP__LANE__STAT && wp_stat_is_taken(wp_stat_of(page))) {
        wp_wanted_delete(core, entry);
        return true;
    }
    size_t room = 0;
    uint64_t since_ms = wait_start_ms(core, entry);
    enum admission admission = member_admit(core, page->chat, person, since_ms, true);
    if (admission == LIST_AWAITED && core->now_ms - since_ms >= LIST_WAIT_MS) {
        admission = ADMITTED;
    }
    if (admission == ADMITTED && wp_message_get(core, row->key, row, &page) == WP_OK) {
        (void)wp_message_again(core, row, page, person, &room);
    }
    bool is_settled =
        admission == NOT_ADMITTED && wp_time_distance_ms(core->now_ms, entry->time_ms) >= LIST_LAG_MS;
    if (admission == ADMITTED || is_settled) {
        wp_wanted_delete(core, entry);
    }
    return review_plan(core, entry, admission);
}

/* Returns false while the request waits for a list. */
static bool request_serve(struct wp_core *core, const struct wp_row *entry, const Wp__HomeWanted *wanted)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_thread thread;
    if (!page_find(core, wp_binary_slice(wanted->page), &row, &page)) {
        return true;
    }
    if (entry->state == WP_WANTED_RESEND) {
        return resend_serve(core, entry, &row, page, wanted->person);
    }
    struct request request = {.person = wanted->person, .until_ms = entry->time_ms + 2ULL * WP_TIME_STEP_MS};
    /* The cluster can forge such a text, and this device would lend it its name. */
    bool is_forged = wp_message_claims_person(core, page) && !page->unverified;
    request.is_unanswered = !is_forged && is_unanswered(core, &row, page);
    wp_thread_load(core, row.key, page, &thread);
    if (thread.key != row.key || !(request.is_unanswered || is_among_people(core, &thread, request.person))) {
        return true;
    }
    if (entry->state == WP_WANTED_DEVICES_AWAITED) {
        if (wp_question_devices(core, request.person, NULL) != WP_OK) {
            wp_wanted_review(core);
        }
        return true;
    }
    if (prekeys_await(core, entry, wanted)) {
        return true;
    }
    request.enrolled_ms = enrolled_ms(core, request.person);
    bool is_lacking = false;
    request.is_lacking = &is_lacking;
    struct wp_copy_order order = {
        .person = request.person, .lane = WP__LANE__ROUTINE, .lacks = lack_note, .context = &request};
    wp_copies_queue(core, &order, &thread);
    if (!is_lacking) {
        return true;
    }
    enum admission admission = admit(core, &thread, wanted->person, wait_start_ms(core, entry));
    if (admission == ADMITTED) {
        order.lacks = lacks;
        wp_copies_queue(core, &order, &thread);
    }
    return review_plan(core, entry, admission);
}

void wp_wanted_turn(struct wp_core *core)
{
    if (!core->up) { /* Time without a connection is not time spent waiting for a list. */
        core->wanted_since_ms = core->wanted_due_ms = 0;
        wp_wanted_review(core);
        return;
    }
    if (core->wanted_served && (core->wanted_due_ms == 0 || core->now_ms < core->wanted_due_ms)) {
        return;
    }
    if (core->wanted_since_ms == 0) {
        core->wanted_since_ms = core->now_ms;
    }
    core->wanted_due_ms = 0;
    bool is_waiting = false;
    struct wp_scan scan = wp_wanted_scan();
    struct wp_row row;
    core->wanted_served = true;
    scan.down = false;
    wp_arena_reset(&core->arena);
    for (const Wp__HomeWanted *wanted; (wanted = wp_wanted_next(core, &scan, &row));) {
        if (wp_time_distance_ms(core->now_ms, row.time_ms) > WP_SHIFT_MS) {
            wp_wanted_delete(core, &row);
        } else if (!request_serve(core, &row, wanted)) {
            is_waiting = true;
        }
        wp_arena_reset(&core->arena);
    }
    if (!is_waiting) {
        core->wanted_since_ms = 0;
    }
}
