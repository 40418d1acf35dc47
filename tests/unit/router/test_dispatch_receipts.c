/* Dispatch sends consecutive `delivered` receipts as one batch to a device that asks for it. Each of them is
 * still acknowledged under its own position. */
#include "tests/unit/router/dispatch_fixture.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "router/delivery/receipts.h"
#include "tests/support/test.h"

enum { LINK = 1, SESSION = 10, TTL_MS = 60000 };

static struct fix *fix;

static int set_up(void **state)
{
    (void)state;
    fix = fix_create(NULL, 1U << 20);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fix_destroy(&fix);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

static void attach(uint32_t device, uint32_t window, bool batches, const Wp__Resume *resume)
{
    const struct wp_dispatch_attach attach = {.link = LINK,
        .session = SESSION + device,
        .device = device,
        .device_name = "phone",
        .epoch = 1,
        .window = window,
        .subscribed = true,
        .receipts = true,
        .resume = resume,
        .receipt_batches = batches};
    assert_int_equal(wp_dispatch_attached(fix->dispatch, &attach), WP_OK);
}

static void receipts_queue(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        fix_queue(fix, 0, WP__LANE__RECEIPT, 0, TTL_MS);
    }
    wp_dispatch_receipt(fix->dispatch, 0);
}

/* What is sent until nothing is left: "FIRST-LAST" for a batch, which must have no gap, or a single position.
 */
static const char *sent(void)
{
    static char text[512];
    struct wp_effect effect;
    text[0] = '\0';
    while (fix_next(fix, &effect)) {
        struct wp_slice rest = effect.deliver.body.envelope;
        unsigned last = (unsigned)effect.deliver.sequence, first = last - effect.deliver.batched;
        for (unsigned sequence = first; first < last && sequence <= last; sequence++) {
            struct wp_batched_receipt receipt;
            assert_int_equal(wp_receipt_batch_next(&rest, &receipt), 1);
            assert_int_equal(receipt.sequence, sequence);
            assert_int_equal(receipt.time_ms, FIX_EPOCH_MS + sequence);
            assert_true(sequence < last || rest.size == 0);
        }
        size_t size = strlen(text);
        snprintf(
            text + size, sizeof text - size, first < last ? "%s%u-%u" : "%s%u", size ? " " : "", first, last);
        wp_dispatch_assert(fix->dispatch);
    }
    return text;
}

static void acknowledge(uint64_t first, uint64_t last)
{
    for (uint64_t sequence = first; sequence <= last; sequence++) {
        uint32_t known;
        assert_int_equal(fix_acknowledge(fix, LINK, SESSION, WP__LANE__RECEIPT, sequence, &known), WP_OK);
        assert_int_equal(known, 1);
    }
}

TEST(a_batch_takes_one_place_in_the_window)
{
    attach(0, 2, true, NULL);
    receipts_queue(600);
    assert_string_equal(sent(), "1-256 257-512");
    acknowledge(1, 256);
    assert_string_equal(sent(), "513-600");
    assert_true(fix_cursors(fix));
    assert_true(fix_find(fix, 0, WP__LANE__RECEIPT, 256)->acknowledged);
    assert_false(fix_find(fix, 0, WP__LANE__RECEIPT, 257)->acknowledged);
}

TEST(other_devices_get_single_receipts)
{
    attach(0, 8, false, NULL);
    receipts_queue(3);
    assert_string_equal(sent(), "1 2 3");
}

TEST(another_state_ends_a_batch_and_keeps_its_place)
{
    attach(0, 8, true, NULL);
    receipts_queue(7);
    fix_find(fix, 0, WP__LANE__RECEIPT, 4)->refused = true;
    fix_find(fix, 0, WP__LANE__RECEIPT, 6)->refused = true;
    assert_string_equal(sent(), "1-3 4 5 6 7");
}

TEST(a_new_leader_leaves_out_what_the_gateway_has)
{
    uint64_t open[] = {3, 4};
    Wp__Positions positions = WP__POSITIONS__INIT, *list = &positions;
    Wp__Resume resume = WP__RESUME__INIT;
    positions.lane = WP__LANE__RECEIPT;
    positions.sequence = open;
    positions.n_sequence = 2;
    resume.epoch = 1;
    resume.in_flight = &list;
    resume.n_in_flight = 1;
    receipts_queue(7);
    attach(0, 8, true, &resume);
    assert_string_equal(sent(), "1-2 5-7");
    acknowledge(1, 7);
}

TEST(a_batch_that_the_link_refuses_is_sent_again)
{
    struct wp_effect effect;
    attach(0, 8, true, NULL);
    receipts_queue(5);
    assert_true(fix_next(fix, &effect));
    wp_dispatch_refused(fix->dispatch, &effect);
    receipts_queue(1);
    wp_dispatch_link_writable(fix->dispatch, LINK);
    assert_string_equal(sent(), "1-6");
    acknowledge(1, 6);
}

TEST(an_own_message_goes_to_the_other_device_without_a_read)
{
    struct wp_effect effect;
    attach(0, 8, true, NULL);
    attach(1, 8, true, NULL);
    assert_string_equal(sent(), "");
    uint64_t sequence = fix_queue(fix, 0, WP__LANE__ROUTINE, 10, TTL_MS);
    fix_find(fix, 0, WP__LANE__ROUTINE, sequence)->acknowledged = 1; /* By device 0. */
    const struct wp_body body = {fix->leader_ms, fix->leader_ms + TTL_MS, wp_slice(fix->body, 10), 0};
    wp_dispatch_own_message(fix->dispatch, 0, WP__LANE__ROUTINE, sequence, &body);
    assert_true(wp_dispatch_next(fix->dispatch, &effect));
    assert_true(effect.type == WP_EFFECT_DELIVER && effect.session == SESSION + 1);
    assert_false(wp_dispatch_next(fix->dispatch, &effect));
    assert_int_equal(wp_body_cache_bytes(fix->cache), 0);
}
