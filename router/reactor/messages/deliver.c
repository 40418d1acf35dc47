/* Rows that came to mailboxes, in the order in which they came. The copies of one message for devices behind
 * one gateway leave as one frame with one body, also when these devices catch up together. */
#include <stdlib.h>

#include "base/error.h"
#include "proto/dispatch_wire.h"
#include "router/reactor/reactor_state.h"

#define EFFECTS_PER_TURN 512u
#define ALIKE_PER_EFFECT 8u /* deliveries that share a frame cost as much as one that has its own */
#define TARGETS_MAX 256u    /* of one frame */
#define AHEAD 16u           /* rows whose devices are fetched together */
/* Of the copies in a frame for those who catch up. Only a frame pays credit, and nothing else keeps a backlog
 * of large bodies from coming to a gateway faster than it can write them. */
#define GATHER_BYTES_MAX ((size_t)256 * 1024)

/* Deliveries of one message. */
struct many {
    struct wp_effect *effects;
    uint32_t count;
    uint32_t capacity;
};

static void wp_shard_deliver(struct shard *shard, const struct wp_effect *effect)
{
    struct wp_reactor *reactor = shard->reactor;
    struct peer *peer = wp_peer_find(reactor, effect->link);
    const struct wp_body *body = &effect->deliver.body;
    struct wp_slice envelope = body->envelope;
    bool receipt = effect->deliver.lane == WP__LANE__RECEIPT; /* which has no parts for devices */
    const char *user = wp_machine_mailbox_user(shard->machine, effect->deliver.mailbox);
    if (!peer || !user ||
        (!receipt && wp_envelope_for_device(
                         body->envelope, user, effect->deliver.device_name, &reactor->scratch, &envelope))) {
        wp_dispatch_refused(shard->dispatch, effect);
        return;
    }
    Wp__Deliver deliver = WP__DELIVER__INIT;
    deliver.session = effect->session;
    deliver.lane = effect->deliver.lane;
    deliver.sequence = effect->deliver.sequence;
    deliver.dup = effect->deliver.dup;
    deliver.drained = effect->deliver.drained;
    deliver.accepted_ms = body->accepted_ms;
    deliver.expires_ms = body->expires_ms;
    deliver.remaining_ms = body->expires_ms > reactor->leader_ms ? body->expires_ms - reactor->leader_ms : 0;
    /* Packing only reads it. */
    memcpy(&deliver.envelope.data, &envelope.data, sizeof(envelope.data));
    deliver.envelope.len = envelope.size;
    enum wp_link_lane lane =
        effect->deliver.lane == WP__LANE__RECEIPT ? WP_LINK_ROUTINE : (enum wp_link_lane)effect->deliver.lane;
    if (wp_link_send(peer->link, lane, WP_FRAME_DELIVER, &deliver.base)) {
        wp_dispatch_refused(shard->dispatch, effect);
        return;
    }
    wp_metric_add(WP_M_DELIVERIES, 1);
    if (effect->deliver.dup) {
        wp_metric_add(WP_M_REDELIVERIES, 1);
    }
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

/* One frame for effects[0..count), all of one link. */
static int frame_send(struct shard *shard, const struct wp_effect *effects, uint32_t count)
{
    struct wp_reactor *reactor = shard->reactor;
    struct peer *peer = wp_peer_find(reactor, effects->link);
    const struct wp_body *body = &effects->deliver.body;
    Wp__DeliverTarget targets[TARGETS_MAX];
    Wp__DeliverTarget *pointers[TARGETS_MAX];
    if (!peer) {
        return WP_E_CLOSED;
    }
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
    many.remaining_ms = body->expires_ms > reactor->leader_ms ? body->expires_ms - reactor->leader_ms : 0;
    memcpy(
        &many.envelope.data, &body->envelope.data, sizeof(body->envelope.data)); /* packing only reads it */
    many.envelope.len = body->envelope.size;
    many.targets = pointers;
    many.n_targets = count;
    return wp_link_send(peer->link, (enum wp_link_lane)many.lane, WP_FRAME_DELIVER_MANY, &many.base);
}

static void link_flush(struct shard *shard, const struct wp_effect *effects, uint32_t count)
{
    if (count == 1) {
        wp_shard_deliver(shard, effects);
        return;
    }
    if (frame_send(shard, effects, count)) {
        for (uint32_t i = 0; i < count; i++) {
            wp_dispatch_refused(shard->dispatch, &effects[i]);
        }
        return;
    }
    wp_metric_add(WP_M_DELIVERIES, count);
    for (uint32_t i = 0; i < count; i++) {
        if (effects[i].deliver.dup) {
            wp_metric_add(WP_M_REDELIVERIES, 1);
        }
    }
}

static int link_compare(const void *a, const void *b)
{
    uint32_t x = ((const struct wp_effect *)a)->link;
    uint32_t y = ((const struct wp_effect *)b)->link;
    return (x > y) - (x < y);
}

static void links_sort(struct many *many)
{
    uint32_t sorted = 1;
    while (sorted < many->count && many->effects[sorted - 1].link <= many->effects[sorted].link) {
        sorted++;
    }
    if (sorted < many->count) {
        qsort(many->effects, many->count, sizeof(*many->effects), link_compare);
    }
}

/* Whether every device gets the same bytes. */
static bool same_for_all(struct shard *shard, const struct wp_effect *effect)
{
    struct wp_slice envelope;
    struct wp_slice whole = effect->deliver.body.envelope;
    return wp_envelope_for_device(whole, "", "", &shard->reactor->scratch, &envelope) == WP_OK &&
           envelope.data == whole.data;
}

static void many_flush(struct shard *shard, struct many *many)
{
    if (many->count > 1 && same_for_all(shard, many->effects)) {
        links_sort(many);
        for (uint32_t from = 0, to; from < many->count; from = to) {
            to = from + 1;
            while (to < many->count && to - from < TARGETS_MAX &&
                   many->effects[to].link == many->effects[from].link) {
                to++;
            }
            link_flush(shard, &many->effects[from], to - from);
        }
    } else {
        for (uint32_t i = 0; i < many->count; i++) {
            wp_shard_deliver(shard, &many->effects[i]);
        }
    }
    many->count = 0;
}

/* Sends a delivery of a shared body with those of others who wait for it; returns how many they were. */
static uint32_t wp_shard_deliver_alike(struct shard *shard, const struct wp_effect *first)
{
    struct wp_effect effects[TARGETS_MAX];
    effects[0] = *first;
    size_t fit = same_for_all(shard, first) ? GATHER_BYTES_MAX / (first->deliver.body.envelope.size + 1) : 0;
    uint32_t count =
        wp_dispatch_alike(shard->dispatch, effects, fit < TARGETS_MAX ? (uint32_t)fit : TARGETS_MAX);
    wp_metric_add(WP_M_DELIVERIES_GATHERED, count - 1);
    many_flush(shard, &(struct many){effects, count, TARGETS_MAX});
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

bool wp_shard_pump(struct shard *shard)
{
    static void (*const take[])(struct shard *, const struct wp_effect *) = {[WP_EFFECT_KICK] = effect_kick,
        [WP_EFFECT_DELIVER] = wp_shard_deliver,
        [WP_EFFECT_READ] = effect_read};
    struct wp_effect effect;
    for (uint32_t i = 0; i < EFFECTS_PER_TURN; i++) {
        if (!wp_dispatch_next(shard->dispatch, &effect)) {
            return false;
        }
        if (effect.type == WP_EFFECT_DELIVER && effect.deliver.body.shared) {
            i += wp_shard_deliver_alike(shard, &effect) / ALIKE_PER_EFFECT;
        } else {
            take[effect.type](shard, &effect);
        }
    }
    return true;
}
