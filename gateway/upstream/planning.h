/* Plain messages that wait until the gateway knows for whom to hold key parts (docs/developer/device.md,
 * "Held key parts"): every STAT, any message to a role, and any message to a team or to
 * somebody who is known to be a person. No I/O and no clock; one thread.
 *
 * A connection's messages to one address keep their order, except that a STAT passes lower lanes. */
#ifndef WP_GATEWAY_PLANNING_H
#define WP_GATEWAY_PLANNING_H

#include "gateway/upstream/sealing.h"
#include "proto/plan.h"

#define WP_PLANNING_WAIT_MS 250U /* wp_plan_walk.wait_ms */

/* A wp_plan_asker on behalf of the connection `owner`. */
typedef int wp_planning_asker(void *context, uint64_t owner, const struct wp_plan_question *question);

struct wp_planning;

/* `sealing` keeps the plans and keys, and must outlive it. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_planning_create(
    struct wp_sealing *sealing, wp_planning_asker *ask, void *context, struct wp_planning **ret_planning);
void wp_planning_destroy(struct wp_planning **planning);

struct wp_planned {
    uint64_t owner;
    uint64_t publish;
    const Wp__Envelope *envelope;
    bool
        in_stream; /* It was submitted before its recipient was known to be a person, and its stream waits. */
};

/* Returns true if the message waits, as a copy. Otherwise, also without memory, it is to be submitted now. */
bool wp_planning_hold(struct wp_planning *planning, const struct wp_planned *message, uint64_t now_ms);
/* Takes the answer to a question. */
void wp_planning_answered(
    struct wp_planning *planning, uint32_t number, int error, struct wp_slice payload, uint64_t now_ms);
/* Takes the next message that has finished waiting; its envelope is borrowed until the next call. Call it
 * until it returns false, after answers and every few milliseconds. */
bool wp_planning_take(struct wp_planning *planning, uint64_t now_ms, struct wp_planned *ret_message);
/* Drops the messages of a connection that has ended. */
void wp_planning_forget(struct wp_planning *planning, uint64_t owner);

/* Release it with wp__envelope__free_unpacked. NULL when out of memory. */
Wp__Envelope *wp_envelope_copy(const Wp__Envelope *envelope);

#endif
