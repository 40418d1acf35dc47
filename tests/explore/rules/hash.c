#include "tests/explore/rules/hash.h"

#include <stddef.h>

#include "base/assert.h"

uint64_t hash_mix(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
    return (hash ^ hash >> 29) + 1;
}

uint64_t hash_name(uint64_t hash, const char *name)
{
    if (!name) {
        return hash_mix(hash, 0);
    }
    return hash_mix(hash, (uint8_t)name[0]);
}

static uint64_t bit(uint32_t number)
{
    return UINT64_C(1) << number;
}

static uint64_t rank(uint64_t used, uint32_t number)
{
    return (uint64_t)__builtin_popcountll(used & (bit(number) - 1));
}

static uint64_t hash_all(uint64_t hash, const uint64_t *values, size_t size)
{
    for (size_t i = 0; i < size / sizeof *values; i++) {
        hash = hash_mix(hash, values[i]);
    }
    return hash;
}

uint64_t page_status_hash(const struct wp_page_status *status)
{
    WP_ASSERT(status->number < 64);
    uint64_t used = bit(0) | bit(status->finished_at);
    for (uint32_t i = 0; i < status->part_count; i++) {
        used |=
            bit(status->parts[i].turn) | bit(status->parts[i].ended_at) | bit(status->parts[i].relieved_by);
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        used |= bit(status->texts[i].number);
    }
    const uint64_t page[] = {status->due_ms, status->changed_ms, rank(used, status->finished_at),
        status->lane, status->from_system, status->climbs, status->is_touched, status->was_taken,
        status->has_answer, status->is_overdue, status->is_ended, status->was_ended, status->is_homeless,
        status->level};
    uint64_t hash = hash_all(0, page, sizeof page);
    for (uint32_t i = 0; i < status->part_count; i++) {
        const struct wp_page_part *part = &status->parts[i];
        const uint64_t values[] = {part->time_ms, part->due_ms, part->seen, rank(used, part->turn),
            rank(used, part->ended_at), rank(used, part->relieved_by), part->alerts, part->side, part->state,
            part->prior_state, part->passing, part->is_hand_over, part->is_late, part->is_holder,
            part->is_hidden, part->has_opened, part->has_taken, part->has_gone, part->owes_thanks,
            part->asks_too, part->is_desk, part->owes_correction};
        hash = hash_name(hash_name(hash_all(hash, values, sizeof values), part->name), part->forwarder);
    }
    for (uint32_t i = 0; i < status->text_count; i++) {
        const struct wp_page_text *text = &status->texts[i];
        const uint64_t values[] = {text->time_ms, text->due_ms, text->tag, rank(used, text->number),
            text->side, text->manner, text->is_answer, text->is_seen, text->is_late, text->is_recalled,
            text->crossed, text->lost_race, text->is_outdated, text->awaits_answer};
        hash = hash_name(hash_name(hash_all(hash, values, sizeof values), text->writer), text->reader);
    }
    return hash;
}
