/* A page must survive a restart without repeating or forgetting a decision, so the whole state, including the
 * timers, is derived from the stored steps. For example, a STAT to Omar starts at 03:00 with a deadline of
 * two minutes, and the router restarts at 03:01. Replaying WP_STEP_STARTED sets the timer to 03:02 again, and
 * sends Omar nothing.
 *
 * 1. Recording and loading a step both use wp_page_replay.
 * 2. Nothing here reads the world or has an effect. */
#include "router/page/state.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/buffer.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/page/homeless_list.h"

/* A team's copies and parts are submitted one by one, so a device that can acknowledge may be yet to come. */
#define SETTLE_MS 5000U
/* Below STAT, a shard whose members are all integrations does not join. */
#define JOIN_WAIT_MS 10000U
#define RESEND_WAIT_MS 3000U /* A sender who is awake has resent the text by then. */
/* A key may be used for days without a cancel, and must not keep ringing for every past reader. */
#define READER_MS UINT64_C(86400000)
#define READERS_WAIT_MS 60000U /* An earlier page's shards have passed on the readers by then. */
#define COVER_REPLY_MS 2000U

void wp_page_init(struct wp_page *page, const struct wp_page_head *head, bool is_home)
{
    *page = (struct wp_page){.head = *head,
        .addressing = wp_page_addressing_of(head->address),
        .is_home = is_home,
        .state = WP_PAGE_WAITING};
    if (head->rules->routes_below_stat && !wp_page_is_stat(page)) {
        page->state = WP_PAGE_ROUTING;
    }
}

void wp_page_fini(struct wp_page *page)
{
    wp_parties_fini(&page->parties);
    wp_page_chain_fini(&page->chain);
    wp_page_list_fini(&page->list);
    free(page->status.parts);
    free(page->status.texts);
    free(page->peers);
    free(page->calls);
    free(page->roles);
}

const char *wp_page_intern(struct wp_intern *names, const char *name)
{
    static const char nobody[] = "";
    if (!name || !name[0]) {
        return nobody;
    }
    uint32_t number = wp_intern_get(names, wp_text_slice(name));
    if (!number) {
        return NULL;
    }
    return (const char *)wp_intern_name(names, number).data;
}

uint64_t wp_page_wait_ms(const struct wp_page *page, uint32_t round)
{
    const struct wp_page_planned *next = wp_page_chain_planned(&page->chain, round);
    if (!next || wp_page_awaits_delivery(page)) {
        return page->timer.deadline_ms;
    }
    if (WP_BUG_IS(ROLE_STEP_EARLY)) {
        return next->delay_s * UINT64_C(500);
    }
    return next->delay_s * UINT64_C(1000);
}

bool wp_page_round_began_by(const struct wp_page *page, uint64_t time_ms)
{
    const struct wp_page_timer *timer = &page->timer;
    if (!wp_page_transition_find(page->state, WP_WHEN_DEADLINE) && page->head.rules->lists_people) {
        return false;
    }
    return timer->escalate_ms && wp_page_due_ms(page) <= timer->escalate_ms &&
           timer->escalate_ms <= time_ms + wp_page_wait_ms(page, page->chain.cover_count);
}

/* Sets the deadline of the round that begins at `time_ms`. */
static void round_time(struct wp_page *page, uint64_t time_ms)
{
    uint64_t wait_ms = wp_page_wait_ms(page, page->chain.cover_count);
    /* Only a timer lets the page learn that the round's notices have expired. */
    if (page->chain.cover_count > 0 && wp_page_awaits_delivery(page) && !wp_page_not_yet_queued(page) &&
        (wait_ms == 0 || wait_ms > WP_NOTICE_LIFE_MS)) {
        wait_ms = WP_NOTICE_LIFE_MS;
    }
    bool stands_still =
        !page->head.rules->ends_with_last_resort && page->chain.cover_count >= WP_COVER_STEPS_MAX;
    page->timer.escalate_ms = 0;
    if (wait_ms && !stands_still) {
        page->timer.escalate_ms = time_ms + wait_ms;
        page->timer.planned_ms += wait_ms;
    }
}

static void timer_replay(struct wp_page *page, const struct wp_step *step)
{
    struct wp_page_timer *timer = &page->timer;
    switch (step->kind) {
    case WP_STEP_STARTED:
        timer->started_ms = step->time_ms;
        timer->deadline_ms = step->start.deadline_s * 1000;
        if (WP_BUG_IS(DEADLINE_EARLY)) {
            timer->deadline_ms /= 2;
        }
        round_time(page, step->time_ms);
        break;
    case WP_STEP_DEADLINE:
        timer->deadline_ms = step->start.deadline_s * 1000;
        timer->planned_ms = (uint64_t)page->chain.cover_count * timer->deadline_ms;
        round_time(page, step->time_ms);
        break;
    case WP_STEP_COVER:
        round_time(page, step->time_ms);
        break;
    case WP_STEP_NEXT_NOW:
        if (timer->escalate_ms) {
            timer->escalate_ms = timer->started_ms;
        }
        break;
    case WP_STEP_ENDED:
        timer->escalate_ms = 0;
        break;
    case WP_STEP_HOLDER:
        if (WP_BUG_IS(HAND_OVER_STOPS_DEADLINE) && step->time_ms > timer->started_ms) {
            timer->escalate_ms = 0;
        }
        break;
    case WP_STEP_INHERITED:
        timer->since_ms = step->time_ms - step->inherit.waited_ms;
        if (step->inherits_alarm && page->state == WP_PAGE_WAITING) {
            timer->escalate_ms = timer->started_ms;
        }
        break;
    case WP_STEP_RESEND_ASKED:
        timer->resend_ms = step->time_ms + RESEND_WAIT_MS;
        break;
    case WP_STEP_RESEND_DUE:
        timer->resend_ms = 0;
        break;
    default:
        break;
    }
    /* A replacement is as far along the chain as the unanswered pages would be by now. */
    if (timer->since_ms && timer->escalate_ms && (wp_page_is_stat(page) || wp_page_awaits_delivery(page))) {
        uint64_t due_ms = timer->since_ms + timer->planned_ms;
        if (page->head.rules->continues_replaced && page->chain.awaited == UINT32_MAX) {
            due_ms = MAX(due_ms, step->time_ms + COVER_REPLY_MS); /* The reply names the cover's own cover. */
        }
        timer->escalate_ms = MIN(timer->escalate_ms, due_ms);
    }
}

static void lifecycle_replay(struct wp_page *page, const struct wp_step *step)
{
    const struct wp_page_transition *transition =
        wp_page_transition_find(page->state, wp_page_trigger_of(step));
    if (transition) {
        page->state = transition->to;
    }
    if (page->state == WP_PAGE_ROUTING) {
        page->has_outcome = false;
    }
    bool is_overdue = step->kind == WP_STEP_OVERDUE && wp_page_open(page->state);
    if (wp_step_is_outcome(step) && (transition || is_overdue)) {
        page->outcome = *step;
        page->has_outcome = true;
    }
}

[[nodiscard]] static int peer_add(struct wp_page *page, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(page->peers, page->peer_count, page->peer_capacity, 2));
    page->peers[page->peer_count++] =
        (struct wp_page_peer){.shard = step->join.shard, .for_covers = step->kind == WP_STEP_COVER_JOINED};
    return WP_OK;
}

/* Of a shard that is listed twice, only the first entry is marked. */
static void peer_mark(struct wp_page *page, uint32_t shard)
{
    for (uint32_t i = 0; i < page->peer_count; i++) {
        if (page->peers[i].shard == shard) {
            page->peers[i].lacks_text = true;
            return;
        }
    }
}

[[nodiscard]] static int role_add(struct wp_page *page, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(page->roles, page->role_count, page->role_capacity, 1));
    page->roles[page->role_count++] = (struct wp_page_role){step->name, step->role.generation};
    return WP_OK;
}

[[nodiscard]] static int call_add(struct wp_page *page, const struct wp_step *step)
{
    WP_TRY(WP_ARRAY_RESERVE(page->calls, page->call_count, page->call_capacity, 1));
    page->calls[page->call_count++] = (struct wp_page_call){.address = step->name,
        .named_ms = step->time_ms,
        .round = step->round,
        .unreached = step->call.unreached};
    page->called_round = MAX(page->called_round, step->round);
    return WP_OK;
}

[[nodiscard]] static int facts_replay(struct wp_page *page, uint32_t shard, const struct wp_step *step)
{
    switch (step->kind) {
    case WP_STEP_JOINED:
    case WP_STEP_COVER_JOINED:
        return peer_add(page, step);
    case WP_STEP_CALLED:
        return call_add(page, step);
    case WP_STEP_ROLE_BOUND:
        return role_add(page, step);
    case WP_STEP_TEXT_MISSING:
        peer_mark(page, step->join.shard);
        break;
    case WP_STEP_REPORT:
        if (step->report.shard == shard) {
            page->has_reported = true;
            page->reported_round = step->round;
            page->reported = (uint8_t)step->report.ability;
        }
        break;
    case WP_STEP_DELIVERED:
    case WP_STEP_REACHED:
        if (!page->first_reached) {
            page->first_reached = step->name;
        }
        break;
    case WP_STEP_REACHED_PERSON:
        if (!page->first_person_reached) {
            page->first_person_reached = step->name;
            page->timer.reached_ms = step->time_ms;
        }
        page->was_passed_on = page->was_passed_on || step->round > 0;
        break;
    case WP_STEP_ACKNOWLEDGED:
        page->rank = step->ack.rank;
        break;
    default:
        break;
    }
    return WP_OK;
}

[[nodiscard]] static int name_intern(struct wp_intern *names, const char **name)
{
    *name = wp_page_intern(names, *name);
    if (!*name) {
        return WP_E_NOMEM;
    }
    return WP_OK;
}

/* A user who is the addressee is listed without a step. */
[[nodiscard]] static int list_replay(struct wp_page *page, const struct wp_step *step)
{
    if (step->kind == WP_STEP_ACCEPTED && page->addressing->settles_at_once && wp_page_has_list(page)) {
        const struct wp_step listed = {WP_STEP_LISTED, .time_ms = step->time_ms, .name = step->name};
        return wp_page_list_replay(&page->list, &listed, false);
    }
    if (step->kind == WP_STEP_ACT && page->head.rules->keeps_status &&
        strcmp(step->name, page->head.sender) != 0) {
        return wp_page_list_act_replay(&page->list, step);
    }
    WP_TRY(wp_page_list_replay(&page->list, step, wp_page_is_stat(page) && wp_page_open(page->state)));
    if (step->kind == WP_STEP_LISTED && step->listed.reason == WP_LISTED_MEMBER) {
        /* The shard of a member who is listed later has joined first. */
        bool has_party = wp_page_has(page, WP_STEP_JOINED) || page->parties.contact_count > 0;
        page->list.has_members = page->list.has_members || !has_party;
    }
    if (step->kind == WP_STEP_FORWARD_OWED && wp_page_is_decided(page)) {
        const struct wp_page_part *reader = wp_part_find(&page->status, step->name);
        page->list.forwards[page->list.forward_count - 1].is_silent =
            reader && (reader->side == WP_SIDE_ASKER || (reader->is_hand_over && page->status.was_taken));
    }
    if (!page->head.rules->keeps_status) {
        wp_page_homeless_replay(page, step);
    }
    if (wp_page_step_undoes_take(page, step)) {
        wp_page_list_entry(&page->list, step->name)->has_taken = false;
    }
    return WP_OK;
}

int wp_page_replay(struct wp_page *page, uint32_t shard, struct wp_intern *names, struct wp_step *step)
{
    WP_ASSERT(step->kind < WP_STEP_KINDS);
    WP_TRY(name_intern(names, &step->name));
    WP_TRY(name_intern(names, &step->device));
    if (wp_step_has_forwarder(step)) {
        WP_TRY(name_intern(names, &step->forwarder));
    } else if (step->kind == WP_STEP_RING) {
        WP_TRY(name_intern(names, &step->ring_cause));
    }
    page->step_count++;
    page->kinds[step->kind / 32] |= 1U << step->kind % 32;
    if (page->head.rules->decides && page->is_home) {
        WP_TRY(wp_page_decision_replay(page, step));
    }
    if (page->head.rules->lists_people) {
        WP_TRY(list_replay(page, step));
    }
    lifecycle_replay(page, step);
    WP_TRY(facts_replay(page, shard, step));
    WP_TRY(wp_parties_replay(&page->parties, step));
    if (page->head.rules->follows_people) {
        WP_TRY(wp_party_devices_replay(&page->parties, step));
    }
    if (page->is_home || step->kind != WP_STEP_REPORT) { /* Other shards record only their own reports. */
        WP_TRY(wp_page_chain_replay(&page->chain, step, page->addressing->has_holder));
    }
    timer_replay(page, step);
    return WP_OK;
}

bool wp_page_needs_taker(const struct wp_page *page)
{
    return wp_page_open(page->state) && !page->head.is_resend &&
           (wp_page_is_stat(page) || page->head.rules->routes_below_stat);
}

bool wp_page_is_active(const struct wp_page *page)
{
    if (page->timer.started_ms) {
        return wp_page_open(page->state);
    }
    bool has_party = wp_page_has(page, WP_STEP_ACCEPTED) || wp_page_has(page, WP_STEP_COVER_NOTIFIED) ||
                     wp_page_has(page, WP_STEP_ADDED) || wp_page_has(page, WP_STEP_CALLED);
    return has_party && wp_page_needs_taker(page);
}

uint64_t wp_page_forward_due_ms(const struct wp_page *page, const struct wp_forward *forward)
{
    if (!forward->is_owed || !page->is_home) {
        return UINT64_MAX;
    }
    if (wp_page_is_decided(page) && wp_page_forward_is_pending(page, forward)) {
        return UINT64_MAX;
    }
    if (wp_page_is_homeless(page) && wp_page_homeless_forward_end(page, forward) == WP_FORWARD_LATE) {
        return forward->due_ms;
    }
    return forward->time_ms;
}

uint64_t wp_page_owners_due_ms(const struct wp_page *page)
{
    if (!wp_page_is_stat(page) || !page->is_home || wp_page_open(page->state) ||
        page->state == WP_PAGE_RECALLED || !wp_party_owner_awaited(&page->parties)) {
        return UINT64_MAX;
    }
    return page->timer.started_ms + page->timer.deadline_ms;
}

/* When the status, or the next forward, follow-up or correction is due. These do not end with the page. */
static uint64_t owed_due_ms(const struct wp_page *page)
{
    if (!page->head.rules->lists_people) {
        return UINT64_MAX;
    }
    uint64_t due_ms = wp_page_decision_due_ms(page);
    due_ms = MIN(due_ms, wp_page_owners_due_ms(page));
    for (uint32_t i = 0; i < page->list.forward_count; i++) {
        due_ms = MIN(due_ms, wp_page_forward_due_ms(page, &page->list.forwards[i]));
    }
    for (uint32_t i = 0; i < page->list.link_count; i++) {
        due_ms = MIN(due_ms, wp_page_follow_up_due_ms(page, i));
    }
    return due_ms;
}

bool wp_page_is_live(const struct wp_page *page)
{
    for (uint32_t i = 0; i < page->list.forward_count; i++) {
        if (page->list.forwards[i].is_owed) {
            return true;
        }
    }
    for (uint32_t i = 0; wp_page_rings_takers(page) && i < page->parties.count; i++) {
        if (page->parties.items[i].correction_ms) {
            return true;
        }
    }
    return wp_page_is_active(page) || owed_due_ms(page) != UINT64_MAX;
}

const struct wp_page_call *wp_page_call_find(const struct wp_page *page, const char *address)
{
    for (uint32_t i = 0; i < page->call_count; i++) {
        if (strcmp(page->calls[i].address, address) == 0) {
            return &page->calls[i];
        }
    }
    return NULL;
}

bool wp_page_means_role(
    const struct wp_page *page, const char *address, uint64_t named_ms, const Wp__RecordRole *role)
{
    if (!page->head.rules->binds_roles) {
        return role->created_ms <= named_ms;
    }
    for (uint32_t i = 0; i < page->role_count; i++) {
        if (strcmp(page->roles[i].address, address) == 0) {
            return page->roles[i].generation == role->generation;
        }
    }
    return false;
}

const char *wp_page_settled_by(const struct wp_page *page)
{
    if (!page->timer.started_ms || !wp_page_open(page->state) || !wp_page_is_stat(page)) {
        return NULL;
    }
    if (wp_page_has(page, WP_STEP_CAPABLE) || page->chain.shards_missing > 0) {
        return NULL; /* Somebody can acknowledge the STAT, or a missing shard may have such a person. */
    }
    if (wp_page_has(page, WP_STEP_FOR_PEOPLE) && !WP_BUG_IS(DISPLAY_SETTLES_STAT)) {
        return page->first_person_reached;
    }
    return page->first_reached;
}

/* Before feature level 4, a page below STAT passes on an inherited wait for one deadline, so an alarm that
 * alternates between two lanes still escalates. */
static bool is_unanswered(const struct wp_page *page, uint64_t now_ms, uint32_t deadline_s)
{
    if (wp_page_is_stat(page)) {
        return wp_page_is_open_stat(page);
    }
    if (page->head.alert_order) {
        return page->state == WP_PAGE_ROUTING && page->timer.deadline_ms;
    }
    return page->timer.since_ms && now_ms < page->head.time_ms + UINT64_C(1000) * deadline_s;
}

bool wp_page_unanswered_since(
    const struct wp_page *page, uint64_t now_ms, uint32_t deadline_s, uint64_t *ret_since_ms)
{
    const struct wp_page_timer *timer = &page->timer;
    if (!is_unanswered(page, now_ms, deadline_s)) {
        return false;
    }
    uint64_t round_end_ms = now_ms;
    if (timer->escalate_ms) {
        round_end_ms = timer->escalate_ms;
    }
    *ret_since_ms = round_end_ms - timer->planned_ms;
    if (timer->since_ms) {
        *ret_since_ms = MIN(*ret_since_ms, timer->since_ms);
    }
    return true;
}

uint64_t wp_page_reader_since(
    const struct wp_page *page, const struct wp_party_contact *contact, uint64_t now_ms)
{
    if (wp_party_contact_is_turn(contact)) {
        return now_ms;
    }
    if (wp_party_had_turn(&page->parties, wp_party_of(&page->parties, contact)->name)) {
        return 0;
    }
    if (contact->kind == WP_CONTACT_FORWARD && contact->standing == WP_STANDING_IN) {
        return now_ms;
    }
    if (contact->kind != WP_CONTACT_READER || contact->time_ms + READER_MS <= now_ms) {
        return 0;
    }
    return contact->time_ms;
}

uint64_t wp_page_owner_since(const struct wp_page *page, const struct wp_party *party, uint64_t now_ms)
{
    if (!page->is_home || wp_page_has_passed_on(page, party->name)) {
        return 0;
    }
    if (party->acknowledged || party->has_opened) {
        return now_ms;
    }
    if (party->owner_ms + READER_MS <= now_ms) {
        return 0;
    }
    return party->owner_ms;
}

bool wp_page_owner_only_opened(const struct wp_party *party)
{
    return !party->acknowledged && (party->is_opener || !party->owner_ms);
}

uint64_t wp_page_text_needed_ms(const struct wp_page *page)
{
    if (wp_page_open(page->state)) {
        return UINT64_MAX;
    }
    if (wp_page_has(page, WP_STEP_TEXT_KEPT) && page->state != WP_PAGE_RECALLED) {
        return page->head.time_ms + WP_PAGE_FOLLOW_MS;
    }
    if ((page->head.alert_order || page->head.has_link_key) && page->state != WP_PAGE_RECALLED) {
        return page->head.time_ms + READERS_WAIT_MS;
    }
    return wp_page_follow_end_ms(page);
}

static bool can_be_vacant(const struct wp_page *page)
{
    if (!page->head.rules->detects_vacancy || !page->timer.started_ms || !wp_page_has_chain(page) ||
        !wp_page_transition_find(page->state, WP_WHEN_VACANCY)) {
        return false;
    }
    if (page->state == WP_PAGE_UNANSWERED) {
        return page->head.rules->reroutes && !page->chain.is_vacant;
    }
    /* A person's message to a role stays with the first person for whom a copy is queued. */
    return wp_page_is_stat(page) || page->head.from_system || wp_page_not_yet_queued(page);
}

static bool misses_shards(const struct wp_page *page)
{
    return page->chain.cover_count == 0 && page->chain.shards_missing > 0;
}

/* Whether the shards of the current round have reported, and waiting for any of them is pointless. */
static bool is_vacant(const struct wp_page *page)
{
    if (!can_be_vacant(page) ||
        (misses_shards(page) && (wp_page_is_stat(page) || page->addressing->has_holder))) {
        return false;
    }
    bool delivery_may_count = page->chain.cover_count == 0 && !wp_page_has(page, WP_STEP_FOR_PEOPLE) &&
                              !wp_page_has(page, WP_STEP_CAPABLE);
    if (delivery_may_count) {
        return wp_page_chain_lacks(&page->chain, WP_CAN_RECEIVE);
    }
    return wp_page_chain_lacks(&page->chain, WP_CAN_ANSWER);
}

/* What time brings next to an open page, and when; UINT64_MAX: never. */
static enum wp_page_trigger trigger_next(const struct wp_page *page, uint64_t *ret_time_ms)
{
    const struct wp_page_timer *timer = &page->timer;
    uint64_t deadline_ms = UINT64_MAX;
    /* Below STAT, a role's delayed message waits for the shard that may yet queue a copy. */
    bool awaits_shard = wp_page_has(page, WP_STEP_DELAYED) && wp_page_not_yet_queued(page);
    if (timer->escalate_ms && !awaits_shard) {
        deadline_ms = timer->escalate_ms;
    }
    if (wp_page_settled_by(page)) {
        *ret_time_ms = MIN(deadline_ms, timer->started_ms + SETTLE_MS);
        return WP_WHEN_DELIVERY;
    }
    if (is_vacant(page)) {
        uint64_t vacant_ms = timer->started_ms;
        bool has_copies = wp_page_has(page, WP_STEP_ACCEPTED) || wp_page_has(page, WP_STEP_JOINED);
        if (page->chain.cover_count == 0 && has_copies) {
            vacant_ms += page->addressing->gather_ms;
        }
        if (misses_shards(page)) {
            vacant_ms = timer->started_ms + JOIN_WAIT_MS;
        }
        *ret_time_ms = MIN(deadline_ms, vacant_ms);
        return WP_WHEN_VACANCY;
    }
    *ret_time_ms = deadline_ms;
    return WP_WHEN_DEADLINE;
}

enum wp_page_trigger wp_page_trigger_due(const struct wp_page *page, uint64_t now_ms)
{
    if (!wp_page_open(page->state) || page->state == WP_PAGE_UNOPENED) {
        return WP_WHEN_NOTHING;
    }
    uint64_t due_ms;
    enum wp_page_trigger trigger = trigger_next(page, &due_ms);
    if (due_ms > now_ms) {
        return WP_WHEN_NOTHING;
    }
    return trigger;
}

uint64_t wp_page_delay_due_ms(const struct wp_page *page)
{
    const struct wp_page_timer *timer = &page->timer;
    if (page->state != WP_PAGE_ROUTING || !timer->deadline_ms || wp_page_has(page, WP_STEP_DELAYED)) {
        return UINT64_MAX;
    }
    const struct wp_party *party = wp_party_find(&page->parties, page->head.address);
    bool is_lost = party->expired || (party->refusal && party->refusal != WP_E_STALE_DEVICES);
    if (is_lost || page->head.is_unrouted || (wp_page_has_no_copy(page) && !page->addressing->has_holder)) {
        return UINT64_MAX;
    }
    if (timer->since_ms) {
        return timer->since_ms + timer->deadline_ms;
    }
    return timer->started_ms + timer->deadline_ms;
}

uint64_t wp_page_warning_due_ms(const struct wp_page *page)
{
    const struct wp_page_timer *timer = &page->timer;
    /* The opening of a page that climbs can overtake the report of its delivery. */
    bool is_reached = timer->reached_ms ||
                      (page->head.climbs && page->list.is_opened && !wp_page_has(page, WP_STEP_DELAYED));
    if (page->state != WP_PAGE_UNOPENED || !page->head.warns_sender || !timer->deadline_ms || !is_reached ||
        wp_page_has(page, WP_STEP_UNOPENED)) {
        return UINT64_MAX;
    }
    if (wp_page_has(page, WP_STEP_DELAYED)) { /* That warning has ended with the delivery. */
        return timer->reached_ms + timer->deadline_ms;
    }
    return timer->started_ms + timer->deadline_ms;
}

uint64_t wp_page_climb_due_ms(const struct wp_page *page)
{
    const struct wp_page_chain *chain = &page->chain;
    if (page->state != WP_PAGE_UNOPENED || !wp_page_is_climbing(page) || !page->timer.escalate_ms) {
        return UINT64_MAX;
    }
    bool is_unreachable =
        chain->cover_count > 0 && chain->best != WP_CAN_ANSWER && wp_page_chain_lacks(chain, WP_CAN_ANSWER);
    if (chain->is_vacant || is_unreachable) {
        return page->timer.started_ms;
    }
    return page->timer.escalate_ms;
}

uint64_t wp_page_unopened_end_ms(const struct wp_page *page)
{
    if (page->state != WP_PAGE_UNOPENED || wp_page_climb_due_ms(page) != UINT64_MAX) {
        return UINT64_MAX;
    }
    uint64_t end_ms = page->timer.started_ms + WP_PAGE_FOLLOW_MS, warning_ms = wp_page_warning_due_ms(page);
    if (warning_ms == UINT64_MAX) {
        return end_ms;
    }
    return MAX(end_ms, warning_ms);
}

uint64_t wp_page_due_ms(const struct wp_page *page)
{
    if (!wp_page_open(page->state)) {
        return owed_due_ms(page);
    }
    uint64_t due_ms;
    if (page->state == WP_PAGE_UNOPENED) {
        due_ms = MIN(wp_page_warning_due_ms(page), wp_page_unopened_end_ms(page));
        due_ms = MIN(due_ms, wp_page_climb_due_ms(page));
    } else {
        trigger_next(page, &due_ms);
    }
    due_ms = MIN(due_ms, MIN(wp_page_delay_due_ms(page), owed_due_ms(page)));
    if (page->timer.resend_ms) {
        return MIN(due_ms, page->timer.resend_ms);
    }
    return due_ms;
}
