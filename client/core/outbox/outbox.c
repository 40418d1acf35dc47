/* Invariant: core->outgoing has one entry for each row of the table OUTBOX. */
#include "client/core/outbox/outbox.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/photos.h"
#include "proto/address.h"

void wp_id_make(const struct wp_core *core, uint8_t ret_id[WP_UUID_SIZE])
{
    uint8_t random[10];
    randombytes_buf(random, sizeof random);
    wp_uuid7_make(core->now_ms, random, ret_id);
}

[[nodiscard]] static int entry_add(struct wp_core *core, int64_t key, const Wp__HomeOutgoing *outgoing)
{
    if (WP_ARRAY_RESERVE(core->outgoing, core->outgoing_count, core->outgoing_capacity, 16)) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    struct wp_outgoing *entry = &core->outgoing[core->outgoing_count++];
    *entry = (struct wp_outgoing){
        .key = key, .to_team = outgoing->to_team, .alone = outgoing->alone, .lane = (uint8_t)outgoing->lane};
    entry->photo = outgoing->photo;
    entry->replay = outgoing->replay;
    entry->follows = outgoing->follows;
    entry->message = outgoing->message;
    entry->recalls = outgoing->recalls;
    entry->answers = outgoing->answers;
    entry->cancelled = outgoing->cancelled;
    entry->is_on_page = outgoing->is_on_page;
    entry->is_time_estimated = outgoing->clock.len > 0;
    snprintf(entry->to, sizeof entry->to, "%s", outgoing->to);
    return WP_OK;
}

/* Replays are added newest first, and were written before everything else that is queued. */
static int entry_compare(const void *first, const void *second)
{
    const struct wp_outgoing *a = first, *b = second;
    int64_t a_place = a->replay ? -a->key : a->key, b_place = b->replay ? -b->key : b->key;
    return (a_place > b_place) - (a_place < b_place);
}

int wp_outbox_load(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_OUTBOX};
    struct wp_row row;
    int error;
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        Wp__HomeOutgoing *outgoing;
        wp_arena_reset(&core->arena);
        error = wp_row_head(core, &row, &wp__home_outgoing__descriptor, (ProtobufCMessage **)&outgoing);
        error = error ? error : entry_add(core, row.key, outgoing);
        if (error) {
            return error;
        }
    }
    if (core->outgoing_count > 1) {
        qsort(core->outgoing, core->outgoing_count, sizeof *core->outgoing, entry_compare);
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

unsigned wp_outbox_stat_count(const struct wp_core *core)
{
    unsigned count = 0;
    for (size_t i = 0; i < core->outgoing_count; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        count += entry->lane == WP__LANE__STAT && entry->message != 0 && !entry->follows && !entry->cancelled;
    }
    return count;
}

/* The key of the message for which somebody waits until the letter has left, or 0. */
static int64_t awaited_key(const struct wp_outgoing *entry)
{
    bool is_paging = entry->is_on_page || entry->lane != WP__LANE__ROUTINE ||
                     wp_address_parse(entry->to).kind == WP_ADDRESS_ROLE;
    if (entry->follows || entry->cancelled) {
        return 0;
    }
    if (is_paging && entry->message != 0) {
        return entry->message;
    }
    return entry->answers;
}

unsigned wp_outbox_paging_count(const struct wp_core *core)
{
    unsigned count = 0;
    int64_t last = 0; /* The letters that take one message to several people are queued together. */
    for (size_t i = 0; i < core->outgoing_count; i++) {
        int64_t key = awaited_key(&core->outgoing[i]);
        if (key != 0 && key != last) {
            count++;
            last = key;
        }
    }
    for (uint32_t i = 0; i < core->acts.count; i++) {
        count += core->acts.pages[i].awaited_acts;
    }
    return count;
}

bool wp_outbox_resends(const struct wp_core *core, int64_t key, const char *person)
{
    bool found = false;
    for (size_t i = 0; i < core->outgoing_count && !found; i++) {
        const struct wp_outgoing *entry = &core->outgoing[i];
        found = entry->alone && entry->message == key && strcmp(entry->to, person) == 0;
    }
    return found;
}

void wp_outbox_unseal(struct wp_outgoing *entry)
{
    for (size_t i = 0; entry->parts && i < WP_CONNECTION_PARTS_MAX; i++) {
        wp_buffer_free(&entry->parts->slots[i].sealed);
    }
    free(entry->parts);
    entry->parts = NULL;
    wp_buffer_free(&entry->sealed);
}

void wp_outbox_free(struct wp_core *core)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        wp_outbox_unseal(&core->outgoing[i]);
    }
    free(core->outgoing);
    core->outgoing = NULL;
    core->outgoing_count = core->outgoing_capacity = 0;
}

int wp_outbox_save(
    struct wp_core *core, struct wp_row *row, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    struct wp_buffer packed = WP_BUFFER_INIT;
    int error = wp_core_fail(core, wp_pack(&letter->base, &packed));
    error =
        error ? error
              : wp_row_save(core, WP_TABLE_OUTBOX, row, &outgoing->base, wp_slice(packed.data, packed.size));
    if (packed.data) {
        sodium_memzero(packed.data, packed.size);
    }
    wp_buffer_free(&packed);
    return error;
}

int wp_outbox_add(struct wp_core *core, Wp__HomeOutgoing *outgoing, const Wp__Letter *letter)
{
    if (core->outgoing_count >= WP_OUTBOX_MAX || core->is_replaying) {
        return WP_E_FULL;
    }
    uint8_t id[WP_UUID_SIZE], clock[WP_TIME_SAMPLE_SIZE];
    struct wp_row row = {0};
    if (outgoing->id.len == 0) {
        wp_id_make(core, id);
        outgoing->id = wp_binary(wp_slice(id, sizeof id));
    }
    const Wp__Thread *thread = letter->thread;
    outgoing->is_on_page =
        letter->as_page || (thread && thread->is_chosen && (!thread->is_quiet || thread->n_newcomers > 0));
    outgoing->created_ms = core->now_ms;
    if (!core->time_known && core->sample) {
        struct wp_time_sample sample = core->sample(core->port.context);
        wp_time_sample_encode(&sample, clock);
        outgoing->clock = wp_binary(wp_slice(clock, sizeof clock));
    }
    int error = wp_outbox_save(core, &row, outgoing, letter);
    return error ? error : entry_add(core, row.key, outgoing);
}

/* A thumbs-up reads "Sending" until its last letter has left. */
static void answer_sent(struct wp_core *core, int64_t key)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        if (core->outgoing[i].answers == key) {
            return;
        }
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    if (wp_message_get(core, key, &row, &page) == WP_OK) {
        wp_message_change_quietly(core, &row, page);
    }
}

int wp_outbox_remove(struct wp_core *core, struct wp_outgoing *entry)
{
    WP_ASSERT(entry >= core->outgoing && entry < core->outgoing + core->outgoing_count);
    int error = wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_OUTBOX, entry->key));
    int64_t photo = entry->photo, answers = entry->answers;
    wp_outbox_unseal(entry);
    size_t behind = core->outgoing_count - (size_t)(entry - core->outgoing) - 1;
    memmove(entry, entry + 1, behind * sizeof *entry);
    core->outgoing_count--;
    if (!error && answers != 0) {
        answer_sent(core, answers);
    }
    if (!error && wp_photo_release(core, photo)) {
        wp_store_forget(core->store);
    }
    return error;
}

static Wp__HomeOutgoing *head_load(struct wp_core *core, const struct wp_outgoing *entry, struct wp_row *row)
{
    ProtobufCMessage *head = NULL;
    int error = wp_core_fail(core, wp_store_get(core->store, WP_TABLE_OUTBOX, entry->key, row));
    return error || wp_row_head(core, row, &wp__home_outgoing__descriptor, &head) ? NULL
                                                                                  : (Wp__HomeOutgoing *)head;
}

bool wp_outbox_unsent(struct wp_core *core, int64_t key)
{
    for (size_t i = 0; i < core->outgoing_count; i++) {
        if (core->outgoing[i].message == key && !core->outgoing[i].alone) {
            struct wp_row row;
            const Wp__HomeOutgoing *outgoing = head_load(core, &core->outgoing[i], &row);
            return outgoing && !outgoing->submitted;
        }
    }
    return false;
}

/* The entry loses its text, and stays until its open publishes are answered. */
static void entry_cancel(struct wp_core *core, struct wp_outgoing *entry)
{
    struct wp_row row;
    Wp__Letter letter = WP__LETTER__INIT;
    Wp__HomeOutgoing *outgoing = head_load(core, entry, &row);
    if (outgoing) {
        entry->cancelled = true;
        outgoing->cancelled = true;
        entry->photo = outgoing->photo = 0;
        letter.written_ms = outgoing->created_ms; /* An empty body would keep the stored one. */
        wp_outbox_save(core, &row, outgoing, &letter);
    }
    for (size_t i = 0; i < core->outgoing_count && entry->sealed.size > 0; i++) {
        struct wp_outgoing *next = &core->outgoing[i];
        if (!next->open && !next->direct && memcmp(next->sealed_before, entry->id, WP_UUID_SIZE) == 0) {
            wp_outbox_unseal(next); /* It was sealed ahead, and names this one as its predecessor. */
        }
    }
}

void wp_outbox_cancel(struct wp_core *core, int64_t key)
{
    for (size_t i = 0; i < core->outgoing_count && !core->failed; i++) {
        if (core->outgoing[i].message == key) {
            entry_cancel(core, &core->outgoing[i]);
        }
    }
}
