/* When a gateway leaves its routine deliveries to gather, in fake time. */
#include <stdint.h>

#include "base/error.h"
#include "gateway/relay/backlog.h"
#include "tests/support/test.h"

#define MEMBERS_MAX 1000U

/* Sends ten messages, `gap_ms` apart, and returns for how many a frame that came right afterwards had to
 * wait. */
static unsigned waits_of(uint32_t members, uint64_t gap_ms)
{
    struct wp_backlog backlog = {0};
    struct wp_backlog_frame frame = {.type = WP_FRAME_DELIVER};
    uint64_t last_ms[MEMBERS_MAX] = {0};
    unsigned waits = 0;
    for (uint64_t now_ms = 1000; now_ms < 1000 + 10 * gap_ms; now_ms += gap_ms) {
        for (uint32_t i = 0; i < members; i++) {
            wp_backlog_note_copy(&backlog, &last_ms[i], now_ms);
        }
        wp_backlog_note_worked(&backlog, now_ms);
        assert_int_equal(wp_backlog_push(&backlog, &frame), WP_OK);
        waits += !wp_backlog_due(&backlog, now_ms);
        assert_true(wp_backlog_due(&backlog, now_ms + WP_BACKLOG_GATHER_MS));
        assert_true(wp_backlog_take(&backlog, &frame));
    }
    wp_backlog_fini(&backlog);
    return waits;
}

TEST(only_a_burst_to_many_members_gathers)
{
    assert_int_equal(waits_of(MEMBERS_MAX, 50), 9);
    assert_int_equal(waits_of(MEMBERS_MAX, WP_BACKLOG_REPEAT_MS), 0);
    assert_int_equal(waits_of(20, 5), 0);
}

TEST(a_gateway_that_is_behind_does_not_pause)
{
    struct wp_backlog backlog = {0};
    uint64_t last_ms = 0;
    assert_int_equal(wp_backlog_push(&backlog, &(struct wp_backlog_frame){.type = WP_FRAME_DELIVER}), WP_OK);
    for (uint32_t i = 0; i < 2 * WP_BACKLOG_REPEATS_MIN; i++) {
        wp_backlog_note_copy(&backlog, &last_ms, 1000);
    }
    wp_backlog_note_worked(&backlog, 1000);
    assert_true(wp_backlog_due(&backlog, 1000));
    wp_backlog_fini(&backlog);
}
