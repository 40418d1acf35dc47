/* The path of a submitted message through the reactor: checks before the log, its command, and the reply.
 *
 * A submit that is refused here never reached the log and does not consume its stream's sequence number.
 * Everything else is decided by apply. */
#include "base/clock.h"
#include "base/error.h"
#include "proto/uuid.h"
#include "router/reactor/devices/push.h"
#include "router/reactor/messages/ask.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/space.h"
#include "router/state/command.h"

#define QUIET_FRESH_MS 100u

static void submit_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    reply.ticket = waiter->number;
    reply.error = result->error;
    if (result->error == WP_OK) {
        reply.accepted_ms = result->submit.accepted_ms;
        reply.locked = result->submit.locked;
        reply.unreachable =
            waiter->warns && result->submit.mailbox && !wp_push_can_reach(shard, result->submit.mailbox);
        reply.duplicate = result->submit.duplicate;
        reply.first_ms = result->submit.first_ms;
        wp_metric_add(result->submit.duplicate ? WP_M_DUPLICATES : WP_M_ACCEPTED, 1);
    } else {
        reply.resend_from = result->error == WP_E_RESEND ? result->submit.resend_from : 0;
        wp_metric_add(WP_M_REFUSED, !waiter->passes_on);
        if (result->error == WP_E_STALE_DEVICES) {
            wp_metric_add(WP_M_STALE_DEVICES, 1);
        }
    }
    if (!waiter->patient) {
        wp_metric_observe_us(WP_H_COMMIT, wp_clock_mono_us() - waiter->received_us);
    }
    wp_peer_reply(shard->reactor, waiter->peer, WP_FRAME_SUBMIT_REPLY, &reply.base, waiter->credit);
}

static void batch_answer(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    reply.ticket = waiter->number;
    reply.error = result->error;
    reply.accepted_ms = result->copies.accepted_ms;
    reply.locked = result->copies.locked;
    reply.resend_from = result->copies.resend_from;
    wp_metric_add(WP_M_ACCEPTED, result->copies.accepted);
    wp_metric_add(WP_M_DUPLICATES, result->copies.duplicates);
    wp_metric_observe_us(WP_H_COMMIT, wp_clock_mono_us() - waiter->received_us);
    if (result->copies.stale_count > 0) { /* of which the sender never hears */
        wp_stale_reply(
            shard, waiter->peer, reply, result->copies.stale, result->copies.stale_count, waiter->credit);
        return;
    }
    wp_metric_add(WP_M_REFUSED, result->error != WP_OK);
    wp_peer_reply(shard->reactor, waiter->peer, WP_FRAME_SUBMIT_REPLY, &reply.base, waiter->credit);
}

static void submit_reply(
    struct wp_reactor *reactor, struct peer *peer, uint64_t ticket, int error, uint32_t credit)
{
    Wp__SubmitReply reply = WP__SUBMIT_REPLY__INIT;
    reply.ticket = ticket;
    reply.error = error;
    wp_metric_add(WP_M_REFUSED, 1);
    wp_peer_reply(reactor, peer->number, WP_FRAME_SUBMIT_REPLY, &reply.base, credit);
}

static bool has_submits(const struct waiters *waiters)
{
    for (uint32_t i = 0; i < waiters->count; i++) {
        if (waiters->items[i].answer == submit_answer || waiters->items[i].answer == batch_answer) {
            return true;
        }
    }
    return false;
}

static bool submits_under_way(const struct shard *shard)
{
    const struct proposals *const lists[] = {&shard->log->in_flight, &shard->log->sealed};
    bool found = has_submits(&shard->log->open_waiters);
    for (int i = 0; i < 2; i++) {
        for (const struct proposal *at = STAILQ_FIRST(lists[i]); at && !found; at = STAILQ_NEXT(at, next)) {
            found = has_submits(&at->waiters);
        }
    }
    return found;
}

/* Without space only STAT is taken. What comes again may have been accepted long ago, and is not called
 * refused then: apply tells. While submits are under way it may be one of them: it is to come once more. Nor
 * is a batch called refused if some of its members have it. */
[[nodiscard]] static int space_check(
    struct shard *shard, const struct wp_submit_view *view, const Wp__Header *header)
{
    bool stat = header->lane == WP__LANE__STAT;
    if (wp_shard_space_take(shard, WP_RESERVE_SUBMITS, stat, view->envelope.size + view->members.size)) {
        return WP_OK;
    }
    bool all =
        view->members.size > 0 || wp_machine_accepted(shard->machine, view->user, view->device, header);
    bool some = false;
    struct wp_copy_header copy;
    for (struct wp_slice rest = view->members, member; wp_members_next(&rest, &member);) {
        wp_copy_address(&copy, header, member);
        bool accepted = wp_machine_accepted(shard->machine, view->user, view->device, &copy.header);
        all = all && accepted;
        some = some || accepted;
    }
    return all ? WP_OK : some || submits_under_way(shard) ? WP_E_UNAVAILABLE : WP_E_DISK_RESERVE;
}

/* A copy or read mark may wait to share an entry. A device sends them one at a time, so one that has already
 * waited there does not: otherwise a backlog would drain at one message for each wait. */
static bool may_wait(const struct shard *shard, const Wp__Header *header)
{
    const struct wp_reactor *reactor = shard->reactor;
    if (!header->quiet || header->to_team || header->lane != WP__LANE__ROUTINE) {
        return false;
    }
    uint64_t made_ms = wp_uuid7_time_ms(header->message_id.data);
    return made_ms < reactor->leader_ms + QUIET_FRESH_MS && reactor->leader_ms < made_ms + QUIET_FRESH_MS;
}

[[nodiscard]] static int submit_handle(
    struct wp_reactor *reactor, struct peer *peer, struct wp_submit_view *view, uint32_t credit)
{
    struct shard *shard = wp_reactor_shard(reactor, view->shard);
    int error = wp_shard_serves(shard);
    if (error) {
        return error;
    }
    bool batch = view->members.size > 0;
    size_t body_size;
    const Wp__Header *header;
    error = wp_submit_check(view, &reactor->frame_arena, &body_size, &header);
    error = error ? error : space_check(shard, view, header);
    if (error) {
        return error;
    }
    error = wp_plain_check(shard, view, header);
    if (error == WP_E_PLAIN_REFUSED || error == WP_E_UNAVAILABLE) {
        return error;
    }
    if (error) {
        wp_plain_refuse(shard, peer, view, header, error, credit);
        return WP_OK;
    }
    size_t size = wp_submit_command_size(view);
    if (size > WP_ENTRY_SIZE_MAX - WP_ENTRY_HEAD_SIZE) {
        return WP_E_BODY_TOO_LARGE;
    }
    struct wp_buffer *entry = wp_shard_entry(shard, size);
    if (!entry || wp_shard_waiter_reserve(shard) || wp_submit_append(view, entry)) {
        return WP_E_UNAVAILABLE;
    }
    struct waiter waiter = {.answer = batch ? batch_answer : submit_answer,
        .patient = may_wait(shard, header),
        .stat = header->lane == WP__LANE__STAT,
        .peer = peer->number,
        .credit = credit,
        .number = view->ticket};
    waiter.warns = header->sealing == WP__SEALING__DEVICE && !header->quiet;
    waiter.passes_on = header->refusal != WP_OK;
    waiter.received_us = wp_clock_mono_us();
    wp_shard_wait(shard, &waiter);
    return WP_OK;
}

int wp_frame_submit(struct wp_reactor *reactor, struct peer *peer, struct wp_slice payload)
{
    uint32_t credit = (uint32_t)payload.size + WP_RECORD_HEAD_SIZE;
    struct wp_submit_view view;
    wp_metric_add(WP_M_SUBMITS, 1);
    int error = wp_submit_view(payload, &view);
    if (error) {
        wp_link_credit_return(peer->link, credit);
        return error;
    }
    error = submit_handle(reactor, peer, &view, credit);
    if (error) {
        submit_reply(reactor, peer, view.ticket, error, credit);
    }
    return WP_OK;
}
