/* When a device tries again, and what it believes about the cluster's time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/mqtt/retry.h"
#include "proto/mqtt/mqtt.h"

#define WALL_MS UINT64_C(1800000000000)
#define BOOT_MS UINT64_C(5000)

static struct wp_retry retry_make(uint64_t token_ms)
{
    struct wp_retry retry;
    wp_retry_init(&retry, 7, WALL_MS, BOOT_MS, token_ms);
    return retry;
}

static void token_times_grow_and_follow_the_clusters_clock(void **state)
{
    (void)state;
    struct wp_retry retry = retry_make(0);
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS), WALL_MS);
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS), WALL_MS + 1);
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS + 50), WALL_MS + 50);
    struct wp_connection_event up = {.kind = WP_CONNECTION_UP, .time_ms = WALL_MS - 60000};
    wp_retry_up(&retry, &up, BOOT_MS + 100); /* this device is a minute ahead */
    assert_int_equal(wp_retry_cluster_ms(&retry, BOOT_MS + 200), WALL_MS - 60000 + 100);
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS + 200), WALL_MS + 51);
    up.time_ms = 0; /* an older gateway does not tell it */
    wp_retry_up(&retry, &up, BOOT_MS + 300);
    assert_int_equal(wp_retry_cluster_ms(&retry, BOOT_MS + 200), WALL_MS - 60000 + 100);

    retry = retry_make(WALL_MS + 9); /* told by the run before */
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS), WALL_MS + 10);
}

static void a_fast_clock_costs_one_attempt(void **state)
{
    (void)state;
    struct wp_connection_event refused = {.kind = WP_CONNECTION_REFUSED,
        .code = WP_MQTT_RC_NOT_AUTHORIZED,
        .error = WP_E_CLOCK,
        .time_ms = WALL_MS - 3600000};
    static const struct {
        uint64_t told_ms, next_ms; /* by an earlier run; after the refusal */
    } rows[] = {{0, WALL_MS - 3600000}, {WALL_MS - 7200000, WALL_MS - 3600000},
        {WALL_MS - 3599000, WALL_MS - 3598999}, /* taken while the clock was a little fast */
        {WALL_MS + 10, WALL_MS - 3600000}};     /* refused, but the run before did not live to see it */
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct wp_retry retry = retry_make(rows[i].told_ms);
        assert_true(wp_retry_token_ms(&retry, BOOT_MS) >= WALL_MS);
        assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), WP_RETRY_SILENT);
        assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS), rows[i].next_ms);
    }
}

static void wrong_clock_is_mended_once_at_once(void **state)
{
    (void)state;
    struct wp_retry retry = retry_make(0);
    struct wp_connection_event refused = {.kind = WP_CONNECTION_REFUSED,
        .code = WP_MQTT_RC_NOT_AUTHORIZED,
        .error = WP_E_CLOCK,
        .time_ms = WALL_MS + 3600000};
    assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), WP_RETRY_SILENT);
    assert_int_equal(wp_retry_delay_ms(&retry, BOOT_MS), 0);
    assert_int_equal(wp_retry_token_ms(&retry, BOOT_MS + 5), WALL_MS + 3600005);
    assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), WP_RETRY_LATER);
    assert_true(wp_retry_delay_ms(&retry, BOOT_MS) > 0);
    wp_retry_up(&retry, &(struct wp_connection_event){.kind = WP_CONNECTION_UP}, BOOT_MS);
    assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), WP_RETRY_SILENT);
    refused.time_ms = 0; /* nothing to mend it with */
    assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), WP_RETRY_LATER);
}

static void refusals_pass_or_end(void **state)
{
    (void)state;
    static const struct {
        uint8_t code;
        int error;
        enum wp_retry_verdict verdict;
    } rows[] = {
        {WP_MQTT_RC_SERVER_UNAVAILABLE, WP_E_UNAVAILABLE, WP_RETRY_LATER},
        {WP_MQTT_RC_SERVER_BUSY, WP_E_DENIED, WP_RETRY_LATER},
        {WP_MQTT_RC_QUOTA_EXCEEDED, WP_E_DENIED, WP_RETRY_LATER},
        {WP_MQTT_RC_BAD_CREDENTIALS, WP_E_AUTH, WP_RETRY_NEVER},
        {WP_MQTT_RC_BANNED, WP_E_LOCKED, WP_RETRY_NEVER},
        {WP_MQTT_RC_NOT_AUTHORIZED, WP_E_LINK_USED, WP_RETRY_NEVER},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct wp_retry retry = retry_make(0);
        struct wp_connection_event refused = {
            .kind = WP_CONNECTION_REFUSED, .code = rows[i].code, .error = rows[i].error, .time_ms = WALL_MS};
        assert_int_equal(wp_retry_refused(&retry, &refused, BOOT_MS), rows[i].verdict);
    }
}

static void waits_grow_to_ten_seconds_and_a_hint_ends_them(void **state)
{
    (void)state;
    struct wp_retry retry = retry_make(0);
    uint64_t longest_ms = 0;
    for (unsigned i = 0; i < 200; i++) {
        uint64_t delay_ms = wp_retry_delay_ms(&retry, BOOT_MS);
        assert_true(delay_ms >= 100 && delay_ms <= 10100);
        assert_true(i > 2 || delay_ms <= 100u + (100u << i));
        assert_in_range(wp_retry_patience_ms(&retry), 1200, 3000);
        longest_ms = delay_ms > longest_ms ? delay_ms : longest_ms;
    }
    assert_true(longest_ms > 5000);
    for (unsigned i = 0; i < 200; i++) {
        wp_retry_missed(&retry);
        assert_true(wp_retry_delay_ms(&retry, BOOT_MS) <= 3100);
    }
    wp_retry_hurry(&retry);
    assert_int_equal(wp_retry_delay_ms(&retry, BOOT_MS), 0);
    assert_true(wp_retry_delay_ms(&retry, BOOT_MS) <= 200);
}

static void only_what_ends_each_connection_soon_keeps_the_back_off(void **state)
{
    (void)state;
    static const uint8_t codes[] = {WP_MQTT_RC_MALFORMED, WP_MQTT_RC_PROTOCOL_ERROR, WP_MQTT_RC_TAKEN_OVER};
    struct wp_retry retry = retry_make(0);
    const struct wp_connection_event up = {.kind = WP_CONNECTION_UP, .time_ms = WALL_MS};
    struct wp_connection_event down = {.kind = WP_CONNECTION_DOWN};
    uint64_t now_ms = BOOT_MS, longest_ms = 0;
    for (unsigned i = 0; i < 600; i++) {
        longest_ms = i % 200 == 0 ? 0 : longest_ms;
        down.code = codes[i / 200];
        wp_retry_up(&retry, &up, now_ms);
        wp_retry_down(&retry, &down);
        now_ms += 5000;
        uint64_t delay_ms = wp_retry_delay_ms(&retry, now_ms);
        longest_ms = delay_ms > longest_ms ? delay_ms : longest_ms;
        assert_true(i % 200 < 199 || longest_ms > 5000);
    }
    wp_retry_up(&retry, &up, now_ms);
    wp_retry_down(&retry, &down);
    assert_true(wp_retry_delay_ms(&retry, now_ms + 30000) <= 200);
    assert_true(wp_retry_delay_ms(&retry, now_ms + 90000) <= 300); /* not connected meanwhile */
    assert_true(retry.backoff_ms > 200);
    wp_retry_up(&retry, &up, now_ms); /* the next gateway of a rolling restart */
    assert_true(wp_retry_delay_ms(&retry, now_ms + 1000) <= 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token_times_grow_and_follow_the_clusters_clock),
        cmocka_unit_test(a_fast_clock_costs_one_attempt),
        cmocka_unit_test(wrong_clock_is_mended_once_at_once),
        cmocka_unit_test(refusals_pass_or_end),
        cmocka_unit_test(only_what_ends_each_connection_soon_keeps_the_back_off),
        cmocka_unit_test(waits_grow_to_ten_seconds_and_a_hint_ends_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
