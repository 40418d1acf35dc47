/* Messages are listed by descending lane, and within a lane by age. The members that a message still has on
 * one shard form a linked list of indices. */
#include "gateway/upstream/copy_queue.h"

#include <stdlib.h>

#include "base/error.h"

struct member {
    char *name;
    uint32_t next; /* Index + 1 of the next member on the same shard; 0 at the end. */
};

struct wp_queued_message {
    struct wp_queued_message *next;
    uint64_t publish;
    uint64_t queued_ms;
    uint32_t left;
    Wp__Envelope *source; /* Owns everything that `copy` and `header` point to. */
    Wp__Envelope copy;
    Wp__Header header;
    struct member *members; /* One allocation; the names follow the array. */
    uint32_t first[];       /* By shard - 1, encoded as member.next. */
};

static void message_free(struct wp_queued_message *message)
{
    wp__envelope__free_unpacked(message->source, NULL);
    free(message->members);
    free(message);
}

void wp_copy_queue_fini(struct wp_copy_queue *queue)
{
    while (queue->first) {
        struct wp_queued_message *message = queue->first;
        queue->first = message->next;
        message_free(message);
    }
}

static bool envelope_keep(struct wp_queued_message *message, const Wp__Envelope *envelope)
{
    uint8_t *packed = malloc(wp__envelope__get_packed_size(envelope));
    if (packed) {
        message->source = wp__envelope__unpack(NULL, wp__envelope__pack(envelope, packed), packed);
        free(packed);
    }
    if (!message->source) {
        return false;
    }
    message->header = *message->source->header;
    message->header.team = message->header.recipient;
    message->header.to_team = false;
    message->copy = *message->source;
    message->copy.header = &message->header;
    return true;
}

static bool members_keep(struct wp_queued_message *message, const struct wp_copy_members *members)
{
    size_t size = (members->count + 1) * sizeof(struct member);
    for (uint32_t i = 0; i < members->count; i++) {
        size += strlen(members->names[i]) + 1;
    }
    message->members = malloc(size);
    if (!message->members) {
        return false;
    }
    char *name = (char *)&message->members[members->count];
    for (uint32_t i = members->count; i-- > 0;) {
        size_t name_size = strlen(members->names[i]) + 1;
        uint32_t *first = &message->first[members->shards[i] - 1];
        message->members[i] = (struct member){memcpy(name, members->names[i], name_size), *first};
        *first = i + 1;
        name += name_size;
    }
    message->left = members->count;
    return true;
}

int wp_copy_queue_add(struct wp_copy_queue *queue, uint64_t publish, const Wp__Envelope *envelope,
    const struct wp_copy_members *members, uint64_t now_ms)
{
    struct wp_queued_message *message =
        calloc(1, sizeof *message + members->shard_count * sizeof message->first[0]);
    if (!message) {
        return WP_E_NOMEM;
    }
    if (!envelope_keep(message, envelope) || !members_keep(message, members)) {
        message_free(message);
        return WP_E_NOMEM;
    }
    message->publish = publish;
    message->queued_ms = now_ms;
    struct wp_queued_message **place = &queue->first;
    while (*place && (*place)->header.lane >= message->header.lane) {
        place = &(*place)->next;
    }
    message->next = *place;
    *place = message;
    return WP_OK;
}

/* Takes a member from the first message that qualifies, and frees the exhausted messages before it. */
static struct wp_queued_message *member_take(
    struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint64_t before_ms)
{
    for (struct wp_queued_message **place = &queue->first; *place;) {
        struct wp_queued_message *message = *place;
        uint32_t *first = &message->first[shard - 1];
        if (message->left == 0) {
            *place = message->next;
            message_free(message);
        } else if (*first && (message->publish == publish || message->queued_ms <= before_ms)) {
            message->header.recipient = message->members[*first - 1].name;
            *first = message->members[*first - 1].next;
            message->left--;
            return message;
        } else {
            place = &message->next;
        }
    }
    return NULL;
}

const Wp__Envelope *wp_copy_queue_take(struct wp_copy_queue *queue, uint32_t shard, uint64_t *ret_publish)
{
    const struct wp_queued_message *message = member_take(queue, shard, 0, UINT64_MAX);
    if (!message) {
        return NULL;
    }
    *ret_publish = message->publish;
    return &message->copy;
}

uint64_t wp_copy_queue_abandon(
    struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint64_t before_ms)
{
    const struct wp_queued_message *message = member_take(queue, shard, publish, before_ms);
    return message ? message->publish : 0;
}
