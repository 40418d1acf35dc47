/* Turns traces into the rows that operators see. A message is listed by its home, or in a search for a user
 * by that user's shard. Each step is shown by the one shard on which it happened.
 *
 * A user's shard knows nothing of a page that the gateway sent elsewhere, nor who has taken a role's page.
 * The homes of such pages therefore also answer a search for the user, and message.c merges the rows. */
#include "router/admin/trace_query.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/ring.h"
#include "router/page/codec.h"
#include "router/page/decision.h"
#include "router/state/paging/paging.h"

#define LIMIT_DEFAULT 100
#define LIMIT_MAX 1000
#define STEPS_MAX 5000U /* So many fit into a frame between routers. */

/* A message is in the first of these states for which it has a step. */
static const struct {
    const char *name, *text;
    enum wp_page_step_kind kind;
    bool personal; /* It describes one recipient, and so not a whole team. */
    bool shared;   /* It is the same for all recipients. */
} states[] = {
    {"acknowledged", "acknowledged by a person", WP_STEP_ACKNOWLEDGED, false, true},
    {"closed", "closed by an operator", WP_STEP_CLOSED, false, true},
    {"recalled", "taken back by its sender", WP_STEP_RECALLED, false, true},
    {"overdue", "overdue, nobody has answered", WP_STEP_OVERDUE, false, true},
    {"delivered", "on a device", WP_STEP_DELIVERED, false, false},
    {"delivered", "on a device", WP_STEP_REACHED, false, false},
    {"expired", "expired, never on a device", WP_STEP_EXPIRED, true, false},
    {"refused", "refused, not on a device", WP_STEP_REFUSED, true, false},
    {"pushed", "waiting, wake-up sent", WP_STEP_PUSHED, true, false},
    {"accepted", "waiting, not on a device yet", WP_STEP_ACCEPTED, false, false},
};

/* The steps that are shown. Their names are stable; their texts are for people, and precede the name. */
static const struct {
    const char *name, *text;
    bool at_home; /* Other shards only repeat it. */
} steps_shown[WP_STEP_KINDS] = {
    [WP_STEP_REJECTED] = {"refused", "not accepted for", false},
    [WP_STEP_ACCEPTED] = {"accepted", "queued for", false},
    [WP_STEP_REFUSED] = {"refused", "could not be delivered to", false},
    [WP_STEP_EXPIRED] = {"expired", "expired before it reached", false},
    [WP_STEP_PUSHED] = {"pushed", "wake-up sent to", false},
    [WP_STEP_DELIVERED] = {"delivered", "stored on a device of", false},
    [WP_STEP_ACKNOWLEDGED] = {"acknowledged", "acknowledged by", true},
    [WP_STEP_OVERDUE] = {"overdue", "overdue, no answer from", true},
    [WP_STEP_COVER] = {"passed-to-cover", "escalated to", false},
    [WP_STEP_COVER_NOTIFIED] = {"cover-queued", "notice queued for the cover", false},
    [WP_STEP_COVER_DELIVERED] = {"cover-delivered", "notice stored on a device of", false},
    [WP_STEP_COVER_REFUSED] = {"cover-refused", "could not notify the cover", false},
    [WP_STEP_ENDED] = {"no-cover-left", "no further cover for", false},
    [WP_STEP_EXHAUSTED] = {"no-cover-left", "no further cover for", true},
    [WP_STEP_DECLINED] = {"declined", "declined by", false},
    [WP_STEP_NOTICE_ACKNOWLEDGED] = {"notice-acknowledged", "notice acknowledged, text not seen, by", false},
    [WP_STEP_CLOSED] = {"closed", "closed by an operator, no answer from", true},
    [WP_STEP_VACANT] = {"nobody-can-answer", "no answer is possible from", false},
    [WP_STEP_ADDED] = {"joined-team", "passed to the new member", false},
    [WP_STEP_REMOVED] = {"left-team", "no longer expected from", false},
    [WP_STEP_RESEND_ASKED] = {"resend-requested", "sender asked to resend it to", false},
    [WP_STEP_WANTED] = {"text-requested", "readers asked to pass the text on to", true},
    [WP_STEP_NOTICE_QUEUED] = {"notice-queued", "notice without the text queued for", false},
    [WP_STEP_NOTICE_DELIVERED] = {"notice-delivered", "notice stored on a device of", false},
    [WP_STEP_HOLDER] = {"passed-to-holder", "the role is held by", true},
    [WP_STEP_KEPT_FOR_HOLDER] = {"kept-for-holder", "kept for the next device of", true},
    [WP_STEP_RELEASED] = {"text-released", "text released to", false},
    [WP_STEP_RETURNED] = {"refused", "returned, because nobody could get it for", true},
    [WP_STEP_RECALLED] = {"recalled", "recalled by its sender from", true},
    [WP_STEP_UNDELIVERED] = {"undelivered", "never sent to a device of", false},
    [WP_STEP_DEVICE_LOST] = {"device-lost", "left on a lost device; notice queued for", false},
    [WP_STEP_DELAYED] = {"delayed", "reported as not yet on a device of", false},
    [WP_STEP_MERGED] = {"merged", "counted in a flood's notice, not passed on, for", false},
    [WP_STEP_INHERITED] = {"inherited", "continues an unanswered page's escalation for", false},
    [WP_STEP_READER] = {"had-earlier-text", "the page that it replaces was given to", false},
    [WP_STEP_FORWARDED] = {"forwarded", "forwarded by a reader to", false},
    [WP_STEP_OPENED] = {"opened", "opened by", true},
    [WP_STEP_UNOPENED] = {"unopened", "sender warned that it is not opened by", true},
    [WP_STEP_OWNER_MISSED] = {"correction-unopened", "others told that this correction is not opened by",
        true},
    [WP_STEP_CORRECTION_OWED] = {"correction-ringing", "until it is opened, the correction rings", false},
    [WP_STEP_FORWARD_ENDED] = {"forward-returned", "forward returned, not taken by", true},
    [WP_STEP_LINKED] = {"linked", "a further message linked to it by", true},
    [WP_STEP_FOLLOW_UP_DUE] = {"follow-up-unopened", "sender warned that a follow-up is not opened by", true},
    [WP_STEP_OWNER] = {"also-acknowledged", "it, or a page that it replaces, was also acknowledged by", true},
};

/* Likewise for acts. An opening and a forward have steps of their own, and a text is shown as a link. */
static const struct {
    const char *name, *text;
} acts_shown[WP_ACT_KINDS] = {
    [WP_ACT_TAKE] = {"taken", "taken by"},
    [WP_ACT_DECLINE] = {"cannot-take", "cannot be taken by"},
    [WP_ACT_DONE] = {"done", "marked as done by"},
    [WP_ACT_THANK] = {"thanked", "thanks given by"},
    [WP_ACT_GONE] = {"gone", "off duty or without a usable device:"},
    [WP_ACT_BACK] = {"back", "available again:"},
};

#define STATE_COUNT (sizeof states / sizeof states[0])

static bool name_read(const char *text, char ret_name[WP_ADDRESS_SIZE])
{
    snprintf(ret_name, WP_ADDRESS_SIZE, "%s", text);
    return wp_address_valid(ret_name);
}

/* No body is an empty one. */
static json_t *body_copy(const json_t *body)
{
    if (!body) {
        return json_object();
    }
    return json_deep_copy(body);
}

const char *admin_trace_query_read(const json_t *body, struct admin_trace_query *ret_query)
{
    const char *id = NULL, *user = NULL, *team = NULL, *sender = NULL, *state = NULL, *to = NULL;
    json_int_t since = 0, until = 0, limit = LIMIT_DEFAULT;
    json_t *copy = body_copy(body);
    bool known = json_unpack(copy, "{s?s, s?s, s?s, s?s, s?s, s?s, s?I, s?I, s?I !}", "id", &id, "user",
                     &user, "team", &team, "to", &to, "sender", &sender, "state", &state, "since_ms", &since,
                     "until_ms", &until, "limit", &limit) == 0;
    struct admin_trace_query query = {.since_ms = (uint64_t)since,
        .until_ms = (uint64_t)until,
        .limit = (uint32_t)limit,
        .has_id = id != NULL};
    bool state_known = !state || (name_read(state, query.state) && strcmp(state, "unacknowledged") == 0);
    for (size_t i = 0; i < STATE_COUNT; i++) {
        state_known = state_known || strcmp(query.state, states[i].name) == 0;
    }
    const char *problem = NULL;
    if (!known || since < 0 || until < 0) {
        problem =
            "the body may have the texts id, user, team, to, sender and state, and the numbers since_ms, "
            "until_ms and limit";
    } else if (id && wp_uuid_parse(wp_text_slice(id), query.id)) {
        problem = ADMIN_TRACE_ID_PROBLEM;
    } else if ((user && !name_read(user, query.user)) || (team && !name_read(team, query.team)) ||
               (sender && !name_read(sender, query.sender))) {
        problem = "invalid user or team name: use 1 to 64 characters from a-z 0-9 . _ -";
    } else if (to && !wp_address_well_formed(to)) {
        problem = "invalid address: use a username, #TEAM or %ROLE";
    } else if (!state_known) {
        problem = "invalid state: use accepted, pushed, delivered, acknowledged, overdue, closed, recalled, "
                  "expired, refused or unacknowledged";
    } else if (limit < 1 || limit > LIMIT_MAX) {
        problem = "the limit must be from 1 to 1000";
    } else if (to) {
        snprintf(query.to, sizeof query.to, "%s", to);
    }
    json_decref(copy);
    *ret_query = query;
    return problem;
}

static bool is_in_state(const struct wp_trace *trace, size_t state, const char *user)
{
    const struct wp_page *page = &trace->page;
    bool never_accepted = wp_page_has(page, WP_STEP_REJECTED) && wp_page_awaits_delivery(page) &&
                          !wp_page_has(page, WP_STEP_ACCEPTED) && !wp_page_has(page, WP_STEP_JOINED);
    bool found_nobody = wp_party_find(&page->parties, trace->address)->refusal == WP_E_VACANT;
    if (wp_page_is_rejected(page) || never_accepted || found_nobody || page->head.merged ||
        (page->state == WP_PAGE_RETURNED && wp_page_not_yet_queued(page))) {
        return states[state].kind == WP_STEP_REFUSED;
    }
    if (states[state].shared) {
        return wp_page_has(&trace->page, states[state].kind);
    }
    if (states[state].personal && !user && wp_address_parse(trace->address).kind != WP_ADDRESS_USER) {
        return false;
    }
    return wp_trace_step(trace, states[state].kind, user) != NULL;
}

/* The row of `states` for one recipient, or with NULL for the whole message. */
static size_t state_of(const struct wp_trace *trace, const char *user)
{
    size_t state = 0;
    while (state < STATE_COUNT - 1 && !is_in_state(trace, state, user)) {
        state++;
    }
    return state;
}

static const char *state_text(const struct wp_page *page, size_t state, const char *user)
{
    const struct wp_party *party = wp_party_find(&page->parties, user ? user : page->head.address);
    if (states[state].kind == WP_STEP_REFUSED && party->refusal == WP_E_STALE_DEVICES) {
        return "returned to be resent, devices have changed";
    }
    if (states[state].kind == WP_STEP_ACKNOWLEDGED && page->rank == WP_BY_DELIVERY) {
        return "on a device that cannot acknowledge";
    }
    if (states[state].kind == WP_STEP_CLOSED && page->state == WP_PAGE_CLOSED && page->outcome.name[0]) {
        return "closed by its sender";
    }
    if (strcmp(states[state].name, "delivered") == 0 && wp_page_is_active(page) && wp_page_is_stat(page)) {
        return "on a device, not acknowledged";
    }
    return states[state].text;
}

/* Who has taken a page below STAT, and has not been relieved of it; or NULL. Only the home knows. */
static const char *taker_find(const struct wp_page *page)
{
    if (!wp_page_is_decided(page)) {
        return NULL;
    }
    const char *finisher = NULL;
    for (uint32_t i = 0; i < page->status.part_count; i++) {
        const struct wp_page_part *part = &page->status.parts[i];
        if (part->side != WP_SIDE_ANSWERER || !part->has_taken) {
            continue;
        }
        if (part->state == WP_PART_TAKEN) {
            return part->name;
        }
        if (part->state == WP_PART_DONE) {
            finisher = part->name;
        }
    }
    return finisher;
}

/* The first party whose device has reported opening the page, or NULL. */
static const char *opener_find(const struct wp_page *page)
{
    for (uint32_t i = 0; i < page->parties.count; i++) {
        if (page->parties.items[i].has_opened) {
            return page->parties.items[i].name;
        }
    }
    return NULL;
}

/* What a person has done with a page below STAT, such as "taken by", and who; NULL if nothing is known. */
static const char *attention_text(const struct wp_page *page, const char **ret_person)
{
    if (wp_page_is_stat(page)) {
        return NULL; /* Its state says whether it is acknowledged. */
    }
    const char *taker = taker_find(page);
    if (taker) {
        *ret_person = taker;
        return "taken by";
    }
    const char *opener = opener_find(page);
    if (opener) {
        *ret_person = opener;
        return "opened by";
    }
    return NULL;
}

/* The state is the addressee's, so its text adds where a page went that they did not get. */
static json_t *state_text_pack(const struct wp_page *page, size_t state, const char *user)
{
    const char *text = state_text(page, state, user), *cover = wp_page_chain_cover(&page->chain);
    const char *person = NULL;
    const char *attention = attention_text(page, &person);
    if (attention && strcmp(states[state].name, "delivered") == 0) {
        return json_sprintf("%s, %s %s", text, attention, person);
    }
    bool is_missed = states[state].personal || states[state].kind == WP_STEP_ACCEPTED;
    if (!is_missed || !cover || wp_page_reached_nobody(page) || wp_page_has(page, WP_STEP_MERGED)) {
        return json_string(text);
    }
    int size = (int)strcspn(text, ",");
    if (attention) {
        return json_sprintf("%.*s, passed on, %s %s", size, text, attention, person);
    }
    if (page->first_person_reached) {
        return json_sprintf("%.*s, passed on, on a device of %s", size, text, page->first_person_reached);
    }
    return json_sprintf("%.*s, passed on to %s", size, text, cover);
}

static bool address_matches(const char *address, const struct admin_trace_query *query)
{
    struct wp_address to = wp_address_parse(address);
    return (!query->to[0] || strcmp(address, query->to) == 0) &&
           (!query->team[0] || (to.kind == WP_ADDRESS_TEAM && strcmp(to.name, query->team) == 0));
}

static bool matches(const struct wp_page_head *head, const struct admin_trace_query *query)
{
    return head->time_ms >= query->since_ms && (!query->until_ms || head->time_ms <= query->until_ms) &&
           (!query->sender[0] || strcmp(head->sender, query->sender) == 0) &&
           (address_matches(head->address, query) ||
               (head->meant_for && address_matches(head->meant_for, query)));
}

/* A page whose address the gateway could not route is stored under its sender's name. */
static bool has_unknown_address(const struct wp_page_head *head)
{
    return head->is_unrouted && strcmp(head->address, head->sender) == 0;
}

/* Whether the policies let operators see it. */
static bool is_visible(const struct wp_machine *machine, const struct wp_page *page)
{
    if (wp_page_is_stat(page) && wp_page_is_pinned(page) && wp_page_is_active(page)) {
        return true; /* Whatever raises the alarm must be found, to be closed. */
    }
    /* A role's message, a recall and a page that reached nobody are shown in any lane, unless tracing is off.
     */
    bool recalled = page->state == WP_PAGE_RECALLED && page->outcome.recall.reason == WP_RECALL_PERSON;
    bool was_rerouted = wp_page_has(page, WP_STEP_VACANT) || wp_page_has(page, WP_STEP_CALLED);
    if (page->addressing->has_holder || recalled || was_rerouted) {
        return wp_trace_lane_shown(machine, WP__LANE__STAT);
    }
    return wp_trace_lane_shown(machine, page->head.lane);
}

/* `user`, or NULL if the page only came to them later, for example as a cover or by a forward. They may then
 * have no copy of their own, so their row has the state of the whole message. */
static const char *recipient_of(const struct wp_trace *trace, const char *user)
{
    if (user && strcmp(trace->address, user) != 0 &&
        !wp_party_contact_find(&trace->page.parties, user, WP_CONTACT_RECIPIENT)) {
        return NULL;
    }
    return user;
}

/* Whether this shard has a row for the page in a search for the user. */
static bool concerns_user(const struct wp_trace *trace, const struct admin_trace_query *query)
{
    const char *user = query->user;
    const struct wp_page *page = &trace->page;
    if (page->is_home && page->head.meant_for && strcmp(page->head.meant_for, user) == 0) {
        return true;
    }
    if (!query->is_user_elsewhere) {
        return recipient_of(trace, user) || wp_party_find(&page->parties, user)->last_contact != 0;
    }
    const char *person = NULL;
    return page->is_home && wp_page_list_find(&page->list, user)->name && attention_text(page, &person);
}

static bool is_listed(const struct wp_trace *trace, const struct admin_trace_query *query, const char *user)
{
    const char *state = query->state;
    const struct wp_page *page = &trace->page;
    if (!user && !page->is_home) {
        return false;
    }
    if (user && !concerns_user(trace, query)) {
        return false;
    }
    const char *recipient = recipient_of(trace, user);
    if (strcmp(state, "unacknowledged") == 0) {
        return wp_page_is_stat(page) && wp_page_open(page->state) &&
               (page->timer.started_ms || !page->is_home);
    }
    return !state[0] || strcmp(state, states[state_of(trace, recipient)].name) == 0;
}

static json_t *message_pack(
    const struct wp_trace *trace, const struct admin_trace_query *query, const char *user)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"};
    const struct wp_page *page = &trace->page;
    const struct wp_page_head *head = &page->head;
    char id[WP_UUID_TEXT_SIZE];
    wp_uuid_format(head->id, id);
    const char *recipient = recipient_of(trace, user);
    size_t state = state_of(trace, recipient);
    json_t *row = json_pack("{s:s, s:I, s:s, s:s, s:s, s:s, s:o}", "id", id, "time_ms",
        (json_int_t)head->time_ms, "sender", head->sender, "to", head->address, "lane", lanes[head->lane],
        "state", states[state].name, "state_text", state_text_pack(page, state, recipient));
    /* Closing by filters leaves out such a row, because somebody else has to answer the page. */
    if ((user && !recipient) || !address_matches(head->address, query)) {
        json_object_set_new(row, "passed_on", json_true());
    }
    if (has_unknown_address(head)) {
        json_object_set_new(row, "unknown_address", json_true());
    }
    if (wp_page_is_active(page) && (wp_page_is_stat(page) || wp_page_not_yet_queued(page))) {
        json_object_set_new(row, "open", json_true());
    }
    uint64_t wait_ms = wp_page_wait_ms(page, 0);
    if (wait_ms && wp_page_is_stat(page)) {
        uint64_t deadline_ms = page->timer.started_ms + wait_ms;
        json_object_set_new(row, "deadline_ms", json_integer((json_int_t)deadline_ms));
    }
    if (head->meant_for) {
        json_object_set_new(row, "meant_for", json_string(head->meant_for));
    }
    if (head->first_sent_ms) {
        json_object_set_new(row, "first_sent_ms", json_integer((json_int_t)head->first_sent_ms));
    }
    if (head->is_resend) {
        wp_uuid_format(head->resends, id);
        json_object_set_new(row, "resends", json_string(id));
    }
    return row;
}

static bool is_step_shown(const struct wp_page *page, const struct wp_step *step)
{
    if (step->kind == WP_STEP_RING) {
        return true;
    }
    if (step->kind == WP_STEP_ACT) {
        return acts_shown[step->act.kind].name != NULL || step->act.manner == WP_MANNER_CORRECTION;
    }
    if (!steps_shown[step->kind].name || (steps_shown[step->kind].at_home && !page->is_home)) {
        return false;
    }
    switch (step->kind) {
    case WP_STEP_ADDED:
        return step->round == 0;
    case WP_STEP_ENDED:
        return page->head.rules->ends_with_last_resort;
    case WP_STEP_HOLDER:
    case WP_STEP_FOLLOW_UP_DUE:
        return step->name[0];
    case WP_STEP_OPENED:
        return !step->opening.by_delivery;
    case WP_STEP_OWNER:
        return step->owner.kind != WP_OWNER_OPENER;
    case WP_STEP_FORWARD_ENDED:
        return step->forward_end.reason == WP_FORWARD_LATE || step->forward_end.reason == WP_FORWARD_DECLINED;
    default:
        return true;
    }
}

static const char *step_text(const struct wp_step *step)
{
    if (step->kind == WP_STEP_ACKNOWLEDGED && step->ack.rank == WP_BY_DELIVERY) {
        return "settled, with no answer, by delivery to";
    }
    if (step->kind == WP_STEP_CLOSED && step->name[0]) {
        return "closed by its sender";
    }
    if (step->kind == WP_STEP_RECALLED && step->recall.reason == WP_RECALL_CANCELLED) {
        return "cancelled by its sender for";
    }
    if (step->kind == WP_STEP_RECALLED && step->recall.reason == WP_RECALL_REPLACED) {
        return "replaced by a later page for";
    }
    if (step->kind == WP_STEP_COVER && step->cover.kind == WP_COVER_CHOICE) {
        return "passed to the sender's next choice,";
    }
    if (step->kind == WP_STEP_COVER && step->cover.kind == WP_COVER_FALLBACK) {
        return "passed to the fallback";
    }
    if (step->kind == WP_STEP_FORWARD_ENDED && step->forward_end.reason == WP_FORWARD_DECLINED) {
        return "forward declined, or taken only in addition, by";
    }
    if (step->kind == WP_STEP_FORWARDED && step->forward.undone) {
        return "forward taken back from";
    }
    if (step->kind == WP_STEP_REFUSED && step->refusal.error == WP_E_RECALLED) {
        return "removed from the mailbox of";
    }
    return steps_shown[step->kind].text;
}

static json_t *row_pack(const struct wp_step *step, const char *word, const char *text, const char *name)
{
    return json_pack("{s:I, s:s, s:s, s:s}", "time_ms", (json_int_t)step->time_ms, "step", word, "text", text,
        "name", name);
}

static json_t *ring_pack(const struct wp_step *step)
{
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(step->ring.outcome);
    json_t *row = row_pack(step, outcome->word, outcome->text, step->name);
    if (step->ring_cause[0]) {
        json_object_set_new(row, "cause", json_string(step->ring_cause));
    }
    return row;
}

static json_t *step_pack(const struct wp_page *page, const struct wp_step *step)
{
    static const char *const ranks[] = {
        [WP_BY_DELIVERY] = "delivery", [WP_BY_COVER] = "cover", [WP_BY_RECIPIENT] = "recipient"};
    if (step->kind == WP_STEP_RING) {
        return ring_pack(step);
    }
    if (step->kind == WP_STEP_ACT && step->act.manner == WP_MANNER_CORRECTION) {
        return row_pack(step, "corrected", "corrected by", step->name);
    }
    if (step->kind == WP_STEP_ACT) {
        return row_pack(step, acts_shown[step->act.kind].name, acts_shown[step->act.kind].text, step->name);
    }
    if (step->kind == WP_STEP_CORRECTION_OWED && !step->correction.is_owed) {
        return row_pack(step, "correction-ringing-ended", "the correction no longer rings", step->name);
    }
    const char *name = step->name;
    if (!name[0]) {
        name = page->head.address;
    }
    json_t *row = row_pack(step, steps_shown[step->kind].name, step_text(step), name);
    if (!step->name[0] && has_unknown_address(&page->head)) {
        json_object_set_new(row, "unknown_address", json_true());
    }
    if (wp_step_has_forwarder(step)) {
        json_object_set_new(row, "forwarder", json_string(step->forwarder));
    } else if (step->device[0]) {
        json_object_set_new(row, "device", json_string(step->device));
    }
    if (step->kind == WP_STEP_ACKNOWLEDGED) {
        json_object_set_new(row, "by", json_string(ranks[step->ack.rank]));
    }
    if (step->kind == WP_STEP_CLOSED && step->name[0]) {
        json_object_set_new(row, "by", json_string("sender"));
    }
    if (wp_step_error(step)) {
        json_object_set_new(row, "error", json_string(wp_error_slug(wp_step_error(step))));
    }
    return row;
}

/* Adds the trace to the answer. Returns false once that is full. */
static bool trace_add(
    const struct wp_trace *trace, const struct admin_trace_query *query, json_t *messages, json_t *steps)
{
    const char *user = NULL;
    if (query->user[0]) {
        user = query->user;
    }
    if (is_listed(trace, query, user)) {
        json_array_append_new(messages, message_pack(trace, query, user));
    }
    if (json_array_size(messages) > query->limit) {
        return false;
    }
    for (uint32_t i = 0; query->has_id && i < trace->step_count; i++) {
        if (is_step_shown(&trace->page, &trace->steps[i])) {
            json_array_append_new(steps, step_pack(&trace->page, &trace->steps[i]));
        }
        if (json_array_size(steps) > STEPS_MAX) {
            return false;
        }
    }
    return true;
}

/* The next older trace that the query has to look at. With NULL, the newest. */
static const struct wp_trace *trace_next(
    const struct wp_machine *machine, const struct admin_trace_query *query, const struct wp_trace *trace)
{
    if (query->has_id && trace) {
        return trace->same_id;
    }
    if (query->has_id) {
        return wp_trace_newest(machine, query->id);
    }
    if (trace) {
        return TAILQ_PREV(trace, wp_trace_list, all);
    }
    return TAILQ_LAST(&wp_machine_traces(machine)->all, wp_trace_list);
}

static int newest_first(const void *left, const void *right)
{
    const struct wp_trace *a = *(const struct wp_trace *const *)left,
                          *b = *(const struct wp_trace *const *)right;
    if (a->page.head.time_ms != b->page.head.time_ms) {
        return a->page.head.time_ms < b->page.head.time_ms ? 1 : -1;
    }
    return (a->number < b->number) - (a->number > b->number);
}

/* Appends pointers to the traces that can be in the answer. A routine page may have started long after its
 * acceptance, so only the other lanes show that no newer page lies further back. */
[[nodiscard]] static int candidates_find(
    const struct wp_machine *machine, const struct admin_trace_query *query, struct wp_buffer *found)
{
    const char *user = query->user[0] ? query->user : NULL;
    uint32_t in_order = 0;
    for (const struct wp_trace *trace = trace_next(machine, query, NULL); trace && in_order <= query->limit;
        trace = trace_next(machine, query, trace)) {
        if (is_visible(machine, &trace->page) && matches(&trace->page.head, query)) {
            WP_TRY(wp_buffer_append(found, (const void *)&trace, sizeof(void *)));
            in_order += trace->page.head.lane != WP__LANE__ROUTINE && is_listed(trace, query, user);
        }
    }
    return WP_OK;
}

json_t *admin_trace_query_run(const struct wp_machine *machine, const struct admin_trace_query *query)
{
    json_t *messages = json_array(), *steps = json_array();
    struct wp_buffer found = {0};
    bool more = candidates_find(machine, query, &found) != WP_OK;
    size_t count = found.size / sizeof(void *);
    if (count > 1 && !query->has_id) {
        qsort(found.data, count, sizeof(void *), newest_first);
    }
    for (size_t i = 0; i < count && !more; i++) {
        more = !trace_add(((const struct wp_trace **)(void *)found.data)[i], query, messages, steps);
    }
    wp_buffer_free(&found);
    return json_pack("{s:o, s:o, s:b}", "messages", messages, "steps", steps, "more", more);
}
