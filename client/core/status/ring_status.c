/* The rings of a STAT, with one HomeRing for each address.
 *
 * Invariant: the cluster's times decide which notice is the newest. A call's end wins against a start of the
 * same time, so that a call never seems to go on after it has ended. */
#include "client/core/status/ring_status.h"

#include <string.h>

#include "base/assert.h"
#include "client/core/people/names.h"
#include "client/core/status/stat_status.h"
#include "proto/address.h"
#include "proto/ring.h"

#define ADDRESSES_MAX 64U

bool wp_ring_notice_read(
    struct wp_core *core, const struct wp_connection_receipt *receipt, Wp__HomeNotice *ret_notice)
{
    enum wp_address_kind kind = WP_ADDRESS_USER;
    if (receipt->team) {
        kind = WP_ADDRESS_TEAM;
    } else if (receipt->role) {
        kind = WP_ADDRESS_ROLE;
    }
    Wp__HomeNotice notice = WP__HOME_NOTICE__INIT;
    notice.kind = WP__HOME_NOTICE__KIND__RING;
    notice.name = wp_address_copy(core, kind, receipt->person);
    notice.time_ms = receipt->time_ms;
    const struct wp_ring_outcome *known;
    for (int outcome = WP_RING(RING_STARTED); (known = wp_ring_outcome_find(outcome)); outcome++) {
        if (notice.name && wp_slice_equal(receipt->outcome, wp_text_slice(known->word))) {
            notice.outcome = (Wp__RingOutcome)outcome;
            *ret_notice = notice;
            return true;
        }
    }
    return false;
}

/* Returns NULL if the list is full, or after a failure. */
static Wp__HomeRing *ring_ensure(struct wp_core *core, Wp__HomeStat *stat, char *address)
{
    static const Wp__HomeRing empty = WP__HOME_RING__INIT;
    for (size_t i = 0; i < stat->n_rings; i++) {
        if (strcmp(stat->rings[i]->address, address) == 0) {
            return stat->rings[i];
        }
    }
    size_t size = sizeof(Wp__HomeRing *);
    Wp__HomeRing **rings =
        (Wp__HomeRing **)wp_arena_copy(core, (void *)stat->rings, stat->n_rings * size, size);
    Wp__HomeRing *ring = wp_arena_copy(core, &empty, sizeof empty, 0);
    if (!rings || !ring || stat->n_rings >= ADDRESSES_MAX) {
        return NULL;
    }
    ring->address = address;
    rings[stat->n_rings++] = ring;
    stat->rings = rings;
    return ring;
}

static bool time_advance(uint64_t *known_ms, uint64_t time_ms)
{
    if (time_ms <= *known_ms) {
        return false;
    }
    *known_ms = time_ms;
    return true;
}

static bool result_replace(Wp__HomeNotice **known, Wp__HomeNotice *notice)
{
    if (*known && (*known)->time_ms > notice->time_ms) {
        return false;
    }
    *known = notice;
    return true;
}

bool wp_ring_notice_merge(struct wp_core *core, Wp__HomeStat *stat, Wp__HomeNotice *notice)
{
    WP_ASSERT(notice->kind == WP__HOME_NOTICE__KIND__RING);
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(notice->outcome);
    if (!outcome) {
        return false; /* A later release stored it. */
    }
    Wp__HomeRing *ring = ring_ensure(core, stat, notice->name);
    if (!ring) {
        return false;
    }
    if (outcome->channel == WP_RING_TEXT) {
        return result_replace(&ring->text, notice);
    }
    if (notice->outcome == WP_RING(RING_STARTED)) {
        return time_advance(&ring->started_ms, notice->time_ms);
    }
    bool has_ended = time_advance(&ring->ended_ms, notice->time_ms);
    if (notice->outcome == WP_RING(RING_STOPPED)) {
        return has_ended;
    }
    return result_replace(&ring->call, notice);
}

static bool is_calling(const Wp__HomeRing *ring)
{
    return ring->started_ms > ring->ended_ms;
}

static bool is_expired(const Wp__HomeRing *ring, uint64_t now_ms)
{
    return wp_time_distance_ms(ring->started_ms, now_ms) >= WP_RING_CALLING_MAX_MS;
}

bool wp_ring_is_calling(const Wp__HomeStat *stat)
{
    for (size_t i = 0; i < stat->n_rings; i++) {
        if (is_calling(stat->rings[i])) {
            return true;
        }
    }
    return false;
}

bool wp_ring_calls_expire(Wp__HomeStat *stat, uint64_t now_ms)
{
    bool changed = false;
    for (size_t i = 0; i < stat->n_rings; i++) {
        Wp__HomeRing *ring = stat->rings[i];
        if (is_calling(ring) && is_expired(ring, now_ms)) {
            ring->ended_ms = ring->started_ms;
            changed = true;
        }
    }
    return changed;
}

static void outcome_add(json_t *entry, Wp__RingOutcome number)
{
    const struct wp_ring_outcome *outcome = wp_ring_outcome_find(number);
    if (outcome) {
        json_object_set_new(entry, wp_ring_channel_word(outcome->channel), json_string(outcome->word));
    }
}

static bool has_declined(const Wp__HomeStat *stat, const char *address)
{
    for (size_t i = 0; i < stat->n_declines; i++) {
        if (strcmp(stat->declines[i]->name, address) == 0) {
            return true;
        }
    }
    return false;
}

void wp_ring_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    const Wp__HomeStat *stat = message->stat;
    if (!stat || stat->n_rings == 0 || stat->closed || message->recall || !wp_stat_is_unanswered(message)) {
        return;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < stat->n_rings; i++) {
        const Wp__HomeRing *ring = stat->rings[i];
        if (has_declined(stat, ring->address)) {
            continue;
        }
        json_t *entry = wp_peer_json(core, ring->address);
        if (is_calling(ring) && !is_expired(ring, core->now_ms)) {
            outcome_add(entry, WP_RING(RING_STARTED));
        } else if (ring->call) {
            outcome_add(entry, ring->call->outcome);
        }
        if (ring->text) {
            outcome_add(entry, ring->text->outcome);
        }
        if (json_object_get(entry, "call") || json_object_get(entry, "text")) {
            json_array_append(list, entry);
        }
        json_decref(entry);
    }
    if (json_array_size(list) > 0) {
        json_object_set(out, "rings", list);
    }
    json_decref(list);
}
