/* A recovery from a survivor whose two shards stopped at different moments. The simulator covers the rest. */
#include "cluster/raft/group.h"
#include "router/recovery/rebuild.h"
#include "router/state/store/outbox.h"
#include "tests/support/sim_store/sim.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define SHARDS 4U
#define SOURCE FIXTURE_SHARD
#define DESTINATION 1U
#define ITEMS 3U
#define ASKED                                                                                                \
    1U /* The item with which the team has asked who its member is. The tests count from the next. */

static struct wp_store *survivor;

static void name_find(const char *prefix, uint32_t shard, char ret_name[16])
{
    uint32_t number = 0;
    do {
        snprintf(ret_name, 16, "%s%u", prefix, number++);
    } while (fixture_shard_of(&f, ret_name) != shard);
}

static void entry_store(uint32_t shard, uint64_t index, struct wp_bytes *data)
{
    const struct wp_log_entry entry = {index, 1, WP_ENTRY_COMMAND, data};
    const struct wp_log_write write = {.shard = shard, .entries = &entry, .entry_count = 1};
    assert_int_equal(wp_log_submit(survivor, &write), WP_OK);
    assert_int_equal(wp_sim_sync(survivor, 0), WP_OK);
}

/* The destination takes the source's item `content` under the number `sequence`. */
static void take(uint64_t sequence, uint64_t content)
{
    uint32_t receipts;
    struct wp_slice item = wp_machine_outbox_item(f.machine, DESTINATION, ASKED + content, &receipts);
    assert_true(item.size > 0);
    fixture_begin(&f);
    fixture_level(&f, WP_FEATURE_LEVEL_MAX);
    fixture_transfer(&f, SOURCE, ASKED + sequence, &item, 1);
    struct wp_bytes *entry = wp_bytes_copy(f.entry.data, f.entry.size);
    entry_store(DESTINATION, ASKED + sequence, entry);
    wp_bytes_release(&entry);
}

/* The source's log ends with team messages for a member on the destination. */
static int set_up(void **state)
{
    (void)state;
    char team[16], member[16];
    const char *const members[] = {"ann", member};
    struct sender ann = {"ann", "d1", 1, 0};
    survivor = wp_sim_create();
    fixture_init(&f);
    fixture_ring(&f, SHARDS);
    name_find("icu", SOURCE, team);
    name_find("bob", DESTINATION, member);
    assert_int_equal(APPLY(team_add, team), WP_OK);
    assert_int_equal(APPLY(members_add, team, members, 2), WP_OK);
    take(0, 0);
    fixture_begin(&f);
    fixture_advance(&f, DESTINATION, ASKED);
    fixture_apply(&f);
    for (uint32_t i = 0; i < ITEMS; i++) {
        struct message message = {.recipient = team, .to_team = true, .ttl_ms = HOUR_MS};
        assert_int_equal(fixture_send(&f, &ann, &message)->error, WP_OK);
    }
    for (size_t i = 0; i < f.log_count; i++) {
        entry_store(SOURCE, i + 1, f.log[i]);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    wp_store_close(&survivor);
    fixture_fini(&f);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static int entry_apply(void *machine, const struct wp_log_entry *entry)
{
    struct wp_arena arena;
    struct wp_applied applied;
    struct wp_slice data = wp_slice(entry->data->data, entry->data->size);
    wp_arena_init(&arena, 1U << 20);
    int error = wp_machine_apply(machine, entry->index, entry->term, data, &arena, &applied);
    wp_arena_fini(&arena);
    return error;
}

/* The destination applies its log, and drops the entries up to `index`. */
static void trim(uint64_t index)
{
    struct wp_machine *machine;
    struct wp_log_hard_state hard;
    uint64_t first, last;
    assert_int_equal(wp_machine_create(survivor, DESTINATION, &f.limits, &machine), WP_OK);
    assert_int_equal(
        wp_log_load(survivor, DESTINATION, 0, &hard, entry_apply, machine, &first, &last), WP_OK);
    wp_machine_destroy(&machine);
    const struct wp_membership alone = {1, {{1, WP_MEMBER_VOTER}}};
    assert_int_equal(wp_group_membership_force(survivor, DESTINATION, &alone), WP_OK);
    const struct wp_log_write write = {.shard = DESTINATION, .drop_below = ASKED + index + 1};
    assert_int_equal(wp_log_submit(survivor, &write), WP_OK);
    assert_int_equal(wp_sim_sync(survivor, 0), WP_OK);
}

static int agree(struct wp_machine *machine, void *other)
{
    assert_int_equal(wp_machine_outbox_agree(machine, other), 0);
    return WP_OK;
}

/* How many items the source sends after the recovery. They must be its last ones, in their order, and the
 * destination must expect the first of them. */
static uint64_t pending_after_recovery(void)
{
    struct wp_store *store = wp_sim_create();
    struct wp_rebuild *rebuild;
    struct wp_outbox_view view;
    assert_int_equal(wp_rebuild_create(store, SHARDS, f.limits.hash_key, &rebuild), WP_OK);
    assert_int_equal(wp_rebuild_survivors(rebuild, &survivor, 1), WP_OK);
    struct wp_machine *source = rebuild->groups[SOURCE].machine;
    struct wp_machine *destination = rebuild->groups[DESTINATION].machine;
    assert_int_equal(wp_machine_edit(source, f.time_ms, agree, destination), WP_OK);
    assert_int_equal(wp_machine_edit(destination, f.time_ms, agree, source), WP_OK);
    assert_true(wp_machine_outbox(source, DESTINATION, &view));
    assert_int_equal(view.first, wp_machine_taken(destination, SOURCE) + 1);
    for (uint64_t i = 0; view.first + i <= view.last; i++) {
        uint32_t receipts;
        assert_true(wp_slice_equal(wp_machine_outbox_item(source, DESTINATION, view.last - i, &receipts),
            wp_machine_outbox_item(f.machine, DESTINATION, ASKED + ITEMS - i, &receipts)));
    }
    wp_rebuild_destroy(&rebuild);
    wp_store_close(&store);
    return view.last + 1 - view.first;
}

TEST(test_items_that_were_taken_are_not_sent_again)
{
    take(1, 1);
    take(2, 2);
    assert_int_equal(pending_after_recovery(), 1);
}

TEST(test_items_are_sent_if_a_lost_leader_used_their_numbers)
{
    for (uint64_t sequence = 1; sequence <= ITEMS + 1; sequence++) {
        take(sequence, 1);
    }
    assert_int_equal(pending_after_recovery(), ITEMS - 1);
}

TEST(test_team_items_are_sent_if_the_log_is_trimmed)
{
    take(1, 1);
    take(2, 1);
    trim(2);
    assert_int_equal(pending_after_recovery(), ITEMS);
}

TEST(test_a_reuse_may_begin_before_the_retained_log)
{
    take(1, 3);
    take(2, 3);
    trim(1);
    assert_int_equal(pending_after_recovery(), ITEMS);
}

TEST(test_a_retained_team_item_confirms_those_before_it)
{
    take(1, 1);
    take(2, 2);
    trim(1);
    assert_int_equal(pending_after_recovery(), 1);
}
