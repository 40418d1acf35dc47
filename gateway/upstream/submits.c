/* Numbering, sending again and giving up.
 *
 *   1. The entries of a stream stand in the order of its PUBLISHes, and so they are sent.
 *   2. The unsent entries of a stream are a suffix (stream->unsent is its first).
 *   3. Sequences ascend along a stream; an entry that was never sent, or must get another number, has
 * sequence 0, and nothing behind it has one.
 *   4. Each sending has a ticket of its own, so the answer to an earlier sending is recognised as stale. What
 * the earlier one did is found out by the duplicate window of the shard, since the message id stays.
 *   5. What was pushed stays in `envelope`; `sealed` is sent in its place while there is one.
 *   6. A stream is in a ready list of its shard while it has unsent entries: that of the highest lane among
 * them, and in that lane they leave, for what stands before a STAT message must not hold it up. It is taken
 * out while the first has to wait for answers. */
#include "gateway/upstream/submits.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "gateway/upstream/submits_internal.h"
#include "proto/frame.h"

static const uint32_t lane_weights[LANE_COUNT] = {
    [WP__LANE__ROUTINE] = 1, [WP__LANE__URGENT] = 4, [WP__LANE__STAT] = 8};

struct shard *wp_submits_shard(const struct wp_submits *submits, uint32_t shard)
{
    WP_ASSERT(shard >= 1 && shard <= submits->shard_count);
    return &submits->shards[shard - 1];
}

int wp_submits_create(uint32_t shard_count, struct wp_submits **ret_submits)
{
    struct wp_submits *submits = calloc(1, sizeof *submits);
    struct shard *shards = calloc(shard_count, sizeof *shards);
    if (!submits || !shards) {
        free(submits);
        free(shards);
        return WP_E_NOMEM;
    }
    submits->shard_count = shard_count;
    submits->shards = shards;
    submits->slot_free = UINT32_MAX;
    wp_window_init(&submits->window);
    *ret_submits = submits;
    return WP_OK;
}

void wp_submits_destroy(struct wp_submits **submits)
{
    if (!*submits) {
        return;
    }
    WP_ASSERT((*submits)->count == 0 && (*submits)->open == 0);
    free((*submits)->shards);
    free((*submits)->slots);
    free(*submits);
    *submits = NULL;
}

void wp_submits_sealer_set(struct wp_submits *submits, wp_submit_seal seal, void *context)
{
    submits->seal = seal;
    submits->seal_context = context;
}

static int slots_grow(struct wp_submits *submits)
{
    uint32_t count = submits->slot_count ? submits->slot_count * 2 : 64;
    struct slot *grown = realloc(submits->slots, count * sizeof *grown);
    if (!grown) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = submits->slot_count; i < count; i++) {
        grown[i] = (struct slot){.next_free = i + 1 < count ? i + 1 : UINT32_MAX};
    }
    submits->slot_free = submits->slot_count;
    submits->slots = grown;
    submits->slot_count = count;
    return WP_OK;
}

/* An entry either waits (ticket 0) or is open. */
static void waiting_add(struct shard *shard, const struct entry *entry)
{
    shard->waiting_bytes += entry->size;
    entry->stream->waiting[entry->lane]++;
}

static void waiting_remove(struct shard *shard, const struct entry *entry)
{
    shard->waiting_bytes -= entry->size;
    entry->stream->waiting[entry->lane]--;
}

/* A shard holds a patient submit until another one arrives, so it must not keep that one out of the window.
 * Nor does its delay say anything about the load. */
static bool fills_window(const struct entry *entry)
{
    return entry->lane == WP__LANE__ROUTINE && !entry->is_patient;
}

static void open_add(struct wp_submits *submits, struct shard *shard, const struct entry *entry)
{
    submits->open += fills_window(entry);
    shard->open += fills_window(entry);
    shard->teams_open += entry->to_team;
    entry->stream->teams_open += entry->to_team;
}

static void open_remove(struct wp_submits *submits, struct shard *shard, const struct entry *entry)
{
    submits->open -= fills_window(entry);
    shard->open -= fills_window(entry);
    shard->teams_open -= entry->to_team;
    entry->stream->teams_open -= entry->to_team;
}

static void ready_remove(struct shard *shard, struct wp_stream *stream)
{
    if (stream->ready_lane < 0) {
        return;
    }
    struct ready_list *list = &shard->ready[stream->ready_lane];
    *(stream->ready_previous ? &stream->ready_previous->ready_next : &list->first) = stream->ready_next;
    *(stream->ready_next ? &stream->ready_next->ready_previous : &list->last) = stream->ready_previous;
    stream->ready_next = stream->ready_previous = NULL;
    stream->ready_lane = -1;
}

/* Puts the stream where its unsent entries belong, at the end; takes it out when there are none. */
static void ready_update(struct shard *shard, struct wp_stream *stream)
{
    int8_t lane = LANE_COUNT - 1;
    while (lane > 0 && stream->waiting[lane] == 0) {
        lane--;
    }
    if (stream->unsent && stream->ready_lane == lane) {
        return;
    }
    ready_remove(shard, stream);
    if (!stream->unsent) {
        return;
    }
    stream->ready_lane = lane;
    struct ready_list *list = &shard->ready[stream->ready_lane];
    stream->ready_previous = list->last;
    *(list->last ? &list->last->ready_next : &list->first) = stream;
    list->last = stream;
}

void wp_entry_unlink(struct wp_submits *submits, struct entry *entry)
{
    struct wp_stream *stream = entry->stream;
    struct shard *shard = wp_submits_shard(submits, stream->shard);
    if (entry->ticket == 0) {
        waiting_remove(shard, entry);
    } else {
        open_remove(submits, shard, entry);
    }
    stream->count--;
    stream->bytes -= entry->envelope_size;
    if (stream->unsent == entry) {
        stream->unsent = entry->next;
    }
    if (entry->previous) {
        entry->previous->next = entry->next;
    } else {
        stream->first = entry->next;
    }
    if (entry->next) {
        entry->next->previous = entry->previous;
    } else {
        stream->last = entry->previous;
    }
    if (entry->older) {
        entry->older->younger = entry->younger;
    } else {
        shard->oldest = entry->younger;
    }
    if (entry->younger) {
        entry->younger->older = entry->older;
    } else {
        shard->youngest = entry->older;
    }
    ready_update(shard, stream);
    /* Nothing numbered is under way any more: the number that a refusal gave back is the next one. */
    if (stream->refused_sequence && (!stream->first || stream->first->sequence == 0)) {
        stream->next_sequence = stream->refused_sequence;
        stream->refused_sequence = 0;
    }
}

void wp_entry_free(struct wp_submits *submits, struct entry *entry)
{
    struct slot *slot = &submits->slots[entry->slot];
    slot->entry = NULL;
    slot->next_free = submits->slot_free;
    submits->slot_free = entry->slot;
    submits->count--;
    free(entry->sealed);
    free(entry);
}

static void entry_remove(struct wp_submits *submits, struct entry *entry)
{
    wp_entry_unlink(submits, entry);
    wp_entry_free(submits, entry);
}

void wp_entry_link(struct wp_submits *submits, struct entry *entry, uint64_t now_ms)
{
    struct wp_stream *stream = entry->stream;
    struct shard *shard = wp_submits_shard(submits, stream->shard);
    entry->next = entry->younger = NULL;
    entry->previous = stream->last;
    entry->older = shard->youngest;
    entry->pushed_ms = now_ms;
    entry->ticket = entry->sequence = 0;
    *(stream->last ? &stream->last->next : &stream->first) = entry;
    stream->last = entry;
    stream->count++;
    stream->bytes += entry->envelope_size;
    *(shard->youngest ? &shard->youngest->younger : &shard->oldest) = entry;
    shard->youngest = entry;
    if (!stream->unsent) {
        stream->unsent = entry;
    }
    waiting_add(shard, entry);
    ready_update(shard, stream);
}

int wp_stream_open(struct wp_submits *submits, uint32_t shard, uint64_t owner, const char *user,
    const char *device, uint64_t epoch, struct wp_stream **ret_stream)
{
    (void)wp_submits_shard(submits, shard);
    struct wp_stream *stream = calloc(1, sizeof *stream);
    if (!stream) {
        return WP_E_NOMEM;
    }
    stream->shard = shard;
    stream->owner = owner;
    stream->user = user;
    stream->device = device;
    stream->epoch = epoch;
    stream->next_sequence = 1;
    stream->ready_lane = -1;
    *ret_stream = stream;
    return WP_OK;
}

void wp_stream_integration_set(struct wp_stream *stream)
{
    stream->integration = true;
}

void wp_stream_close(struct wp_submits *submits, struct wp_stream **stream)
{
    if (!*stream) {
        return;
    }
    while ((*stream)->first) {
        entry_remove(submits, (*stream)->first);
    }
    for (struct entry *entry = (*stream)->held, *next; entry; entry = next) {
        next = entry->next;
        wp_entry_free(submits, entry);
    }
    struct shard *shard = wp_submits_shard(submits, (*stream)->shard);
    if (shard->offered == *stream) {
        shard->offered = NULL;
    }
    free(*stream);
    *stream = NULL;
}

/* An entry with a slot and room for `size` bytes; NULL: no memory. */
static struct entry *entry_create(
    struct wp_submits *submits, struct wp_stream *stream, uint64_t publish, Wp__Lane lane, size_t size)
{
    if (submits->slot_free == UINT32_MAX && slots_grow(submits) != WP_OK) {
        return NULL;
    }
    struct entry *entry = malloc(sizeof *entry + size);
    if (!entry) {
        return NULL;
    }
    *entry = (struct entry){.stream = stream,
        .publish = publish,
        .slot = submits->slot_free,
        .generation = submits->slots[submits->slot_free].generation,
        .lane = lane <= WP__LANE__STAT ? lane : WP__LANE__ROUTINE,
        .size = size,
        .envelope_size = size};
    submits->slot_free = submits->slots[entry->slot].next_free;
    submits->slots[entry->slot].entry = entry;
    submits->count++;
    return entry;
}

int wp_stream_push(struct wp_submits *submits, struct wp_stream *stream, uint64_t publish,
    const Wp__Envelope *envelope, uint64_t now_ms)
{
    size_t size = wp__envelope__get_packed_size(envelope);
    if (size > WP_SUBMIT_ENVELOPE_MAX) {
        return WP_E_TOO_LARGE;
    }
    struct entry *entry = entry_create(submits, stream, publish, envelope->header->lane, size);
    if (!entry) {
        return WP_E_NOMEM;
    }
    entry->to_team = envelope->header->to_team;
    entry->is_patient = envelope->header->quiet && !envelope->header->to_team;
    entry->line = wp_entry_line(stream, envelope->header);
    wp__envelope__pack(envelope, entry->envelope);
    wp_entry_link(submits, entry, now_ms);
    return WP_OK;
}

int wp_stream_push_batch(struct wp_submits *submits, struct wp_stream *stream,
    const struct wp_submit_batch *batch, uint64_t now_ms)
{
    size_t size = batch->envelope.size + batch->members.size;
    WP_ASSERT(batch->number > 0 && batch->members.size > 0);
    if (size > WP_SUBMIT_ENVELOPE_MAX) {
        return WP_E_TOO_LARGE;
    }
    struct entry *entry = entry_create(submits, stream, batch->publish, batch->lane, size);
    if (!entry) {
        return WP_E_NOMEM;
    }
    entry->to_team = true;
    entry->batch = batch->number;
    entry->members_size = (uint32_t)batch->members.size;
    memcpy(entry->envelope, batch->envelope.data, batch->envelope.size);
    memcpy(entry->envelope + batch->envelope.size, batch->members.data, batch->members.size);
    wp_entry_link(submits, entry, now_ms);
    return WP_OK;
}

bool wp_stream_waits(const struct wp_stream *stream, size_t bytes)
{
    const struct entry *const lists[] = {stream->unsent, stream->held};
    size_t sum = 0;
    for (size_t i = 0; i < 2; i++) {
        for (const struct entry *at = lists[i]; at && sum <= bytes; at = at->next) {
            sum += at->size;
        }
    }
    return sum > bytes;
}

bool wp_stream_takes_copy(const struct wp_stream *stream, Wp__Lane lane)
{
    uint32_t factor = lane == WP__LANE__STAT ? WP_STREAM_COPIES_STAT_FACTOR : 1;
    return !stream || (stream->count < factor * WP_STREAM_COPIES_MAX &&
                          stream->bytes < factor * WP_STREAM_COPIES_BYTES_MAX);
}

/* Each shard keeps its part, so that one that does not answer holds up no other. */
static bool routine_may_go(const struct wp_submits *submits, const struct shard *shard)
{
    uint32_t limit = submits->window.limit;
    return submits->open < limit || shard->open * submits->shard_count < limit;
}

/* Any team may have members at the shard that lags, so the lowest rate for teams holds at all shards. */
static void teams_rate_spread(struct wp_submits *submits, uint64_t now_ms)
{
    struct wp_pacer lowest = {0};
    for (uint32_t i = 0; i < submits->shard_count; i++) {
        uint64_t rate = wp_pacer_rate(&submits->shards[i].teams_asked, now_ms);
        lowest = rate > 0 && (lowest.rate == 0 || rate < lowest.rate) ? submits->shards[i].teams_asked : lowest;
    }
    for (uint32_t i = 0; i < submits->shard_count; i++) {
        lowest.due_ns = submits->shards[i].teams.due_ns;
        submits->shards[i].teams = lowest;
    }
}

void wp_submits_throttle(struct wp_submits *submits, const Wp__Throttle *throttle, uint64_t now_ms)
{
    struct shard *shard = wp_submits_shard(submits, throttle->shard);
    now_ms += WP_BUG == 130 ? UINT32_MAX : 0; /* 130: a rate never lapses */
    wp_pacer_set(&shard->bytes[WP__LANE__ROUTINE], throttle->routine_bytes_per_s, now_ms);
    wp_pacer_set(&shard->bytes[WP__LANE__URGENT], throttle->urgent_bytes_per_s, now_ms);
    wp_pacer_set(&shard->teams_asked, throttle->team_submits_per_s, now_ms);
    teams_rate_spread(submits, now_ms);
}

uint32_t wp_submits_throttled(const struct wp_submits *submits, uint64_t now_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < submits->shard_count; i++) {
        const struct shard *shard = &submits->shards[i];
        count += wp_pacer_rate(&shard->bytes[WP__LANE__ROUTINE], now_ms) > 0 ||
                 wp_pacer_rate(&shard->teams_asked, now_ms) > 0;
    }
    return count;
}

/* The lowest of the ready lists that may be served now. */
static int list_allowed(const struct wp_submits *submits, const struct shard *shard, uint64_t now_ms)
{
    if (!wp_pacer_open(&shard->bytes[WP__LANE__URGENT], now_ms)) {
        return WP__LANE__STAT + (WP_BUG == 131); /* 131: STAT is throttled with urgent messages */
    }
    return wp_pacer_open(&shard->bytes[WP__LANE__ROUTINE], now_ms) && routine_may_go(submits, shard)
               ? WP__LANE__ROUTINE
               : WP__LANE__URGENT;
}

static bool team_must_wait(const struct shard *shard, const struct wp_stream *stream)
{
    return stream->unsent->to_team && stream->teams_open > 0 && shard->teams_open >= WP_TEAMS_OPEN_MAX &&
           stream->ready_lane == WP__LANE__ROUTINE;
}

/* The link lane that the next message of the stream is to take. */
static Wp__Lane lane_of(const struct wp_stream *stream, uint64_t turn)
{
    return stream->turn == turn ? stream->turn_lane : (Wp__Lane)stream->ready_lane;
}

/* `lowest` is about the lanes of the link, `allowed` about what waits in a stream. */
static struct wp_stream *ready_choose(
    struct shard *shard, Wp__Lane lowest, int allowed, uint64_t turn, uint64_t now_ms)
{
    for (int round = 0; round < 2; round++) {
        for (int lane = WP__LANE__STAT; lane >= (int)lowest && lane >= allowed; lane--) {
            bool no_teams = lane == WP__LANE__ROUTINE && !wp_pacer_open(&shard->teams, now_ms);
            struct wp_stream *stream = shard->budget[lane] > 0 ? shard->ready[lane].first : NULL;
            while (stream && (lane_of(stream, turn) < lowest || (no_teams && stream->unsent->to_team))) {
                stream = stream->ready_next;
            }
            if (stream) {
                return stream;
            }
        }
        memcpy(shard->budget, lane_weights, sizeof lane_weights);
    }
    return NULL;
}

bool wp_submits_next(struct wp_submits *submits, uint32_t shard_number, Wp__Lane lowest, uint64_t turn,
    uint64_t now_ms, Wp__Submit *ret_submit, Wp__Lane *ret_lane)
{
    struct shard *shard = wp_submits_shard(submits, shard_number);
    if (now_ms < shard->retry_ms) {
        return false;
    }
    int allowed = list_allowed(submits, shard, now_ms);
    struct wp_stream *stream;
    while ((stream = ready_choose(shard, lowest, allowed, turn, now_ms))) {
        if (wp_stream_must_wait(stream) || team_must_wait(shard, stream)) {
            ready_remove(shard, stream); /* each answer puts it back */
        } else if (!wp_stream_hold_next(submits, stream)) {
            break;
        }
    }
    shard->offered = stream;
    if (!stream) {
        return false;
    }
    struct entry *entry = stream->unsent;
    shard->offered_turn = turn;
    shard->offered_ms = now_ms;
    shard->offered_lane = lane_of(stream, turn);
    uint32_t generation = submits->slots[entry->slot].generation + 1;
    wp__submit__init(ret_submit);
    ret_submit->ticket = (uint64_t)(generation ? generation : 1) << 32 | entry->slot;
    ret_submit->shard = shard_number;
    ret_submit->user = (char *)(uintptr_t)stream->user;
    ret_submit->device = (char *)(uintptr_t)stream->device;
    ret_submit->epoch = stream->epoch;
    ret_submit->sequence = entry->sequence ? entry->sequence : stream->next_sequence;
    size_t size = entry->size - entry->members_size;
    ret_submit->envelope = (ProtobufCBinaryData){size, entry->sealed ? entry->sealed : entry->envelope};
    ret_submit->members = wp_lend_bytes(entry->batch ? entry->envelope + size : NULL, entry->members_size);
    ret_submit->integration = stream->integration;
    *ret_lane = shard->offered_lane;
    return true;
}

void wp_submits_sent(struct wp_submits *submits, uint32_t shard_number)
{
    struct shard *shard = wp_submits_shard(submits, shard_number);
    struct wp_stream *stream = shard->offered;
    WP_ASSERT(stream && stream->unsent);
    struct entry *entry = stream->unsent;
    struct slot *slot = &submits->slots[entry->slot];
    slot->generation = slot->generation + 1 ? slot->generation + 1 : 1;
    entry->ticket = (uint64_t)slot->generation << 32 | entry->slot;
    entry->attempts++;
    entry->sent_ms = shard->offered_ms;
    if (entry->sequence == 0) {
        entry->sequence = stream->next_sequence++;
    }
    waiting_remove(shard, entry);
    open_add(submits, shard, entry);
    if (entry->lane != WP__LANE__STAT) {
        wp_pacer_charge(&shard->bytes[entry->lane], (uint32_t)entry->size, shard->offered_ms);
    }
    if (entry->lane == WP__LANE__ROUTINE && entry->to_team) {
        wp_pacer_charge(&shard->teams, 1, shard->offered_ms);
    }
    shard->budget[stream->ready_lane] -= shard->budget[stream->ready_lane] > 0;
    stream->unsent = entry->next;
    stream->turn = shard->offered_turn;
    stream->turn_lane = shard->offered_lane;
    shard->offered = NULL;
    /* To the end of its list, also when the lane stays: devices take turns. */
    ready_remove(shard, stream);
    ready_update(shard, stream);
}

void wp_submits_unsend(struct wp_submits *submits, struct entry *entry, bool renumber)
{
    struct wp_stream *stream = entry->stream;
    struct shard *shard = wp_submits_shard(submits, stream->shard);
    stream->unsent = entry;
    for (; entry; entry = entry->next) {
        if (entry->ticket != 0) {
            waiting_add(shard, entry);
            open_remove(submits, shard, entry);
            entry->ticket = 0;
        }
        if (renumber) {
            entry->sequence = 0;
        }
    }
    ready_update(shard, stream);
}

/* The shard expects `from` next. What stands at or behind it, and all from the refused entry on, gets new
 * numbers. */
static void renumber_from(struct wp_submits *submits, struct entry *refused, uint64_t from)
{
    struct wp_stream *stream = refused->stream;
    struct entry *entry = stream->first;
    while (entry != refused && entry->sequence < from) {
        entry = entry->next;
    }
    wp_submits_unsend(submits, entry, true);
    stream->next_sequence = from;
    stream->refused_sequence = 0;
}

/* The batch did not consume its number, so the shard has taken nothing that stands behind it. After a refusal
 * before the log that is certain only for a first sending; a number that is too high is corrected. */
static void batches_withdraw(struct wp_submits *submits, struct entry *stale, bool applied)
{
    renumber_from(
        submits, stale, applied || stale->attempts == 1 ? stale->sequence : stale->stream->next_sequence);
    for (struct entry *at = stale->next, *next; at; at = next) {
        next = at->next;
        if (at->batch) {
            entry_remove(submits, at);
        }
    }
}

/* An earlier sending may have reached the log, though: the message is not refused then, and whoever sends it
 * again will know. */
int wp_entry_refused(struct entry *entry, int error)
{
    struct wp_stream *stream = entry->stream;
    if (entry->attempts > 1) {
        return WP_E_UNAVAILABLE;
    }
    if (stream->refused_sequence == 0 || entry->sequence < stream->refused_sequence) {
        stream->refused_sequence = entry->sequence;
    }
    return error;
}

struct entry *wp_entry_find(const struct wp_submits *submits, uint64_t ticket)
{
    uint32_t slot = (uint32_t)ticket;
    struct entry *entry = slot < submits->slot_count ? submits->slots[slot].entry : NULL;
    return entry && entry->ticket != 0 && entry->ticket == ticket ? entry : NULL;
}

/* A list that comes with a refusal says that the log did not make it. */
static bool refused_before_log(const Wp__SubmitReply *reply)
{
    return reply->error == WP_E_DISK_RESERVE || reply->error == WP_E_PLAIN_REFUSED ||
           reply->devices.len > 0 || reply->team.len > 0;
}

void wp_submits_stale_reply(struct wp_submits *submits, const Wp__SubmitReply *reply)
{
    uint32_t slot = (uint32_t)reply->ticket, generation = (uint32_t)(reply->ticket >> 32);
    struct entry *entry = slot < submits->slot_count ? submits->slots[slot].entry : NULL;
    if (entry && entry->ticket != reply->ticket && entry->attempts > 0 && refused_before_log(reply) &&
        generation - entry->generation - 1 < submits->slots[slot].generation - entry->generation) {
        entry->attempts--;
    }
}

struct wp_slice wp_submits_envelope(const struct wp_submits *submits, uint64_t ticket)
{
    const struct entry *entry = wp_entry_find(submits, ticket);
    return entry ? wp_slice(entry->envelope, entry->envelope_size) : wp_slice(NULL, 0);
}

uint64_t wp_submits_owner(const struct wp_submits *submits, uint64_t ticket)
{
    const struct entry *entry = wp_entry_find(submits, ticket);
    return entry ? entry->stream->owner : 0;
}

uint32_t wp_submits_shard_of(const struct wp_submits *submits, uint64_t ticket)
{
    const struct entry *entry = wp_entry_find(submits, ticket);
    return entry ? entry->stream->shard : 0;
}

/* A hand-over takes milliseconds, an election longer. */
static void shard_pause(struct shard *shard, uint64_t now_ms)
{
    if (now_ms < shard->retry_ms) {
        return; /* one more answer to the same try */
    }
    uint64_t pause_ms = shard->pause_ms ? 2 * shard->pause_ms : WP_SUBMIT_RETRY_MS / 10;
    shard->pause_ms = pause_ms < WP_SUBMIT_RETRY_MS ? pause_ms : WP_SUBMIT_RETRY_MS;
    shard->retry_ms = now_ms + shard->pause_ms;
}

bool wp_submits_reply(struct wp_submits *submits, const Wp__SubmitReply *reply, uint64_t now_ms,
    struct wp_submit_answer *ret_answer)
{
    struct entry *entry = wp_entry_find(submits, reply->ticket);
    if (!entry) {
        return false;
    }
    struct wp_stream *stream = entry->stream;
    int error = reply->error;
    switch (error) {
    case WP_E_RESEND:
        if (reply->resend_from > 0) {
            renumber_from(submits, entry, reply->resend_from);
            return false;
        }
        /* A number that makes no sense: tried again later. */
        __attribute__((fallthrough));
    case WP_E_NOT_LEADER:
    case WP_E_UNAVAILABLE:
        wp_submits_unsend(submits, entry, false);
        shard_pause(wp_submits_shard(submits, stream->shard), now_ms);
        return false;
    case WP_E_NOT_SEALED:
    case WP_E_STALE_DEVICES:
        if (entry->batch) {
            batches_withdraw(submits, entry, error == WP_E_STALE_DEVICES);
            break;
        }
        error = reply->team.len > 0 ? wp_entry_refused(entry, error)
                                    : wp_submit_seal_again(submits, entry, reply);
        if (!error) {
            return false;
        }
        break;
    default:
        if (refused_before_log(reply)) {
            error = wp_entry_refused(entry, error);
        }
        break;
    }
    struct shard *shard = wp_submits_shard(submits, stream->shard);
    if (!error && fills_window(entry) && now_ms >= entry->sent_ms) {
        wp_window_answered(&submits->window, now_ms - entry->sent_ms, submits->open, now_ms);
    }
    shard->answered_ms = now_ms;
    shard->pause_ms = 0;
    *ret_answer = (struct wp_submit_answer){stream->owner, entry->publish, error, reply->accepted_ms,
        reply->locked, stream->shard, reply->unreachable, entry->batch, 0, reply->first_ms,
        entry->attempts > 1};
    entry_remove(submits, entry);
    return true;
}

void wp_submits_shard_lost(struct wp_submits *submits, uint32_t shard_number)
{
    struct shard *shard = wp_submits_shard(submits, shard_number);
    for (struct entry *entry = shard->oldest; entry; entry = entry->younger) {
        if (entry->stream->unsent != entry->stream->first) {
            wp_submits_unsend(submits, entry->stream->first, false);
        }
    }
}

void wp_submits_shard_found(struct wp_submits *submits, uint32_t shard_number)
{
    struct shard *shard = wp_submits_shard(submits, shard_number);
    shard->retry_ms = shard->pause_ms = 0;
}

bool wp_submits_give_up(struct wp_submits *submits, uint32_t shard_number, bool up, uint64_t now_ms,
    struct wp_submit_answer *ret_answer)
{
    struct shard *shard = wp_submits_shard(submits, shard_number);
    for (struct entry *entry = shard->oldest; entry; entry = entry->younger) {
        uint64_t age_ms = now_ms - entry->pushed_ms;
        if (age_ms < WP_SUBMIT_WAIT_MS) {
            return false;
        }
        bool waits = (entry->ticket == 0 || !up) && now_ms - shard->answered_ms >= WP_SUBMIT_WAIT_MS;
        if (waits || age_ms >= WP_SUBMIT_ANSWER_MS) {
            *ret_answer = (struct wp_submit_answer){entry->stream->owner, entry->publish,
                waits ? WP_E_UNAVAILABLE : WP_E_TIMEOUT, 0, false, shard_number, false, entry->batch, 0, 0,
                false};
            entry_remove(submits, entry);
            return true;
        }
    }
    return false;
}

uint64_t wp_submits_waiting_bytes(const struct wp_submits *submits, uint32_t shard)
{
    return wp_submits_shard(submits, shard)->waiting_bytes;
}

uint64_t wp_submits_count(const struct wp_submits *submits)
{
    return submits->count;
}

uint64_t wp_submits_routine_open(const struct wp_submits *submits)
{
    return submits->open;
}
