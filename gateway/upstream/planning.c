/* A message is in `waiting` or in `ready`, each in the order of arrival, and in `lines` under its connection
 * and recipient. */
#include "gateway/upstream/planning.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/map.h"
#include "base/names.h"

#define REVIEW_MS 20U /* A question that found no room is tried again this often. */

struct message {
    TAILQ_ENTRY(message) next;
    struct wp_map_node line;
    uint64_t owner;
    uint64_t publish;
    uint64_t since_ms, began_ms;
    bool ready, in_stream;
    Wp__Envelope *envelope;
};

TAILQ_HEAD(messages, message);

struct wp_planning {
    struct wp_sealing *sealing;
    wp_planning_asker *ask;
    void *context;
    uint64_t asking; /* The owner of the message that is being walked. */
    struct messages waiting, ready;
    struct wp_map lines;
    uint64_t review_ms; /* When `waiting` is looked at next. */
    Wp__Envelope *taken;
};

int wp_planning_create(
    struct wp_sealing *sealing, wp_planning_asker *ask, void *context, struct wp_planning **ret_planning)
{
    struct wp_planning *planning = calloc(1, sizeof *planning);
    if (!planning) {
        return WP_E_NOMEM;
    }
    planning->sealing = sealing;
    planning->ask = ask;
    planning->context = context;
    TAILQ_INIT(&planning->waiting);
    TAILQ_INIT(&planning->ready);
    *ret_planning = planning;
    return WP_OK;
}

static void taken_set(struct wp_planning *planning, Wp__Envelope *envelope)
{
    if (planning->taken) {
        wp__envelope__free_unpacked(planning->taken, NULL);
    }
    planning->taken = envelope;
}

/* Returns its envelope. */
static Wp__Envelope *message_remove(
    struct wp_planning *planning, struct messages *list, struct message *message)
{
    WP_ASSERT(list == (message->ready ? &planning->ready : &planning->waiting));
    Wp__Envelope *envelope = message->envelope;
    TAILQ_REMOVE(list, message, next);
    wp_map_remove(&planning->lines, &message->line);
    free(message);
    return envelope;
}

/* Drops the messages of `owner`, or all if that is 0. */
static void list_drop(struct wp_planning *planning, struct messages *list, uint64_t owner)
{
    struct message *next;
    for (struct message *message = TAILQ_FIRST(list); message; message = next) {
        next = TAILQ_NEXT(message, next);
        if (owner == 0 || message->owner == owner) {
            wp__envelope__free_unpacked(message_remove(planning, list, message), NULL);
        }
    }
}

void wp_planning_forget(struct wp_planning *planning, uint64_t owner)
{
    list_drop(planning, &planning->waiting, owner);
    list_drop(planning, &planning->ready, owner);
}

void wp_planning_destroy(struct wp_planning **planning)
{
    if (*planning) {
        wp_planning_forget(*planning, 0);
        taken_set(*planning, NULL);
        wp_map_fini(&(*planning)->lines);
        free(*planning);
    }
    *planning = NULL;
}

static uint64_t line_of(uint64_t owner, const Wp__Header *header)
{
    return wp_map_hash(owner, wp_names_hash(wp_text_slice(header->recipient)),
        (uint64_t)header->to_team + (header->to_role ? 2U : 0U));
}

/* Whether an earlier message of the same line is still waiting. */
static bool must_follow(const struct wp_planning *planning, const struct wp_planned *message)
{
    const Wp__Header *header = message->envelope->header;
    const struct wp_map_node *at =
        planning->lines.count > 0 ? wp_map_find(&planning->lines, line_of(message->owner, header)) : NULL;
    for (; at; at = wp_map_find_next(at)) {
        const struct message *other = WP_MAP_OBJECT((uintptr_t)at, struct message, line);
        if (!other->ready && other->owner == message->owner && other->publish < message->publish &&
            (header->lane != WP__LANE__STAT || other->envelope->header->lane == WP__LANE__STAT)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int question_pass(void *context, const struct wp_plan_question *question)
{
    const struct wp_planning *planning = context;
    return planning->ask(planning->context, planning->asking, question);
}

static bool may_go(struct wp_planning *planning, const struct wp_planned *message, uint64_t since_ms,
    uint64_t *began_ms, uint64_t now_ms)
{
    const Wp__Header *header = message->envelope->header;
    char address[WP_ADDRESS_SIZE];
    if (!wp_sealing_plans_for(planning->sealing, header, address)) {
        return !must_follow(planning, message);
    }
    struct wp_plan_walk walk = {.address = address,
        .sender = header->sender,
        .lane = header->lane,
        .reroute = wp_sealing_onward(header),
        .readers = message->envelope->readers,
        .reader_count = message->envelope->n_readers,
        .earlier = message->envelope->earlier,
        .earlier_count = message->envelope->n_earlier,
        .ask = question_pass,
        .context = planning,
        .addressee_keys = !header->to_team && !header->to_role && !header->refusal &&
                          !wp_sealing_find(planning->sealing, wp_text_slice(header->recipient)),
        .wait_ms = WP_PLANNING_WAIT_MS,
        .now_ms = now_ms,
        .since_ms = since_ms,
        .began_ms = *began_ms};
    planning->asking = message->owner;
    bool ready = wp_plans_walk(wp_sealing_plans(planning->sealing), &walk);
    *began_ms = walk.began_ms;
    return ready && !must_follow(planning, message);
}

Wp__Envelope *wp_envelope_copy(const Wp__Envelope *envelope)
{
    uint8_t *packed = malloc(wp__envelope__get_packed_size(envelope));
    Wp__Envelope *copy =
        packed ? wp__envelope__unpack(NULL, wp__envelope__pack(envelope, packed), packed) : NULL;
    free(packed);
    return copy;
}

bool wp_planning_hold(struct wp_planning *planning, const struct wp_planned *message, uint64_t now_ms)
{
    WP_ASSERT(message->owner != 0);
    uint64_t began_ms = now_ms;
    if (may_go(planning, message, now_ms, &began_ms, now_ms)) {
        return false;
    }
    struct message *kept = malloc(sizeof *kept);
    if (!kept) {
        return false;
    }
    *kept = (struct message){.owner = message->owner,
        .publish = message->publish,
        .since_ms = now_ms,
        .began_ms = began_ms,
        .in_stream = message->in_stream,
        .envelope = wp_envelope_copy(message->envelope)};
    if (!kept->envelope ||
        wp_map_insert(&planning->lines, &kept->line, line_of(kept->owner, kept->envelope->header))) {
        wp__envelope__free_unpacked(kept->envelope, NULL);
        free(kept);
        return false;
    }
    TAILQ_INSERT_TAIL(&planning->waiting, kept, next);
    return true;
}

void wp_planning_answered(
    struct wp_planning *planning, uint32_t number, int error, struct wp_slice payload, uint64_t now_ms)
{
    const char *user = wp_plans_answered(wp_sealing_plans(planning->sealing), number, error, payload, now_ms);
    if (user && (!error || error == WP_E_UNKNOWN_RECIPIENT)) {
        wp_sealing_planned_told(planning->sealing, user, payload);
    }
    planning->review_ms = 0;
}

static struct wp_planned planned_of(const struct message *message)
{
    return (struct wp_planned){message->owner, message->publish, message->envelope, message->in_stream};
}

static void review(struct wp_planning *planning, uint64_t now_ms)
{
    struct message *next;
    planning->review_ms = now_ms + REVIEW_MS;
    for (struct message *message = TAILQ_FIRST(&planning->waiting); message; message = next) {
        next = TAILQ_NEXT(message, next);
        const struct wp_planned planned = planned_of(message);
        message->ready = may_go(planning, &planned, message->since_ms, &message->began_ms, now_ms);
        if (message->ready) {
            TAILQ_REMOVE(&planning->waiting, message, next);
            TAILQ_INSERT_TAIL(&planning->ready, message, next);
        }
    }
}

bool wp_planning_take(struct wp_planning *planning, uint64_t now_ms, struct wp_planned *ret_message)
{
    if (now_ms >= planning->review_ms) {
        review(planning, now_ms);
    }
    struct message *message = TAILQ_FIRST(&planning->ready);
    if (message) {
        *ret_message = planned_of(message);
    }
    bool found = message != NULL;
    taken_set(planning, found ? message_remove(planning, &planning->ready, message) : NULL);
    return found;
}
