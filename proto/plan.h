/* Finds the people whom a message may reach through a role or an escalation, so that its key can be encrypted
 * for them ahead (docs/developer/device.md, "Held key parts"). Devices and gateways share it.
 *
 * Each shard knows only its own part of a plan. This module caches those answers, says which RPCs are due,
 * and decides how long a message waits for them. The caller keeps the keys. No I/O and no clock; one thread.
 */
#ifndef WP_PROTO_PLAN_H
#define WP_PROTO_PLAN_H

#include "proto/address.h"
#include "proto/role.h"
#include "proto/schema.h"

/* How much older than a message an answer may be. A role's holders are asked for anew for each message. */
#define WP_PLAN_FRESH_MS 5000U
#define WP_PLAN_KEYS_FRESH_MS 60000U /* The keys of covers, unless some are missing. */
/* For this much longer, a STAT asks about covers again but does not wait. It is the time to type one. */
#define WP_PLAN_GRACE_MS 120000U
/* A role's own shard gets this many times the wait, because it must accept the message anyway. So does any
 * question for a role's message below STAT. */
#define WP_PLAN_PATIENCE 8U
#define WP_PLAN_STRETCH 3U /* A slow connection makes the wait of a STAT at most this many times as long. */
#define WP_PLAN_ROUNDS 3U  /* All other questions together get this many times the wait. */

enum wp_plan_query {
    WP_PLAN_ADDRESSEE, /* The RPC `plan`. */
    WP_PLAN_STEP,      /* The same with PlanAsk.step. */
    WP_PLAN_KEYS,      /* The RPC `devices`. */
    WP_PLAN_REROUTE,   /* `plan` with PlanAsk.below_stat, which any shard answers alike. It has no subject. */
};

struct wp_plan_question {
    enum wp_plan_query query;
    const char *subject; /* An address; for keys, a user. */
    uint32_t number;     /* The same in each repeat. */
    bool hurries;        /* The message that waits for it could be accepted without that shard. */
};

/* Sends a question, which may be a repeat. WP_OK; WP_E_FULL: there will be room soon; any other error: no
 * answer is to be expected in time. */
typedef int wp_plan_asker(void *context, const struct wp_plan_question *question);

struct wp_plan_walk {
    const char *address;
    const char *sender; /* Left out of `people`, like the addressee. */
    Wp__Lane lane;
    bool skips_fallback; /* It is a person's message below STAT. */
    /* Of an integration's message from feature level 4, which can be rerouted; otherwise NULL. */
    const Wp__Header *reroute;
    char **readers; /* They had a text that it replaces or follows, and come after its own plan. */
    size_t reader_count;
    char **earlier; /* The addresses of the pages that it follows. They and their plans come next. */
    size_t earlier_count;
    wp_plan_asker *ask; /* NULL: list what is known, and ignore the members below up to `count`. */
    void *context;
    bool addressee_keys;    /* Also ask for the keys of the addressee, who is a user. */
    uint32_t wait_ms;       /* For each answer, in the lane STAT. */
    uint32_t round_trip_ms; /* As measured; 0: it does not count. */
    uint64_t now_ms;
    uint64_t since_ms; /* When the message was first looked at. */
    uint64_t began_ms; /* Initially since_ms. The walk moves it, and the caller keeps it for the next. */

    uint64_t due_ms; /* If the message waits: when to walk again at the latest. */
    uint32_t count;
    /* Indexes in `people`: the addressee's covers or steps begin, they end, and the last resort ends. */
    uint32_t covers_begin, covers_end, chain_end;
    const char *people[WP_PLAN_PEOPLE_MAX]; /* In the order of the chain; borrowed until the next walk. */
};

struct wp_plans;

/* Whether the message can reach its addressee's holders or covers. With an alert key, it may replace a STAT
 * that has. */
bool wp_plan_has_chain(const Wp__Header *header);

/* How long a STAT waits for one answer: one and a half round trips, but at least `wait_ms`. */
uint32_t wp_plan_wait_ms(uint32_t wait_ms, uint32_t round_trip_ms);

/* The cache is emptied when a walk finds more than `capacity` answers in it. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_plans_create(uint32_t capacity, struct wp_plans **ret_plans);
void wp_plans_destroy(struct wp_plans **plans);
/* Forgets all answers and open questions. */
void wp_plans_clear(struct wp_plans *plans);

/* Asks for what is missing or old, and lists the people as far as they are known. Returns false while the
 * message should wait. An old answer is used when no newer one comes. */
bool wp_plans_walk(struct wp_plans *plans, struct wp_plan_walk *walk);

/* Takes the answer to question `number`. Returns the user if the question was for keys, whose payload is the
 * caller's to read, and otherwise NULL. */
const char *wp_plans_answered(
    struct wp_plans *plans, uint32_t number, int error, struct wp_slice payload, uint64_t now_ms);
/* The open questions were lost with their connection. */
void wp_plans_down(struct wp_plans *plans);

#endif
