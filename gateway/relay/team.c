/* What an integration writes to a team: the team's shard does not take it but tells who the members are, and
 * their copies go to their own shards (docs/developer/device.md, "Messages from integrations").
 *
 * A turn of the loop does only so much encryption. Clients with more wait in `copiers` for the next. */
#include "gateway/relay/gateway_internal.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "gateway/relay/team_lookup.h"
#include "proto/address.h"

/* Both live in the frame's arena, as does a copy of the packed envelope. False: malformed, or no memory. */
static bool told_read(struct wp_gateway *gateway, const Wp__SubmitReply *reply, struct wp_slice *ret_packed,
    Wp__Envelope **ret_envelope, Wp__Team **ret_team)
{
    struct wp_slice packed = wp_submits_envelope(gateway->submits, reply->ticket);
    ProtobufCMessage *envelope, *team;
    uint8_t *kept = packed.size ? wp_arena_alloc(&gateway->frame_arena, packed.size) : NULL;
    if (!kept ||
        wp_schema_decode(&wp__envelope__descriptor, packed, &gateway->frame_arena, &envelope) != WP_OK ||
        wp_schema_decode(&wp__team__descriptor, wp_slice(reply->team.data, reply->team.len),
            &gateway->frame_arena, &team) != WP_OK) {
        return false;
    }
    *ret_packed = wp_slice(memcpy(kept, packed.data, packed.size), packed.size);
    *ret_envelope = (Wp__Envelope *)envelope;
    *ret_team = (Wp__Team *)team;
    return (*ret_envelope)->header && (*ret_envelope)->header->to_team;
}

/* Members but the sender, who gets no copy. False: malformed, or no memory. */
static bool others_list(
    struct wp_gateway *gateway, Wp__Team *team, const char *sender, struct wp_copy_members *ret_members)
{
    uint32_t count = 0;
    uint32_t *shards = wp_arena_alloc(&gateway->frame_arena, (team->n_members + 1) * sizeof *shards);
    for (size_t i = 0; shards && i < team->n_members; i++) {
        if (!wp_address_valid(team->members[i])) {
            return false;
        }
        if (strcmp(team->members[i], sender) != 0) {
            shards[count] = wp_routing_shard_of(gateway->routing, team->members[i]);
            team->members[count++] = team->members[i];
        }
    }
    *ret_members = (struct wp_copy_members){
        .names = team->members, .shards = shards, .count = count, .shard_count = wp_routing_shard_count(gateway->routing)};
    return shards != NULL;
}

static void shard_submit(struct wp_client *client, uint32_t shard, Wp__Lane lowest)
{
    struct wp_gateway *gateway = client->gateway;
    struct wp_copy_turn turn = {.sealing = gateway->sealing,
        .cluster_ms = wp_gateway_cluster_ms(gateway, client->shard, wp_clock_boot_ms()),
        .work = &gateway->sealing_work};
    struct wp_taken_copies taken;
    while (client->copy_queue.first && wp_stream_takes_copy(client->streams[shard - 1], WP__LANE__STAT)) {
        turn.lowest = wp_stream_takes_copy(client->streams[shard - 1], lowest) ? lowest : WP__LANE__STAT;
        if (!wp_copy_queue_take(&client->copy_queue, shard, &turn, &taken)) {
            return;
        }
        struct wp_submit_answer answer = {.owner = client->number, .publish = taken.batch.publish};
        answer.error = taken.error ? taken.error : wp_client_push_batch(client, shard, &taken.batch);
        if (answer.error) {
            answer.copies =
                wp_copy_queue_settle(&client->copy_queue, shard, answer.publish, taken.batch.number);
        }
        if (answer.error) {
            wp_gateway_answer(gateway, &answer);
        }
    }
}

/* The highest lane first. Each shard is the first in turn, for the work may suffice for one only. */
static void shards_submit(struct wp_client *client)
{
    uint32_t count = wp_routing_shard_count(client->gateway->routing);
    uint32_t first = client->gateway->copy_first++;
    for (int lane = (int)wp_copy_queue_lane(&client->copy_queue); lane >= WP__LANE__ROUTINE; lane--) {
        for (uint32_t i = 0; i < count && client->copy_queue.first; i++) {
            shard_submit(client, 1 + (first + i) % count, (Wp__Lane)lane);
        }
    }
}

void wp_client_copier_remove(struct wp_client *client)
{
    if (client->copier_listed) {
        TAILQ_REMOVE(&client->gateway->copiers, client, copier_next);
        client->copier_listed = false;
    }
}

/* The one that has waited longest among those with the highest lane. */
static struct wp_client *copier_choose(const struct wp_gateway *gateway)
{
    struct wp_client *chosen = TAILQ_FIRST(&gateway->copiers);
    for (struct wp_client *at = chosen; at; at = TAILQ_NEXT(at, copier_next)) {
        chosen = wp_copy_queue_lane(&at->copy_queue) > wp_copy_queue_lane(&chosen->copy_queue) ? at : chosen;
    }
    return chosen;
}

/* The work of one iteration of the loop. Messages that leave together reach a member in one write. */
static const struct wp_sealing_work slice = {.agreements = 10, .parts = 8192};

/* While clients wait, the work is theirs, by lane. */
void wp_gateway_sealing_renew(struct wp_gateway *gateway)
{
    gateway->sealing_work = TAILQ_EMPTY(&gateway->copiers) ? slice : (struct wp_sealing_work){0};
}

void wp_gateway_copiers_serve(struct wp_gateway *gateway)
{
    struct wp_client *client;
    gateway->sealing_work = TAILQ_EMPTY(&gateway->copiers) ? gateway->sealing_work : slice;
    while (wp_sealing_work_left(gateway->sealing_work) && (client = copier_choose(gateway))) {
        wp_client_copier_remove(client);
        wp_client_copies_submit(client, 0);
    }
    if (!TAILQ_EMPTY(&gateway->copiers)) {
        wp_routing_turn_soon(gateway->routing);
    }
}

void wp_client_copies_submit(struct wp_client *client, uint32_t shard)
{
    struct wp_gateway *gateway = client->gateway;
    if (!client->copy_queue.first) {
        return;
    }
    if (shard) {
        shard_submit(client, shard, WP__LANE__ROUTINE);
    } else {
        shards_submit(client);
    }
    if (!wp_sealing_work_left(gateway->sealing_work) && client->copy_queue.first && !client->copier_listed) {
        TAILQ_INSERT_TAIL(&gateway->copiers, client, copier_next);
        client->copier_listed = true;
        wp_routing_turn_soon(gateway->routing);
    }
}

void wp_gateway_copies_abandon(
    struct wp_gateway *gateway, const struct wp_submit_answer *answer, uint64_t now_ms)
{
    struct wp_client *client = wp_gateway_client_find(gateway, answer->owner);
    struct wp_submit_answer lost = {.owner = answer->owner, .error = WP_E_UNAVAILABLE};
    while (client && (lost.copies = wp_copy_queue_abandon(&client->copy_queue, answer->shard, answer->publish,
                          now_ms - WP_SUBMIT_WAIT_MS, &lost.publish))) {
        wp_gateway_answer(gateway, &lost);
    }
}

void wp_gateway_on_batch_reply(
    struct wp_gateway *gateway, const Wp__SubmitReply *reply, struct wp_submit_answer *answer)
{
    struct wp_client *client = wp_gateway_client_find(gateway, answer->owner);
    if (client && (reply->error == WP_E_STALE_DEVICES || reply->error == WP_E_NOT_SEALED)) {
        for (size_t i = 0; i < reply->n_stale; i++) {
            wp_sealing_member_told(gateway->sealing, reply->stale[i]);
        }
        wp_copy_queue_stale(&client->copy_queue, answer->shard, answer->batch, reply);
        answer->error = WP_OK; /* for the members who remain in it */
    } else if (answer->error && answer->accepted_ms && wp_error_class(answer->error) == WP_CLASS_RETRY) {
        answer->error = WP_E_UNAVAILABLE; /* some members have it, so it is not called refused */
    }
    wp_gateway_answer(gateway, answer);
}

/* The PUBLISH is answered when the last member's copy is. */
static void copies_queue(struct wp_client *client, struct wp_submit_answer *answer, uint32_t line,
    struct wp_slice envelope, const struct wp_copy_members *members)
{
    uint64_t now_ms = wp_gateway_now_ms();
    answer->error = WP_OK;
    if (members->count > 0) {
        answer->error = wp_copies_begin(&client->copies, answer->publish, 1, line, now_ms);
        answer->error = answer->error ? answer->error
                                      : wp_copy_queue_add(
                                            &client->copy_queue, answer->publish, envelope, members, now_ms);
    }
    if (answer->error || members->count == 0) {
        wp_gateway_answer(client->gateway, answer);
        return;
    }
    (void)wp_copies_begin(&client->copies, answer->publish, members->count, line, now_ms); /* it is open */
}

static void followers_queue(struct wp_client *client, uint32_t shard, uint32_t line,
    const Wp__SubmitReply *reply, const struct wp_copy_members *members)
{
    struct wp_buffer envelope = WP_BUFFER_INIT;
    struct wp_submit_answer answer = {.owner = client->number};
    while (members->count > 0 && client->streams &&
           (answer.publish = wp_stream_follower_take(
                client->gateway->submits, client->streams[shard - 1], line, reply, &envelope))) {
        copies_queue(client, &answer, line, wp_slice(envelope.data, envelope.size), members);
        envelope.size = 0;
    }
    wp_buffer_free(&envelope);
}

/* Whether this message of an integration is sent again later instead of being copied now. It may wait for the
 * answer to an earlier one, which the team's shard may have taken itself, or for the kinds of the members. */
static bool must_wait(struct wp_client *client, uint64_t ticket, uint64_t stamp,
    const struct wp_copy_members *members, uint32_t *ret_line)
{
    struct wp_submits *submits = client->gateway->submits;
    uint64_t before = wp_submits_team_before(submits, ticket, ret_line);
    uint32_t line = *ret_line;
    client->copies.apart = true;
    if (before) {
        (void)wp_copies_begin(&client->copies, before, 1, line, wp_gateway_now_ms());
    }
    if (!wp_team_lookup(client, line, stamp, members)) {
        return wp_submits_hold(submits, ticket);
    }
    wp_submits_hold_always(submits, ticket);
    wp_client_teams_release(client);
    return true;
}

bool wp_gateway_team_may_go(void *context, uint64_t owner, uint64_t publish, uint32_t line)
{
    struct wp_client *client = wp_gateway_client_find(context, owner);
    if (!client || !client->copies.apart) {
        return true;
    }
    uint64_t now_ms = wp_gateway_now_ms(), stamp;
    enum wp_team_kind kind = wp_team_kinds_get(&client->team_kinds, line, now_ms, &stamp);
    if (kind == WP_TEAM_INTEGRATIONS) {
        return !wp_copies_before(&client->copies, publish, line, now_ms);
    }
    return kind != WP_TEAM_PENDING && wp_copies_may_go(&client->copies, publish, line, now_ms);
}

void wp_gateway_team_submit_fill(struct wp_gateway *gateway, Wp__Submit *submit)
{
    uint64_t owner, stamp = 0;
    uint32_t line = wp_submits_offered_line(gateway->submits, submit->shard, &owner);
    const struct wp_client *client = line ? wp_gateway_client_find(gateway, owner) : NULL;
    if (client && wp_team_kinds_get(&client->team_kinds, line, 0, &stamp) == WP_TEAM_INTEGRATIONS) {
        submit->team_stamp = stamp;
    } else if (client && client->copies.batches) {
        submit->followers = wp_lend_bytes(gateway->followers,
            wp_submits_followers_name(gateway->submits, submit->shard, submit->ticket, gateway->followers));
    }
}

void wp_client_teams_release(struct wp_client *client)
{
    struct wp_gateway *gateway = client->gateway;
    /* A page waits also without copies, if its route was found before that of an earlier one to its team. */
    if (!(client->copies.apart || client->intake || client->has_raised) || !client->streams) {
        return;
    }
    for (uint32_t i = 0; i < wp_routing_shard_count(gateway->routing); i++) {
        if (client->streams[i]) {
            wp_stream_release(gateway->submits, client->streams[i], wp_gateway_now_ms());
        }
    }
}

void wp_gateway_on_members(struct wp_gateway *gateway, const Wp__SubmitReply *reply)
{
    struct wp_slice packed;
    Wp__Envelope *envelope;
    Wp__Team *team;
    uint32_t line = 0;
    struct wp_copy_members members;
    struct wp_submit_answer answer;
    struct wp_client *client =
        wp_gateway_client_find(gateway, wp_submits_owner(gateway->submits, reply->ticket));
    bool read = told_read(gateway, reply, &packed, &envelope, &team) &&
                others_list(gateway, team, envelope->header->sender, &members);
    bool copied = client && read && reply->error == WP_E_NOT_SEALED;
    if ((copied && must_wait(client, reply->ticket, team->stamp, &members, &line)) ||
        !wp_submits_reply(gateway->submits, reply, wp_gateway_now_ms(), &answer)) {
        return;
    }
    if (copied && members.count == 0 && client->session.passes_on) {
        /* It is accepted as ever, but by the team's shard, which passes it on. */
        answer.error = wp_client_push_unreached(client, answer.publish, envelope, wp_gateway_now_ms());
        if (answer.error) {
            wp_gateway_answer(gateway, &answer);
        }
    } else if (copied) {
        client->copies.batches = true;
        members.for_people = reply->for_people;
        members.epoch = team->epoch;
        copies_queue(client, &answer, line, packed, &members);
        followers_queue(client, answer.shard, line, reply, &members);
        wp_client_copies_submit(client, 0);
    } else {
        answer.error = read ? answer.error : WP_E_UNAVAILABLE;
        wp_gateway_answer(gateway, &answer);
    }
}
