/* The names of events and causes. */
#include "bridge/call/event.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"

const char *const wp_call_event_names[] = {"alive", "ringing", "answered", "announced", "confirmed",
    "unconfirmed", "unanswered", "busy", "failed", "stopped", "refused", "unavailable", "available"};
const char *const wp_call_cause_names[] = {"none", "status", "timeout", "network", "password", "realm",
    "algorithm", "media", "audio", "order", "system", "crashed", "hung", "cut-short"};

void wp_call_event_print(enum wp_call_event_type type, enum wp_call_cause cause, unsigned status)
{
    WP_ASSERT(type < WP_CALL_EVENT_TYPE_COUNT && cause < WP_CALL_CAUSE_COUNT);
    dprintf(STDOUT_FILENO, "%s %s %u\n", wp_call_event_names[type], wp_call_cause_names[cause], status);
}

/* Returns the index of `word`, or `count`. */
static unsigned name_find(const char *const *names, unsigned count, const char *word)
{
    unsigned index = 0;
    while (index < count && strcmp(names[index], word) != 0) {
        index++;
    }
    return index;
}

bool wp_call_event_parse(const char *line, struct wp_call_event *ret_event)
{
    char type[16], cause[16], status[6], excess;
    if (sscanf(line, "%15s %15s %5[0-9]%c", type, cause, status, &excess) != 3) {
        return false;
    }
    struct wp_call_event event = {name_find(wp_call_event_names, WP_CALL_EVENT_TYPE_COUNT, type),
        name_find(wp_call_cause_names, WP_CALL_CAUSE_COUNT, cause), (unsigned)strtoul(status, NULL, 10)};
    if (event.type == WP_CALL_EVENT_TYPE_COUNT || event.cause == WP_CALL_CAUSE_COUNT) {
        return false;
    }
    *ret_event = event;
    return true;
}
