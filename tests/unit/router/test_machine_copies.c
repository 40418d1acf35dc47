/* SUBMIT_COPIES: an integration's team message for several members of one shard. */
#include "base/error.h"
#include "proto/frame.h"
#include "router/state/paging/paging.h"
#include "router/state/reads/member_keys.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

#define MEMBERS(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct sender pump;
static struct message page;

/* Ann and Bob have a phone each, Noor has no device, and the board is an integration. */
static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    f.limits.stat_deadline_s = 120;
    fixture_restart(&f);
    fixture_begin(&f);
    fixture_user_add(&f, "ann");
    fixture_user_add(&f, "bob");
    fixture_user_add(&f, "noor");
    fixture_team_add(&f, "icu");
    fixture_members_add(&f, "icu", MEMBERS("ann", "bob", "noor"), 3);
    fixture_apply(&f);
    fixture_user(&f, "board", 1);
    fixture_enrol_now(&f, "ann", "phone", 1);
    fixture_enrol_now(&f, "bob", "phone", 2);
    pump = (struct sender){.user = "pump", .device = "d1", .epoch = 1};
    page = (struct message){.recipient = "icu",
        .to_team = true,
        .lane = WP__LANE__STAT,
        .body_size = 100,
        .sealing = WP__SEALING__GATEWAY,
        .parts = {{"ann/phone", 1}, {"bob/phone", 2}}};
    fixture_id(&f, f.time_ms, page.id);
    return 0;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

static const struct wp_result *batch_send(uint64_t sequence, const char *const *members)
{
    uint8_t packed[256];
    struct wp_buffer envelope = WP_BUFFER_INIT;
    char *names[8];
    Wp__Team team = WP__TEAM__INIT;
    for (team.members = names; members[team.n_members]; team.n_members++) {
        names[team.n_members] = wp_lend_text(members[team.n_members]);
    }
    fixture_envelope(&f, &pump, &page, &envelope);
    Wp__CommandSubmitCopies command = WP__COMMAND_SUBMIT_COPIES__INIT;
    command.user = wp_lend_text(pump.user);
    command.device = wp_lend_text(pump.device);
    command.epoch = pump.epoch;
    command.sequence = sequence;
    command.envelope = wp_lend_bytes(envelope.data, envelope.size);
    command.members = wp_lend_bytes(packed, wp__team__pack(&team, packed));
    fixture_begin(&f);
    assert_int_equal(wp_schema_append(&f.entry, WP_COMMAND_SUBMIT_COPIES, &command.base), WP_OK);
    wp_buffer_free(&envelope);
    return fixture_apply(&f);
}

static void assert_batch(const struct wp_result *result, int error, uint32_t accepted, uint32_t duplicates)
{
    assert_int_equal(result->error, error);
    assert_int_equal(result->copies.accepted, accepted);
    assert_int_equal(result->copies.duplicates, duplicates);
}

static struct wp_machine_totals totals(void)
{
    struct wp_machine_totals now;
    wp_machine_totals(f.machine, &now);
    return now;
}

TEST(members_share_one_body_and_each_has_one_outcome)
{
    assert_batch(batch_send(1, MEMBERS("ann", "bob", "noor", "stranger")), WP_OK, 4, 0);
    assert_int_equal(f.applied.appended_count, 2);
    assert_true(totals().bytes < 2 * f.applied.appended[0].envelope.size); /* Each counts its own key part. */
    assert_batch(batch_send(1, MEMBERS("ann", "bob", "noor", "stranger")), WP_OK, 0, 4);
    assert_int_equal(totals().messages, 2);
    assert_int_equal(totals().drops[WP_DROP_COPY_REFUSED], 2);
    assert_int_equal(fixture_rows(&f, WP_KEY_BODY), 1);
    assert_int_equal(fixture_rows(&f, WP_KEY_MESSAGE), 0);
}

TEST(a_page_follows_somebody_who_joined_after_the_gateway_read_the_members)
{
    struct wp_team_view team;
    person_enrol("cem", 3);
    person_enrol("dev", 4);
    assert_int_equal(APPLY(members_add, "icu", MEMBERS("cem"), 1), WP_OK);
    assert_int_equal(wp_machine_team_find(f.machine, "icu", &team), WP_OK);
    page.team_epoch = team.epoch;
    assert_int_equal(APPLY(members_add, "icu", MEMBERS("dev"), 1), WP_OK);
    restart();

    assert_batch(batch_send(1, MEMBERS("ann", "bob")), WP_OK, 2, 0);
    assert_int_equal(queued("dev", WP__LANE__STAT), 1);
    assert_int_equal(queued("cem", WP__LANE__STAT), 0); /* His copy is in a later batch. */
}

TEST(a_retry_may_be_split_differently_or_into_single_copies)
{
    struct message copy = page;
    copy.to_team = false;
    copy.team = "icu";
    copy.recipient = "ann";
    assert_int_equal(fixture_send(&f, &pump, &copy)->error, WP_OK);
    assert_batch(batch_send(2, MEMBERS("ann", "bob")), WP_OK, 1, 1);
    assert_batch(batch_send(3, MEMBERS("bob", "noor")), WP_OK, 1, 1);
    pump.sequence = 3;
    copy.recipient = "bob";
    assert_true(fixture_send(&f, &pump, &copy)->submit.duplicate);
    assert_int_equal(totals().messages, 2);
}

TEST(stale_members_hold_back_what_follows)
{
    fixture_enrol_now(&f, "bob", "tablet", 3);
    const struct wp_result *result = batch_send(1, MEMBERS("ann", "bob", "board"));
    assert_batch(result, WP_E_STALE_DEVICES, 1, 0);
    assert_int_equal(result->copies.stale_count, 2);
    assert_int_equal(wp_machine_member_keys(f.machine, result->copies.stale[0], &f.arena)->n_devices, 2);
    assert_true(wp_machine_member_keys(f.machine, result->copies.stale[1], &f.arena)->integration);

    fixture_restart(&f);
    result = batch_send(2, MEMBERS("noor"));
    assert_batch(result, WP_E_RESEND, 0, 0);
    assert_int_equal(result->copies.resend_from, 1);
    pump.epoch = 0;
    assert_batch(batch_send(1, MEMBERS("noor")), WP_E_STALE_EPOCH, 0, 0);

    pump.epoch = 1;
    page.parts[2] = (struct sealed_for){"bob/tablet", 3};
    assert_batch(batch_send(1, MEMBERS("bob")), WP_OK, 1, 0);
    page.sealing = WP__SEALING__PLAIN;
    page.parts[0].device = NULL;
    assert_batch(batch_send(2, MEMBERS("board")), WP_OK, 1, 0);
    assert_batch(batch_send(2, MEMBERS("board", "noor")), WP_E_TIMEOUT, 0, 1);
    assert_int_equal(totals().messages, 3);
}

/* The gateway does not know Ann's phone yet, and she alone can answer. */
TEST(a_stat_in_two_batches_has_one_trace_and_its_full_deadline)
{
    fixture_begin(&f);
    fixture_lock(&f, "bob", "phone", true);
    fixture_apply(&f);
    page.parts[0].key_id = 99;
    const struct wp_result *result = batch_send(1, MEMBERS("noor", "bob", "ann"));
    assert_batch(result, WP_E_STALE_DEVICES, 2, 0);
    assert_true(result->copies.locked);
    assert_false(wp_machine_stat_due(f.machine, f.time_ms + 1000));

    page.parts[0].key_id = 1;
    assert_batch(batch_send(1, MEMBERS("ann")), WP_OK, 1, 0);
    const struct wp_trace *trace = wp_trace_newest(f.machine, page.id);
    assert_string_equal(trace->address, "#icu");
    assert_int_equal(trace->page.chain.best, WP_CAN_ANSWER);
    assert_non_null(wp_trace_step(trace, WP_STEP_REFUSED, "noor"));
    assert_false(wp_machine_stat_due(f.machine, f.time_ms + 119999));
    assert_true(wp_machine_stat_due(f.machine, f.time_ms + 120000));
}

TEST(a_refusal_of_the_message_consumes_the_number)
{
    page.ttl_ms = f.limits.ttl_max_ms + 1;
    assert_batch(batch_send(1, MEMBERS("ann", "bob")), WP_E_EXPIRY_TOO_LONG, 0, 0);
    page.ttl_ms = 0;
    assert_batch(batch_send(2, MEMBERS("ann", "not a name")), WP_E_MALFORMED, 0, 0);
    assert_batch(batch_send(2, MEMBERS("ann", "ann")), WP_OK, 1, 1);
}

/* How many messages to Ann the shard takes before its deduplication window refuses one. */
static uint32_t window_fill(Wp__Lane lane)
{
    for (uint32_t count = 0;; count++) {
        struct message message = {
            .recipient = "ann", .lane = lane, .sealing = WP__SEALING__GATEWAY, .parts = {{"ann/phone", 1}}};
        int error = fixture_send(&f, &pump, &message)->error;
        if (error) {
            assert_int_equal(error, WP_E_SEEN_FULL);
            return count;
        }
    }
}

TEST(a_full_window_shows_and_keeps_room_for_higher_lanes)
{
    f.limits.seen_ids_max = 16;
    f.limits.stat_per_minute_max = 0;
    fixture_begin(&f);
    fixture_limits(&f, 2, &f.limits);
    fixture_apply(&f);
    assert_int_equal(wp_machine_seen_window_ms(f.machine, f.time_ms), DAY_MS);
    assert_int_equal(window_fill(WP__LANE__ROUTINE), 16);
    assert_int_equal(wp_machine_seen_window_ms(f.machine, f.time_ms + MINUTE_MS), 2 * MINUTE_MS);
    assert_int_equal(window_fill(WP__LANE__URGENT), 4);
    assert_batch(batch_send(++pump.sequence, MEMBERS("ann", "bob")), WP_OK, 2, 0);
    fixture_restart(&f);
    assert_int_equal(window_fill(WP__LANE__STAT), 2);
    f.time_ms += 10 * MINUTE_MS + 1;
    assert_int_equal(window_fill(WP__LANE__ROUTINE), 16);
}
