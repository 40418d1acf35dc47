/* The stored ranges of a team letter's parts, and the encrypted parts that are under way. */
#include "client/core/sending/parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "client/core/history/photos.h"

/* No further part joins once so much is open. On a slow link, a STAT then waits no longer than behind a
 * photo. */
#define OPEN_BYTES_MAX ((size_t)256 * 1024)

/* The connection may answer a publish from before a rollback, so a counter would not do. This is FNV-1a. */
static void *user_of(const struct wp_outgoing *entry, struct wp_range range)
{
    uint32_t hash = 2166136261U ^ (uint32_t)entry->key;
    const char *const texts[] = {range.after, "/", range.until};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        for (const char *at = texts[i]; *at; at++) {
            hash = (hash ^ (uint8_t)*at) * 16777619U;
        }
    }
    return (void *)(uintptr_t)hash; /* NOLINT(performance-no-int-to-ptr): it is only compared. */
}

struct wp_part *wp_outgoing_part_find(const struct wp_outgoing *entry, const void *user)
{
    for (size_t i = 0; entry->parts && i < WP_CONNECTION_PARTS_MAX; i++) {
        if (entry->parts->slots[i].open && entry->parts->slots[i].user == user) {
            return &entry->parts->slots[i];
        }
    }
    return NULL;
}

bool wp_part_next(
    const struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing, struct wp_range *ret_range)
{
    struct wp_range range = {outgoing->after, ""};
    for (size_t i = 0; i < outgoing->n_parts; i++) {
        range.until = outgoing->parts[i]->until;
        if (!outgoing->parts[i]->accepted && !wp_outgoing_part_find(entry, user_of(entry, range))) {
            break;
        }
        if (!range.until[0]) {
            return false;
        }
        range = (struct wp_range){range.until, ""};
    }
    *ret_range = range;
    return true;
}

/* The place of the first stored part that does not end before `until`. */
static size_t place_of(const Wp__HomeOutgoing *outgoing, const char *until)
{
    size_t place = 0;
    while (place < outgoing->n_parts && outgoing->parts[place]->until[0] &&
           (!until[0] || strcmp(outgoing->parts[place]->until, until) < 0)) {
        place++;
    }
    return place;
}

[[nodiscard]] static int end_store(struct wp_core *core, Wp__HomeOutgoing *outgoing, const char *until)
{
    size_t place = place_of(outgoing, until), count = outgoing->n_parts;
    if (place < count && strcmp(outgoing->parts[place]->until, until) == 0) {
        return WP_OK;
    }
    Wp__HomePart **parts = wp_arena_alloc(&core->arena, (count + 1) * sizeof(Wp__HomePart *));
    Wp__HomePart *part = wp_arena_alloc(&core->arena, sizeof *part);
    if (!parts || !part) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    wp__home_part__init(part);
    part->until = wp_lend_text(until);
    for (size_t i = 0; i < count; i++) {
        parts[i + (i >= place)] = outgoing->parts[i];
    }
    parts[place] = part;
    outgoing->parts = parts;
    outgoing->n_parts = count + 1;
    return WP_OK;
}

/* The slot that has this part already, else an empty one, else any that is not open. */
static struct wp_part *slot_choose(struct wp_parts *parts, const void *user)
{
    struct wp_part *chosen = NULL;
    for (size_t i = 0; i < WP_CONNECTION_PARTS_MAX; i++) {
        struct wp_part *slot = &parts->slots[i];
        if (!slot->open && slot->user == user) {
            return slot;
        }
        chosen = !slot->open && (!chosen || chosen->sealed.size > 0) ? slot : chosen;
    }
    WP_ASSERT(chosen); /* wp_parts_more leaves one. */
    return chosen;
}

struct wp_part *wp_part_open(struct wp_core *core, struct wp_outgoing *entry, Wp__HomeOutgoing *outgoing,
    const Wp__Letter *letter, const struct wp_recipients *recipients)
{
    entry->parts = entry->parts ? entry->parts : calloc(1, sizeof *entry->parts);
    if (!entry->parts || end_store(core, outgoing, recipients->range.until)) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    void *user = user_of(entry, recipients->range);
    struct wp_part *part = slot_choose(entry->parts, user);
    if (part->user != user || part->sealed.size == 0 || part->sealed_with != core->session_count ||
        core->now_ms - part->sealed_ms >= WP_SEALED_LIFE_MS) {
        wp_buffer_free(&part->sealed);
        *part = (struct wp_part){.user = user, .sealed_ms = core->now_ms, .sealed_with = core->session_count};
        snprintf(part->until, sizeof part->until, "%s", recipients->range.until);
        if (wp_photo_fill(core, outgoing, letter) ||
            wp_letter_pack(core, outgoing, letter, recipients, &entry->parts->signing, &part->sealed)) {
            return NULL;
        }
    }
    part->open = true;
    return part;
}

bool wp_parts_more(const struct wp_outgoing *entry, const Wp__HomeOutgoing *outgoing)
{
    struct wp_range range;
    size_t count = 0, bytes = 0;
    for (size_t i = 0; i < WP_CONNECTION_PARTS_MAX; i++) {
        const struct wp_part *slot = &entry->parts->slots[i];
        count += slot->open;
        bytes += slot->open ? slot->sealed.size : 0;
    }
    return count < WP_CONNECTION_PARTS_MAX && bytes < OPEN_BYTES_MAX && !entry->photo &&
           wp_part_next(entry, outgoing, &range);
}

bool wp_part_accept(struct wp_part *part, Wp__HomeOutgoing *outgoing)
{
    size_t place = place_of(outgoing, part->until);
    WP_ASSERT(part->open);
    part->open = false;
    wp_buffer_free(&part->sealed);
    if (place < outgoing->n_parts && strcmp(outgoing->parts[place]->until, part->until) == 0) {
        outgoing->parts[place]->accepted = true;
    }
    for (; outgoing->n_parts > 0 && outgoing->parts[0]->accepted; outgoing->parts++, outgoing->n_parts--) {
        if (!outgoing->parts[0]->until[0]) {
            return true;
        }
        outgoing->after = outgoing->parts[0]->until;
    }
    return false;
}

void wp_part_refuse(struct wp_outgoing *entry, struct wp_part *part, int error, struct wp_slice reason)
{
    struct wp_parts *parts = entry->parts;
    WP_ASSERT(part->open && error != WP_OK);
    part->open = false;
    if (parts->refusal == WP_OK) {
        size_t size = reason.size < sizeof parts->reason ? reason.size : sizeof parts->reason - 1;
        parts->refusal = error;
        snprintf(
            parts->reason, sizeof parts->reason, "%.*s", (int)size, size ? (const char *)reason.data : "");
    }
}

bool wp_parts_reached(const Wp__HomeOutgoing *outgoing, const char *person)
{
    if (person) {
        size_t place = place_of(outgoing, person);
        return strcmp(person, outgoing->after) <= 0 ||
               (place < outgoing->n_parts && outgoing->parts[place]->accepted);
    }
    bool any = outgoing->after[0] != '\0';
    for (size_t i = 0; i < outgoing->n_parts && !any; i++) {
        any = outgoing->parts[i]->accepted;
    }
    return any;
}

void wp_parts_abandon(struct wp_outgoing *entry)
{
    for (size_t i = 0; entry->parts && i < WP_CONNECTION_PARTS_MAX; i++) {
        entry->parts->slots[i].open = false;
        entry->parts->refusal = WP_OK;
    }
}
