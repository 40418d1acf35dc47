/* Groups on one shard, in fake time. The simulator covers several shards and faults. */
#include <stdio.h>

#include "base/error.h"
#include "proto/group_id.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/membership/groups.h"
#include "router/state/reads/directory.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define IDLE_MS (UINT64_C(30) * DAY_MS)

static const char *const people[] = {"ann", "bob", "cem", "dev", "desk"};
static char id[WP_GROUP_ID_SIZE];
static Wp__CommandGroup policies;
static struct message sent;
static uint64_t nonce, submits;
static uint8_t commitment[WP_GROUP_COMMITMENT_SIZE];

#define CHANGE(user, kind, ...)                                                                              \
    change(user, WP_GROUP_CHANGE(kind), ++nonce, (const char *[]){__VA_ARGS__, NULL})

/* Each change is followed by a restart, which must find the same state. */
static int change(const char *user, Wp__GroupChange__Kind kind, uint64_t number, const char **users)
{
    Wp__GroupAsk ask = WP__GROUP_ASK__INIT;
    Wp__CommandGroup command = policies;
    ask.kind = kind;
    ask.group = id;
    ask.commitment = wp_lend_bytes(commitment, sizeof commitment);
    ask.nonce = number;
    ask.users = (char **)(uintptr_t)users;
    while (users[ask.n_users]) {
        ask.n_users++;
    }
    command.user = wp_lend_text(user);
    command.device = wp_lend_text("phone");
    command.ask = &ask;
    const struct wp_result result = *result_of(WP_COMMAND_GROUP, &command.base);
    if (!result.error) {
        snprintf(id, sizeof id, "%s", result.group);
    }
    restart();
    return result.error;
}

static int start_another(const char *user)
{
    commitment[0]++;
    return CHANGE(user, CREATE, "bob");
}

/* What `user` is told: the members, owners with a star, and then the changes. */
static const char *view_of(const char *user)
{
    static char text[1024];
    struct wp_buffer packed = WP_BUFFER_INIT;
    Wp__Team *team;
    int error = wp_machine_group_pack(f.machine, id, user, &f.arena, &packed);
    if (error) {
        return wp_error_slug(error);
    }
    assert_int_equal(wp_schema_decode(&wp__team__descriptor, wp_slice(packed.data, packed.size), &f.arena,
                         (ProtobufCMessage **)&team),
        WP_OK);
    wp_buffer_free(&packed);
    FILE *out = fmemopen(text, sizeof text, "w");
    for (size_t i = 0, owner = 0; i < team->n_members; i++) {
        bool owns =
            owner < team->group->n_owners && strcmp(team->group->owners[owner], team->members[i]) == 0;
        fprintf(out, "%s%s%s", i ? " " : "", team->members[i], owns ? "*" : "");
        owner += owns;
    }
    for (size_t i = 0; i < team->group->n_changes; i++) {
        const Wp__GroupChange *entry = team->group->changes[i];
        fprintf(out, "; %s %s", entry->user[0] ? entry->user : "-",
            protobuf_c_enum_descriptor_get_value(&wp__group_change__kind__descriptor, (int)entry->kind)
                ->name);
        for (size_t k = 0; k < entry->n_users; k++) {
            fprintf(out, " %s", entry->users[k]);
        }
    }
    fclose(out);
    return text;
}

/* The message has a key part for everybody. */
static int send_as(const char *user, Wp__Lane lane, Wp__Sealing sealing)
{
    sent = (struct message){.recipient = id,
        .to_team = true,
        .lane = lane,
        .sealing = sealing,
        .parts = {{"ann/phone", 1}, {"bob/phone", 2}, {"cem/phone", 3}, {"dev/phone", 4}}};
    return fixture_send(&f, &(struct sender){.user = user, .device = "phone", .epoch = ++submits}, &sent)
        ->error;
}

static int send_from(const char *user)
{
    return send_as(user, WP__LANE__ROUTINE, WP__SEALING__DEVICE);
}

static unsigned notices(const char *user, Wp__ReceiptState state, int error)
{
    unsigned count = 0;
    struct wp_receipt_view view;
    for (uint64_t i = 1; wp_machine_receipt(f.machine, mailbox(user)->number, i, &view) == WP_OK; i++) {
        count += view.state == state && view.error == error;
    }
    return count;
}

static void time_pass(uint64_t time_ms)
{
    Wp__CommandStatDue stat = WP__COMMAND_STAT_DUE__INIT;
    Wp__CommandGroupsExpire expire = WP__COMMAND_GROUPS_EXPIRE__INIT;
    expire.idle_ms = IDLE_MS;
    f.time_ms += time_ms;
    while (wp_machine_stat_due(f.machine, f.time_ms)) {
        apply(WP_COMMAND_STAT_DUE, &stat.base);
    }
    bool due = wp_machine_groups_due(f.machine, IDLE_MS, f.time_ms);
    uint32_t before = f.machine->group_count;
    apply(WP_COMMAND_GROUPS_EXPIRE, &expire.base);
    assert_int_equal(f.machine->group_count < before, due);
}

/* Ann has started a group with Bob and Cem. Desk is the last resort, and Lab an integration. */
static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    paging_start();
    for (size_t i = 0; i < sizeof people / sizeof people[0]; i++) {
        person_enrol(people[i], i + 1);
    }
    fixture_user(&f, "lab", 1);
    wp__command_group__init(&policies);
    policies.groups_max = 2;
    policies.members_max = 5;
    assert_int_equal(CHANGE("ann", CREATE, "cem", "bob", "cem"), WP_OK);
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

TEST(members_are_told_before_anybody_writes)
{
    assert_true(wp_group_id_valid(id));
    assert_string_equal(view_of("bob"), "ann* bob cem; ann CREATE ann bob cem");
    assert_int_equal(notices("bob", WP__RECEIPT_STATE__GROUP, WP_OK), 1);
    assert_int_equal(notices("dev", WP__RECEIPT_STATE__GROUP, WP_OK), 0);
}

TEST(a_newcomer_gets_no_earlier_message_change_or_stat)
{
    assert_int_equal(send_from("ann"), WP_OK);
    assert_int_equal(send_as("ann", WP__LANE__STAT, WP__SEALING__DEVICE), WP_OK);
    assert_int_equal(CHANGE("bob", ADD, "dev"), WP_OK);
    time_pass(MINUTE_MS);
    assert_string_equal(view_of("dev"), "ann* bob cem dev; bob ADD dev");
    assert_int_equal(queued("dev", WP__LANE__ROUTINE) + queued("dev", WP__LANE__STAT), 0);
    assert_int_equal(notices("ann", WP__RECEIPT_STATE__RESEND, WP_OK), 0);
    assert_int_equal(send_from("ann"), WP_OK);
    assert_int_equal(queued("dev", WP__LANE__ROUTINE), 1);
}

TEST(to_a_removed_member_the_group_does_not_exist)
{
    assert_int_equal(CHANGE("bob", REMOVE, "cem"), WP_E_DENIED);
    assert_int_equal(CHANGE("bob", OWNER, "bob"), WP_E_DENIED);
    assert_int_equal(CHANGE("ann", REMOVE, "cem"), WP_OK);
    assert_int_equal(notices("cem", WP__RECEIPT_STATE__GROUP, WP_OK), 2);
    assert_int_equal(send_from("ann"), WP_OK);
    assert_int_equal(queued("bob", WP__LANE__ROUTINE), 1);
    assert_int_equal(queued("cem", WP__LANE__ROUTINE), 0);
    assert_string_equal(view_of("cem"), "unknown-recipient");
    assert_int_equal(send_from("cem"), WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(CHANGE("cem", ADD, "cem"), WP_E_UNKNOWN_RECIPIENT);
    assert_int_equal(send_as("ann", WP__LANE__ROUTINE, WP__SEALING__PLAIN), WP_E_UNKNOWN_RECIPIENT);
}

TEST(a_repeated_request_does_not_undo_a_removal)
{
    const char *dev[] = {"dev", NULL};
    assert_int_equal(change("bob", WP_GROUP_CHANGE(ADD), UINT64_MAX, dev), WP_OK);
    assert_int_equal(CHANGE("ann", REMOVE, "dev"), WP_OK);
    assert_int_equal(change("bob", WP_GROUP_CHANGE(ADD), UINT64_MAX, dev), WP_OK);
    assert_string_equal(view_of("dev"), "unknown-recipient");
    /* The same name and salt give the same group. */
    assert_int_equal(CHANGE("ann", CREATE, "bob", "cem"), WP_OK);
    assert_int_equal(f.machine->group_count, 1);
}

TEST(the_longest_standing_member_succeeds_the_last_owner)
{
    assert_int_equal(CHANGE("bob", LEAVE, NULL), WP_OK);
    assert_int_equal(CHANGE("cem", ADD, "bob"), WP_OK);
    assert_int_equal(CHANGE("ann", LEAVE, NULL), WP_OK);
    assert_string_equal(view_of("bob"), "bob cem*; cem ADD bob; ann LEAVE ann; - OWNER cem");
    assert_int_equal(CHANGE("cem", OWNER, "bob", "dev"), WP_OK);
    assert_int_equal(CHANGE("bob", REMOVE, "cem"), WP_OK);
    assert_int_equal(CHANGE("bob", LEAVE, NULL), WP_OK);
    assert_int_equal(fixture_rows(&f, WP_KEY_GROUP) + fixture_rows(&f, WP_KEY_MEMBER), 0);
}

TEST(leavers_drop_out_but_a_suspension_can_be_undone)
{
    assert_int_equal(APPLY(directory, WP__DIRECTORY_ACTION__USER_LINK, "ann", 1), WP_OK);
    assert_int_equal(APPLY(directory, WP__DIRECTORY_ACTION__USER_SUSPEND, "ann", 1), WP_OK);
    assert_string_equal(view_of("bob"), "ann* bob cem; ann CREATE ann bob cem");
    assert_int_equal(APPLY(deactivate, "ann"), WP_OK);
    assert_int_equal(APPLY(reuse, "ann"), WP_OK);
    assert_string_equal(view_of("bob"), "bob* cem; ann CREATE ann bob cem; - REMOVE ann; - OWNER bob");
    assert_string_equal(view_of("ann"), "unknown-recipient");
}

TEST(integrations_and_unknown_names_cannot_stay)
{
    assert_int_equal(CHANGE("bob", ADD, "lab", "nobody"), WP_OK);
    assert_string_equal(view_of("bob"),
        "ann* bob cem; ann CREATE ann bob cem; bob ADD lab nobody; - REMOVE lab; - REMOVE nobody");
    assert_int_equal(start_another("lab"), WP_E_DENIED);
    assert_int_equal(CHANGE("bob", ADD, "No Name"), WP_E_INVALID);
}

TEST(policies_bound_members_and_groups)
{
    policies.members_max = 4;
    assert_int_equal(CHANGE("bob", ADD, "dev", "desk"), WP_E_TOO_LARGE);
    assert_int_equal(CHANGE("bob", ADD, "dev", "cem"), WP_OK);
    assert_int_equal(start_another("ann"), WP_OK);
    assert_int_equal(start_another("ann"), WP_E_GROUP_LIMIT);
    /* Leaving makes room, but not without end. */
    for (int started = 2; started < 20; started++) {
        assert_int_equal(CHANGE("ann", LEAVE, NULL), WP_OK);
        assert_int_equal(start_another("ann"), WP_OK);
    }
    assert_int_equal(CHANGE("ann", LEAVE, NULL), WP_OK);
    assert_int_equal(start_another("ann"), WP_E_GROUP_LIMIT);
    assert_int_equal(start_another("cem"), WP_OK);
}

TEST(the_change_log_is_bounded)
{
    for (int i = 0; i < 40; i++) {
        assert_int_equal(CHANGE("ann", ADD, "dev"), WP_OK);
        assert_int_equal(CHANGE("dev", LEAVE, NULL), WP_OK);
    }
    unsigned changes = 0;
    for (const char *at = view_of("bob"); (at = strchr(at + 1, ';'));) {
        changes++;
    }
    assert_int_equal(changes, 32);
}

TEST(a_group_expires_only_when_it_is_idle)
{
    time_pass(IDLE_MS - HOUR_MS);
    assert_int_equal(send_from("bob"), WP_OK);
    time_pass(HOUR_MS - 1);
    assert_int_equal(send_from("bob"), WP_OK); /* This is not stored, and counts all the same. */
    time_pass(IDLE_MS - 1);
    assert_int_equal(f.machine->group_count, 1);
    time_pass(HOUR_MS);
    assert_string_equal(view_of("ann"), "unknown-recipient");
    assert_int_equal(notices("cem", WP__RECEIPT_STATE__GROUP, WP_E_EXPIRED), 1);
}

TEST(a_stat_escalates_at_its_deadline_or_when_its_readers_have_left)
{
    assert_int_equal(send_as("ann", WP__LANE__STAT, WP__SEALING__DEVICE), WP_OK);
    time_pass(DEADLINE_MS - 1);
    assert_int_equal(queued("desk", WP__LANE__STAT), 0);
    time_pass(1);
    assert_int_equal(notices("ann", WP__RECEIPT_STATE__OVERDUE_TEAM, WP_OK), 1);
    assert_int_equal(queued("desk", WP__LANE__STAT), 1);

    /* Dev cannot read it, so he does not keep it waiting. */
    assert_int_equal(send_as("ann", WP__LANE__STAT, WP__SEALING__DEVICE), WP_OK);
    assert_int_equal(CHANGE("ann", ADD, "dev"), WP_OK);
    assert_int_equal(CHANGE("ann", REMOVE, "bob", "cem"), WP_OK);
    time_pass(DEADLINE_MS / 10);
    assert_int_equal(queued("desk", WP__LANE__STAT), 2);
}

static void team_count(void *context, const struct wp_team_view *view)
{
    (void)view;
    ++*(unsigned *)context;
}

TEST(operators_and_searches_neither_see_nor_change_it)
{
    static struct wp_search_result result;
    const char *dev = "dev", *bob = "bob";
    unsigned teams = 0;
    struct wp_machine_totals totals;
    wp_machine_teams_each(f.machine, team_count, &teams);
    wp_machine_totals(f.machine, &totals);
    assert_int_equal(teams + totals.teams + fixture_rows(&f, WP_KEY_TEAM), 0);
    assert_int_equal(APPLY(members_add, id, &dev, 1), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(members_remove, id, &bob, 1), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(team_open, id, true), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(team_remove, id), WP_E_NOT_FOUND);
    assert_int_equal(APPLY(team_add, id), WP_E_INVALID);
    assert_int_equal(APPLY(directory, WP__DIRECTORY_ACTION__TEAM_LINK, id, 1), WP_E_INVALID);
    assert_int_equal(APPLY(team_add, "group-orthopaedics1"), WP_OK);
    assert_string_equal(view_of("bob"), "ann* bob cem; ann CREATE ann bob cem");

    uint64_t cursor = 0;
    wp_search_result_init(&result, 10);
    wp_machine_search(f.machine, "bob", "", UINT32_MAX, &cursor, &result);
    wp_machine_search(f.machine, "bob", id, UINT32_MAX, &cursor, &result);
    wp_machine_groups_list(f.machine, "dev", "", UINT32_MAX, &cursor, &result);
    wp_machine_groups_list(f.machine, "bob", id, UINT32_MAX, &cursor, &result);
    assert_int_equal(result.teams.count, 0);
    do {
        wp_machine_groups_list(f.machine, "bob", "", 1, &cursor, &result);
    } while (cursor);
    assert_int_equal(result.teams.count, 1);
    assert_string_equal(result.teams.best[0]->id, id);
    assert_int_equal(result.teams.best[0]->epoch, 1);
}

TEST(a_group_lives_on_its_creators_shard)
{
    fixture_ring(&f, 16);
    assert_int_equal(start_another("cem"), WP_OK);
    assert_int_equal(fixture_shard_of(&f, id), FIXTURE_SHARD);
}

TEST(notices_of_changes_displace_no_failure)
{
    assert_int_equal(CHANGE("ann", CREATE, "bob", "desk"), WP_OK);
    assert_int_equal(send_from("bob"), WP_OK); /* It has no key part for "desk". */
    char *user = wp_lend_text("dev");
    Wp__GroupAsk ask = WP__GROUP_ASK__INIT;
    Wp__CommandGroup command = policies;
    ask.group = id;
    ask.users = &user;
    ask.n_users = 1;
    command.user = wp_lend_text("ann");
    command.device = wp_lend_text("phone");
    command.ask = &ask;
    for (uint32_t i = 0; i < WP_RECEIPTS_MAX;) {
        fixture_begin(&f);
        for (uint32_t end = i + 1000; i < end; i++) {
            ask.kind = i % 2 ? WP_GROUP_CHANGE(REMOVE) : WP_GROUP_CHANGE(ADD);
            assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_GROUP, &command.base), WP_OK);
        }
        fixture_apply(&f);
    }
    assert_int_equal(queued("bob", WP__LANE__RECEIPT), WP_RECEIPTS_MAX);
    assert_int_equal(
        wp_lane_row(&mailbox("bob")->lanes[WP__LANE__RECEIPT], 0)->receipt_state, WP__RECEIPT_STATE__REFUSED);
}
