/* Rows that came to mailboxes, in the order in which they came. The copies of one message for devices behind
 * one gateway leave as one frame with one body, also when these devices catch up together.
 *
 * A frame has only the key parts of its targets, one for each and in their order. */
#include <stdlib.h>

#include "base/error.h"
#include "proto/key_parts.h"
#include "router/reactor/reactor_state.h"
#include "router/state/mailbox/recall.h"

#define ALIKE_PER_EFFECT 8u /* deliveries that share a frame cost as much as one that has its own */
#define TARGETS_MAX 256u    /* of one frame */
#define AHEAD 16u /* rows whose devices are fetched together */
/* Of the copies in a frame that is encrypted or for those who catch up. Only a frame pays credit, and nothing
 * else keeps a backlog of large bodies from coming to a gateway faster than it can write them. */
#define GATHER_BYTES_MAX ((size_t)256 * 1024)

/* Deliveries of one message. */
struct many {
    struct wp_effect *effects;
    uint32_t count;
    uint32_t capacity;
};

/* Returns NULL if the link is gone, or has refused this lane or a higher one: a later frame must not take the
 * credit that an earlier one waits for. */
static struct peer *peer_open(
    struct shard *shard, const struct wp_effect *effect, enum wp_link_lane *ret_lane)
{
    struct peer *peer = wp_peer_find(shard->reactor, effect->link);
    *ret_lane =
        effect->deliver.lane == WP__LANE__RECEIPT ? WP_LINK_ROUTINE : (enum wp_link_lane)effect->deliver.lane;
    return peer && *ret_lane >= peer->lanes_full ? peer : NULL;
}

static uint64_t remaining_ms(const struct shard *shard, const struct wp_body *body)
{
    return body->expires_ms > shard->reactor->leader_ms ? body->expires_ms - shard->reactor->leader_ms : 0;
}

static int one_send(struct shard *shard, struct peer *peer, enum wp_link_lane lane,
    const struct wp_effect *effect, struct wp_slice envelope)
{
    const struct wp_body *body = &effect->deliver.body;
    Wp__Deliver deliver = WP__DELIVER__INIT;
    deliver.session = effect->session;
    deliver.lane = effect->deliver.lane;
    deliver.sequence = effect->deliver.sequence;
    deliver.dup = effect->deliver.dup;
    deliver.drained = effect->deliver.drained;
    deliver.batch = effect->deliver.batched > 0;
    deliver.accepted_ms = body->accepted_ms;
    deliver.expires_ms = body->expires_ms;
    deliver.remaining_ms = remaining_ms(shard, body);
    deliver.envelope = wp_lend_bytes(envelope.data, envelope.size);
    return wp_link_send(peer->link, lane, WP_FRAME_DELIVER, &deliver.base);
}

static int many_reserve(struct many *many)
{
    if (many->count + WP_DEVICES_MAX <= many->capacity) {
        return WP_OK;
    }
    uint32_t capacity = many->capacity ? 2 * many->capacity : 4 * WP_DEVICES_MAX;
    struct wp_effect *effects = realloc(many->effects, capacity * sizeof(*effects));
    if (!effects) {
        return WP_E_NOMEM;
    }
    many->effects = effects;
    many->capacity = capacity;
    return WP_OK;
}

static int many_send(struct shard *shard, struct peer *peer, enum wp_link_lane lane,
    const struct wp_effect *effects, uint32_t count, struct wp_slice envelope)
{
    const struct wp_body *body = &effects->deliver.body;
    Wp__DeliverTarget targets[TARGETS_MAX];
    Wp__DeliverTarget *pointers[TARGETS_MAX];
    for (uint32_t i = 0; i < count; i++) {
        wp__deliver_target__init(&targets[i]);
        targets[i].session = effects[i].session;
        targets[i].sequence = effects[i].deliver.sequence;
        targets[i].dup = effects[i].deliver.dup;
        targets[i].drained = effects[i].deliver.drained;
        pointers[i] = &targets[i];
    }
    Wp__DeliverMany many = WP__DELIVER_MANY__INIT;
    many.lane = effects->deliver.lane;
    many.accepted_ms = body->accepted_ms;
    many.expires_ms = body->expires_ms;
    many.remaining_ms = remaining_ms(shard, body);
    many.envelope = wp_lend_bytes(envelope.data, envelope.size);
    many.targets = pointers;
    many.n_targets = count;
    return wp_link_send(peer->link, lane, WP_FRAME_DELIVER_MANY, &many.base);
}

static void refuse(struct shard *shard, const struct wp_effect *effects, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        wp_dispatch_refused(shard->dispatch, &effects[i]);
    }
}

/* One frame for effects[0..count), all of one link. */
static void frame_send(
    struct shard *shard, const struct wp_effect *effects, uint32_t count, struct wp_slice envelope)
{
    enum wp_link_lane lane;
    struct peer *peer = peer_open(shard, effects, &lane);
    int error = !peer        ? WP_E_CLOSED
                : count == 1 ? one_send(shard, peer, lane, effects, envelope)
                             : many_send(shard, peer, lane, effects, count, envelope);
    if (error == WP_E_FULL && lane < WP_LINK_STAT) {
        peer->lanes_full = lane + 1;
    }
    if (error) {
        refuse(shard, effects, count);
        return;
    }
    peer->first_served |= shard->number == peer->first_shard && lane < WP_LINK_STAT;
    wp_metric_add(WP_M_DELIVERIES, count);
    for (uint32_t i = 0; i < count; i++) {
        wp_machine_expose(
            shard->machine, effects[i].deliver.mailbox, effects[i].deliver.lane, effects[i].deliver.sequence);
        if (effects[i].deliver.dup) {
            wp_metric_add(WP_M_REDELIVERIES, 1);
        }
    }
}

/* How many copies of the message GATHER_BYTES_MAX allows in one frame. */
static uint32_t copies_max(const struct wp_key_parts *parts)
{
    size_t size = wp_key_parts_select(parts, NULL, 0, NULL) + (parts->count ? parts->items[0].field.size : 0);
    size_t fit = GATHER_BYTES_MAX / (size + 1);
    return fit < 1 ? 1 : fit < TARGETS_MAX ? (uint32_t)fit : TARGETS_MAX;
}

/* Sends one frame of an encrypted message to the first of `count` devices behind one link, and returns how
 * many it was for. A device without a key part gets a frame of its own. */
static uint32_t sealed_send(
    struct shard *shard, const struct wp_key_parts *parts, const struct wp_effect *effects, uint32_t count)
{
    enum wp_link_lane lane;
    const struct peer *peer = peer_open(shard, effects, &lane);
    if (!peer) {
        refuse(shard, effects, count);
        return count;
    }
    uint32_t fit = count > 1 ? copies_max(parts) : 1, found = 0;
    const struct wp_key_part *chosen[TARGETS_MAX];
    for (; found < count && found < fit; found++) {
        chosen[found] = wp_machine_key_part(
            shard->machine, parts, effects[found].deliver.mailbox, effects[found].deliver.device_name);
        if (!chosen[found]) {
            break;
        }
    }
    count = found > 0 ? found : 1;
    shard->reactor->scratch.size = 0;
    uint8_t *envelope =
        wp_buffer_reserve(&shard->reactor->scratch, wp_key_parts_select(parts, chosen, found, NULL));
    if (envelope) {
        frame_send(
            shard, effects, count, wp_slice(envelope, wp_key_parts_select(parts, chosen, found, envelope)));
    } else {
        refuse(shard, effects, count);
    }
    return count;
}

static int link_compare(const void *a, const void *b)
{
    uint32_t x = ((const struct wp_effect *)a)->link;
    uint32_t y = ((const struct wp_effect *)b)->link;
    return (x > y) - (x < y);
}

static void links_sort(struct wp_effect *effects, uint32_t count)
{
    uint32_t sorted = 1;
    while (sorted < count && effects[sorted - 1].link <= effects[sorted].link) {
        sorted++;
    }
    if (sorted < count) {
        qsort(effects, count, sizeof(*effects), link_compare);
    }
}

/* Sends deliveries of the message that `parts` has read, in as few frames as possible. */
static void copies_send(
    struct shard *shard, const struct wp_key_parts *parts, struct wp_effect *effects, uint32_t count)
{
    links_sort(effects, count);
    for (uint32_t from = 0, to; from < count; from = to) {
        to = from + 1;
        while (to < count && to - from < TARGETS_MAX && effects[to].link == effects[from].link) {
            to++;
        }
        if (parts->count > 0) {
            to = from + sealed_send(shard, parts, &effects[from], to - from);
        } else {
            frame_send(shard, &effects[from], to - from, parts->envelope);
        }
    }
}

static void many_flush(struct shard *shard, struct many *many)
{
    struct wp_key_parts parts;
    if (many->count > 0 && wp_key_parts_read(&parts, many->effects->deliver.body.envelope) == WP_OK) {
        copies_send(shard, &parts, many->effects, many->count);
    } else {
        refuse(shard, many->effects, many->count);
    }
    many->count = 0;
}

/* Sends a delivery that waited, and one of a shared body with those of others who wait for it. Returns how
 * many they were. */
static uint32_t effect_deliver(struct shard *shard, const struct wp_effect *first)
{
    struct wp_key_parts parts;
    enum wp_link_lane lane;
    if (first->deliver.lane == WP__LANE__RECEIPT) {
        frame_send(shard, first, 1, first->deliver.body.envelope);
        return 1;
    }
    if (!peer_open(shard, first, &lane) || wp_key_parts_read(&parts, first->deliver.body.envelope)) {
        refuse(shard, first, 1);
        return 1;
    }
    struct wp_effect effects[TARGETS_MAX];
    effects[0] = *first;
    uint32_t count =
        first->deliver.body.shared ? wp_dispatch_alike(shard->dispatch, effects, copies_max(&parts)) : 1;
    wp_metric_add(WP_M_DELIVERIES_GATHERED, count - 1);
    copies_send(shard, &parts, effects, count);
    return count;
}

void wp_shard_appended(struct shard *shard, const struct wp_appended *appended, uint32_t count)
{
    struct many many = {0};
    for (uint32_t i = 0; i < count; i++) {
        const struct wp_appended *row = &appended[i];
        if (i % AHEAD == 0) {
            wp_dispatch_expect(shard->dispatch, row, count - i < AHEAD ? count - i : AHEAD);
        }
        if (i > 0 && row->envelope.data != appended[i - 1].envelope.data) {
            many_flush(shard, &many);
        }
        if (row->lane == WP__LANE__RECEIPT) {
            wp_dispatch_receipt(shard->dispatch, row->mailbox);
            continue;
        }
        if (many_reserve(&many)) {
            many_flush(shard, &many);
            wp_reactor_fail(shard->reactor, WP_E_NOMEM, "delivering to a team");
            break;
        }
        const struct wp_body body = {row->accepted_ms, row->expires_ms, row->envelope, row->body};
        if (row->own) {
            wp_dispatch_own_message(shard->dispatch, row->mailbox, row->lane, row->sequence, &body);
            continue;
        }
        many.count += wp_dispatch_message(
            shard->dispatch, row->mailbox, row->lane, row->sequence, &body, &many.effects[many.count]);
    }
    many_flush(shard, &many);
    free(many.effects);
}

static void effect_kick(struct shard *shard, const struct wp_effect *effect)
{
    Wp__Kick kick = WP__KICK__INIT;
    kick.session = effect->session;
    kick.error = effect->error;
    wp_metric_add(WP_M_KICKS, 1);
    shard->reactor->unsure_ms = shard->reactor->mono_ms;
    wp_peer_reply(shard->reactor, effect->link, WP_FRAME_KICK, &kick.base, 0);
}

static void effect_read(struct shard *shard, const struct wp_effect *effect)
{
    int error = wp_shard_read(shard, &effect->read);
    if (error) {
        error = wp_dispatch_read_done(shard->dispatch, &effect->read, error, NULL, 0);
        if (error) {
            wp_reactor_fail(shard->reactor, error, "reading messages");
        }
    }
}

/* Returns the cost, at least 1: that of a delivery with a frame of its own. */
static uint32_t effect_run(struct shard *shard, const struct wp_effect *effect)
{
    if (effect->type == WP_EFFECT_DELIVER) {
        return 1 + effect_deliver(shard, effect) / ALIKE_PER_EFFECT;
    }
    (effect->type == WP_EFFECT_KICK ? effect_kick : effect_read)(shard, effect);
    return 1;
}

/* Which shard delivers next. The shards of a reactor share its time and the credit of its links.
 *
 * 1. Kicks and STAT go first, across all shards.
 * 2. The shards then take turns, a quantum at a time, until the budget of the loop turn is used. The next
 *    turn continues where this one ended.
 * 3. When a link has credit again, the shards that wait for it go first in rotation. A shard keeps that place
 *    until it has sent something, so small frames cannot keep a large one out. */
#define TURN_COST_MAX 512U /* Of all shards together, in units of effect_run. */
#define QUANTUM_COST 32U

typedef bool (*effect_source)(struct wp_dispatch *dispatch, struct wp_effect *ret_effect);

/* Returns false if the shard ran out of work. */
static bool quantum_run(struct shard *shard, effect_source next, uint32_t *cost)
{
    struct wp_effect effect;
    for (uint32_t end = *cost + QUANTUM_COST; *cost < end; *cost += effect_run(shard, &effect)) {
        if (!next(shard->dispatch, &effect)) {
            return false;
        }
    }
    return true;
}

bool wp_shard_pump(struct shard *shard)
{
    uint32_t cost = 0;
    return quantum_run(shard, wp_dispatch_next, &cost);
}

/* Returns true if the budget ran out first. */
static bool shards_run(struct wp_reactor *reactor, effect_source next, uint32_t *cost)
{
    uint32_t *slot = &reactor->core->pump_slot;
    for (uint32_t idle = 0; idle < reactor->shard_count && !reactor->failed;) {
        if (*cost >= TURN_COST_MAX) {
            return true;
        }
        struct shard *shard = &reactor->shards[*slot];
        *slot = (*slot + 1) % reactor->shard_count;
        idle = shard->group && quantum_run(shard, next, cost) ? 0 : idle + 1;
    }
    return false;
}

bool wp_reactor_pump(struct wp_reactor *reactor)
{
    uint32_t cost = 0;
    return shards_run(reactor, wp_dispatch_next_stat, &cost) || shards_run(reactor, wp_dispatch_next, &cost);
}

void wp_reactor_pump_writable(struct wp_reactor *reactor, struct peer *peer)
{
    uint32_t from = peer->first_shard ? (peer->first_shard - 1) / reactor->config.reactor_count : 0;
    from = WP_BUG == 115 ? 0 : from + peer->first_served; /* 115: the lowest shard always goes first */
    bool found = false;
    peer->lanes_full = 0;
    for (uint32_t i = 0; i < reactor->shard_count; i++) {
        uint32_t slot = (from + i) % reactor->shard_count;
        struct shard *shard = &reactor->shards[slot];
        if (!shard->group || !wp_dispatch_blocked(shard->dispatch, peer->number)) {
            continue;
        }
        wp_dispatch_link_writable(shard->dispatch, peer->number);
        if (!found) {
            found = true;
            peer->first_shard = shard->number;
            peer->first_served = false;
            reactor->core->pump_slot = slot;
        }
    }
}
