/* When rings are due. These are reads, on the state machine's thread, and give the same result on every
 * replica. Times are leader times. */
#ifndef WP_ROUTER_STATE_RING_DUE_H
#define WP_ROUTER_STATE_RING_DUE_H

#include "router/state/paging/paging.h"
#include "router/state/ring/table.h"

/* Beyond so many steps for one channel of an address, a trace records only attempts that count. */
#define WP_RING_STEPS_MAX 24U

/* What a trace says of one channel of an address. */
struct wp_ring_history {
    uint32_t steps;
    Wp__RingOutcome last;
    uint32_t attempts; /* These three count from `since_ms`. */
    uint32_t refusals; /* Attempts that the telephone system failed with a status, without ringing. */
    bool has_succeeded;
};

struct wp_ring_history wp_ring_history_read(
    const struct wp_trace *trace, const Wp__RecordRing *ring, uint64_t since_ms);

/* A STAT that the next ring of a target is for. It is valid until the state changes. */
struct wp_ring_due {
    const Wp__RecordRing *ring;
    const struct wp_trace *trace;
    uint64_t due_ms; /* A repeat that is not due yet goes along with other rings. */
    bool is_cover, is_vacant, is_last_resort;
    bool is_repeat; /* It has had both its attempts at the last resort. */
};

struct wp_ring_dues {
    struct wp_ring_due *items; /* The caller frees them. */
    uint32_t count, capacity;
};

struct wp_ring_query {
    const char *address; /* NULL: all. */
    uint64_t now_ms;
    /* Whether no device of this person is connected or can be woken. Only a leader knows. */
    bool (*is_unreachable)(const void *context, const char *person);
    const void *context;
};

/* Fills an empty list, whether or not the targets are claimed or resting. Those of one target follow each
 * other: first attempts before repeats, and then the oldest first. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_ring_dues_find(
    const struct wp_machine *machine, const struct wp_ring_query *query, struct wp_ring_dues *dues);
/* The end of the run of one target that begins at `first`. */
const struct wp_ring_due *wp_ring_dues_end(const struct wp_ring_dues *dues, const struct wp_ring_due *first);
/* Whether a ring may begin for the run of one target that begins at `first`. */
bool wp_ring_can_begin(const struct wp_ring_due *first, uint64_t now_ms);
/* Its place in the queue for a line. The last resort goes first, and others go to the back after each ring.
 */
uint64_t wp_ring_queued_ms(const struct wp_ring_due *first);
/* Whether the target has a test that may begin. */
bool wp_ring_test_is_due(const Wp__RecordRing *ring, uint64_t now_ms);
/* Whether the STAT's sender has yet to hear that no bridge can serve it. */
bool wp_ring_is_unreported(const struct wp_ring_due *due, uint64_t now_ms);
/* Whether anybody still needs the ring that has claimed this target. */
bool wp_ring_is_needed(const struct wp_machine *machine, const Wp__RecordRing *ring, uint64_t now_ms);

#endif
