/* The rules of released feature levels must not drift. This test applies logs that simulated shards once
 * applied, and compares what the state machine stores and returns after each entry with what the release did
 * (tests/sim/README.md, "Replaying released rules").
 *
 *     test_machine_replay                  checks each replay/NAME.log against replay/NAME.digests
 *     test_machine_replay --only PATTERN   checks only the logs whose NAME matches a shell pattern
 *     test_machine_replay FILE.log         prints the digests of one log
 *
 * tests/sim/released_digests compiles this file against the release, so it may use only interfaces that the
 * release has. Their headers may move, but must keep their file names. This file digests members one by one,
 * so that a new member changes nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <xxhash.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/policy.h"
#include "router/state/machine.h"
#include "tests/support/sim_store/sim.h"

#define ARENA_BYTES_MAX (1U << 20)
#define ENTRY_BYTES_MAX (2U << 20)
#define LINE_SIZE 64U
#define RESTART_ENTRIES 32U /* What is loaded from the store must behave as in the release, too. */

/* Adds each argument to the digest as a 64-bit number. */
#define NUMBERS_ADD(digest, ...)                                                                             \
    numbers_add(                                                                                             \
        digest, (const uint64_t[]){__VA_ARGS__}, sizeof(const uint64_t[]){__VA_ARGS__} / sizeof(uint64_t))

/* One log, in the format of tests/sim/record.h, and the shard that applies it. */
struct replay {
    FILE *log;
    uint32_t shard;
    struct wp_machine_limits limits;
    struct wp_store *store;
    struct wp_machine *machine;
    struct wp_arena arena;
    uint32_t index; /* Of the last entry. */
    struct wp_applied applied;
};

static void bytes_add(uint64_t *digest, struct wp_slice bytes)
{
    *digest = XXH3_64bits_withSeed(bytes.data, bytes.size, *digest);
}

static void numbers_add(uint64_t *digest, const uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        uint8_t bytes[sizeof(uint64_t)];
        wp_put_u64le(bytes, numbers[i]);
        bytes_add(digest, wp_slice(bytes, sizeof bytes));
    }
}

static void copies_add(uint64_t *digest, const struct wp_result *result)
{
    NUMBERS_ADD(digest, result->copies.locked, result->copies.accepted, result->copies.duplicates,
        result->copies.stale_count, result->copies.accepted_ms, result->copies.resend_from);
    for (uint32_t i = 0; i < result->copies.stale_count; i++) {
        bytes_add(digest, result->copies.stale[i]);
    }
}

static void keys_taken_add(uint64_t *digest, const struct wp_machine *machine, const struct wp_result *result)
{
    NUMBERS_ADD(digest, result->taken.count, result->taken.lacking);
    for (uint32_t i = 0; i < result->taken.count; i++) {
        const struct wp_taken_key *key = &wp_machine_keys_given(machine)[result->taken.first + i];
        NUMBERS_ADD(digest, key->device, key->id);
        bytes_add(digest, wp_slice(key->key, sizeof key->key));
    }
}

static void result_add(uint64_t *digest, const struct wp_machine *machine, const struct wp_result *result)
{
    NUMBERS_ADD(digest, result->ordinal, result->command, result->error);
    switch (result->command) {
    case WP_COMMAND_SUBMIT:
        NUMBERS_ADD(digest, result->submit.duplicate, result->submit.locked, result->submit.accepted_ms,
            result->submit.expires_ms, result->submit.first_ms, result->submit.resend_from,
            result->submit.mailbox, result->submit.lane, result->submit.sequence);
        bytes_add(digest, result->submit.envelope);
        break;
    case WP_COMMAND_SUBMIT_COPIES:
        copies_add(digest, result);
        break;
    case WP_COMMAND_ATTACH:
    case WP_COMMAND_DEVICE_ENROL:
        NUMBERS_ADD(digest, result->attach.mailbox, result->attach.device, result->attach.epoch,
            result->attach.session_present, result->attach.inbox_subscribed,
            result->attach.receipts_subscribed, result->attach.notices_subscribed, result->attach.set_aside);
        break;
    case WP_COMMAND_EXPIRE:
        NUMBERS_ADD(digest, result->expire.expired, result->expire.more);
        break;
    case WP_COMMAND_STAT_DUE:
        NUMBERS_ADD(digest, result->overdue);
        break;
    case WP_COMMAND_TEAM_ADD:
    case WP_COMMAND_TEAM_REMOVE:
    case WP_COMMAND_TEAM_MEMBER_ADD:
    case WP_COMMAND_TEAM_MEMBER_REMOVE:
    case WP_COMMAND_TEAM_SENDERS:
    case WP_COMMAND_TEAM_PHONE:
        NUMBERS_ADD(digest, result->team.epoch, result->team.members, result->team.changed);
        break;
    case WP_COMMAND_GROUP:
        if (result->group) {
            bytes_add(digest, wp_text_slice(result->group));
        }
        break;
    case WP_COMMAND_TRANSFER_IN:
        NUMBERS_ADD(digest, result->transfer.watermark, result->transfer.taken);
        break;
    case WP_COMMAND_PREKEYS_PUT:
        NUMBERS_ADD(digest, result->prekeys.one_time_left, result->prekeys.one_time_last);
        break;
    case WP_COMMAND_PREKEY_TAKE:
        keys_taken_add(digest, machine, result);
        break;
    case WP_COMMAND_LINK:
        NUMBERS_ADD(digest, result->link.was_released);
        break;
    case WP_COMMAND_ACT:
        bytes_add(digest, result->act.reply);
        break;
    default: /* The remaining commands fill `admin`, or leave the result zero. */
        NUMBERS_ADD(digest, result->admin.mailbox, result->admin.device, result->admin.had_receipts,
            result->admin.had_notices);
    }
}

/* Everything that the last entry returned. */
static uint64_t output_digest(const struct replay *replay)
{
    const struct wp_applied *applied = &replay->applied;
    uint64_t digest = 0;
    NUMBERS_ADD(&digest, applied->result_count, applied->appended_count, applied->removal_count,
        applied->idle_count, applied->event_count);
    for (uint32_t i = 0; i < applied->result_count; i++) {
        result_add(&digest, replay->machine, &applied->results[i]);
    }
    for (uint32_t i = 0; i < applied->appended_count; i++) {
        const struct wp_appended *row = &applied->appended[i];
        NUMBERS_ADD(&digest, row->mailbox, row->lane, row->sequence, row->accepted_ms, row->expires_ms,
            row->body, row->own);
        bytes_add(&digest, row->envelope);
    }
    for (uint32_t i = 0; i < applied->removal_count; i++) {
        const struct wp_removal *removal = &applied->removals[i];
        NUMBERS_ADD(&digest, removal->mailbox, removal->lane, removal->sequence);
    }
    for (uint32_t i = 0; i < applied->idle_count; i++) {
        const struct wp_idle *idle = &applied->idle[i];
        NUMBERS_ADD(&digest, idle->mailbox, idle->device, idle->active_ms);
    }
    for (uint32_t i = 0; i < applied->event_count; i++) {
        const struct wp_event *event = &applied->events[i];
        NUMBERS_ADD(&digest, event->ordinal, event->type, event->mailbox, event->device);
    }
    return digest;
}

/* Every stored key and value of the shard, which includes its outbox. */
static uint64_t state_digest(const struct replay *replay)
{
    uint64_t digest = 0;
    uint64_t index;
    uint64_t term;
    struct wp_state_iter *rows = wp_state_view_create(replay->store, replay->shard, &index, &term);
    assert_non_null(rows);
    for (; wp_state_iter_valid(rows); wp_state_iter_next(rows)) {
        bytes_add(&digest, wp_state_iter_key(rows));
        bytes_add(&digest, wp_state_iter_value(rows));
    }
    assert_int_equal(wp_state_iter_error(rows), WP_OK);
    wp_state_iter_destroy(&rows);
    return digest;
}

/* Loads the machine from the store, as a router does when it starts. */
static void replay_restart(struct replay *replay)
{
    wp_machine_destroy(&replay->machine);
    assert_int_equal(
        wp_machine_create(replay->store, replay->shard, &replay->limits, &replay->machine), WP_OK);
}

static void replay_open(struct replay *replay, const char *path)
{
    uint8_t head[24];
    *replay = (struct replay){.log = fopen(path, "rb"), .store = wp_sim_create()};
    assert_non_null(replay->log);
    assert_int_equal(fread(head, sizeof head, 1, replay->log), 1);
    replay->shard = wp_get_u32le(head);
    replay->limits = wp_policy_first_limits(wp_get_u32le(head + 4), head + 8);
    wp_arena_init(&replay->arena, ARENA_BYTES_MAX);
    replay_restart(replay);
}

static void replay_close(struct replay *replay)
{
    wp_machine_destroy(&replay->machine);
    wp_store_close(&replay->store);
    wp_arena_fini(&replay->arena);
    assert_int_equal(fclose(replay->log), 0);
}

/* Applies the next entry, and writes its line: index, state and output. Returns false at the end of the log.
 */
static bool replay_next(struct replay *replay, char ret_line[LINE_SIZE])
{
    static uint8_t entry[ENTRY_BYTES_MAX];
    uint8_t head[12];
    if (fread(head, sizeof head, 1, replay->log) != 1) {
        return false;
    }
    uint32_t size = wp_get_u32le(head + 8);
    assert_true(size <= sizeof entry);
    assert_int_equal(fread(entry, 1, size, replay->log), size);
    replay->index = wp_get_u32le(head);
    if (replay->index % RESTART_ENTRIES == 0) {
        replay_restart(replay);
    }
    wp_arena_reset(&replay->arena);
    assert_int_equal(wp_machine_apply(replay->machine, replay->index, wp_get_u32le(head + 4),
                         wp_slice(entry, size), &replay->arena, &replay->applied),
        WP_OK);
    wp_state_flush_if_due(replay->store);
    (void)snprintf(ret_line, LINE_SIZE, "%u state %08x output %08x\n", replay->index,
        (uint32_t)state_digest(replay), (uint32_t)output_digest(replay));
    return true;
}

static void difference_report(
    const struct replay *replay, const char *path, const char *expected, const char *line)
{
    print_error("%s: entry %u is the first that differs, at feature level %u\n  release: %s  today:   %s",
        path, replay->index, wp_machine_level(replay->machine), expected, line);
    for (uint32_t i = 0; i < replay->applied.result_count; i++) {
        const struct wp_result *result = &replay->applied.results[i];
        print_error("  command %u of proto/frame.h: %s\n", result->command, wp_error_slug(result->error));
    }
}

static bool log_matches(const char *path)
{
    char digests_path[PATH_MAX];
    char expected[LINE_SIZE];
    char line[LINE_SIZE];
    (void)snprintf(
        digests_path, sizeof digests_path, "%.*s.digests", (int)(strlen(path) - strlen(".log")), path);
    FILE *digests = fopen(digests_path, "r");
    assert_non_null(digests);
    struct replay replay;
    replay_open(&replay, path);
    bool matches = true;
    while (matches && fgets(expected, sizeof expected, digests)) {
        assert_true(replay_next(&replay, line));
        matches = strcmp(line, expected) == 0;
    }
    if (matches) {
        assert_false(replay_next(&replay, line));
    } else {
        difference_report(&replay, path, expected, line);
    }
    replay_close(&replay);
    assert_int_equal(fclose(digests), 0);
    return matches;
}

static void test_each_entry_applies_as_in_the_release(void **state)
{
    const glob_t *logs = *state;
    for (size_t i = 0; i < logs->gl_pathc; i++) {
        assert_true(log_matches(logs->gl_pathv[i]));
    }
}

static int digests_print(const char *path)
{
    char line[LINE_SIZE];
    struct replay replay;
    replay_open(&replay, path);
    while (replay_next(&replay, line)) {
        (void)fputs(line, stdout);
    }
    replay_close(&replay);
    return fflush(stdout) != 0;
}

static int logs_check(const char *name_pattern)
{
    char pattern[PATH_MAX];
    glob_t logs;
    (void)snprintf(pattern, sizeof pattern, "replay/%s.log", name_pattern);
    if (glob(pattern, GLOB_BRACE, NULL, &logs) != 0) {
        (void)fprintf(stderr, "no log matches %s\n", pattern);
        abort(); /* A test of a seeded bug would take any exit status but 0 for a find. */
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(test_each_entry_applies_as_in_the_release, &logs),
    };
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    globfree(&logs);
    return failures;
}

int main(int argc, char **argv)
{
    if (argc == 1) {
        return logs_check("*");
    }
    if (argc == 2 && argv[1][0] != '-') {
        return digests_print(argv[1]);
    }
    if (argc == 3 && strcmp(argv[1], "--only") == 0) {
        return logs_check(argv[2]);
    }
    (void)fputs("usage: test_machine_replay [--only PATTERN | FILE.log]\n", stderr);
    return EX_USAGE;
}
