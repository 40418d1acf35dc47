/* A shard's push subscriptions, and which queued rows still need a wake-up (docs/operator/push.md). */
#ifndef WP_ROUTER_STATE_PUSH_PUSH_H
#define WP_ROUTER_STATE_PUSH_PUSH_H

#include "router/state/machine.h"

/* RecordPush in memory; one allocation. */
struct wp_device_push {
    Wp__PushState state;
    uint32_t http_status;
    uint64_t subscription_id;
    uint64_t woken[WP_SEQUENCE_COUNT];
    size_t subscription_size, mutes_size;
    uint8_t subscription[]; /* The packed mutes (mutes.h) follow it. */
};

/* Borrowed until the next apply. A device that is unknown or has never subscribed is PUSH_OFF. */
const struct wp_device_push *wp_machine_push(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device);
/* Whether PUSH_SET with this valid choice would change anything. */
bool wp_push_changes(const struct wp_device_push *push, const Wp__PushChoice *choice, uint32_t level);
/* During apply, after a message was queued at `sequence`: a device that has muted it needs no wake-up. */
struct wp_mailbox;
[[nodiscard]] int wp_push_skip_muted(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const Wp__Header *header, uint64_t sequence);

/* Writes the numbers of the mailbox's devices that may connect, and returns their count. */
uint32_t wp_machine_usable(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t ret_devices[WP_DEVICES_MAX]);
/* Writes the numbers of the mailbox's devices that can be woken, and returns their count. */
uint32_t wp_machine_wakeable(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t ret_devices[WP_DEVICES_MAX]);

/* The bit of a Wp__PushSubject in a set of them. */
#define WP_SUBJECT(name) (1U << WP__PUSH_SUBJECT__PUSH_##name)
#define WP_SUBJECTS_OF_SHIFT (WP_SUBJECT(ROLE) | WP_SUBJECT(HAND_OVER))

struct wp_push_backlog {
    uint64_t first[WP_SEQUENCE_COUNT]; /* The first row that needs a wake-up; 0: none. */
    uint64_t tail[WP_SEQUENCE_COUNT];
    uint32_t subjects[WP_SEQUENCE_COUNT]; /* Of the routine and urgent rows that need a wake-up. */

    bool ignored;        /* It has not fetched a routine message that it was woken for. */
    bool ignored_urgent; /* The same in the urgent lane. */
    bool resend;         /* Its notices ask only for resends, and none says that a STAT is overdue. */
    bool delayed;        /* Apart from recalls, they say only that urgent messages are delayed. */
    bool recalled;       /* Its notices say only that STAT messages were taken back, */
    bool no_stat;        /* and none is left for its user to answer. */
};
/* Returns false if the device cannot be woken: it has no subscription, or is locked, wiped or removed. */
bool wp_machine_push_backlog(const struct wp_machine *machine, uint64_t mailbox, uint32_t device,
    uint64_t now_ms, struct wp_push_backlog *ret_backlog);

/* The subjects of the lane's pages that the device has not fetched and its owner has yet to see, woken or
 * not. The search ends at the first ordinary message. */
uint32_t wp_machine_push_awaits(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, Wp__Lane lane, uint64_t now_ms);

/* The rows that the last entry appended, until the next apply. */
const struct wp_appended *wp_machine_appended(const struct wp_machine *machine, size_t *ret_count);

#endif
