/* A bridge's side of the RPC "ring" (router/state/ring/README.md). It polls every shard, claims the oldest
 * rings for which it has a line, and reports on them until they end. No I/O and no clock; one thread.
 *
 * Times are those of a monotonic clock. A port's function must not call back into the dispatcher. */
#ifndef WP_BRIDGE_DISPATCH_DISPATCHER_H
#define WP_BRIDGE_DISPATCH_DISPATCHER_H

#include <stdint.h>

#include "proto/ring.h"

#define WP_DISPATCHER_TICK_MS 100U
#define WP_DISPATCHER_JOBS_MAX 256U
#define WP_DISPATCHER_LINES_MAX 64U
/* An RPC without an answer is given up after this long. A gateway that works answers within 5 s. */
#define WP_DISPATCHER_ANSWER_MS 6000U
/* The cause of a TEXT_FAILED that marks its whole route as down. */
#define WP_DISPATCHER_ROUTE_DOWN "route-down"

struct wp_dispatcher;

/* A claimed ring. It is borrowed during `start`. */
struct wp_ring_job {
    uint32_t slot;       /* Below WP_DISPATCHER_JOBS_MAX. No other job has it until wp_dispatcher_done. */
    const char *address; /* It may be logged. */
    Wp__RingChannel channel;
    Wp__RingNotice notice;
    const char *target;                       /* It has passed wp_ring_target_problem. */
    const char *numbers[WP_RING_SENDERS_MAX]; /* The senders', from the directory; NULL: not announced. */
};

struct wp_dispatcher_port {
    void *context;
    /* Sends the RPC. After WP_OK, wp_dispatcher_answer may follow with the same `correlation`. */
    int (*ask)(void *context, const Wp__RingAsk *ask, uint64_t correlation);
    /* Places the call or sends the text. Exactly one wp_dispatcher_done must follow, also if that fails. */
    void (*start)(void *context, const struct wp_ring_job *job);
    /* Hangs up a call. It is asked at most once for each job, and never for a text. */
    void (*stop)(void *context, uint32_t slot);
};

/* The texts must outlive the dispatcher. */
struct wp_dispatcher_config {
    struct wp_dispatcher_port port;
    char **allow, **routes; /* Without `allow` it places no calls. */
    size_t allow_count, route_count;
    char *caller_id;      /* Empty: none. */
    uint32_t lines;       /* Calls at the same time, up to WP_DISPATCHER_LINES_MAX. */
    uint64_t first_claim; /* Random, so that the claims of two bridges and of two runs differ. */
};

struct wp_dispatcher_status {
    uint32_t calls;   /* Lines in use. */
    uint32_t jobs;    /* Rings whose result the cluster has yet to confirm. */
    uint32_t waiting; /* Due rings that wait for a line or for the telephone system. */
    bool pbx_down;
    int refusal; /* Of the last poll that was answered, such as WP_E_DENIED; WP_OK: none. */
};

/* Returns NULL when out of memory. */
struct wp_dispatcher *wp_dispatcher_create(const struct wp_dispatcher_config *config);
void wp_dispatcher_destroy(struct wp_dispatcher **dispatcher);

/* Call it every WP_DISPATCHER_TICK_MS, also without a connection. */
void wp_dispatcher_tick(struct wp_dispatcher *dispatcher, uint64_t now_ms);
/* Takes an answer, which is a packed RingAnswer, or the refusal of an RPC. It ignores unknown ones. */
void wp_dispatcher_answer(struct wp_dispatcher *dispatcher, uint64_t correlation, int error,
    struct wp_slice answer, uint64_t now_ms);
/* The connection was lost, and with it all pending RPCs. Calls go on. */
void wp_dispatcher_disconnected(struct wp_dispatcher *dispatcher);

/* Ends a started job with an outcome of its channel and a valid cause. RING_UNAVAILABLE marks the telephone
 * system as down, and an outcome that is an attempt marks it as up. The same holds for a text's route.
 * `unannounced` has bit n if the ring ended before it had given the job's number n. */
void wp_dispatcher_done(struct wp_dispatcher *dispatcher, uint32_t slot, Wp__RingOutcome outcome,
    const char *cause, uint32_t unannounced, uint64_t now_ms);
/* Takes the result of a probe. While the telephone system is down, one call is tried every 2 s. */
void wp_dispatcher_pbx_set(struct wp_dispatcher *dispatcher, bool is_up, uint64_t now_ms);
/* Claims nothing more, and hangs up. Other bridges take over once the status has no jobs. */
void wp_dispatcher_drain(struct wp_dispatcher *dispatcher, uint64_t now_ms);

struct wp_dispatcher_status wp_dispatcher_status(const struct wp_dispatcher *dispatcher);

#endif
