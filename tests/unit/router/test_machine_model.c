/* Thousands of random commands against the plain model: results, pending lists and counts must agree; a
 * machine that is loaded again at random points must equal its twin that never was. WP_SEEDS=n tries n seeds,
 * WP_SEED=s only that one. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "tests/unit/router/machine_run.h"

#define ENTRIES 600u

struct coverage {
    uint64_t errors;
    uint32_t trimmed;
    uint32_t set_aside;
    uint32_t inactive;
    uint32_t idle, copies, receipts, owed, taken, dropped;
    uint64_t shared;
    uint32_t sealed, given;
};

static void run_seed(unsigned long seed, struct coverage *coverage)
{
    struct run *run = run_create(seed, NULL);
    for (run->entry = 0; run->entry < ENTRIES; run->entry++) {
        run_entry(run);
    }
    run_finish(run);
    coverage->errors |= run->seen_errors;
    coverage->trimmed += run->trimmed;
    coverage->set_aside += run->set_aside;
    coverage->inactive += run->inactive;
    coverage->idle += run->idle;
    coverage->copies += run->copies;
    coverage->receipts += run->receipts;
    coverage->owed += run->owed;
    coverage->taken += run->taken;
    coverage->dropped += run->dropped;
    coverage->shared += run->shared;
    coverage->sealed += run->sealed;
    coverage->given += run->given;
    run_destroy(run);
}

static void test_against_the_model(void **state)
{
    (void)state;
    const char *only = getenv("WP_SEED");
    const char *many = getenv("WP_SEEDS");
    struct coverage coverage = {0};
    if (only) {
        run_seed(strtoul(only, NULL, 10), &coverage);
        return;
    }
    unsigned long seeds = many ? strtoul(many, NULL, 10) : 32;
    for (unsigned long seed = 1; seed <= seeds; seed++) {
        run_seed(seed, &coverage);
    }
    /* The generator reaches every rule, or agreement would prove little. */
    assert_true(coverage.trimmed > 10);
    assert_true(coverage.set_aside > 10);
    assert_true(coverage.inactive > 10);
    assert_true(coverage.idle > 10);
    assert_true(coverage.copies > 100);
    assert_true(coverage.receipts > 100);
    assert_true(coverage.owed > 100);
    assert_true(coverage.taken > 100);
    assert_true(coverage.dropped > 10);
    assert_true(coverage.shared > 100);
    assert_true(coverage.sealed > 100);
    assert_true(coverage.given > 10);
    static const int reached[] = {WP_E_RESEND, WP_E_STALE_EPOCH, WP_E_BODY_TOO_LARGE, WP_E_UNKNOWN_RECIPIENT,
        WP_E_EXPIRY_TOO_LONG, WP_E_ID_TOO_OLD, WP_E_ID_IN_FUTURE, WP_E_SEEN_FULL, WP_E_RATE,
        WP_E_MAILBOX_FULL, WP_E_DENIED, WP_E_EXISTS, WP_E_NOT_FOUND, WP_E_AUTH, WP_E_LOCKED, WP_E_LINK_USED,
        WP_E_LINK_EXPIRED, WP_E_NOT_SEALED, WP_E_STALE_DEVICES, WP_E_NO_DEVICE, WP_E_FULL, WP_E_INVALID};
    for (size_t i = 0; i < sizeof reached / sizeof reached[0]; i++) {
        if (!(coverage.errors >> -reached[i] & 1)) {
            fail_msg("no seed met the refusal \"%s\"", wp_error_text(reached[i]));
        }
    }
}

/* A machine with a bug may also stop at an assertion of its own; to the test runner that is a find like any
 * other. */
static void on_abort(int signal)
{
    (void)signal;
    _exit(1);
}

int main(void)
{
    if (getenv("WP_BUG")) {
        signal(SIGABRT, on_abort);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_the_model),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
