/* The machine, its twin that is never loaded again, and the plain model, taken through the same commands:
 * results, pending lists and counts must agree. What happens is chosen by a seed, or by bytes (a fuzzer's).
 */
#ifndef WP_TESTS_UNIT_MACHINE_RUN_H
#define WP_TESTS_UNIT_MACHINE_RUN_H

#include "tests/unit/router/machine_fixture.h"
#include "tests/unit/router/machine_model.h"

#define SENDER_USERS 5u
#define STREAMS (SENDER_USERS * 2u)
#define COMMANDS_MAX 8u
#define POSITIONS_MAX 8u /* in one acknowledgement */
#define HISTORY 64u
#define SOURCE_ITEMS 8u

/* What another shard owes to this one, the newest last. */
struct source {
    uint64_t last;
    struct model_item items[SOURCE_ITEMS]; /* by sequence % SOURCE_ITEMS */
    struct wp_buffer packed[SOURCE_ITEMS];
};

struct run {
    unsigned long seed;
    uint32_t entry;
    uint32_t command;
    struct fixture f;    /* loaded again now and then */
    struct fixture twin; /* never */
    struct model model;
    struct wp_prng prng;
    bool scripted; /* choices come from the bytes; when they are used up the run is over */
    struct wp_slice script;
    uint8_t history[STREAMS][HISTORY][16]; /* ids that each stream used lately */
    uint32_t history_count[STREAMS];
    struct source sources[MODEL_SHARDS + 1];
    uint8_t delivered[COMMANDS_MAX * POSITIONS_MAX][16]; /* ids of the copies that the entry acknowledges */
    uint32_t delivered_count;
    /* What the model expects of the entry being built. */
    struct {
        uint8_t type;
        int error;
        struct model_submit_result submit;
        struct model_attach_result attach;
        struct model_submit asked;
        uint64_t admin_device;
        uint32_t expired;
        bool more;
        uint64_t watermark;
        uint32_t changed;
        uint64_t epoch;
        uint32_t one_time_left, one_time_last;
        uint32_t taken[WP_DEVICES_MAX]; /* ids of one-time keys, by device */
        uint32_t taken_count;
    } expected[COMMANDS_MAX];
    uint64_t seen_errors; /* bit -error for each refusal met, so that the generator is known to reach them */
    uint32_t trimmed;     /* likewise: messages gone for the bound of what is kept */
    uint32_t set_aside;   /* messages set aside, devices turned inactive */
    uint32_t inactive;
    uint32_t
        idle; /* likewise: warnings, copies and receipts that came, items owed and taken, receipts dropped */
    uint32_t copies;
    uint32_t receipts;
    uint32_t owed;
    uint64_t shared; /* copies that took no record of their own */
    uint32_t taken;
    uint32_t dropped;
    uint8_t grants; /* numbers given out */
    uint8_t keys;
    uint32_t sealed; /* likewise: messages that persons can read, keys given out */
    uint32_t given;
};

/* Names that live in the shard (the first MODEL_USERS) and in the others. */
extern const char *people[MODEL_PEOPLE];

/* The run begins with limits and everything else that follows from the seed. `script` NULL: choices too. */
struct run *run_create(unsigned long seed, const struct wp_slice *script);
/* One entry with some commands; now and then the machine is loaded again, or loses what was not durable. */
void run_entry(struct run *run);
/* Loads the machine once more and compares everything. */
void run_finish(struct run *run);
void run_destroy(struct run *run);

/* --- machine_play.c: what happens --- */

uint64_t run_below(struct run *run, uint64_t bound);
bool run_chance(struct run *run, uint64_t percent);
/* Commands for the entry being built; how many. */
uint32_t run_commands_add(struct run *run);
struct wp_machine_limits run_limits(uint64_t number);

/* --- machine_check.c: what must be true; a breach fails the test --- */

void run_expect(const struct run *run, const char *what, uint64_t actual, uint64_t expected);
void run_check_results(struct run *run, const struct wp_applied *applied, uint32_t count);
/* After an entry: gives the model's new items the numbers that they have among the pages' signals. */
void run_outbox_number(struct run *run);
void run_check_state(struct run *run);

#endif
