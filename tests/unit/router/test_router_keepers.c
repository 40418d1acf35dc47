/* A place for signed heads that hangs, as a network disk does that went away, neither keeps the other from
 * its heads nor the router from stopping. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "router/admin/admin.h"
#include "router/admin/heads.h"

static int written[2], release[2];
static struct wp_heads *hanging;

void __wrap_wp_heads_write(
    struct wp_heads *heads, const struct wp_audit_view *views, uint64_t mono_ms, uint64_t wall_ms, bool all);

/* The first place that is written hangs; the other says each time whether it was the last. */
void __wrap_wp_heads_write(
    struct wp_heads *heads, const struct wp_audit_view *views, uint64_t mono_ms, uint64_t wall_ms, bool all)
{
    (void)views;
    (void)mono_ms;
    (void)wall_ms;
    struct wp_heads *nobody = NULL;
    char byte = all ? 'e' : 'w';
    if (__atomic_compare_exchange_n(&hanging, &nobody, heads, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) {
        assert_int_equal(read(release[0], &byte, 1), 0); /* until the test closes the other end */
    } else {
        assert_int_equal(write(written[1], &byte, 1), 1);
    }
}

static void test_a_place_that_hangs_is_left_behind(void **state)
{
    (void)state;
    const struct wp_admin_config config = {.shard_count = 1};
    const struct wp_heads_config places = {
        .router = "router-1", .shard_count = 1, .file = "/gone/heads", .syslog = "/dev/log"};
    struct wp_admin *admin;
    struct wp_admin_heads *heads;
    char byte = 0;
    assert_int_equal(pipe(written), 0);
    assert_int_equal(pipe(release), 0);
    assert_int_equal(wp_admin_create(&config, &admin), WP_OK);
    assert_int_equal(wp_admin_heads_start(admin, &places, &heads), WP_OK);
    assert_int_equal(read(written[0], &byte, 1), 1);
    assert_int_equal(byte, 'w');

    uint64_t begin_us = wp_clock_mono_us();
    wp_admin_heads_stop(&heads);
    assert_null(heads);
    assert_true(wp_clock_mono_us() - begin_us < 20000000);
    while (byte != 'e') { /* the other place got what was left */
        assert_int_equal(read(written[0], &byte, 1), 1);
    }
    wp_admin_destroy(&admin);
    close(release[1]); /* the thread finds no admin any more, and needs none */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_place_that_hangs_is_left_behind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
