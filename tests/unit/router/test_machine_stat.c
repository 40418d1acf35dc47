/* Acknowledgements, resends and the bounds of the trace, on one shard. */
#include <stdio.h>

#include "base/error.h"
#include "proto/frame.h"
#include "router/state/paging/paging.h"
#include "router/state/tables/keys.h"
#include "tests/support/test.h"
#include "tests/unit/router/machine_steps.h"

static struct sender ann;
static struct message page;

/* Ann has paged Bob, whose cover is Cem. */
static int set_up(void **state)
{
    (void)state;
    fixture_init(&f);
    f.limits.stat_deadline_s = 120;
    fixture_restart(&f);
    fixture_user(&f, "bob", 1);
    fixture_user(&f, "cem", 1);
    cover_set("bob", "cem");
    ann = (struct sender){.user = "ann", .device = "d1", .epoch = 1};
    page = (struct message){.recipient = "bob", .lane = WP__LANE__STAT};
    return fixture_send(&f, &ann, &page)->error;
}

TEST_FIXTURE(set_up, restart_and_tear_down);

static uint32_t fired_after(uint64_t wait_ms)
{
    Wp__CommandStatDue command = WP__COMMAND_STAT_DUE__INIT;
    f.time_ms += wait_ms;
    return result_of(WP_COMMAND_STAT_DUE, &command.base)->overdue;
}

static int acknowledge(const char *user, const uint8_t *id)
{
    Wp__AcknowledgeAsk ask = WP__ACKNOWLEDGE_ASK__INIT;
    Wp__CommandAcknowledge command = WP__COMMAND_ACKNOWLEDGE__INIT;
    ask.id = wp_lend_bytes(id, WP_UUID_SIZE);
    ask.sender = wp_lend_text("ann");
    ask.opened = true;
    command.user = wp_lend_text(user);
    command.device = wp_lend_text("d1");
    command.message = &ask;
    return apply(WP_COMMAND_ACKNOWLEDGE, &command.base);
}

TEST(a_deadline_fires_once_and_on_time_across_restarts)
{
    assert_int_equal(fired_after(119999), 0);
    fixture_restart(&f);
    assert_false(wp_machine_stat_due(f.machine, f.time_ms));
    assert_true(wp_machine_stat_due(f.machine, f.time_ms + 1));
    assert_int_equal(fired_after(1), 1);
    fixture_restart(&f);
    assert_int_equal(fired_after(HOUR_MS), 0);
    assert_int_equal(fixture_messages(&f), 2);
}

TEST(only_those_who_were_told_can_acknowledge)
{
    assert_int_equal(acknowledge("cem", page.id), WP_E_NOT_FOUND);
    assert_int_equal(fired_after(120000), 1);
    assert_int_equal(acknowledge("cem", page.id), WP_OK);
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.rank, WP_BY_COVER);
    assert_int_equal(acknowledge("bob", page.id), WP_OK);
    assert_int_equal(acknowledge("cem", page.id), WP_OK);
    assert_int_equal(wp_trace_newest(f.machine, page.id)->page.rank, WP_BY_RECIPIENT);
}

TEST(a_resend_shares_the_deadline_of_its_first_copy)
{
    struct message again = {.recipient = "bob", .lane = WP__LANE__STAT, .resends = page.id};
    assert_int_equal(fixture_send(&f, &ann, &again)->error, WP_OK);
    assert_int_equal(acknowledge("bob", again.id), WP_OK);
    assert_int_equal(fired_after(HOUR_MS), 0);
}

TEST(the_next_holder_of_a_name_inherits_no_cover)
{
    f.time_ms++;
    fixture_begin(&f);
    fixture_deactivate(&f, "cem");
    fixture_reuse(&f, "cem");
    fixture_device_add(&f, "cem", "d1");
    fixture_apply(&f);
    assert_int_equal(fired_after(HOUR_MS), 1);
    assert_int_equal(fixture_messages(&f), 1);
    fixture_begin(&f);
    fixture_deactivate(&f, "bob");
    fixture_reuse(&f, "bob");
    fixture_apply(&f);
    assert_string_equal(wp_machine_covers(f.machine, "bob")->standing.address, "");
    assert_int_equal(acknowledge("bob", page.id), WP_E_NOT_FOUND);
}

TEST(traces_are_bounded_in_size_and_age_and_deadlines_stay)
{
    char name[16];
    assert_int_equal(fired_after(HOUR_MS) + fired_after(HOUR_MS), 1);
    assert_int_equal(acknowledge("bob", page.id), WP_OK);
    fixture_ring(&f, 64); /* Each shard then keeps 20,000 records. */
    for (unsigned i = 0; i == 0 || fixture_shard_of(&f, name) != FIXTURE_SHARD; i++) {
        snprintf(name, sizeof name, "user-%u", i);
    }
    fixture_user(&f, name, 1);
    page = (struct message){.recipient = name, .lane = WP__LANE__STAT};
    assert_int_equal(fixture_send(&f, &ann, &page)->error, WP_OK);
    for (int entry = 0; entry < 11; entry++) {
        fixture_begin(&f);
        for (int i = 0; i < 1000; i++) {
            fixture_submit(&f, &ann, &(struct message){.recipient = "nobody", .lane = WP__LANE__URGENT});
        }
        fixture_apply(&f);
    }
    assert_in_range(fixture_rows(&f, WP_KEY_TRACE), 19000, 20000);
    assert_int_equal(fired_after(UINT64_C(8) * DAY_MS), 1);
    assert_int_equal(acknowledge(name, page.id), WP_OK); /* An overdue STAT stays until it is answered. */
    for (int entry = 0; entry < 100 && wp_machine_stat_due(f.machine, f.time_ms); entry++) {
        fired_after(0);
    }
    assert_int_equal(fixture_rows(&f, WP_KEY_TRACE), 0);
}
