/* Which outcomes of calls and probes mark the telephone system as down. */
#include <stdint.h>

#include "bridge/ring/pbx.h"
#include "tests/support/test.h"

#define EVENT(type, cause, status) (&(struct wp_call_event){WP_CALL_##type, WP_CALL_CAUSE_##cause, status})

TEST(a_fault_of_one_number_leaves_the_system_up)
{
    struct wp_pbx pbx = {0};
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(REFUSED, STATUS, 403), false), WP_RING(RING_FAILED));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(FAILED, STATUS, 404), false), WP_RING(RING_FAILED));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(FAILED, STATUS, 503), false), WP_RING(RING_UNAVAILABLE));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(FAILED, STATUS, 500), false), WP_RING(RING_UNAVAILABLE));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(FAILED, TIMEOUT, 0), false), WP_RING(RING_UNAVAILABLE));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(FAILED, STATUS, 500), true), WP_RING(RING_FAILED));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(UNANSWERED, STATUS, 408), true), WP_RING(RING_UNANSWERED));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(UNANSWERED, STATUS, 480), false), WP_RING(RING_UNANSWERED));
    assert_int_equal(
        wp_pbx_call_take(&pbx, EVENT(UNANSWERED, STATUS, 408), false), WP_RING(RING_UNAVAILABLE));
    assert_false(pbx.is_down);
}

TEST(a_probe_ends_an_outage_that_probes_can_see)
{
    struct wp_pbx pbx = {0};
    assert_int_equal(
        wp_pbx_call_take(&pbx, EVENT(UNAVAILABLE, TIMEOUT, 0), false), WP_RING(RING_UNAVAILABLE));
    assert_true(pbx.is_down);
    wp_pbx_probe_take(&pbx, EVENT(REFUSED, STATUS, 403));
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(REFUSED, STATUS, 403), false), WP_RING(RING_UNAVAILABLE));
    wp_pbx_probe_take(&pbx, EVENT(AVAILABLE, NONE, 200));
    assert_false(pbx.is_down);

    char cause[WP_RING_CAUSE_SIZE];
    wp_pbx_probe_take(&pbx, EVENT(AVAILABLE, NONE, 408));
    assert_true(pbx.is_down);
    wp_pbx_cause_write(EVENT(AVAILABLE, NONE, 408), cause);
    assert_string_equal(cause, "status-408");
}

TEST(a_probe_without_a_login_does_not_hide_a_wrong_password)
{
    struct wp_pbx pbx = {0};
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(REFUSED, PASSWORD, 401), false), WP_RING(RING_UNAVAILABLE));
    wp_pbx_probe_take(&pbx, EVENT(AVAILABLE, NONE, 200));
    assert_true(pbx.is_down);
    assert_int_equal(wp_pbx_call_take(&pbx, EVENT(BUSY, STATUS, 486), false), WP_RING(RING_BUSY));
    assert_false(pbx.is_down);
}
