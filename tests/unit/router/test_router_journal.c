/* The lock journal from commands to lines and back. `live` is the cluster that is lost; `restored` repeats
 * its log up to the backup, begins an epoch and replays the lines. */
#include <stdint.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "router/journal/feed.h"
#include "router/journal/reader.h"
#include "router/state/directory/teams.h"
#include "router/state/machine_inner.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_fixture.h"

#define CLUSTER 7u
#define TRY(f, command, ...)                                                                                 \
    ((f)->time_ms = ++now_ms, fixture_begin(f), fixture_##command(f, __VA_ARGS__), fixture_apply(f)->error)
#define DO(f, command, ...) assert_int_equal(TRY(f, command, __VA_ARGS__), WP_OK)

static const uint8_t seed[32] = {1};
static const char *const staff[] = {"ann", "bob"};
static struct fixture live, restored;
static struct wp_buffer text; /* The collected log. */
static struct wp_journal_report report;
static size_t backup; /* The number of log entries that it has. */
static uint64_t now_ms;

static void text_add(const char *more)
{
    assert_int_equal(wp_buffer_append(&text, more, strlen(more)), WP_OK);
}

static void line_add(struct wp_journal_line line, const char *router)
{
    struct wp_sign_key key;
    wp_witness_key_derive(seed, &key);
    line.cluster_id = line.cluster_id ? line.cluster_id : CLUSTER;
    snprintf(line.router, sizeof line.router, "%s", router);
    assert_int_equal(wp_journal_line_write(&line, &key, &text), WP_OK);
}

static uint32_t due(
    struct wp_journal_feed *feed, const struct fixture *f, const struct wp_journal_line **ret_lines)
{
    struct wp_journal_view views[FIXTURE_SHARD] = {
        [FIXTURE_SHARD - 1] = {*wp_machine_journal(f->machine), 3}};
    return wp_journal_feed_next(feed, f->store, views, now_ms, ret_lines);
}

/* Adds the log of one of three routers, newest line first, except for entry `skipped`. */
static void collect_from(const struct fixture *f, const char *router, uint64_t skipped)
{
    const struct wp_journal_line *lines;
    struct wp_journal_feed *feed = wp_journal_feed_create(FIXTURE_SHARD, 0);
    for (uint32_t i = due(feed, f, &lines); i-- > 0;) {
        if (!skipped || lines[i].entry.sequence != skipped) {
            text_add("Dec 20 10:00:00 host wardpost-audit[12]: ");
            line_add(lines[i], router);
        }
    }
    wp_journal_feed_destroy(&feed);
}

static void collect(const struct fixture *f, uint64_t skipped)
{
    collect_from(f, "router-1", skipped);
    collect_from(f, "router-2", skipped);
}

static struct wp_journal *load(void)
{
    char paths[64], problem[200];
    struct wp_journal *journal;
    FILE *file = tmpfile();
    assert_int_equal(write(fileno(file), text.data, text.size), text.size);
    snprintf(paths, sizeof paths, "/dev/null,/proc/self/fd/%d", fileno(file));
    assert_int_equal(wp_journal_load(paths, CLUSTER, seed, &journal, problem, sizeof problem), WP_OK);
    fclose(file);
    return journal;
}

static void backup_load(void)
{
    fixture_fini(&restored);
    fixture_init_old_level(&restored, WP_FEATURE_LEVEL_MIN); /* The log has the level. */
    for (size_t i = 0; i < backup; i++) {
        restored.entry.size = 0;
        assert_int_equal(wp_buffer_append(&restored.entry, live.log[i]->data, live.log[i]->size), WP_OK);
        fixture_apply(&restored);
    }
}

static int epoch_edit(struct wp_machine *machine, void *epoch)
{
    struct wp_journal *journal = text.size ? load() : NULL;
    assert_int_equal(wp_machine_epoch_begin(machine, epoch, "root"), WP_OK);
    report = (struct wp_journal_report){0};
    int error = wp_journal_replay(journal, NULL, machine, &report);
    wp_journal_destroy(&journal);
    return error;
}

/* Also checks that everything was stored. */
static void edit(int (*change)(struct wp_machine *machine, void *context), void *context)
{
    assert_int_equal(wp_machine_edit(restored.machine, now_ms, change, context), WP_OK);
    restored.index++;
    uint64_t hash = fixture_hash(&restored);
    fixture_restart(&restored);
    assert_int_equal(fixture_hash(&restored), hash);
}

static void epoch_begin(void)
{
    now_ms += MINUTE_MS;
    edit(epoch_edit, &(struct wp_machine_epoch){
                         .number = now_ms / 1000, .began_ms = now_ms, .state_ms = restored.machine->time_ms});
}

static void restore(void)
{
    backup_load();
    epoch_begin();
}

static int phone_of(const char *user)
{
    struct wp_device_view view;
    return wp_machine_device_find(restored.machine, user, "phone", &view) ? WP_E_REMOVED : view.barred;
}

static void assert_incomplete(const char *reason)
{
    assert_int_equal(report.incomplete, 1);
    if (!strstr(report.reason, reason)) {
        fail_msg("the reason is \"%s\"", report.reason);
    }
    assert_int_equal(phone_of("bob"), WP_E_HELD);
}

/* Follows fixture_init(&live). */
static void staff_add(void)
{
    fixture_init(&restored);
    now_ms = live.time_ms;
    for (uint8_t i = 0; i < 2; i++) {
        DO(&live, user_add, staff[i]);
        assert_int_equal(fixture_enrol_now(&live, staff[i], "phone", i + 1)->error, WP_OK);
    }
    DO(&live, user_add, "lab");
    DO(&live, device_add, "lab", "phone");
    DO(&live, team_add, "icu");
    DO(&live, members_add, "icu", staff, 2);
    backup = live.log_count;
}

static int setup(void **state)
{
    (void)state;
    fixture_init(&live);
    staff_add();
    return 0;
}

/* Starts again with the backup of an older release. The cluster is upgraded after it. */
static void old_backup_make(uint32_t level)
{
    fixture_fini(&live);
    fixture_fini(&restored);
    fixture_init_old_level(&live, level);
    staff_add();
    fixture_upgrade(&live);
}

static int teardown(void **state)
{
    (void)state;
    fixture_fini(&live);
    fixture_fini(&restored);
    wp_buffer_free(&text);
    return 0;
}

TEST_FIXTURE(setup, teardown);

TEST(test_each_kind_of_change_is_repeated)
{
    DO(&live, share_ask, "ann", "phone", 1, 7, 0, 3);
    while (TRY(&live, share_ask, "ann", "phone", 1, 8, 0, 0) == WP_E_PIN) {
    }
    DO(&live, wipe, "bob", "phone", "root", true);
    DO(&live, lock, "lab", "phone", true);
    DO(&live, lock, "lab", "phone", false);
    DO(&live, members_remove, "icu", staff, 1);
    collect(&live, 0);
    uint64_t collected_ms = now_ms;
    restore();
    assert_int_equal(report.replayed, 5);
    assert_int_equal(report.current_ms, collected_ms);
    assert_int_equal(phone_of("ann"), WP_E_LOCKED);
    assert_int_equal(phone_of("bob"), WP_E_WIPED);
    assert_int_equal(phone_of("lab"), WP_OK);
    assert_false(wp_machine_is_member(restored.machine, "icu", "ann"));
    assert_true(wp_machine_is_member(restored.machine, "icu", "bob"));

    DO(&live, grant_replace, "ann", 9, "phone");
    DO(&live, enrol, "ann", "phone", 9, 9, now_ms);
    DO(&live, deactivate, "bob");
    DO(&live, device_remove, "lab", "phone");
    DO(&live, team_remove, "icu");
    collect(&live, 0);
    restore();
    assert_int_equal(report.incomplete, 0);
    assert_int_equal(restored.machine->devices, 0);
    assert_int_equal(restored.machine->teams.count, 0);
    assert_false(wp_machine_user_active(restored.machine, "bob"));
}

TEST(test_older_entries_spare_namesakes_and_later_decisions)
{
    DO(&live, deactivate, "lab");
    DO(&live, reuse, "lab");
    DO(&live, device_add, "lab", "phone");
    DO(&live, team_remove, "icu");
    DO(&live, team_add, "icu");
    DO(&live, members_add, "icu", staff, 2);
    DO(&live, members_remove, "icu", staff, 2);
    DO(&live, members_add, "icu", staff, 2);
    DO(&live, lock, "ann", "phone", true);
    DO(&live, lock, "ann", "phone", false);
    backup = live.log_count;
    collect(&live, live.machine->journal.last); /* The backup has this entry, so it need not be there. */
    restore();
    assert_int_equal(report.incomplete + report.replayed, 0);
    assert_int_equal(fixture_rows(&restored, WP_KEY_JOURNAL), 1);
}

TEST(test_a_gap_holds_persons_and_unlocks_nothing)
{
    DO(&live, lock, "lab", "phone", true);
    DO(&live, lock, "lab", "phone", false);
    DO(&live, lock, "lab", "phone", true);
    collect(&live, 3);
    restore();
    assert_incomplete("entry 3 of epoch 0 is missing");
    assert_int_equal(phone_of("lab"), WP_E_LOCKED);
}

TEST(test_the_log_of_a_minority_or_an_old_one_is_incomplete)
{
    collect_from(&live, "router-1", 0);
    collect_from(&live, "router-1", 0);
    restore();
    assert_incomplete("majority");

    now_ms += HOUR_MS;
    DO(&live, user_add, "cem");
    backup = live.log_count;
    collect_from(&live, "router-2", 0);
    restore();
    assert_incomplete("out of date");

    collect_from(&live, "router-3", 0);
    restore();
    assert_int_equal(phone_of("bob"), WP_OK);
}

TEST(test_lines_of_an_empty_replacement_cluster_prove_nothing)
{
    fixture_fini(&restored);
    fixture_init_old_level(&restored, WP_FEATURE_LEVEL_MIN);
    restored.time_ms++; /* Its series of lines begins at another time. */
    fixture_upgrade(&restored);
    collect(&restored, 0);
    restore();
    assert_incomplete("no lines");
    collect(&live, 0);
    restore();
    assert_int_equal(phone_of("bob"), WP_OK);
}

TEST(test_a_backup_of_level_1_is_never_covered)
{
    old_backup_make(1);
    DO(&live, lock, "ann", "phone", true);
    collect(&live, 0);
    restore();
    assert_incomplete("feature level 1");
    assert_int_equal(phone_of("ann"), WP_E_LOCKED);
}

TEST(test_a_second_restore_needs_every_epoch)
{
    DO(&live, lock, "ann", "phone", true);
    collect(&live, 0);
    size_t first_epoch = text.size;
    restore();
    DO(&restored, lock, "ann", "phone", false);
    DO(&restored, lock, "lab", "phone", true);
    collect(&restored, 0);
    restore();
    assert_int_equal(phone_of("ann"), WP_OK);
    assert_int_equal(phone_of("lab"), WP_E_LOCKED);

    text.size = first_epoch;
    collect(&restored, 0);
    restore();
    assert_incomplete("no lines of epoch");
}

/* The next epoch must be above it, whatever the clock says. */
TEST(test_the_journal_names_an_epoch_that_the_backup_lacks)
{
    restore();
    collect(&restored, 0);
    collect(&live, 0);
    struct wp_journal *journal = load();
    assert_true(wp_journal_last_epoch(journal) > 0);
    assert_int_equal(wp_journal_last_epoch(journal), wp_machine_epoch(restored.machine).number);
    assert_int_equal(wp_journal_last_epoch(NULL), 0);
    wp_journal_destroy(&journal);
}

TEST(test_an_uncommitted_entry_does_not_hide_a_lock)
{
    backup_load();
    DO(&restored, lock, "lab", "phone", true);
    DO(&live, lock, "ann", "phone", true);
    collect(&live, 0);
    epoch_begin();
    assert_int_equal(phone_of("ann"), WP_E_LOCKED);
    assert_int_equal(phone_of("bob"), WP_OK);
}

static int release(struct wp_machine *machine, void *command)
{
    return wp_command_device_release.apply(machine, command, &(struct wp_result){0});
}

TEST(test_a_held_device_gets_nothing_until_it_is_released)
{
    restore();
    assert_incomplete("no journal");
    assert_int_equal(report.held, 2);
    assert_int_equal(phone_of("lab"), WP_OK);
    assert_int_equal(TRY(&restored, attach_token, "bob", "phone", 1, now_ms, 1), WP_E_HELD);
    assert_int_equal(TRY(&restored, share_ask, "bob", "phone", 1, 7, 0, 3), WP_E_HELD);
    assert_int_equal(TRY(&restored, lock, "bob", "phone", false), WP_E_HELD);
    DO(&restored, lock, "ann", "phone", true);
    edit(release, &(Wp__CommandDeviceRelease){.all = true});
    assert_int_equal(phone_of("ann"), WP_E_LOCKED);
    assert_int_equal(restored.machine->held, 0);
    DO(&restored, attach_token, "bob", "phone", 1, now_ms, 1);
}

TEST(test_the_reader_finds_lines_among_anything)
{
    struct wp_journal_line line = {.shard = UINT32_MAX,
        .head = {.epoch = UINT64_MAX, .began_ms = UINT64_MAX},
        .entry = {.time_ms = UINT64_MAX,
            .action = WP_JOURNAL_MEMBER_REMOVE,
            .number = UINT32_MAX,
            .created_ms = UINT64_MAX}};
    memset(line.entry.name, 'n', WP_NAME_SIZE_MAX);
    memset(line.entry.part, 'p', WP_NAME_SIZE_MAX);
    text_add("\xef\xbb\xbf");
    for (line.entry.sequence = 1; line.entry.sequence <= 400; line.entry.sequence++) {
        line_add(line, line.entry.name);
        text.size--;
        text_add(line.entry.sequence % 2 ? "\r\n" : "\",\"host\":\"a\"}");
        line_add(line, "torn");
        text.size -= 1 + line.entry.sequence % 300;
        assert_int_equal(wp_buffer_append(&text, "\0\0", line.entry.sequence % 3), WP_OK);
    }
    line_add(line, "forged");
    text.data[text.size - 110] ^= 1;
    line.cluster_id = CLUSTER + 1;
    line_add(line, "foreign");
    text_add(WP_JOURNAL_WORD "clus");
    struct wp_journal *journal = load();
    assert_int_equal(journal->count, 400);
    assert_int_equal(journal->forged, 1);
    assert_string_equal(journal->lines[399].entry.part, line.entry.part);
    wp_journal_destroy(&journal);

    char problem[100];
    assert_int_equal(
        wp_journal_load("/dev/null,/none", CLUSTER, seed, &journal, problem, sizeof problem), WP_E_NOT_FOUND);
    assert_non_null(strstr(problem, "\"/none\""));
    assert_int_equal(wp_journal_load("/", CLUSTER, seed, &journal, problem, sizeof problem), WP_E_IO);
}

TEST(test_the_feed_repeats_what_was_not_written)
{
    const struct wp_journal_line *lines;
    DO(&live, lock, "ann", "phone", true);
    now_ms += DAY_MS;
    DO(&live, lock, "bob", "phone", true);
    struct wp_journal_feed *feed = wp_journal_feed_create(FIXTURE_SHARD, now_ms);
    assert_int_equal(due(feed, &live, &lines), 2);
    assert_int_equal(due(feed, &live, &lines), 2);
    assert_string_equal(lines[0].entry.name, "bob");
    wp_journal_feed_written(feed);
    assert_int_equal(due(feed, &live, &lines), 0);
    now_ms += WP_JOURNAL_CHECKPOINT_MS;
    assert_int_equal(due(feed, &live, &lines), 1);

    for (uint32_t i = 0; i < WP_JOURNAL_KEPT_MAX + 5; i++) {
        DO(&live, lock, "bob", "phone", true);
    }
    assert_int_equal(fixture_rows(&live, WP_KEY_JOURNAL), WP_JOURNAL_KEPT_MAX + 1);
    uint32_t total = 0;
    for (uint32_t count; (count = due(feed, &live, &lines)) > 0; wp_journal_feed_written(feed)) {
        total += count;
    }
    assert_int_equal(total, WP_JOURNAL_KEPT_MAX + 1);
    wp_journal_feed_destroy(&feed);
}

static void fixture_revoke(struct fixture *f, uint64_t before_ms)
{
    Wp__CommandIssuersRevoke command = WP__COMMAND_ISSUERS_REVOKE__INIT;
    command.before_ms = before_ms;
    assert_int_equal(wp_schema_append(&f->entry, WP_COMMAND_ISSUERS_REVOKE, &command.base), WP_OK);
}

TEST(test_a_revocation_is_repeated_with_the_level_that_it_needs)
{
    old_backup_make(2);
    DO(&live, revoke, 1000);
    DO(&live, revoke, 2000);
    collect(&live, 0);
    restore();
    assert_int_equal(report.incomplete, 0);
    assert_int_equal(wp_machine_level(restored.machine), 3);
    assert_int_equal(wp_machine_issuers_from_ms(restored.machine), 2000);
    assert_int_equal(phone_of("ann"), WP_OK);
}

/* Bob leaves before the backup, and the help desk locks his phone after it. */
static void leaver_lock_check(bool collected)
{
    DO(&live, directory, WP__DIRECTORY_ACTION__USER_LINK, "bob", 1);
    DO(&live, directory, WP__DIRECTORY_ACTION__USER_SUSPEND, "bob", 1);
    backup = live.log_count;
    DO(&live, lock, "bob", "phone", true);
    if (collected) {
        collect(&live, 0);
    }
    restore();
    assert_int_equal(report.incomplete, !collected);
    DO(&restored, directory, WP__DIRECTORY_ACTION__USER_RESUME, "bob", 1);
    assert_int_equal(phone_of("bob"), WP_E_LOCKED);
}

TEST(test_a_leavers_return_does_not_undo_a_repeated_lock)
{
    leaver_lock_check(true);
}

TEST(test_a_leavers_return_unlocks_nothing_without_a_journal)
{
    leaver_lock_check(false);
}

TEST(test_leaving_and_returning_does_not_end_a_hold)
{
    restore();
    DO(&restored, directory, WP__DIRECTORY_ACTION__USER_LINK, "bob", 1);
    DO(&restored, directory, WP__DIRECTORY_ACTION__USER_SUSPEND, "bob", 1);
    DO(&restored, directory, WP__DIRECTORY_ACTION__USER_RESUME, "bob", 1);
    assert_int_equal(phone_of("bob"), WP_E_LOCKED);
}

TEST(test_who_was_removed_from_a_group_does_not_return)
{
    char id[WP_NAME_SIZE_MAX + 1];
    DO(&live, group, "ann", NULL, "bob");
    snprintf(id, sizeof id, "%s", live.applied.results[0].group);
    backup = live.log_count;
    DO(&live, group, "ann", id, "bob");
    collect(&live, 0);
    restore();
    const struct wp_team *group = wp_machine_team_or_group(restored.machine, wp_text_slice(id));
    assert_true(wp_team_has(restored.machine, group, wp_text_slice("ann")));
    assert_false(wp_team_has(restored.machine, group, wp_text_slice("bob")));
    DO(&live, deactivate, "ann");
    collect(&live, 0);
    restore();
    assert_int_equal(restored.machine->group_count, 0);
}
