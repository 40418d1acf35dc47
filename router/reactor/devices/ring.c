/* Bridges poll each shard's leader, which offers them the rings that are due. Nothing here is replicated: a
 * new leader learns of the bridges from their next polls, and times the claims afresh.
 *
 * A ring takes four steps:
 *
 * a. Each bridge polls every shard twice a second, with its allow list and routes. The leader offers what is
 *    due and what that bridge can serve. Polling needs no queue and no new frame, lets a bridge choose the
 *    oldest ring of all shards, and shows the leader that the bridge is alive.
 * b. The bridge looks up the senders' directory numbers, and claims the offer. Applying the claim decides
 *    again. Only its answer has the target.
 * c. The bridge rings, and reports every second. The answer stops a call that nobody needs any more.
 * d. The result ends the claim, and lists the senders whom the ring did not get to. They
 *    stay due. After 10 s without a report, the leader records `ring-lost` instead.
 *
 * A double call thus needs a bridge that is cut off in mid-call. Calls and texts have separate claims, so a
 * dead telephone system holds up no text. A cover's shard hears of a STAT's end from its home, and still
 * rings until that signal arrives.
 *
 * Rules:
 *
 * 1. A claim without a report for WP_RING_LOST_MS is recorded as lost, which makes its ring due again.
 * 2. If no bridge can serve a due ring, its senders hear that, and it stays due. */
#include "router/reactor/devices/ring.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/bug.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "proto/frame.h"
#include "router/reactor/devices/push.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/directory/users.h"
#include "router/state/reads/directory.h"
#include "router/state/ring/due.h"

#define LOOK_MS 500U
#define BRIDGE_SILENT_MS 5000U /* A bridge that has not polled for this long is not counted on. */
#define COMMANDS_MAX 64U       /* The leader's own that may wait for the log. */

struct bridge {
    char device[WP_NAME_SIZE_MAX + 1];
    uint64_t heard_ms;
    Wp__RingAsk *poll; /* Its last one; NULL in a free slot. */
};

struct lease {
    uint64_t claim, heard_ms;
    bool is_current; /* Only during a look. */
};

struct rings {
    struct bridge bridges[WP_RING_BRIDGES_MAX];
    struct lease *leases;
    uint32_t lease_count, lease_capacity;
    uint32_t commands, unserved;
    uint64_t look_at_ms;
};

static struct rings *rings_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_rings];
}

static bool is_live(const struct shard *shard, const struct bridge *bridge)
{
    return bridge->poll && shard->reactor->mono_ms < bridge->heard_ms + BRIDGE_SILENT_MS;
}

/* What a bridge can do for a target, from worst to best. */
enum ability { ABILITY_ABSENT, ABILITY_UNCONFIGURED, ABILITY_DOWN, ABILITY_READY };

static enum ability ability_of(const Wp__RingAsk *poll, const Wp__RecordRing *ring)
{
    for (size_t i = 0; ring->channel == WP_RING_CALL && i < poll->n_allow; i++) {
        if (wp_ring_pattern_matches(wp_text_slice(poll->allow[i]), ring->target)) {
            return poll->pbx_down ? ABILITY_DOWN : ABILITY_READY;
        }
    }
    for (size_t i = 0; ring->channel == WP_RING_TEXT && i < poll->n_routes && i < WP_RING_ROUTES_MAX; i++) {
        if (wp_slice_equal(wp_text_slice(poll->routes[i]), wp_ring_route_of(ring->target))) {
            return poll->routes_down >> i & 1 ? ABILITY_DOWN : ABILITY_READY;
        }
    }
    return ABILITY_UNCONFIGURED;
}

/* A bridge still gets the rings for a system that is down, since they show whether it is back. */
static bool covers(const Wp__RingAsk *poll, const Wp__RecordRing *ring)
{
    return ability_of(poll, ring) >= ABILITY_DOWN;
}

static enum ability best_ability(const struct shard *shard, const Wp__RecordRing *ring)
{
    if (!ring->target[0] || shard->reactor->mono_ms < shard->leading_ms + BRIDGE_SILENT_MS) {
        return ABILITY_READY;
    }
    enum ability best = ABILITY_ABSENT;
    const struct bridge *bridges = rings_of(shard)->bridges;
    for (uint32_t i = 0; i < WP_RING_BRIDGES_MAX && best < ABILITY_READY; i++) {
        if (is_live(shard, &bridges[i])) {
            enum ability ability = ability_of(bridges[i].poll, ring);
            best = MAX(best, ability);
        }
    }
    return best;
}

/* Why no bridge can serve the target, or NULL. Only this raises the alarm. */
static const char *unserved_reason(const struct shard *shard, const Wp__RecordRing *ring)
{
    static const char *const obstacles[WP_RING_CHANNELS][ABILITY_READY + 1] = {
        [WP_RING_CALL] = {"no-bridge", "not-allowed", "pbx-down", NULL},
        [WP_RING_TEXT] = {"no-bridge", "no-route", "route-down", NULL}};
    return obstacles[ring->channel][best_ability(shard, ring)];
}

const char *wp_ring_obstacle(const struct shard *shard, const Wp__RecordRing *ring)
{
    const char *reason = unserved_reason(shard, ring);
    if (!reason && shard->reactor->leader_ms < ring->failing_until_ms) {
        return "last-ring-failed";
    }
    return reason;
}

uint32_t wp_ring_unserved_count(const struct shard *shard)
{
    return rings_of(shard)->unserved;
}

static size_t name_add(char **names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return count;
        }
    }
    names[count] = wp_lend_text(name);
    return count + 1;
}

size_t wp_ring_callers(const struct shard *shard, char *ret_numbers[WP_RING_BRIDGES_MAX])
{
    size_t count = 0;
    const struct bridge *bridges = rings_of(shard)->bridges;
    for (const struct bridge *bridge = bridges; bridge < bridges + WP_RING_BRIDGES_MAX; bridge++) {
        if (is_live(shard, bridge) && wp_ring_number_valid(bridge->poll->caller_id)) {
            count = name_add(ret_numbers, count, bridge->poll->caller_id);
        }
    }
    return count;
}

/* A new bridge takes the place of the one that has been silent for longest. */
[[nodiscard]] static int bridge_note(struct shard *shard, const char *device, const Wp__RingAsk *poll)
{
    struct bridge *bridges = rings_of(shard)->bridges, *slot = bridges;
    for (uint32_t i = 1; i < WP_RING_BRIDGES_MAX && strcmp(slot->device, device) != 0; i++) {
        if (strcmp(bridges[i].device, device) == 0 || bridges[i].heard_ms < slot->heard_ms) {
            slot = &bridges[i];
        }
    }
    struct wp_buffer packed = {0};
    WP_TRY(wp_ask_pack(&poll->base, &packed));
    wp__ring_ask__free_unpacked(slot->poll, NULL);
    slot->poll = wp__ring_ask__unpack(NULL, packed.size, packed.data);
    wp_buffer_free(&packed);
    slot->heard_ms = shard->reactor->mono_ms;
    snprintf(slot->device, sizeof slot->device, "%s", device);
    return WP_OK;
}

static bool is_unreachable(const void *context, const char *person)
{
    const struct shard *shard = context;
    const struct wp_mailbox *mailbox = wp_machine_user(shard->machine, wp_text_slice(person));
    return mailbox && !wp_push_can_reach(shard, mailbox->number);
}

/* Out of memory, nothing is due until the next look. */
static struct wp_ring_dues dues_find(struct shard *shard, uint64_t now_ms)
{
    const struct wp_ring_query query = {NULL, now_ms, is_unreachable, shard};
    struct wp_ring_dues dues = {0};
    if (wp_ring_dues_find(shard->machine, &query, &dues)) {
        dues.count = 0;
    }
    return dues;
}

struct offers {
    struct offer {
        Wp__RingOffer message;
        char *senders[WP_RING_SENDERS_MAX];
    } items[WP_RING_CHANNELS][WP_RING_OFFERS_MAX];
    uint32_t counts[WP_RING_CHANNELS];
};

/* Keeps the oldest of each channel. Returns NULL if this one is not among them. */
static struct offer *offer_add(struct offers *offers, const Wp__RecordRing *ring, uint64_t due_ms)
{
    struct offer *items = offers->items[ring->channel], *slot = items;
    if (offers->counts[ring->channel] < WP_RING_OFFERS_MAX) {
        slot = &items[offers->counts[ring->channel]++];
    } else {
        for (uint32_t i = 1; i < WP_RING_OFFERS_MAX; i++) {
            if (items[i].message.due_ms > slot->message.due_ms) {
                slot = &items[i];
            }
        }
        if (slot->message.due_ms <= due_ms) {
            return NULL;
        }
    }
    wp__ring_offer__init(&slot->message);
    slot->message.address = ring->address;
    slot->message.channel = ring->channel;
    slot->message.due_ms = due_ms;
    slot->message.senders = slot->senders;
    return slot;
}

static void offers_fill(struct shard *shard, const Wp__RingAsk *poll, struct offers *offers)
{
    uint64_t now_ms = wp_reactor_time(shard->reactor);
    struct wp_ring_dues dues = dues_find(shard, now_ms);
    for (uint32_t first = 0, end; first < dues.count; first = end) {
        const struct wp_ring_due *due = &dues.items[first];
        end = (uint32_t)(wp_ring_dues_end(&dues, due) - dues.items);
        if (!wp_ring_can_begin(due, now_ms) || !covers(poll, due->ring)) {
            continue;
        }
        struct offer *offer = offer_add(offers, due->ring, wp_ring_queued_ms(due));
        for (; offer && due < dues.items + end && offer->message.n_senders < WP_RING_SENDERS_MAX; due++) {
            offer->message.n_senders =
                name_add(offer->senders, offer->message.n_senders, due->trace->page.head.sender);
        }
    }
    free(dues.items);
    uint32_t cursor = 0;
    for (const Wp__RecordRing *ring; (ring = wp_machine_ring_next(shard->machine, &cursor));) {
        if (wp_ring_test_is_due(ring, now_ms) && covers(poll, ring)) {
            offer_add(offers, ring, UINT64_MAX); /* Every STAT goes first. */
        }
    }
}

[[nodiscard]] static int poll_answer(
    struct shard *shard, const char *device, const Wp__RingAsk *poll, struct wp_buffer *out)
{
    struct offers offers = {0};
    Wp__RingOffer *list[WP_RING_CHANNELS * WP_RING_OFFERS_MAX];
    Wp__RingAnswer answer = WP__RING_ANSWER__INIT;
    WP_TRY(bridge_note(shard, device, poll));
    offers_fill(shard, poll, &offers);
    answer.shard_count = shard->reactor->config.shard_count;
    answer.offers = list;
    for (uint32_t channel = 0; channel < WP_RING_CHANNELS; channel++) {
        for (uint32_t i = 0; i < offers.counts[channel]; i++) {
            list[answer.n_offers++] = &offers.items[channel][i].message;
        }
    }
    return wp_ask_pack(&answer.base, out);
}

[[nodiscard]] static int number_answer(const struct shard *shard, const char *user, struct wp_buffer *out)
{
    const struct wp_mailbox *mailbox = wp_machine_user(shard->machine, wp_text_slice(user));
    Wp__RingAnswer answer = WP__RING_ANSWER__INIT;
    if (mailbox) {
        const char *fields[WP_PROFILE_FIELDS];
        wp_profile_unpack(mailbox->profile, fields);
        answer.number = wp_lend_text(fields[WP_PROFILE_PHONE]);
    }
    return wp_ask_pack(&answer.base, out);
}

/* A new lease begins now. Returns NULL when out of memory. */
static struct lease *lease_get(struct shard *shard, uint64_t claim)
{
    struct rings *rings = rings_of(shard);
    for (uint32_t i = 0; i < rings->lease_count; i++) {
        if (rings->leases[i].claim == claim) {
            return &rings->leases[i];
        }
    }
    if (WP_ARRAY_RESERVE(rings->leases, rings->lease_count, rings->lease_capacity, 4)) {
        return NULL;
    }
    rings->leases[rings->lease_count] = (struct lease){claim, shard->reactor->mono_ms, false};
    return &rings->leases[rings->lease_count++];
}

/* Renews the claim. WP_E_NOT_FOUND: the target does not have it. */
[[nodiscard]] static int claim_describe(struct shard *shard, const Wp__RingKey *key, struct wp_buffer *out)
{
    const Wp__RecordRing *ring = wp_machine_ring(shard->machine, key->address, key->channel);
    if (!ring || !ring->claim || (ring->claim->id != key->claim && !WP_BUG_IS(RING_CLAIMED_TWICE))) {
        return WP_E_NOT_FOUND;
    }
    struct lease *lease = lease_get(shard, key->claim);
    if (lease) {
        lease->heard_ms = shard->reactor->mono_ms;
    }
    Wp__RingAnswer answer = WP__RING_ANSWER__INIT;
    answer.stop = !wp_ring_is_needed(shard->machine, ring, shard->reactor->leader_ms);
    answer.target = ring->target;
    answer.notice = ring->claim->notice;
    answer.senders = ring->claim->senders;
    answer.n_senders = ring->claim->n_senders;
    return wp_ask_pack(&answer.base, out);
}

[[nodiscard]] static int claim_answer(
    struct shard *shard, const struct ask_wait *wait, const struct wp_result *result, struct wp_buffer *out)
{
    (void)result;
    Wp__RingKey key = WP__RING_KEY__INIT;
    key.address = wp_lend_text(wait->ring.address);
    key.channel = (Wp__RingChannel)wait->ring.channel;
    key.claim = wait->ring.claim;
    return claim_describe(shard, &key, out);
}

[[nodiscard]] static int claim_propose(struct shard *shard, const Wp__RingAsk *ask, struct ask_wait *wait)
{
    Wp__CommandRingClaim command = WP__COMMAND_RING_CLAIM__INIT;
    command.ring = ask->ring;
    command.senders = ask->senders;
    command.n_senders = ask->n_senders;
    command.unreachable = is_unreachable(shard, ask->ring->address);
    snprintf(wait->ring.address, sizeof wait->ring.address, "%s", ask->ring->address);
    wait->ring.channel = ask->ring->channel;
    wait->ring.claim = ask->ring->claim;
    wait->answer = claim_answer;
    return wp_ask_propose(shard, WP_COMMAND_RING_CLAIM, &command.base, wait);
}

[[nodiscard]] static int result_propose(
    struct shard *shard, const Wp__RingAsk *ask, const struct ask_wait *wait)
{
    Wp__CommandRingResult command = WP__COMMAND_RING_RESULT__INIT;
    command.ring = ask->ring;
    command.outcome = ask->outcome;
    command.cause = ask->cause;
    command.unannounced = ask->unannounced;
    command.n_unannounced = ask->n_unannounced;
    return wp_ask_propose(shard, WP_COMMAND_RING_RESULT, &command.base, wait);
}

/* The gateway vouches that the asker is an integration. A deposed leader must not keep a call going. */
[[nodiscard]] static int asker_check(const struct shard *shard, const struct asker *asker)
{
    char ringer[WP_POLICY_VALUE_SIZE];
    wp_policy_text(shard->reactor->roster, WP_POLICY_RINGER, ringer);
    if (strcmp(ringer, WP_POLICY_NOBODY) == 0 || strcmp(ringer, asker->user) != 0) {
        return WP_E_DENIED;
    }
    if (!wp_shard_confirmed(shard, wp_clock_boot_ms())) {
        return WP_E_UNAVAILABLE;
    }
    return WP_OK;
}

int wp_ring_asked(struct shard *shard, const struct asker *asker, const ProtobufCMessage *question,
    struct ask_wait *wait, bool *waits, struct wp_buffer *out)
{
    const Wp__RingAsk *ask = (const Wp__RingAsk *)question;
    WP_TRY(asker_check(shard, asker));
    if (ask->action == WP__RING_ASK__ACTION__POLL) {
        return poll_answer(shard, asker->device, ask, out);
    }
    if (ask->action == WP__RING_ASK__ACTION__NUMBER) {
        return number_answer(shard, ask->user, out);
    }
    if (!ask->ring || !ask->ring->claim || !wp_address_well_formed(ask->ring->address)) {
        return WP_E_INVALID;
    }
    switch (ask->action) {
    case WP__RING_ASK__ACTION__REPORT:
        return claim_describe(shard, ask->ring, out);
    case WP__RING_ASK__ACTION__CLAIM:
        *waits = true;
        return claim_propose(shard, ask, wait);
    case WP__RING_ASK__ACTION__RESULT:
        *waits = true;
        return result_propose(shard, ask, wait);
    default:
        return WP_E_INVALID;
    }
}

static void command_done(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    (void)waiter, (void)result;
    struct rings *rings = rings_of(shard);
    rings->commands -= rings->commands > 0;
}

/* Records that the target's claim is lost or, if it has none, that no bridge can serve it. */
static void failure_propose(struct shard *shard, const Wp__RecordRing *ring, const char *cause)
{
    struct rings *rings = rings_of(shard);
    Wp__RingKey key = WP__RING_KEY__INIT;
    Wp__CommandRingResult command = WP__COMMAND_RING_RESULT__INIT;
    key.address = ring->address;
    key.channel = ring->channel;
    command.ring = &key;
    command.outcome = WP_RING(RING_UNAVAILABLE);
    command.cause = wp_lend_text(cause);
    command.unreachable = is_unreachable(shard, ring->address);
    command.ends_test = best_ability(shard, ring) < ABILITY_DOWN;
    if (ring->claim) {
        key.claim = ring->claim->id;
        command.outcome = WP_RING(RING_LOST);
    }
    if (ring->channel == WP_RING_TEXT) {
        command.outcome = WP_RING(TEXT_UNAVAILABLE);
    }
    const struct waiter waiter = {.answer = command_done};
    if (rings->commands < COMMANDS_MAX &&
        wp_shard_command(shard, WP_COMMAND_RING_RESULT, &command.base, &waiter) == WP_OK) {
        rings->commands++;
    }
}

static void claim_look(struct shard *shard, const Wp__RecordRing *ring)
{
    struct lease *lease = lease_get(shard, ring->claim->id);
    if (!lease) {
        return;
    }
    lease->is_current = true;
    if (shard->reactor->mono_ms >= lease->heard_ms + WP_RING_LOST_MS) {
        failure_propose(shard, ring, "bridge-silent");
    }
}

static void leases_prune(struct rings *rings)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < rings->lease_count; i++) {
        if (rings->leases[i].is_current) {
            rings->leases[i].is_current = false;
            rings->leases[kept++] = rings->leases[i];
        }
    }
    rings->lease_count = kept;
}

static void unserved_count_set(struct shard *shard, uint32_t count, const char *obstacle)
{
    struct rings *rings = rings_of(shard);
    if (count > 0 && rings->unserved == 0) {
        wp_log(WP_LOG_ERROR, "ring_unavailable", "shard=%u targets=%u reason=%s", shard->number, count,
            obstacle);
    } else if (count == 0 && rings->unserved > 0) {
        wp_log(WP_LOG_INFO, "ring_available", "shard=%u", shard->number);
    }
    rings->unserved = count;
}

static void targets_look(struct shard *shard, uint64_t now_ms)
{
    uint32_t cursor = 0, unserved = 0;
    const char *last_obstacle = NULL;
    for (const Wp__RecordRing *ring; (ring = wp_machine_ring_next(shard->machine, &cursor));) {
        const char *obstacle = unserved_reason(shard, ring);
        if (obstacle) {
            unserved++;
            last_obstacle = obstacle;
        }
        if (ring->claim) {
            claim_look(shard, ring);
        } else if (wp_ring_test_is_due(ring, now_ms) && best_ability(shard, ring) < ABILITY_DOWN) {
            failure_propose(shard, ring, obstacle);
        }
    }
    leases_prune(rings_of(shard));
    unserved_count_set(shard, unserved, last_obstacle);
}

static void unserved_look(struct shard *shard, uint64_t now_ms)
{
    struct wp_ring_dues dues = dues_find(shard, now_ms);
    const Wp__RecordRing *reported = NULL;
    for (uint32_t i = 0; i < dues.count; i++) {
        const struct wp_ring_due *due = &dues.items[i];
        if (due->ring != reported && best_ability(shard, due->ring) < ABILITY_READY &&
            wp_ring_is_unreported(due, now_ms)) {
            failure_propose(shard, due->ring, unserved_reason(shard, due->ring));
            reported = due->ring;
        }
    }
    free(dues.items);
}

static void rings_tick(struct shard *shard)
{
    struct rings *rings = rings_of(shard);
    if (shard->reactor->mono_ms < rings->look_at_ms || wp_shard_serves(shard)) {
        return;
    }
    rings->look_at_ms = shard->reactor->mono_ms + LOOK_MS;
    if (!wp_machine_has_rings(shard->machine)) {
        unserved_count_set(shard, 0, NULL);
        return;
    }
    uint64_t now_ms = wp_reactor_time(shard->reactor);
    targets_look(shard, now_ms);
    if (rings->unserved > 0) {
        unserved_look(shard, now_ms);
    }
}

static void rings_close(struct shard *shard)
{
    struct rings *rings = rings_of(shard);
    for (uint32_t i = 0; i < WP_RING_BRIDGES_MAX; i++) {
        wp__ring_ask__free_unpacked(rings->bridges[i].poll, NULL);
    }
    free(rings->leases);
    *rings = (struct rings){0};
}

static void rings_leading(struct shard *shard, bool leading)
{
    (void)leading;
    rings_close(shard);
}

const struct wp_reactor_service wp_rings_service = {.shard_bytes = sizeof(struct rings),
    .shard_tick = rings_tick,
    .leading = rings_leading,
    .close = rings_close};
