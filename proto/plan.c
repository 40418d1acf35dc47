/* A plan lists the people who get held key parts. The sender's device, or the gateway for an integration,
 * asks the addressee's shard for its chain, each step's shard for its people, and those people's shards for
 * their keys. The people who come first in the chain get the 256 parts. Only a usable device whose prekey
 * says opens_held gets one, and a gateway makes its parts as anonymous boxes.
 *
 * The sender asks for a role's holders for each message. Other answers are reused for 5 s, and the keys of
 * covers for a minute. For two more minutes, a STAT asks again about steps and covers but is sent at once
 * with the old answers, so a cover named in that time may get only a notice. Older answers are renewed in one
 * round trip, and a first plan takes up to three. Missing keys are remembered for at most 5 s.
 *
 * For an integration's further choices, the fallback and the last resort, a gateway reuses answers for 1 s
 * and keys for 5 s, and renews them ahead. It asks anew for a refused message (gateway/relay/reroute.c).
 * Below STAT, it first sends a message to an unknown user plain, and waits for a plan only if the shard names
 * a person.
 *
 * After the longest wait, the message is sent with older answers, or without those parts:
 *
 *     Longest wait              On a device                      In a gateway
 *     A STAT, for one answer    1.5 round trips: 0.5 to 1.5 s    0.25 s; none for a shard without a leader
 *     A STAT, for all answers   Three times that                 0.75 s
 *     For the role's own shard  4 s                              2 s
 *
 * The role's own shard gets longer because it must accept the message anyway. For a role's message below
 * STAT, the first two waits are 4 s and 12 s on a device, and eight times as long in a gateway.
 *
 * The cache has one node for each question that has been asked.
 *
 * 1. A node lives until the cache is emptied, which never happens during a walk.
 * 2. Its number is not used again, so a late answer finds its own node or none.
 * 3. An answer is as old as its question: the shard may have replied at once. */
#include "proto/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/map.h"

#define REPEAT_MS 1000U /* Whoever asked may have disconnected. */
#define STEPS_MAX 15U   /* The cluster tries no more covers. */
#define REROUTE_SUBJECT "-"

struct node {
    struct wp_map_node link;
    Wp__Plan *plan;     /* The last answer, or NULL. */
    uint64_t valid_ms;  /* When that was asked for; 0: there is none. */
    uint64_t failed_ms; /* When a question last failed. */
    uint64_t asked_ms;  /* When the open question was first sent; 0: none is open. */
    uint64_t sent_ms;   /* When it was last sent. */
    uint64_t walk;      /* The last walk that came here. */
    uint32_t number;
    bool negative; /* The last answer leaves somebody without the text. */
    enum wp_plan_query query;
    char subject[WP_ADDRESS_SIZE];
};

/* How much older than a message an answer may be. */
struct age {
    uint32_t fresh_ms; /* Beyond this it is asked for again. */
    uint32_t
        grace_ms; /* For this much longer a message in a hurry uses it without waiting for the new one. */
};

/* An old answer about a recipient could keep the text from them. For a cover, a notice may do. */
static const struct age holders_age = {0, 0};
static const struct age recipient_keys_age = {WP_PLAN_FRESH_MS, 0};
static const struct age chain_age = {WP_PLAN_FRESH_MS, WP_PLAN_GRACE_MS};
static const struct age cover_keys_age = {WP_PLAN_KEYS_FRESH_MS, WP_PLAN_GRACE_MS};
/* All messages share these few answers, so steady traffic keeps them fresh and never waits. */
static const struct age reroute_age = {250, 750};
static const struct age reroute_keys_age = {WP_PLAN_FRESH_MS / 2, WP_PLAN_FRESH_MS / 2};

/* A phone may be enrolled or unlocked at any moment. */
static const struct age negative_age = {WP_PLAN_FRESH_MS / 2, WP_PLAN_FRESH_MS / 2};

struct wp_plans {
    struct wp_map map;
    struct node **nodes; /* By number - first. */
    uint32_t count, allocated;
    uint32_t first;
    uint32_t capacity;
    uint64_t walks;
};

int wp_plans_create(uint32_t capacity, struct wp_plans **ret_plans)
{
    struct wp_plans *plans = calloc(1, sizeof *plans);
    if (!plans) {
        return WP_E_NOMEM;
    }
    plans->capacity = capacity;
    plans->first = 1;
    *ret_plans = plans;
    return WP_OK;
}

static void plan_set(struct node *node, Wp__Plan *plan)
{
    if (node->plan) {
        wp__plan__free_unpacked(node->plan, NULL);
    }
    node->plan = plan;
}

void wp_plans_clear(struct wp_plans *plans)
{
    for (uint32_t i = 0; i < plans->count; i++) {
        plan_set(plans->nodes[i], NULL);
        free(plans->nodes[i]);
    }
    wp_map_fini(&plans->map);
    plans->map = (struct wp_map){0};
    plans->first = (plans->first + plans->count) % (UINT32_MAX / 2) + 1;
    plans->count = 0;
}

void wp_plans_destroy(struct wp_plans **plans)
{
    if (*plans) {
        wp_plans_clear(*plans);
        free((void *)(*plans)->nodes);
        free(*plans);
    }
    *plans = NULL;
}

static uint64_t hash_of(enum wp_plan_query query, const char *subject)
{
    uint64_t hash = query;
    for (const char *at = subject; *at; at++) {
        hash = (hash ^ (uint8_t)*at) * UINT64_C(0x100000001b3); /* FNV-1a. */
    }
    return wp_map_hash(hash, query, 0);
}

static struct node *node_find(const struct wp_plans *plans, enum wp_plan_query query, const char *subject)
{
    for (struct wp_map_node *at = wp_map_find(&plans->map, hash_of(query, subject)); at;
        at = wp_map_find_next(at)) {
        struct node *node = WP_MAP_OBJECT(at, struct node, link);
        if (node->query == query && strcmp(node->subject, subject) == 0) {
            return node;
        }
    }
    return NULL;
}

static struct node *node_add(struct wp_plans *plans, enum wp_plan_query query, const char *subject)
{
    if (plans->count == plans->allocated) {
        uint32_t allocated = plans->allocated ? 2 * plans->allocated : 64;
        void *grown = realloc((void *)plans->nodes, allocated * sizeof(struct node *));
        if (!grown) {
            return NULL;
        }
        plans->nodes = (struct node **)grown;
        plans->allocated = allocated;
    }
    struct node *node = calloc(1, sizeof *node);
    if (!node || wp_map_insert(&plans->map, &node->link, hash_of(query, subject)) != WP_OK) {
        free(node);
        return NULL;
    }
    node->query = query;
    node->number = plans->first + plans->count;
    (void)snprintf(node->subject, sizeof node->subject, "%s", subject);
    plans->nodes[plans->count++] = node;
    return node;
}

static bool is_role(const char *address)
{
    return wp_address_parse(address).kind == WP_ADDRESS_ROLE;
}

/* A clock that was set back makes an answer old, and ends a wait. */
static bool is_fresh(const struct node *node, const struct wp_plan_walk *walk, uint32_t life_ms)
{
    return (node->valid_ms > 0 && node->valid_ms <= walk->now_ms &&
               walk->since_ms <= node->valid_ms + life_ms) ||
           (node->failed_ms >= walk->since_ms && node->failed_ms <= walk->now_ms);
}

static void wait_until(struct wp_plan_walk *walk, uint64_t from_ms, uint32_t span_ms)
{
    if (walk->now_ms - from_ms < span_ms && (walk->due_ms == 0 || from_ms + span_ms < walk->due_ms)) {
        walk->due_ms = from_ms + span_ms;
    }
}

bool wp_plan_has_chain(const Wp__Header *header)
{
    return header->lane == WP__LANE__STAT || header->to_role || header->alert.len > 0;
}

/* A role's message below STAT is patient, because even its recipient reads it by a held part. */
static bool hurries(const struct wp_plan_walk *walk)
{
    return walk->lane == WP__LANE__STAT || (walk->reroute && !is_role(walk->address));
}

/* A refused message has no recipient but those of its plan. */
static bool is_refused(const struct wp_plan_walk *walk)
{
    return walk->reroute && walk->reroute->refusal;
}

/* The addressee has ordinary key parts. */
static bool is_addressee(const struct wp_plan_walk *walk, const char *address)
{
    return !is_refused(walk) && strcmp(address, walk->address) == 0;
}

uint32_t wp_plan_wait_ms(uint32_t wait_ms, uint32_t round_trip_ms)
{
    uint32_t needed_ms = round_trip_ms + round_trip_ms / 2;
    if (needed_ms > WP_PLAN_STRETCH * wait_ms) {
        return WP_PLAN_STRETCH * wait_ms;
    }
    return needed_ms > wait_ms ? needed_ms : wait_ms;
}

static uint32_t wait_of(const struct wp_plan_walk *walk)
{
    return hurries(walk) ? wp_plan_wait_ms(walk->wait_ms, walk->round_trip_ms)
                         : walk->wait_ms * WP_PLAN_PATIENCE;
}

/* Asks unless the question is open. With `waits`, it has the walk wait if an answer can be expected. A
 * question that an earlier message has already waited for in vain holds up no later one. */
static void node_refresh(struct node *node, struct wp_plan_walk *walk, bool waits)
{
    bool own_shard = node->query == WP_PLAN_ADDRESSEE && is_role(node->subject);
    int error = WP_OK;
    if (node->asked_ms == 0 || walk->now_ms - node->sent_ms >= REPEAT_MS) {
        const struct wp_plan_question question = {
            node->query, node->subject, node->number, hurries(walk) && !own_shard};
        error = walk->ask(walk->context, &question);
        node->sent_ms = error ? node->sent_ms : walk->now_ms;
        node->asked_ms = error || node->asked_ms ? node->asked_ms : walk->now_ms;
    }
    if (!waits) {
        return;
    }
    if (own_shard) {
        wait_until(walk, walk->since_ms, walk->wait_ms * WP_PLAN_PATIENCE);
        walk->began_ms = walk->due_ms ? walk->now_ms : walk->began_ms;
    } else if (node->asked_ms > 0) {
        wait_until(walk, node->asked_ms, wait_of(walk));
    } else if (error == WP_E_FULL) {
        wait_until(walk, walk->now_ms, wait_of(walk));
    }
}

/* Returns NULL if this walk has been there, or knows nothing of it. */
static struct node *visit(struct wp_plans *plans, struct wp_plan_walk *walk, enum wp_plan_query query,
    const char *subject, struct age age)
{
    if (query == WP_PLAN_KEYS ? !wp_address_valid(subject) : !wp_address_well_formed(subject)) {
        return NULL;
    }
    struct node *node = node_find(plans, query, subject);
    if (!node && (walk->ask || query == WP_PLAN_KEYS)) {
        node = node_add(plans, query, subject);
    }
    if (!node || node->walk == plans->walks) {
        return NULL;
    }
    node->walk = plans->walks;
    if (is_refused(walk)) {
        age = holders_age;
    } else if (node->negative && age.fresh_ms + age.grace_ms > WP_PLAN_FRESH_MS) {
        age = negative_age;
    }
    if (walk->ask && !is_fresh(node, walk, age.fresh_ms)) {
        node_refresh(node, walk, !hurries(walk) || !is_fresh(node, walk, age.fresh_ms + age.grace_ms));
    }
    return node;
}

static void people_add(
    struct wp_plans *plans, struct wp_plan_walk *walk, const Wp__Plan *plan, struct age age)
{
    for (size_t i = 0; i < plan->n_people && walk->count < WP_PLAN_PEOPLE_MAX; i++) {
        const char *user = plan->people[i];
        bool other = strcmp(user, walk->sender) != 0 && !is_addressee(walk, user);
        const struct node *node = other ? visit(plans, walk, WP_PLAN_KEYS, user, age) : NULL;
        if (node) {
            walk->people[walk->count++] = node->subject;
        }
    }
}

/* Adds the people of one step. Returns the step's own cover, or NULL. */
static const char *step_add(struct wp_plans *plans, struct wp_plan_walk *walk, const char *address,
    struct age age, struct age keys_age)
{
    if (is_addressee(walk, address)) {
        return NULL;
    }
    const struct node *node = visit(plans, walk, WP_PLAN_STEP, address, age);
    if (!node || !node->plan) {
        return NULL;
    }
    people_add(plans, walk, node->plan, keys_age);
    return node->plan->cover[0] ? node->plan->cover : NULL;
}

static void chain_add(struct wp_plans *plans, struct wp_plan_walk *walk, const Wp__Plan *plan)
{
    uint32_t steps = 0;
    walk->covers_begin = walk->count;
    for (size_t i = 0; i < plan->n_next; i++) {
        for (const char *address = plan->next[i]; address && steps < STEPS_MAX; steps++) {
            const char *cover = step_add(plans, walk, address, chain_age, cover_keys_age);
            address = is_role(walk->address) ? NULL : cover;
        }
    }
    walk->covers_end = walk->chain_end = walk->count;
    if (walk->reroute) {
        return;
    }
    (void)step_add(plans, walk, plan->last_resort, chain_age, cover_keys_age);
    walk->chain_end = walk->count;
    if (!walk->skips_fallback) {
        (void)step_add(plans, walk, plan->fallback, chain_age, cover_keys_age);
    }
}

static void addressee_add(struct wp_plans *plans, struct wp_plan_walk *walk)
{
    const struct node *root = visit(
        plans, walk, WP_PLAN_ADDRESSEE, walk->address, is_role(walk->address) ? holders_age : chain_age);
    if (walk->ask && walk->addressee_keys) {
        (void)visit(plans, walk, WP_PLAN_KEYS, walk->address, recipient_keys_age);
    }
    if (root && root->plan) {
        people_add(plans, walk, root->plan, recipient_keys_age);
        chain_add(plans, walk, root->plan);
    }
}

/* They come last, because they get the message only if the role passes to them. */
static void eligible_add(struct wp_plans *plans, struct wp_plan_walk *walk, const char *address)
{
    if (!is_role(address)) {
        return;
    }
    const struct node *root = node_find(plans, WP_PLAN_ADDRESSEE, address);
    if (root && root->plan) {
        const Wp__Plan eligible = {.n_people = root->plan->n_eligible, .people = root->plan->eligible};
        people_add(plans, walk, &eligible, cover_keys_age);
    }
}

/* Adds the sender's further choices, the fallback and the last resort. Their covers do not count. */
static void reroute_add(struct wp_plans *plans, struct wp_plan_walk *walk)
{
    const Wp__Header *header = walk->reroute;
    for (size_t i = 0; i < header->n_reroutes; i++) {
        (void)step_add(plans, walk, header->reroutes[i]->address, reroute_age, reroute_keys_age);
    }
    const struct node *node = visit(plans, walk, WP_PLAN_REROUTE, REROUTE_SUBJECT, reroute_age);
    if (!node || !node->plan) {
        return;
    }
    if (!header->skips_fallback || walk->earlier_count > 0) {
        (void)step_add(plans, walk, node->plan->fallback, reroute_age, reroute_keys_age);
    }
    (void)step_add(plans, walk, node->plan->last_resort, reroute_age, reroute_keys_age);
}

/* Adds the people of one question, and returns its answer even if this walk has been there before. */
static const Wp__Plan *plan_add(
    struct wp_plans *plans, struct wp_plan_walk *walk, enum wp_plan_query query, const char *address)
{
    (void)visit(plans, walk, query, address,
        is_role(address) && query == WP_PLAN_ADDRESSEE ? holders_age : chain_age);
    const struct node *node = node_find(plans, query, address);
    if (!node || !node->plan) {
        return NULL;
    }
    people_add(plans, walk, node->plan, cover_keys_age);
    return node->plan;
}

/* Adds whoever has or may get an earlier page. Its chain can lead through the message's own addressee or
 * choices, where chain_add would stop. */
static void earlier_add(struct wp_plans *plans, struct wp_plan_walk *walk, const char *address)
{
    if (!is_role(address)) {
        (void)step_add(plans, walk, address, chain_age, recipient_keys_age);
    }
    const Wp__Plan *plan = plan_add(plans, walk, WP_PLAN_ADDRESSEE, address);
    for (size_t i = 0; plan && i < plan->n_next; i++) {
        const Wp__Plan *step = plan_add(plans, walk, WP_PLAN_STEP, plan->next[i]);
        for (uint32_t steps = 1; step && step->cover[0] && !is_role(address) && steps < STEPS_MAX; steps++) {
            step = plan_add(plans, walk, WP_PLAN_STEP, step->cover);
        }
    }
    eligible_add(plans, walk, address);
}

bool wp_plans_walk(struct wp_plans *plans, struct wp_plan_walk *walk)
{
    WP_ASSERT(!walk->ask || (walk->since_ms > 0 && walk->wait_ms > 0));
    if (walk->ask && plans->count > plans->capacity) {
        wp_plans_clear(plans);
    }
    plans->walks++;
    walk->count = walk->covers_begin = walk->covers_end = walk->chain_end = 0;
    walk->due_ms = 0;
    if (!walk->reroute || wp_plan_has_chain(walk->reroute)) {
        addressee_add(plans, walk);
    }
    if (walk->reroute) {
        reroute_add(plans, walk);
    }
    const Wp__Plan readers = {.n_people = walk->reader_count, .people = walk->readers};
    people_add(plans, walk, &readers, recipient_keys_age);
    for (size_t i = 0; i < walk->earlier_count; i++) {
        earlier_add(plans, walk, walk->earlier[i]);
    }
    eligible_add(plans, walk, walk->address);
    uint32_t span_ms = WP_PLAN_ROUNDS * wait_of(walk);
    if (walk->due_ms == 0 || walk->now_ms - walk->began_ms >= span_ms) {
        return true;
    }
    wait_until(walk, walk->began_ms, span_ms);
    return false;
}

/* Whether a packed Devices has no usable device, or one without a prekey. An integration needs neither. */
static bool lacks_keys(struct wp_slice payload)
{
    Wp__Devices *devices = wp__devices__unpack(NULL, payload.size, payload.data);
    if (!devices) {
        return true;
    }
    size_t usable = 0;
    size_t ready = 0;
    for (size_t i = 0; i < devices->n_devices; i++) {
        usable += !devices->devices[i]->locked;
        ready += !devices->devices[i]->locked && devices->devices[i]->prekey;
    }
    bool lacks = (devices->person || devices->undecided) && (usable == 0 || ready < usable);
    wp__devices__free_unpacked(devices, NULL);
    return lacks;
}

const char *wp_plans_answered(
    struct wp_plans *plans, uint32_t number, int error, struct wp_slice payload, uint64_t now_ms)
{
    struct node *node = number - plans->first < plans->count ? plans->nodes[number - plans->first] : NULL;
    if (!node || node->asked_ms == 0) {
        return NULL;
    }
    Wp__Plan *plan = NULL;
    if (!error && node->query != WP_PLAN_KEYS) {
        plan = wp__plan__unpack(NULL, payload.size, payload.data);
        error = plan ? WP_OK : WP_E_MALFORMED;
    }
    if (!error || error == WP_E_UNKNOWN_RECIPIENT) {
        plan_set(node, plan);
        node->valid_ms = node->asked_ms;
        node->negative = error || (node->query == WP_PLAN_KEYS && lacks_keys(payload)) ||
                         (node->query == WP_PLAN_STEP && plan->n_people == 0);
    } else {
        node->failed_ms = now_ms;
    }
    node->asked_ms = 0;
    return node->query == WP_PLAN_KEYS ? node->subject : NULL;
}

void wp_plans_down(struct wp_plans *plans)
{
    for (uint32_t i = 0; i < plans->count; i++) {
        plans->nodes[i]->asked_ms = 0;
    }
}
