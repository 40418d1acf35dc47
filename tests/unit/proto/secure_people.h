/* Two or three devices that write to each other as agents do: each stores its sessions before what it sealed
 * leaves, and before what it opened is acknowledged. What must be true is checked at each step; a breach ends
 * the program.
 *
 * 1. What was sent opens once, to what it was, whatever order, repetition or loss.
 * 2. What was changed, cut or put together from several messages does not open, and costs nothing.
 * 3. No key seals two things that left a device, also when it started again from its stored state. */
#ifndef WP_TESTS_UNIT_SECURE_PEOPLE_H
#define WP_TESTS_UNIT_SECURE_PEOPLE_H

#include "base/prng.h"
#include "proto/crypto/letter.h"
#include "proto/crypto/sessions.h"
#include "tests/support/secure_fixture.h"

#define PEOPLE_MAX 3u
#define LETTERS_MAX 48u
#define STARTS_MAX WP_SESSIONS_MAX /* of two devices together: no session is given up */
#define PART_SIZE_MAX 256u
#define BODY_SIZE (1u + 256 + 16)
#define KEYS_MAX 512u /* a power of two */

struct person {
    struct device device;
    struct prekeys prekeys;
    struct {
        struct wp_sessions sessions;
        struct wp_buffer stored; /* of the sessions */
        bool one_time_used;      /* the one-time key for this peer; durable as the sessions are */
        bool stored_one_time_used;
        unsigned starts;
    } with[PEOPLE_MAX];
};

/* A message, with a part for each of its recipients. */
struct letter {
    unsigned from;
    uint8_t body[BODY_SIZE];
    uint8_t parts[PEOPLE_MAX][PART_SIZE_MAX];
    size_t part_sizes[PEOPLE_MAX]; /* 0: not sent to this one */
    bool opened[PEOPLE_MAX];       /* and stored */
};

enum people_event {
    PEOPLE_SENT,
    PEOPLE_STARTED,
    PEOPLE_OPENED,
    PEOPLE_OPENED_LATE, /* after a later one of the same sender */
    PEOPLE_REPEATED,
    PEOPLE_CHANGED,
    PEOPLE_RESTARTED,
    PEOPLE_CRASHED_SENDING,
    PEOPLE_CRASHED_OPENING,
    PEOPLE_EVENTS,
};

struct people {
    uint64_t seed;
    struct wp_prng prng;
    struct wp_arena arena;
    unsigned count;
    struct person persons[PEOPLE_MAX];
    struct letter letters[LETTERS_MAX];
    unsigned letter_count;
    uint64_t keys[KEYS_MAX]; /* first bytes of the keys that sealed what left */
    uint64_t events[PEOPLE_EVENTS];
};

/* The same devices for all schedules; sessions begin anew with each. */
struct people *people_create(void);
void people_schedule(struct people *people, uint64_t seed);
void people_destroy(struct people *people);

#endif
