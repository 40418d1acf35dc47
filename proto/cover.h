/* Rules for covers and off duty that several programs share. */
#ifndef WP_PROTO_COVER_H
#define WP_PROTO_COVER_H

#include <stdbool.h>
#include <stdint.h>

/* This name stands for no cover but for the end of the chain (docs/operator/load-testing.md).
 * A chain that reaches it ends without the last resort, so that a load test pages nobody. The alarm stays on.
 * Only an operator can name it. It has this effect only on a page to a load test's own user, team or role. */
#define WP_COVER_LOAD_TEST "wardpost.load-test"
/* Their names contain this many random hexadecimal digits between two hyphens. */
#define WP_LOAD_TEST_DIGITS 12U

#define WP_OFF_DUTY_MAX_MS (UINT64_C(366) * 24 * 3600 * 1000)

static inline bool wp_off_duty_end_valid(uint64_t until_ms, uint64_t now_ms)
{
    return until_ms > now_ms && until_ms - now_ms <= WP_OFF_DUTY_MAX_MS;
}

#endif
