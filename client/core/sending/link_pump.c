/* A nurse writes "I meant bed 14" and puts her phone away. The message leaves through the outbox at once. Its
 * link needs the page's list, its plan and the readers' keys, which are all fetched meanwhile, so that it
 * leaves a few round trips later. Until then the message reads "Sending".
 *
 * Invariants:
 *   1. The outbox never waits for the link queue, except that only one photo is uploaded at a time.
 *   2. A link leaves after the cluster has answered for its page, and after its message's ID is fixed.
 *   3. One RPC `link` is open at a time, and the links of one page leave in the order of their writing.
 *   4. HomeLink.was_offered is committed before the RPC leaves, so a recall never overlooks a link. */
#include "client/core/sending/link_pump.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "client/core/history/messages.h"
#include "client/core/outbox/link_queue.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/copies.h"
#include "client/core/pages/page_people.h"
#include "client/core/pages/unlinked_copies.h"
#include "client/core/pages/wanted.h"
#include "client/core/sending/link_seal.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "proto/address.h"

#define AWAITED_MS 3000U /* How long a message that has left the outbox reads "Sending" for its link. */
#define AWAITED_PHOTO_MS 10000U
#define HOLDER_WAIT_MS 1500U  /* For the copies that give a new holder the page first. */
#define FORWARD_LAG_MS 30000U /* A forwarded page arrives before its home lists the new reader. */
#define PAGES_MAX 16U         /* Whose links are looked at in one turn. */

/* A page's status depends on the link too, if the message is a forward or an answer such as Can't. */
static void statuses_update(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message, *page;
    if (wp_message_get(core, key, &row, &message) != WP_OK) {
        return;
    }
    wp_message_change_quietly(core, &row, message);
    const Wp__Thread *thread = message->thread;
    bool is_answer = thread && (thread->n_newcomers > 0 || thread->effect != WP__THREAD__EFFECT__NONE) &&
                     !wp_message_is_follow_up(message);
    if (is_answer && wp_message_get(core, message->page_key, &row, &page) == WP_OK) {
        wp_message_change_quietly(core, &row, page);
    }
}

static bool is_in_outbox(const struct wp_core *core, int64_t key)
{
    bool found = false;
    for (size_t i = 0; i < core->outgoing_count && !found; i++) {
        found = core->outgoing[i].message == key;
    }
    return found;
}

static void waits_expire(struct wp_core *core)
{
    for (uint32_t i = 0; i < core->links.count && !core->failed; i++) {
        struct wp_queued_link *entry = &core->links.queue[i];
        if (!entry->is_awaited || (entry->sent_ms == 0 && is_in_outbox(core, entry->key))) {
            continue;
        }
        if (entry->sent_ms == 0) {
            entry->sent_ms = core->now_ms;
        }
        uint32_t wait_ms = entry->has_photo ? AWAITED_PHOTO_MS : AWAITED_MS;
        if (core->now_ms - entry->sent_ms < wait_ms) {
            wp_link_wake_at(core, entry->sent_ms + wait_ms);
            continue;
        }
        entry->is_awaited = false;
        wp_arena_reset(&core->arena);
        statuses_update(core, entry->key);
    }
}

/* Returns false if the message or its page has been deleted, and then removes the entry. */
static bool link_load(struct wp_core *core, struct wp_queued_link *entry, struct wp_link_text *ret_link)
{
    ret_link->entry = entry;
    if (wp_message_get(core, entry->key, &ret_link->row, &ret_link->message) != WP_OK ||
        !ret_link->message->link) {
        wp_link_queue_remove(core, entry);
        return false;
    }
    if (wp_message_get(core, entry->page, &ret_link->page_row, &ret_link->page) != WP_OK) {
        Wp__HomeLink *stored = ret_link->message->link;
        stored->was_released = stored->was_offered;
        stored->state = entry->is_recall ? WP_LINK(RECALLED) : WP_LINK(UNLISTED);
        wp_link_queue_remove(core, entry);
        wp_message_change_quietly(core, &ret_link->row, ret_link->message);
        return false;
    }
    return true;
}

static void link_end(struct wp_core *core, struct wp_link_text *link, Wp__HomeLink__State state)
{
    Wp__HomeMessage *message = link->message;
    message->link->state = state;
    wp_link_queue_remove(core, link->entry);
    link->entry = NULL;
    if (message->recall && message->link->was_released) {
        message->recall->has_copies = true;
    }
    wp_row_save(core, WP_TABLE_MESSAGES, &link->row, &message->base, wp_slice(NULL, 0));
    statuses_update(core, link->row.key);
    if (state != WP_LINK(LINKED) && state != WP_LINK(RECALLED)) {
        wp_unlinked_copies_update(core, link->page_row.key);
    }
}

static void list_expire(struct wp_core *core, struct wp_link_text *link)
{
    if (link->page->list) {
        link->page->list->is_outdated = true;
        wp_row_save(core, WP_TABLE_MESSAGES, &link->page_row, &link->page->base, wp_slice(NULL, 0));
    }
}

/* The cluster has no list of the page for this user. */
static void unlisted_handle(struct wp_core *core, struct wp_link_text *link)
{
    const Wp__HomeMessage *page = link->page;
    Wp__HomeLink *stored = link->message->link;
    if (page->passed_by[0] && wp_time_distance_ms(core->now_ms, page->received_ms) < FORWARD_LAG_MS) {
        list_expire(core, link);
        wp_link_postpone(core, link->entry);
        wp_link_wake_at(core, link->entry->later_ms ? link->entry->later_ms : core->now_ms);
    } else if (link->entry->is_recall) { /* The cluster may have released the text before it lost the page. */
        stored->was_released = stored->was_released || stored->n_readers > 0;
        link_end(core, link, WP_LINK(RECALLED));
    } else {
        link_end(core, link, WP_LINK(UNLISTED));
    }
}

/* The new holder of the role whom a follow-up brings into a page that has ended, or NULL. */
static const char *new_holder(const struct wp_link_text *link)
{
    const char *holder = wp_page_people(link->page)->holder;
    bool applies = holder[0] && link->page->mine && wp_message_is_follow_up(link->message) &&
                   wp_message_address(link->page).kind == WP_ADDRESS_ROLE;
    return applies ? holder : NULL;
}

/* Passes the page and its earlier messages on to a new holder. Returns false while the link should wait. */
static bool holder_supply(struct wp_core *core, struct wp_link_text *link)
{
    const char *holder = new_holder(link);
    Wp__HomeLink *stored = link->message->link;
    if (!holder) {
        return true;
    }
    if (strcmp(stored->holder, holder) != 0) {
        stored->holder = wp_lend_text(holder);
        wp_row_save(core, WP_TABLE_MESSAGES, &link->row, &link->message->base, wp_slice(NULL, 0));
        wp_copies_for_reply(core, link->row.key, link->message, holder, link->message->lane, true);
        (void)wp_message_get(core, link->page_row.key, &link->page_row, &link->page);
        wp_link_wake_at(core, core->now_ms); /* The outbox has had its turn. */
    }
    bool is_queued = false;
    for (size_t i = 0; i < core->outgoing_count && !is_queued; i++) {
        is_queued = core->outgoing[i].alone && strcmp(core->outgoing[i].to, holder) == 0;
    }
    if (!is_queued || core->now_ms - link->entry->since_ms >= HOLDER_WAIT_MS) {
        return true;
    }
    wp_link_wake_at(core, link->entry->since_ms + HOLDER_WAIT_MS);
    return false;
}

static void rpc_open(struct wp_core *core, struct wp_link_text *link, Wp__LinkAsk *ask)
{
    Wp__PageAsk page = WP__PAGE_ASK__INIT;
    page.sender = link->page->from;
    page.id = link->page->list->id;
    page.address = link->page->home_address;
    ask->page = &page;
    int error = wp_question_ask(core, "link", "", NULL, &ask->base);
    ask->page = NULL;
    if (error) {
        return;
    }
    core->links.open = (struct wp_open_link){.question = core->question_number,
        .key = link->row.key,
        .is_recall = ask->recalled,
        .upload_ms = ask->sealed && link->entry->has_photo ? core->now_ms : 0};
    link->message->link->was_offered = true;
    wp_row_save(core, WP_TABLE_MESSAGES, &link->row, &link->message->base, wp_slice(NULL, 0));
}

static bool can_open(struct wp_core *core)
{
    return !wp_question_get(core, core->links.open.question) && wp_questions_count(core) < WP_QUESTIONS_MAX;
}

static void deposit(struct wp_core *core, struct wp_link_text *link)
{
    struct wp_link_names sent_to, readers;
    Wp__HomeMessage *message = link->message;
    wp_link_sent_to_find(core, message, &sent_to);
    bool is_ready = wp_link_readers_find(core, link, new_holder(link), &sent_to, &readers);
    if (wp_outbox_unsent(core, link->row.key) || !holder_supply(core, link) || !is_ready || !can_open(core)) {
        return;
    }
    wp_link_reused_remove(core, link->page, &readers);
    if (message->photo && readers.count > 0 && wp_link_photo_yields(core)) {
        return;
    }
    Wp__LinkAsk ask = WP__LINK_ASK__INIT;
    ask.id = wp_message_reference(message).id;
    ask.lane = message->lane;
    ask.sent_to = sent_to.list;
    ask.n_sent_to = sent_to.count;
    ask.version = wp_page_people(link->page)->version;
    /* A reader reports an opening only once, so a late link must not make the cluster wait for it. */
    bool was_read = link->row.state == WP__HOME_STATE__HOME_READ || message->link->n_read_by > 0;
    ask.is_follow_up =
        link->page->mine && wp_message_is_follow_up(message) && (!was_read || new_holder(link));
    if (ask.is_follow_up) {
    }
    ask.sealed = wp_link_seal(core, link, ask.id, &readers);
    if (!core->failed) {
        rpc_open(core, link, &ask);
    }
}

static bool has_expired(const struct wp_core *core, const Wp__HomeMessage *message)
{
    return message->ttl_s && core->now_ms >= message->time_ms + message->ttl_s * UINT64_C(1000);
}

/* Sends the link, asks for what it needs, or ends it. */
static void entry_try(struct wp_core *core, struct wp_queued_link *entry)
{
    struct wp_link_text link;
    wp_arena_reset(&core->arena);
    if (!link_load(core, entry, &link) || wp_link_page_is_queued(core, &link)) {
        return;
    }
    if (!entry->is_recall && has_expired(core, link.message)) {
        link_end(core, &link, WP_LINK(REFUSED));
        return;
    }
    if (entry->tried_ms == 0) {
        entry->tried_ms = core->now_ms;
    }
    if (!wp_page_people_are_fresh(link.page, entry->tried_ms, WP_LINK_LIST_FRESH_MS)) {
        wp_page_people_fetch(core, entry->page, link.page);
        if (!wp_page_can_travel(link.page)) {
            link_end(core, &link, entry->is_recall ? WP_LINK(RECALLED) : WP_LINK(UNLISTED));
        }
        return;
    }
    if (entry->since_ms == 0) {
        entry->since_ms = entry->began_ms = core->now_ms;
    }
    if (wp_page_is_unlisted(link.page)) {
        unlisted_handle(core, &link);
    } else if (!entry->is_recall) {
        deposit(core, &link);
    } else if (can_open(core)) {
        Wp__LinkAsk ask = WP__LINK_ASK__INIT;
        ask.id = wp_message_reference(link.message).id;
        ask.recalled = true;
        rpc_open(core, &link, &ask);
    }
}

static bool has_page(const int64_t *pages, size_t count, int64_t page)
{
    bool found = false;
    for (size_t i = 0; i < count && !found; i++) {
        found = pages[i] == page;
    }
    return found;
}

void wp_links_pump(struct wp_core *core)
{
    struct wp_links *links = &core->links;
    int64_t pages[PAGES_MAX];
    size_t page_count = 0;
    waits_expire(core);
    for (uint32_t i = 0; i < links->count && page_count < PAGES_MAX && core->up && !core->failed;) {
        struct wp_queued_link *entry = &links->queue[i];
        const uint32_t count = links->count;
        bool is_behind = has_page(pages, page_count, entry->page);
        bool is_open = entry->key == links->open.key && wp_question_get(core, links->open.question);
        if (entry->later_ms > core->now_ms) {
            wp_link_wake_at(core, entry->later_ms);
        } else if (!is_open && (entry->is_recall || !is_behind)) {
            entry_try(core, entry);
        }
        if (links->count < count) {
            continue; /* The next entry has taken its place. */
        }
        if (!is_behind) {
            pages[page_count++] = entry->page;
        }
        i++;
    }
}

static void refusal_handle(struct wp_core *core, struct wp_link_text *link, int error)
{
    struct wp_queued_link *entry = link->entry;
    if (error == WP_E_STALE_DEVICES && entry->stale < WP_LINK_STALE_MAX) {
        entry->stale++;
        list_expire(core, link);
        wp_link_postpone(core, entry);
        return;
    }
    if (error == WP_E_NOT_FOUND) {
        unlisted_handle(core, link);
        return;
    }
    wp_log(WP_LOG_WARN, "link_refused", "reason=%s", wp_error_slug(error));
    if (entry->is_recall) {
        link->message->link->was_released = true; /* The cluster may still release it. */
        link_end(core, link, WP_LINK(RECALLED));
    } else {
        link_end(core, link, error == WP_E_FULL ? WP_LINK(FULL) : WP_LINK(REFUSED));
    }
}

static void link_answer(struct wp_core *core, const struct wp_connection_event *event)
{
    struct wp_link_text link;
    struct wp_queued_link *entry = wp_link_find(core, core->links.open.key);
    /* A message that was recalled meanwhile stays in the queue for that. */
    if (!entry || entry->is_recall != core->links.open.is_recall || !link_load(core, entry, &link)) {
        return;
    }
    if (wp_link_refusal_is_temporary(event)) {
        entry->tries = MAX(entry->tries, 1);
        wp_link_postpone(core, entry);
    } else if (event->error) {
        refusal_handle(core, &link, event->error);
    } else if (entry->is_recall) {
        const Wp__LinkState *state = wp_decoded(core, &wp__link_state__descriptor, event->answer.payload);
        link.message->link->was_released = link.message->link->was_released || !state || state->was_released;
        link_end(core, &link, WP_LINK(RECALLED));
    } else {
        link_end(core, &link, WP_LINK(LINKED));
    }
}

bool wp_links_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    if (strcmp(question->method, "link") == 0) {
        WP_ASSERT(question->number == core->links.open.question);
        wp_question_close(core, question);
        link_answer(core, event);
        return true;
    }
    if (strcmp(question->method, "page") != 0) {
        return false;
    }
    if (wp_link_refusal_is_temporary(event) || event->error == WP_E_FULL) {
        question->asked_ms = core->now_ms;
        return true;
    }
    int64_t unlisted = wp_page_people_answer(core, question, event);
    wp_wanted_list_arrived(core);
    if (unlisted != 0) {
        wp_unlinked_copies_update(core, unlisted);
    }
    return true;
}

void wp_links_down(struct wp_core *core)
{
    struct wp_question *question = wp_question_get(core, core->links.open.question);
    if (question) { /* It would be repeated ahead of everything else. */
        wp_question_close(core, question);
    }
    for (uint32_t i = 0; i < core->links.count; i++) {
        struct wp_queued_link *entry = &core->links.queue[i];
        entry->tried_ms = entry->since_ms = entry->later_ms = 0;
    }
}
