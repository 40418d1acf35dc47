/* Messages are listed by descending lane, and within a lane by age.
 *
 * 1. A member is queued, in exactly one batch that has no answer, or settled.
 * 2. A message gives a shard nothing while one before it in the list has members queued there.
 * 3. A member whose devices are unknown goes into a batch without key parts, and the reply brings them. The
 *    shard would refuse every batch behind such a probe, so none is made until then. Only a higher lane goes
 * on, because the probe may be throttled. */
#include "gateway/upstream/copy_queue.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "proto/dispatch_wire.h"
#include "proto/wire.h"

#define QUEUED 0U
#define SETTLED UINT32_MAX
#define EARLY_PARTS_MIN 64U /* A batch of so many does not wait for the remaining key agreements. */

struct queued_member {
    char *name;
    uint32_t batch; /* Its number, QUEUED or SETTLED. */
    uint8_t name_size;
    uint8_t sealings; /* How often a shard has called it stale. */
};

/* A message's members on one shard. */
struct member_range {
    uint32_t begin, end;
    uint32_t next; /* Nobody before this one is queued. */
    uint32_t queued;
    uint32_t probe; /* The number of that batch; 0: there is none. */
};

struct wp_queued_message {
    struct wp_queued_message *next;
    uint64_t publish;
    uint64_t queued_ms;
    uint32_t left; /* Members who are not settled. */
    bool for_people;
    Wp__Envelope *source; /* Owns everything that the next three point to. */
    struct wp_sealed_letter letter;
    struct queued_member *members; /* One allocation; the names follow the array. */
    struct member_range ranges[];  /* By shard - 1. */
};

/* The members of one batch have the same form. */
enum form { FORM_SEALED, FORM_PLAIN, FORM_UNREADABLE, FORM_UNSETTLED };

struct selection {
    enum form form;
    struct queued_member *members[WP_BATCH_MEMBERS_MAX];
    struct wp_recipient *recipients[WP_BATCH_MEMBERS_MAX]; /* Those whose devices are known. */
    uint32_t count, recipient_count, parts;
};

static void message_free(struct wp_queued_message *message)
{
    wp_sealed_letter_fini(&message->letter);
    wp__envelope__free_unpacked(message->source, NULL);
    free(message->members);
    free(message);
}

static void settled_free(struct wp_copy_queue *queue)
{
    for (struct wp_queued_message **place = &queue->first; *place;) {
        struct wp_queued_message *message = *place;
        if (message->left == 0) {
            *place = message->next;
            message_free(message);
        } else {
            place = &message->next;
        }
    }
    if (!queue->first) {
        wp_buffer_free(&queue->envelope);
        wp_buffer_free(&queue->members);
    }
}

void wp_copy_queue_fini(struct wp_copy_queue *queue)
{
    for (struct wp_queued_message *message = queue->first; message; message = message->next) {
        message->left = 0;
    }
    settled_free(queue);
}

static bool members_keep(struct wp_queued_message *message, const struct wp_copy_members *members)
{
    size_t size = (members->count + 1) * sizeof(struct queued_member);
    for (uint32_t i = 0; i < members->count; i++) {
        size += strlen(members->names[i]) + 1;
        message->ranges[members->shards[i] - 1].queued++;
    }
    message->members = malloc(size);
    if (!message->members) {
        return false;
    }
    for (uint32_t i = 0, begin = 0; i < members->shard_count; i++) {
        struct member_range *range = &message->ranges[i];
        range->begin = range->next = range->end = begin;
        begin += range->queued;
    }
    char *name = (char *)&message->members[members->count];
    for (uint32_t i = 0; i < members->count; i++) {
        size_t name_size = strlen(members->names[i]);
        WP_ASSERT(name_size <= WP_NAME_SIZE_MAX);
        message->members[message->ranges[members->shards[i] - 1].end++] = (struct queued_member){
            .name = memcpy(name, members->names[i], name_size + 1), .name_size = (uint8_t)name_size};
        name += name_size + 1;
    }
    message->left = members->count;
    return true;
}

static Wp__Lane lane_of(const struct wp_queued_message *message)
{
    return message->source->header->lane;
}

int wp_copy_queue_add(struct wp_copy_queue *queue, uint64_t publish, struct wp_slice envelope,
    const struct wp_copy_members *members, uint64_t now_ms)
{
    struct wp_queued_message *message =
        calloc(1, sizeof *message + members->shard_count * sizeof message->ranges[0]);
    if (!message) {
        return WP_E_NOMEM;
    }
    message->source = wp__envelope__unpack(NULL, envelope.size, envelope.data);
    if (!message->source || !members_keep(message, members)) {
        message_free(message);
        return WP_E_NOMEM;
    }
    message->source->header->team_epoch = members->epoch;
    message->publish = publish;
    message->queued_ms = now_ms;
    message->for_people = members->for_people;
    struct wp_queued_message **place = &queue->first;
    while (*place && lane_of(*place) >= lane_of(message)) {
        place = &(*place)->next;
    }
    message->next = *place;
    *place = message;
    return WP_OK;
}

Wp__Lane wp_copy_queue_lane(const struct wp_copy_queue *queue)
{
    return queue->first ? lane_of(queue->first) : WP__LANE__ROUTINE;
}

static struct wp_slice name_of(const struct queued_member *member)
{
    return wp_slice(member->name, member->name_size);
}

static enum form form_of(const struct wp_queued_message *message, const struct queued_member *member,
    const struct wp_recipient *known)
{
    if (member->sealings > WP_SUBMIT_SEALINGS_MAX) {
        return FORM_UNSETTLED;
    }
    if (known && wp_recipient_is_integration(known)) {
        return FORM_PLAIN;
    }
    return known && wp_recipient_devices(known) > 0 && message->letter.refusal ? FORM_UNREADABLE
                                                                               : FORM_SEALED;
}

/* Selects queued members who have the form of the first, and agrees keys with them while the work lasts.
 * Returns false if the batch is to wait for further agreements. */
static bool members_select(struct wp_queued_message *message, struct member_range *range,
    const struct wp_copy_turn *turn, struct selection *selection)
{
    while (message->members[range->next].batch != QUEUED) {
        range->next++;
        WP_ASSERT(range->next < range->end);
    }
    bool complete = true;
    for (uint32_t i = range->next; i < range->end && selection->count < WP_BATCH_MEMBERS_MAX; i++) {
        struct queued_member *member = &message->members[i];
        if (member->batch != QUEUED) {
            continue;
        }
        struct wp_recipient *known = wp_sealing_find(turn->sealing, name_of(member));
        enum form form = form_of(message, member, known);
        selection->form = i == range->next ? form : selection->form;
        if (form != selection->form) {
            continue;
        }
        if (known && form == FORM_SEALED) {
            if (selection->parts + wp_recipient_devices(known) > WP_KEY_PARTS_MAX) {
                break;
            }
            uint32_t due = wp_recipient_agreements_due(known, turn->cluster_ms);
            if (due > 0 && turn->work->agreements <= 0) {
                complete = false;
                continue;
            }
            if (due > 0) {
                wp_recipient_agree(known, turn->cluster_ms);
                turn->work->agreements -= (int32_t)due;
            }
            selection->recipients[selection->recipient_count++] = known;
            selection->parts += wp_recipient_devices(known);
        }
        selection->members[selection->count++] = member;
    }
    return complete || selection->parts >= EARLY_PARTS_MIN;
}

[[nodiscard]] static int batch_pack(struct wp_copy_queue *queue, const struct wp_queued_message *message,
    const struct selection *selection, struct wp_sealing *sealing)
{
    queue->members.size = queue->envelope.size = 0;
    uint8_t *p = wp_buffer_reserve(&queue->members, (size_t)selection->count * (2 + WP_NAME_SIZE_MAX));
    if (!p) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < selection->count; i++) {
        p = wp_wire_put_slice(p, WP_MEMBERS_FIELD, name_of(selection->members[i]));
    }
    queue->members.size = (size_t)(p - queue->members.data);
    if (selection->form == FORM_SEALED) {
        return wp_sealed_letter_pack(
            sealing, &message->letter, selection->recipients, selection->recipient_count, &queue->envelope);
    }
    p = wp_buffer_reserve(&queue->envelope, wp__envelope__get_packed_size(message->source));
    if (!p) {
        return WP_E_NOMEM;
    }
    queue->envelope.size = wp__envelope__pack(message->source, p);
    const Wp__Header *header = message->source->header;
    if (!message->for_people || (header->alert.len == 0 && header->link_key.len == 0)) {
        return WP_OK;
    }
    /* Whichever batch is accepted first replaces or follows a page, whose readers then need the text. */
    return wp_sealed_letter_attach(sealing, &message->letter, &queue->envelope);
}

static bool batch_take(struct wp_copy_queue *queue, struct wp_queued_message *message,
    struct member_range *range, const struct wp_copy_turn *turn, struct wp_taken_copies *taken)
{
    struct selection selection = {0};
    int error = WP_OK;
    if (message->letter.body.size == 0) {
        error = wp_sealed_letter_make(turn->sealing, message->source, &message->letter);
    }
    if (!members_select(message, range, turn, &selection)) {
        return false;
    }
    WP_ASSERT(selection.count > 0 && selection.count <= range->queued);
    queue->last_batch = queue->last_batch % (SETTLED - 1) + 1;
    for (uint32_t i = 0; i < selection.count; i++) {
        selection.members[i]->batch = queue->last_batch;
    }
    range->queued -= selection.count;
    if (selection.form == FORM_SEALED && selection.recipient_count < selection.count) {
        range->probe = queue->last_batch;
    }
    taken->error = error                              ? error
                   : selection.form == FORM_UNSETTLED ? WP_E_UNAVAILABLE
                   : selection.form == FORM_UNREADABLE
                       ? message->letter.refusal
                       : batch_pack(queue, message, &selection, turn->sealing);
    turn->work->parts -= (int32_t)(selection.parts + queue->envelope.size / 1024);
    taken->batch.number = queue->last_batch;
    taken->batch.lane = lane_of(message);
    taken->batch.envelope = wp_slice(queue->envelope.data, queue->envelope.size);
    taken->batch.members = wp_slice(queue->members.data, queue->members.size);
    return true;
}

static struct wp_queued_message *message_next(const struct wp_copy_queue *queue, uint32_t shard)
{
    struct wp_queued_message *message = queue->first;
    while (message && !message->ranges[shard - 1].probe && message->ranges[shard - 1].queued == 0) {
        message = message->next;
    }
    return message && !message->ranges[shard - 1].probe ? message : NULL;
}

bool wp_copy_queue_take(struct wp_copy_queue *queue, uint32_t shard, const struct wp_copy_turn *turn,
    struct wp_taken_copies *ret_taken)
{
    settled_free(queue);
    struct wp_queued_message *message = message_next(queue, shard);
    if (!message || lane_of(message) < turn->lowest) {
        return false;
    }
    *ret_taken = (struct wp_taken_copies){.batch.publish = message->publish};
    return wp_sealing_work_left(*turn->work) &&
           batch_take(queue, message, &message->ranges[shard - 1], turn, ret_taken);
}

static bool is_listed(const Wp__SubmitReply *reply, const struct queued_member *member)
{
    for (size_t i = 0; i < reply->n_stale; i++) {
        if (strcmp(reply->stale[i]->user, member->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Numbers wrap around. */
static bool is_later(uint32_t number, uint32_t batch)
{
    return number != QUEUED && number != SETTLED && (int32_t)(number - batch) > 0;
}

void wp_copy_queue_stale(
    struct wp_copy_queue *queue, uint32_t shard, uint32_t batch, const Wp__SubmitReply *reply)
{
    bool applied = reply->error == WP_E_STALE_DEVICES;
    for (struct wp_queued_message *message = queue->first; message; message = message->next) {
        struct member_range *range = &message->ranges[shard - 1];
        for (uint32_t i = range->begin; i < range->end; i++) {
            struct queued_member *member = &message->members[i];
            /* A reply that names nobody is not believed to have served anybody. */
            bool listed = member->batch == batch && (reply->n_stale == 0 || is_listed(reply, member));
            if (listed || (member->batch == batch && !applied) || is_later(member->batch, batch)) {
                member->batch = QUEUED;
                member->sealings += listed;
                range->queued++;
                range->next = i < range->next ? i : range->next;
            }
        }
        range->probe = is_later(range->probe, batch) ? 0 : range->probe;
    }
}

static uint32_t members_settle(
    struct wp_queued_message *message, const struct member_range *range, uint32_t batch)
{
    uint32_t count = 0;
    for (uint32_t i = range->begin; i < range->end; i++) {
        if (message->members[i].batch == batch) {
            message->members[i].batch = SETTLED;
            count++;
        }
    }
    WP_ASSERT(count <= message->left);
    message->left -= count;
    return count;
}

uint32_t wp_copy_queue_settle(struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint32_t batch)
{
    struct wp_queued_message *message = queue->first;
    while (message && message->publish != publish) {
        message = message->next;
    }
    WP_ASSERT(message && batch != QUEUED && batch != SETTLED);
    struct member_range *range = &message->ranges[shard - 1];
    range->probe = range->probe == batch ? 0 : range->probe;
    uint32_t count = members_settle(message, range, batch);
    settled_free(queue);
    return count;
}

uint32_t wp_copy_queue_abandon(
    struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint64_t before_ms, uint64_t *ret_publish)
{
    for (struct wp_queued_message *message = queue->first; message; message = message->next) {
        struct member_range *range = &message->ranges[shard - 1];
        if (range->queued > 0 && (message->publish == publish || message->queued_ms <= before_ms)) {
            range->queued = 0;
            *ret_publish = message->publish;
            return members_settle(message, range, QUEUED);
        }
    }
    return 0;
}
