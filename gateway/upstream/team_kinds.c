/* The lookups are an array, oldest first. */
#include "gateway/upstream/team_kinds.h"

#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"

#define LANE_BITS 2

struct wp_team_lookup {
    uint64_t stamp;
    uint64_t decided_ms;
    uint32_t team;
    uint32_t number;
    uint32_t answers_left;
    enum wp_team_kind kind;
};

void wp_team_kinds_fini(struct wp_team_kinds *kinds)
{
    free(kinds->lookups);
    *kinds = (struct wp_team_kinds){0};
}

static uint32_t index_of(const struct wp_team_kinds *kinds, uint32_t line)
{
    uint32_t index = 0;
    while (index < kinds->count && kinds->lookups[index].team != line >> LANE_BITS) {
        index++;
    }
    return index;
}

static void remove_at(struct wp_team_kinds *kinds, uint32_t index)
{
    if (index < kinds->count) {
        kinds->count--;
        memmove(&kinds->lookups[index], &kinds->lookups[index + 1],
            (kinds->count - index) * sizeof *kinds->lookups);
    }
}

enum wp_team_kind wp_team_kinds_get(
    const struct wp_team_kinds *kinds, uint32_t line, uint64_t now_ms, uint64_t *ret_stamp)
{
    uint32_t index = index_of(kinds, line);
    if (index == kinds->count) {
        return WP_TEAM_UNKNOWN;
    }
    const struct wp_team_lookup *lookup = &kinds->lookups[index];
    if (lookup->kind == WP_TEAM_MIXED && now_ms >= lookup->decided_ms + WP_TEAM_MIXED_LIFE_MS) {
        return WP_TEAM_UNKNOWN;
    }
    *ret_stamp = lookup->stamp;
    return lookup->kind;
}

uint32_t wp_team_kinds_begin(struct wp_team_kinds *kinds, uint32_t line, uint64_t stamp, uint32_t answers)
{
    wp_team_kinds_forget(kinds, line);
    for (uint32_t i = 0; kinds->count == WP_TEAM_KINDS_MAX && i < kinds->count; i++) {
        if (kinds->lookups[i].kind != WP_TEAM_PENDING) {
            remove_at(kinds, i);
        }
    }
    if (kinds->count == WP_TEAM_KINDS_MAX ||
        WP_ARRAY_RESERVE(kinds->lookups, kinds->count, kinds->capacity, 2)) {
        return 0;
    }
    kinds->last_number = kinds->last_number % UINT32_MAX + 1;
    kinds->lookups[kinds->count++] = (struct wp_team_lookup){.stamp = stamp,
        .team = line >> LANE_BITS,
        .number = kinds->last_number,
        .answers_left = answers,
        .kind = WP_TEAM_PENDING};
    return kinds->last_number;
}

void wp_team_kinds_answer(struct wp_team_kinds *kinds, uint32_t number, bool integrations, uint64_t now_ms)
{
    for (uint32_t i = 0; i < kinds->count; i++) {
        struct wp_team_lookup *lookup = &kinds->lookups[i];
        if (lookup->number == number && lookup->kind == WP_TEAM_PENDING &&
            (!integrations || --lookup->answers_left == 0)) {
            lookup->kind = integrations ? WP_TEAM_INTEGRATIONS : WP_TEAM_MIXED;
            lookup->decided_ms = now_ms;
        }
    }
}

void wp_team_kinds_forget(struct wp_team_kinds *kinds, uint32_t line)
{
    remove_at(kinds, index_of(kinds, line));
}

void wp_team_kinds_clear(struct wp_team_kinds *kinds)
{
    kinds->count = 0;
}
