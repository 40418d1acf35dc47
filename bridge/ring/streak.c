/* The different targets that have failed in a row. */
#include "bridge/ring/streak.h"

#include <stdio.h>
#include <string.h>

void wp_streak_add(struct wp_streak *streak, const char *target, unsigned status)
{
    if (wp_streak_is_outage(streak)) {
        return;
    }
    if (status != streak->status) {
        *streak = (struct wp_streak){.status = status};
    }
    for (unsigned i = 0; i < streak->count; i++) {
        if (strcmp(streak->targets[i], target) == 0) {
            return;
        }
    }
    snprintf(streak->targets[streak->count++], WP_RING_TARGET_SIZE, "%s", target);
}

bool wp_streak_is_outage(const struct wp_streak *streak)
{
    return streak->count == WP_STREAK_TARGETS;
}
