/* When a device tries again, and what time it tells the cluster. Pure; used by device.h. */
#ifndef WP_CLIENT_RETRY_H
#define WP_CLIENT_RETRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "client/mqtt/connection.h"

struct wp_retry {
    struct wp_prng prng;
    unsigned backoff_ms;
    uint64_t up_ms;     /* the present connection, on the boot clock; 0 = none */
    bool recurs;        /* what ended the last connection is likely to end the next one */
    bool at_once;       /* the next attempt does not wait */
    bool clock_tried;   /* the time was taken from a refusal since the last success */
    uint64_t ahead_ms;  /* the cluster's time less the boot clock, modulo 2^64 */
    uint64_t token_ms;  /* the last time that was told, unless it was refused */
    uint64_t before_ms; /* the one before it */
};

enum wp_retry_verdict {
    WP_RETRY_SILENT, /* the clock was put right: at once, and nobody needs to know */
    WP_RETRY_LATER,
    WP_RETRY_NEVER,
};

/* `token_ms`: the last time told by an earlier run, 0 = none. */
void wp_retry_init(
    struct wp_retry *retry, uint64_t seed, uint64_t wall_ms, uint64_t boot_ms, uint64_t token_ms);

void wp_retry_up(struct wp_retry *retry, const struct wp_connection_event *up, uint64_t boot_ms);
enum wp_retry_verdict wp_retry_refused(
    struct wp_retry *retry, const struct wp_connection_event *refused, uint64_t boot_ms);

void wp_retry_down(struct wp_retry *retry, const struct wp_connection_event *down);

/* The network changed: at once, and the back-off begins anew. */
void wp_retry_hurry(struct wp_retry *retry);

/* No gateway was reached: trying costs them nothing, and soon one may be there again. The next wait is 3 s at
 * most, in place of 10. */
void wp_retry_missed(struct wp_retry *retry);

/* There is no connection now: how long to wait. Full jitter, so that many devices do not come back at once.
 * The back-off begins anew after each connection, but not after one that within 30 s was taken over (two
 * programs that are one device take each other's place whenever they connect) or brought what one side cannot
 * read (it is delivered again). */
uint64_t wp_retry_delay_ms(struct wp_retry *retry, uint64_t boot_ms);

/* How long an address may take to accept a connection: not long, since there may be another one, and longer
 * the more often none did, up to 3 s. */
unsigned wp_retry_patience_ms(const struct wp_retry *retry);

/* The cluster's time as far as it is known; and the one for a token, which grows with each call. */
uint64_t wp_retry_cluster_ms(const struct wp_retry *retry, uint64_t boot_ms);
uint64_t wp_retry_token_ms(struct wp_retry *retry, uint64_t boot_ms);

/* Whether a refused CONNECT with this reason code is tried again (the service is busy or away). */
bool wp_device_refusal_passes(uint8_t code);

#endif
