/* Bounds what the refused messages of each integration cost (reroute.c): a few are passed on singly, the rest
 * are counted, and a retry is neither. It outlives connections, because a refusal often ends one. No I/O and
 * no clock; one thread. */
#ifndef WP_GATEWAY_RELAY_REFUSAL_LIMIT_H
#define WP_GATEWAY_RELAY_REFUSAL_LIMIT_H

#include <stdint.h>

#include "base/bytes.h"

/* How many messages of one sender are passed on singly in a minute. The shards have lower limits. */
#define WP_REFUSED_PASSED_MAX 30U
#define WP_REFUSED_STATS_PASSED_MAX 120U
#define WP_REFUSED_REPORT_MS 1000U   /* A sender's counts are gathered for so long before each report. */
#define WP_REFUSED_MEMORY_MS 600000U /* A sender who retries for longer is heard of again. */

struct wp_refusal_limit;

/* WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_refusal_limit_create(struct wp_refusal_limit **ret_limit);
void wp_refusal_limit_destroy(struct wp_refusal_limit **limit);

/* Remembers a message by a hash, as long as there is room. Remembering it again does not extend the time. */
void wp_refusal_limit_remember(struct wp_refusal_limit *limit, uint64_t key, uint64_t now_ms);
bool wp_refusal_limit_knows(const struct wp_refusal_limit *limit, uint64_t key, uint64_t now_ms);

/* Whether one more message of `user` may be passed on singly, which it then counts as. */
bool wp_refusal_limit_admit(struct wp_refusal_limit *limit, const char *user, bool is_stat, uint64_t now_ms);

struct wp_refusal_report {
    const char *user, *device;
    const char *recipient; /* As in RefusedAsk. */
    uint32_t count;
};

/* Adds to what is to be reported. Without memory, the count is lost. */
void wp_refusal_limit_count(
    struct wp_refusal_limit *limit, const struct wp_refusal_report *report, uint64_t now_ms);

/* Sends a report. Its user and device last until wp_refusal_limit_reported, which is not awaited after an
 * error. */
typedef int wp_refusal_reporter(void *context, const struct wp_refusal_report *report);
/* Sends the reports that are due, one at a time for each sender. Call it several times a second. */
void wp_refusal_limit_report(
    struct wp_refusal_limit *limit, wp_refusal_reporter *send, void *context, uint64_t now_ms);
/* Takes the answer to a report. After a temporary error, its count is reported again. */
void wp_refusal_limit_reported(
    struct wp_refusal_limit *limit, struct wp_slice user, int error, uint64_t now_ms);

#endif
