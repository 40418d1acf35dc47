/* A doctor forwards a page with two replies, and walks into the lift. Either the new reader has all three and
 * a deadline, or nothing has happened and the forward still reads "Sending". That holds because the act, its
 * text and its copies are one request, which the page's home applies in one log entry.
 *
 * Invariants:
 *   1. One RPC is open for each page, and a page's acts leave in the order of their queue.
 *   2. An act leaves after the cluster has answered for its page.
 *   3. HomeAct.was_offered is committed before the RPC leaves. The home recognises a repeat by the act's ID.
 *   4. No act that somebody waits for is dropped in silence. What the home cannot take is refused aloud
 *      (status/refusal.h). */
#include "client/core/sending/act_pump.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/log.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/outbox/act_queue.h"
#include "client/core/outbox/outbox.h"
#include "client/core/pages/home.h"
#include "client/core/pages/page_people.h"
#include "client/core/pages/wanted.h"
#include "client/core/people/names.h"
#include "client/core/sending/act_text.h"
#include "client/core/sending/enclosures.h"
#include "client/core/sending/held_parts.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "proto/address.h"
#include "proto/crypto/act_signature.h"

#define TEXT_WAIT_MS 3000U /* For a text that the list names, and that is still in this user's mailbox. */
#define NAME_SIZE 24U
#define LISTING_LAG_MS                                                                                       \
    600000U              /* For so long after a page has arrived, its home may not list the reader yet. */
#define LISTING_TRIES 7U /* They take about 30 seconds. */

static const char untracked[] = "the page is no longer tracked";
static const char withdrawn[] = "the page was withdrawn or corrected";

/* The first act of a page. `link.message` is NULL unless it carries a text. */
struct attempt {
    struct wp_link_text link;
    Wp__HomeAct *queued;
    Wp__ActAsk ask;
    Wp__PageAsk page;
};

static void name_format(int64_t key, char ret_name[NAME_SIZE])
{
    (void)snprintf(ret_name, NAME_SIZE, "%lld", (long long)key);
}

static void page_save(struct wp_core *core, struct attempt *attempt)
{
    wp_row_save(
        core, WP_TABLE_MESSAGES, &attempt->link.page_row, &attempt->link.page->base, wp_slice(NULL, 0));
}

/* The entry is gone afterwards, or starts anew with the page's next act. */
static void act_end(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    *link->entry = (struct wp_acting_page){.key = link->page_row.key};
    link->entry = NULL;
    wp_act_queue_remove(core, link->page_row.key, link->page, attempt->queued);
    wp_link_wake_at(core, core->now_ms);
}

static bool attempt_load(struct wp_core *core, struct wp_acting_page *entry, struct attempt *ret_attempt)
{
    *ret_attempt =
        (struct attempt){.link.entry = entry, .ask = WP__ACT_ASK__INIT, .page = WP__PAGE_ASK__INIT};
    struct wp_link_text *link = &ret_attempt->link;
    if (wp_message_get(core, entry->key, &link->page_row, &link->page) != WP_OK || link->page->n_acts == 0) {
        wp_act_queue_update(core, entry->key, NULL);
        return false;
    }
    ret_attempt->queued = link->page->acts[0];
    if (ret_attempt->queued->text != 0 &&
        (wp_message_get(core, ret_attempt->queued->text, &link->row, &link->message) != WP_OK ||
            link->message->recall || !link->message->link)) {
        link->message = NULL;
    }
    return !core->failed;
}

/* The user has recalled or deleted the act's text. A Take or Done that came with it stands. */
static void text_drop(struct wp_core *core, struct attempt *attempt)
{
    Wp__Act *act = attempt->queued->act;
    uint8_t id[WP_UUID_SIZE];
    if (act->kind == WP__ACT__KIND__WRITE || act->kind == WP__ACT__KIND__FORWARD) {
        act_end(core, attempt);
    } else {
        wp_id_make(core, id);
        act->id = wp_lend_bytes(wp_arena_copy(core, id, sizeof id, 0), sizeof id);
        act->manner = WP__ACT__MANNER__NO_TEXT;
        attempt->queued->text = 0;
        wp_link_wake_at(core, core->now_ms);
    }
    wp_message_change_quietly(core, &attempt->link.page_row, attempt->link.page);
}

/* Has the user look at the page, unless the act was of no weight. Another RPC carries an open STAT's answer.
 */
static bool refusal_note(struct attempt *attempt, const char *reason)
{
    Wp__HomeMessage *page = attempt->link.page;
    Wp__Act *act = attempt->queued->act;
    bool is_answer = act->kind == WP__ACT__KIND__TAKE || act->kind == WP__ACT__KIND__DECLINE;
    if (!is_answer && act->kind != WP__ACT__KIND__DONE && act->kind != WP__ACT__KIND__FORWARD) {
        return false;
    }
    if (is_answer && reason[0] && page->stat && attempt->queued->text == 0 &&
        (page->stat->acknowledged_here || page->stat->declined_ms != 0)) {
        return false;
    }
    page->overtaken_act = act;
    page->refusal = wp_lend_text(reason);
    page->awaits_look = true;
    return true;
}

/* Returns whether the user has to hear that the act's text has not been sent. */
static bool text_refuse(struct wp_core *core, struct attempt *attempt, const char *reason, bool can_continue)
{
    struct wp_link_text *link = &attempt->link;
    if (!link->message) {
        return false;
    }
    if (attempt->queued->has_letters || link->row.state != WP__HOME_STATE__HOME_WAITING) {
        link->message->link->state = link->page->is_full ? WP_LINK(FULL) : WP_LINK(UNLISTED);
        wp_message_change_quietly(core, &link->row, link->message);
        return false;
    }
    bool is_forward = attempt->queued->act->kind == WP__ACT__KIND__FORWARD;
    if (link->message->thread->is_automatic && !is_forward) {
        wp_message_delete(core, link->row.key, link->message->chat);
        return false;
    }
    wp_act_text_refuse(core, can_continue ? link->page : NULL, link->row.key, reason);
    return true;
}

static void page_change(struct wp_core *core, struct attempt *attempt, bool is_loud)
{
    if (is_loud) {
        wp_message_change(core, &attempt->link.page_row, attempt->link.page, wp_slice(NULL, 0));
    } else {
        wp_message_change_quietly(core, &attempt->link.page_row, attempt->link.page);
    }
}

static void act_refuse(struct wp_core *core, struct attempt *attempt, const char *reason, bool can_continue)
{
    bool is_loud = text_refuse(core, attempt, reason, can_continue);
    is_loud = refusal_note(attempt, reason) || is_loud;
    act_end(core, attempt);
    page_change(core, attempt, is_loud);
}

/* The page was withdrawn, or went to a system. Its people still get a text, which may say what was done. */
static void act_bypass(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    if (attempt->queued->act->kind == WP__ACT__KIND__FORWARD) {
        act_refuse(core, attempt, withdrawn, false);
        return;
    }
    if (link->message) {
        link->message->link = NULL;
        wp_row_save(core, WP_TABLE_MESSAGES, &link->row, &link->message->base, wp_slice(NULL, 0));
        wp_act_text_post(core, attempt->queued, link->page->time_ms);
    }
    act_end(core, attempt);
    page_change(core, attempt, false);
}

/* The cluster may have released the text before it lost the page. */
static void recall_end(struct wp_core *core, struct attempt *attempt, bool was_released, bool is_lost)
{
    struct wp_row row;
    Wp__HomeMessage *text;
    act_end(core, attempt);
    page_save(core, attempt);
    if (wp_message_get(core, attempt->queued->recalls, &row, &text) == WP_OK && text->link && text->recall) {
        text->link->state = WP_LINK(RECALLED);
        text->link->was_released = was_released || (is_lost && text->link->n_readers > 0);
        text->recall->has_copies = text->recall->has_copies || text->link->was_released;
        wp_message_change_quietly(core, &row, text);
    }
}

/* Fetches the page's list again before the next try. */
static void retry(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    link->entry->stale++;
    if (link->page->list) {
        link->page->list->is_outdated = true;
        page_save(core, attempt);
    }
    wp_link_postpone(core, link->entry);
    wp_link_wake_at(core, MAX(link->entry->later_ms, core->now_ms));
}

/* The cluster does not know the page, or not this user as one of its people. A reader's act can overtake the
 * report that lists them. */
static void unknown_handle(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    if (attempt->queued->recalls) {
        recall_end(core, attempt, false, true);
    } else if (!link->page->mine && link->entry->stale < LISTING_TRIES &&
               wp_time_distance_ms(core->now_ms, link->page->received_ms) < LISTING_LAG_MS) {
        retry(core, attempt);
    } else {
        link->page->is_untracked = true;
        act_refuse(core, attempt, untracked, true);
    }
}

/* Finds the address and the ID under which the home has the page. Returns false while the act should wait. */
static bool page_locate(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    Wp__HomeMessage *page = link->page;
    attempt->page.sender = page->from;
    if (page->status && (!link->message || !wp_page_has_home(page))) {
        attempt->page.id = page->status->page->id;
        attempt->page.address = page->status->address;
        return true;
    }
    /* A role can change hands, and the cluster can learn of a page, while a cached answer looks fresh. */
    uint32_t age_ms = WP_LINK_LIST_FRESH_MS;
    if (wp_page_is_unlisted(page)) {
        age_ms = 0;
    }
    if ((link->message || !wp_page_people(page)) &&
        !wp_page_people_are_fresh(page, link->entry->tried_ms, age_ms)) {
        wp_page_people_fetch(core, link->page_row.key, page);
        return false;
    }
    if (wp_page_is_unlisted(page)) {
        unknown_handle(core, attempt);
        return false;
    }
    attempt->page.id = page->list->id;
    attempt->page.address = page->home_address;
    return true;
}

/* Whom the act may bring into the page, or NULL. The home ignores copies that it does not need. */
static const char *newcomer_of(const struct wp_core *core, const struct attempt *attempt)
{
    const Wp__HomeMessage *page = attempt->link.page;
    const Wp__Act *act = attempt->queued->act;
    const char *holder = wp_page_people(page)->role_holder;
    if (act->kind == WP__ACT__KIND__FORWARD) {
        return act->target;
    }
    if (act->side != WP__PAGE_PART__SIDE__ASKER || !wp_manner_asks((enum wp_manner)act->manner) ||
        !wp_address_valid(holder) || strcmp(holder, core->identity.user) == 0 ||
        strcmp(holder, page->from) == 0 || wp_page_lists(page, holder)) {
        return NULL;
    }
    struct wp_page_status_buffer buffer;
    if (attempt->link.entry->stale > 0 || !page->status || !wp_page_status_decode(page->status, &buffer)) {
        return holder;
    }
    struct wp_page_act decoded = wp_act_decode(&buffer.status, act);
    decoded.target = holder;
    return wp_page_status_newcomer(&buffer.status, &decoded);
}

/* The members of a large team are not listed, and a ward display reads no links. */
static bool needs_letters(struct wp_core *core, const struct wp_link_text *link)
{
    const Wp__PageState *state = wp_page_people(link->page);
    bool found = state->is_broadcast;
    if (wp_message_address(link->message).kind != WP_ADDRESS_TEAM) {
        return false;
    }
    for (size_t i = 0; i < state->n_people && !found; i++) {
        Wp__HomeContact *contact;
        const struct wp_arena outer = wp_scope_begin(core);
        found = wp_contact_load(core, state->people[i]->name, &contact) == WP_OK && contact->listed_ms != 0 &&
                !contact->person && !contact->undecided;
        wp_scope_end(core, outer);
    }
    return found;
}

static bool asks_for_keys(const struct wp_core *core)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX; i++) {
        if (core->questions[i].number != 0 && strcmp(core->questions[i].method, "devices") == 0) {
            return true;
        }
    }
    return false;
}

/* Whether somebody without a key can be brought in. A person who has signed out can, and gets the texts
 * later. Returns false while the act should wait, or once it is refused. */
static bool reader_check(struct wp_core *core, struct attempt *attempt, const char *reader)
{
    Wp__HomeContact *contact;
    bool is_known = wp_contact_load(core, reader, &contact) == WP_OK;
    if (attempt->queued->act->kind != WP__ACT__KIND__FORWARD || (is_known && contact->person)) {
        return true;
    }
    if (!is_known || contact->listed_ms < attempt->link.entry->tried_ms) {
        (void)wp_question_devices(core, reader, NULL);
        return false;
    }
    char reason[160];
    (void)snprintf(
        reason, sizeof reason, "%s has no device that can take a page", wp_display_name(core, reader));
    act_refuse(core, attempt, wp_text_copy(core, reason), false);
    return false;
}

static bool enclose(struct wp_core *core, struct attempt *attempt, const char *newcomer)
{
    struct wp_link_text *link = &attempt->link;
    uint64_t until_ms = link->entry->since_ms + TEXT_WAIT_MS;
    if (core->now_ms < until_ms && !wp_enclosures_are_complete(core, link)) {
        wp_link_wake_at(core, until_ms);
        return false;
    }
    if (!wp_held_parts_reach(core, newcomer) &&
        (asks_for_keys(core) || !reader_check(core, attempt, newcomer))) {
        return false;
    }
    attempt->ask.newcomer = wp_lend_text(newcomer);
    if (wp_enclosures_make(core, link, attempt->queued, &attempt->ask)) {
        return true;
    }
    act_refuse(core, attempt, "this device cannot pass the page on", true);
    return false;
}

/* Encrypts the text for the page's people. Returns false while the act should wait. */
static bool readers_serve(
    struct wp_core *core, struct attempt *attempt, const struct wp_link_names *sent_to, Wp__LinkAsk *text)
{
    struct wp_link_text *link = &attempt->link;
    struct wp_link_names readers;
    const char *newcomer = newcomer_of(core, attempt);
    if (!wp_link_readers_find(core, link, newcomer, sent_to, &readers)) {
        return false;
    }
    if (!attempt->queued->has_letters && needs_letters(core, link)) {
        wp_act_text_post(core, attempt->queued, link->page->time_ms);
        page_save(core, attempt);
        wp_link_wake_at(core, core->now_ms);
        return false;
    }
    if ((link->message->photo && wp_link_photo_yields(core)) ||
        (newcomer && !enclose(core, attempt, newcomer))) {
        return false;
    }
    wp_link_reused_remove(core, link->page, &readers);
    text->version = wp_page_people(link->page)->version;
    text->sealed = wp_link_seal(core, link, attempt->queued->act->id, &readers);
    return true;
}

/* Fills ask.text, in the arena. Returns false while the act should wait. */
static bool text_prepare(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    struct wp_link_names sent_to = {0};
    Wp__LinkAsk text = WP__LINK_ASK__INIT;
    if (attempt->queued->has_letters) {
        wp_link_sent_to_find(core, link->message, &sent_to);
    }
    if (wp_outbox_unsent(core, link->row.key)) {
        return false; /* Its ID may still change. */
    }
    attempt->queued->act->id = wp_message_reference(link->message).id;
    if (wp_page_has_home(link->page) && !readers_serve(core, attempt, &sent_to, &text)) {
        return false;
    }
    text.lane = link->message->lane;
    text.sent_to = (char **)wp_arena_copy(core, (void *)sent_to.list, sent_to.count * sizeof(char *), 1);
    text.n_sent_to = sent_to.count;
    attempt->ask.text = wp_arena_copy(core, &text, sizeof text, 0);
    return !core->failed;
}

/* An answer to a text that is not verified says nothing about the real one, which may have the same ID. */
static Wp__SignedAct *act_sign(struct wp_core *core, const struct attempt *attempt)
{
    const Wp__HomeMessage *page = attempt->link.page;
    Wp__Reference reference = WP__REFERENCE__INIT;
    Wp__SignedAct item = WP__SIGNED_ACT__INIT;
    Wp__Act act = *attempt->queued->act;
    struct wp_buffer packed = WP_BUFFER_INIT;
    reference.sender = attempt->page.sender;
    reference.id = attempt->page.id;
    act.page = &reference;
    if (attempt->queued->ends_former) {
        act.kind = WP__ACT__KIND__DONE;
        act.basis = UINT32_MAX; /* Nothing that has happened there voids it. */
    }
    if (wp_core_fail(core, wp_act_sign(&core->keys->sign, &act, &packed)) == WP_OK) {
        item.act = wp_decoded(core, &wp__signed__descriptor, wp_slice(packed.data, packed.size));
    }
    wp_buffer_free(&packed);
    if (!item.act) {
        return NULL;
    }
    if (!page->mine && wp_message_claims_person(core, page)) {
        memset(item.act->signature.data, 0, item.act->signature.len);
    }
    if (act.kind == WP__ACT__KIND__TAKE || act.kind == WP__ACT__KIND__DONE) {
        item.chain = wp_own_chain(core);
    }
    return wp_arena_copy(core, &item, sizeof item, 0);
}

static void rpc_open(struct wp_core *core, struct attempt *attempt)
{
    struct wp_link_text *link = &attempt->link;
    char name[NAME_SIZE];
    name_format(link->page_row.key, name);
    attempt->ask.page = &attempt->page;
    if (attempt->queued->recalls) {
        Wp__LinkAsk ask = WP__LINK_ASK__INIT;
        ask.page = &attempt->page;
        ask.id = attempt->queued->act->id;
        ask.recalled = true;
        if (wp_question_ask(core, "link", name, NULL, &ask.base) != WP_OK) {
            return;
        }
    } else if (!(attempt->ask.act = act_sign(core, attempt)) ||
               wp_question_ask(core, "act", name, NULL, &attempt->ask.base) != WP_OK) {
        return;
    }
    attempt->queued->was_offered = true;
    page_save(core, attempt);
    if (link->message) {
        link->message->link->was_offered = true;
        wp_row_save(core, WP_TABLE_MESSAGES, &link->row, &link->message->base, wp_slice(NULL, 0));
    }
}

/* Sends the page's first act, asks for what it needs, or ends it. */
static void entry_try(struct wp_core *core, struct wp_acting_page *entry)
{
    struct attempt attempt;
    wp_arena_reset(&core->arena);
    if (!attempt_load(core, entry, &attempt)) {
        return;
    }
    struct wp_link_text *link = &attempt.link;
    const Wp__Act *act = attempt.queued->act;
    /* Only the home knows whether a forward came before the page's withdrawal. */
    bool is_for_home = wp_page_has_home(link->page) || attempt.queued->recalls ||
                       (act->kind == WP__ACT__KIND__FORWARD && attempt.queued->was_offered);
    if (wp_link_page_is_queued(core, link)) {
        return;
    }
    if (attempt.queued->text != 0 && !link->message) {
        text_drop(core, &attempt);
        return;
    }
    if (attempt.queued->ends_former && !wp_page_is_untracked(link->page)) {
        attempt.page.sender = link->page->from;
        attempt.page.id = act->page->id;
        attempt.page.address = wp_lend_text(wp_address_of_chat(link->page->chat));
        rpc_open(core, &attempt);
        return;
    }
    if (act->kind == WP__ACT__KIND__LEAVE || (wp_page_is_untracked(link->page) && !attempt.queued->recalls)) {
        act_refuse(core, &attempt, untracked, true);
        return;
    }
    if (!is_for_home) {
        act_bypass(core, &attempt);
        return;
    }
    if (entry->tried_ms == 0) {
        entry->tried_ms = core->now_ms;
    }
    if (!page_locate(core, &attempt)) {
        return;
    }
    if (entry->since_ms == 0) {
        entry->since_ms = entry->began_ms = core->now_ms;
    }
    if (!link->message || text_prepare(core, &attempt)) {
        rpc_open(core, &attempt);
    }
}

void wp_acts_pump(struct wp_core *core)
{
    struct wp_acts *acts = &core->acts;
    for (uint32_t i = 0; i < acts->count && core->up && !core->failed;) {
        struct wp_acting_page *entry = &acts->pages[i];
        const uint32_t count = acts->count;
        char name[NAME_SIZE];
        name_format(entry->key, name);
        if (entry->later_ms > core->now_ms) {
            wp_link_wake_at(core, entry->later_ms);
        } else if (!wp_question_open(core, "act", name) && !wp_question_open(core, "link", name) &&
                   wp_questions_count(core) < WP_QUESTIONS_MAX / 2) {
            entry_try(core, entry);
        }
        i += acts->count >= count; /* Otherwise the next entry has taken its place. */
    }
}

static bool status_has(const Wp__PageStatus *status, const char *person)
{
    for (size_t i = 0; status && i < status->n_parts; i++) {
        if (strcmp(status->parts[i]->name, person) == 0) {
            return true;
        }
    }
    return false;
}

static void reply_take(struct wp_core *core, struct attempt *attempt, const Wp__ActReply *reply)
{
    struct wp_link_text *link = &attempt->link;
    Wp__HomeAct *queued = attempt->queued;
    bool is_void = reply->verdict != WP__ACT_REPLY__VERDICT__APPLIED, alerts = false;
    if (is_void && queued->act->kind == WP__ACT__KIND__FORWARD) {
        text_refuse(core, attempt, "the page has changed", false);
    } else if (queued->text != 0) {
        wp_act_text_accept(core, queued, reply);
    }
    bool is_loud = is_void && refusal_note(attempt, "");
    act_end(core, attempt);
    if (reply->status) {
        wp_home_status_merge(core, link->page_row.key, link->page, reply->status, &alerts);
    }
    page_change(core, attempt, alerts || is_loud);
    if (!(is_void && queued->act->kind == WP__ACT__KIND__FORWARD) &&
        status_has(reply->status, queued->newcomer)) {
        wp_enclosures_record(core, queued);
    }
}

/* A Take, Can't or Thanks goes on without its text. A Done does not, because its text may be the order. */
static void full_handle(struct wp_core *core, struct attempt *attempt)
{
    static const char full[] = "the page is full";
    Wp__Act__Kind kind = attempt->queued->act->kind;
    attempt->link.page->is_full = true;
    if (!attempt->link.message || kind == WP__ACT__KIND__WRITE || kind == WP__ACT__KIND__FORWARD ||
        (kind == WP__ACT__KIND__DONE && !attempt->queued->has_letters)) {
        act_refuse(core, attempt, full, true);
        return;
    }
    bool is_loud = text_refuse(core, attempt, full, true);
    text_drop(core, attempt);
    page_change(core, attempt, is_loud);
}

static void verdict_take(struct wp_core *core, struct attempt *attempt, const Wp__ActReply *reply)
{
    struct wp_link_text *link = &attempt->link;
    bool alerts;
    if (reply->verdict <= WP__ACT_REPLY__VERDICT__OVERTAKEN) {
        reply_take(core, attempt, reply);
        return;
    }
    if (reply->status) {
        wp_home_status_merge(core, link->page_row.key, link->page, reply->status, &alerts);
    }
    if (reply->verdict == WP__ACT_REPLY__VERDICT__WITHDRAWN) {
        act_bypass(core, attempt);
    } else if (reply->verdict == WP__ACT_REPLY__VERDICT__FULL) {
        full_handle(core, attempt);
    } else {
        link->page->is_untracked = true;
        act_refuse(core, attempt, untracked, true);
    }
}

static void answer_take(
    struct wp_core *core, struct attempt *attempt, const struct wp_connection_event *event)
{
    struct wp_link_text *link = &attempt->link;
    const Wp__ActReply *reply;
    if (wp_link_refusal_is_temporary(event)) {
        link->entry->tries = MAX(link->entry->tries, 1);
        wp_link_postpone(core, link->entry);
    } else if (attempt->queued->ends_former) {
        act_end(core, attempt);
        page_save(core, attempt);
    } else if (event->error == WP_E_NOT_FOUND) {
        unknown_handle(core, attempt);
    } else if (attempt->queued->recalls) {
        if (event->error) {
            wp_log(WP_LOG_WARN, "link_refused", "reason=%s", wp_error_slug(event->error));
        }
        const Wp__LinkState *state = wp_decoded(core, &wp__link_state__descriptor, event->answer.payload);
        recall_end(core, attempt, event->error || !state || state->was_released, false);
    } else if (event->error == WP_E_STALE_DEVICES && link->entry->stale < WP_LINK_STALE_MAX) {
        retry(core, attempt);
    } else if (!event->error &&
               (reply = wp_decoded(core, &wp__act_reply__descriptor, event->answer.payload))) {
        verdict_take(core, attempt, reply);
    } else {
        wp_log(WP_LOG_WARN, "act_refused", "reason=%s", wp_error_slug(event->error));
        act_refuse(core, attempt, "the service has refused it", true);
    }
}

static bool is_for_act(const struct wp_question *question)
{
    return strcmp(question->method, "act") == 0 || strcmp(question->method, "link") == 0;
}

/* The ID of the act that the RPC carried; empty if it cannot be read. */
static struct wp_slice asked_id(struct wp_core *core, const struct wp_question *question)
{
    const struct wp_slice payload = wp_slice(question->payload, question->payload_size);
    if (strcmp(question->method, "link") == 0) {
        const Wp__LinkAsk *recall = wp_decoded(core, &wp__link_ask__descriptor, payload);
        return recall ? wp_binary_slice(recall->id) : wp_slice(NULL, 0);
    }
    const Wp__ActAsk *ask = wp_decoded(core, &wp__act_ask__descriptor, payload);
    const Wp__Act *act = NULL;
    if (ask) {
        act = wp_decoded(core, &wp__act__descriptor, wp_binary_slice(ask->act->act->body));
    }
    if (!act) {
        return wp_slice(NULL, 0);
    }
    return wp_binary_slice(act->id);
}

bool wp_acts_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    if (strcmp(question->method, "page") == 0) {
        if (wp_link_refusal_is_temporary(event) || event->error == WP_E_FULL) {
            question->asked_ms = core->now_ms;
        } else {
            wp_page_people_answer(core, question, event);
            wp_wanted_list_arrived(core);
        }
        return true;
    }
    if (!is_for_act(question)) {
        return false;
    }
    int64_t key = strtoll(question->name, NULL, 10);
    const struct wp_slice id = asked_id(core, question);
    wp_question_close(core, question);
    for (uint32_t i = 0; i < core->acts.count; i++) {
        struct attempt attempt;
        if (core->acts.pages[i].key != key) {
            continue;
        }
        if (attempt_load(core, &core->acts.pages[i], &attempt) &&
            wp_slice_equal(wp_binary_slice(attempt.queued->act->id), id)) {
            answer_take(core, &attempt, event);
        }
        break;
    }
    return true;
}

void wp_acts_down(struct wp_core *core)
{
    for (unsigned i = 0; i < WP_QUESTIONS_MAX;
        i++) { /* A photo would be repeated ahead of everything else. */
        if (core->questions[i].number != 0 && is_for_act(&core->questions[i])) {
            wp_question_close(core, &core->questions[i]);
        }
    }
    for (uint32_t i = 0; i < core->acts.count; i++) {
        struct wp_acting_page *entry = &core->acts.pages[i];
        entry->tried_ms = entry->since_ms = entry->later_ms = 0;
    }
}
