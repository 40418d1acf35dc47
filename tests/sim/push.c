#include "tests/sim/push.h"

#include "router/state/machine_inner.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/paging.h"
#include "router/state/push/push.h"
#include "tests/sim/cluster.h"
#include "tests/sim/history.h"
#include "tests/sim/world.h"

#define ENTRIES_KEPT 4096U

void sim_push_send(void *context, struct wp_gateway *gateway, const Wp__Push *push)
{
    static const Wp__PushState failures[] = {WP__PUSH_STATE__PUSH_OFF, WP__PUSH_STATE__PUSH_GONE,
        WP__PUSH_STATE__PUSH_REFUSED, WP__PUSH_STATE__PUSH_UNREACHABLE};
    (void)context;
    Wp__PushReply reply = WP__PUSH_REPLY__INIT;
    reply.ticket = push->ticket;
    reply.outcome = sim_chance(700) ? WP__PUSH_STATE__PUSH_ON : failures[sim_random(4)];
    sim_trace("push %s: %s", push->subscription->endpoint, wp_push_state_name(reply.outcome));
    if (sim_chance(950)) {
        wp_gateway_push_done(gateway, &reply);
    }
}

typedef int notified_fn(
    struct wp_machine *, const struct wp_mailbox *, const struct wp_device *, struct wp_row *);
notified_fn __real_wp_machine_notified, __wrap_wp_machine_notified;
int __wrap_wp_machine_notified(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, struct wp_row *row)
{
    const struct sim_message *message = sim_history_find(row->id);
    bool is_passed_on = row->receipt_state == WP_ROW_NOTICE;
    if (message && message->is_routine && !is_passed_on && wp_machine_duty(machine, mailbox->user).off_duty) {
        sim_breach("I25", "routine message %u counts as a wake-up of somebody off duty", message->place);
    }
    return __real_wp_machine_notified(machine, mailbox, device, row);
}

static uint64_t first_unwoken(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t place)
{
    struct wp_push_backlog backlog = {0};
    wp_machine_push_backlog(
        machine, mailbox->number, mailbox->devices[place]->number, machine->time_ms, &backlog);
    return backlog.first[WP__LANE__ROUTINE];
}

/* A mute spares a phone the wake-up for the muted message, and for no other. */
typeof(wp_push_skip_muted) __real_wp_push_skip_muted, __wrap_wp_push_skip_muted;
int __wrap_wp_push_skip_muted(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const Wp__Header *header, uint64_t sequence)
{
    uint64_t before[WP_DEVICES_MAX] = {0};
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        before[i] = first_unwoken(machine, mailbox, i);
    }
    int error = __real_wp_push_skip_muted(machine, mailbox, header, sequence);
    bool is_muted = header && header->lane == WP__LANE__ROUTINE && !header->to_team && !header->team[0] &&
                    header->sealing != WP__SEALING__DEVICE && strcmp(header->sender, SIM_MUTED_NAME) == 0;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        bool has_mute =
            wp_machine_push(machine, mailbox->number, mailbox->devices[i]->number)->mutes_size > 0;
        /* A real phone may mute any chat, and its story shows which messages ring. */
        if (sim_cluster.has_real_phones) {
            is_muted = header && header->lane == WP__LANE__ROUTINE && first_unwoken(machine, mailbox, i) == 0;
        }
        uint64_t expected = is_muted && has_mute && before[i] == sequence ? 0 : before[i];
        if (first_unwoken(machine, mailbox, i) != expected) {
            sim_breach("I25", "after message %llu, a mute leaves the wrong wake-up due",
                (unsigned long long)sequence);
        }
    }
    return error;
}

void sim_push_look(const struct wp_mailbox *mailbox, uint64_t index)
{
    static struct {
        uint64_t index, hash;
    } seen[ENTRIES_KEPT];
    uint64_t hash = 0;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device_push *push = mailbox->devices[i]->enrolled->push;
        if (push) {
            hash = XXH3_64bits_withSeed(push->woken, sizeof push->woken,
                hash + push->subscription_size + push->mutes_size + push->state);
        }
    }
    size_t slot = index % ENTRIES_KEPT;
    if (seen[slot].index == index && seen[slot].hash != hash) {
        sim_breach("I7", "replicas disagree about wake-ups at entry %llu", (unsigned long long)index);
    }
    seen[slot].index = index;
    seen[slot].hash = hash;
}
