/* Random schedules of devices that write to each other over a network that loses, repeats, reorders and
 * changes, and that die at the worst moments (secure_people.h has what must be true).
 *
 * test_secure_schedules [--seed N] [--count N]; for test_secure_schedules_bugs, WP_BUG=NAME selects a seeded bug
 * (secure/README.md). A breach names its seed; --seed N --count 1 shows it again. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/proto/secure_people.h"

#if defined(__SANITIZE_ADDRESS__)
#define COUNT 300u
#else
#define COUNT 2000u
#endif

static const char *const event_names[PEOPLE_EVENTS] = {
    [PEOPLE_SENT] = "sent",
    [PEOPLE_STARTED] = "sessions",
    [PEOPLE_OPENED] = "opened",
    [PEOPLE_OPENED_LATE] = "of them late",
    [PEOPLE_REPEATED] = "repeated",
    [PEOPLE_CHANGED] = "changed",
    [PEOPLE_RESTARTED] = "restarts",
    [PEOPLE_CRASHED_SENDING] = "crashes while sending",
    [PEOPLE_CRASHED_OPENING] = "crashes while opening",
};

int main(int argc, char **argv)
{
    uint64_t seed = 1, count = COUNT;
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = strtoull(argv[i + 1], NULL, 10);
        if (strcmp(argv[i], "--seed") == 0) {
            seed = value;
        } else if (strcmp(argv[i], "--count") == 0) {
            count = value;
        } else {
            argc = 0;
        }
    }
    if (argc % 2 == 0) {
        fprintf(stderr, "usage: test_secure_schedules [--seed N] [--count N]\n");
        return 64;
    }
    if (sodium_init() < 0) {
        return 70;
    }
    struct people *people = people_create();
    for (uint64_t i = 0; i < count; i++) {
        people_schedule(people, seed + i);
    }
    printf("%" PRIu64 " schedules from seed %" PRIu64 ":", count, seed);
    int status = 0;
    for (unsigned event = 0; event < PEOPLE_EVENTS; event++) {
        printf(" %" PRIu64 " %s%s", people->events[event], event_names[event],
            event + 1 < PEOPLE_EVENTS ? "," : "\n");
        status |= count >= COUNT && people->events[event] < count / 100; /* or the schedules prove little */
    }
    people_destroy(people);
    return status;
}
