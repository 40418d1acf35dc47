/* Enrols devices as an administrator and a phone would: a grant through the admin API, a first connection
 * with a new certificate, and an upload of prekeys (docs/developer/device.md, "Enrolment"). */
#ifndef WP_BENCH_ENROLMENT_H
#define WP_BENCH_ENROLMENT_H

#include "bench/identity.h"
#include "bench/site.h"
#include "client/mqtt/connection.h"

/* What a device requests on its first connection, one request after the other. `ask` runs on several threads,
 * and returns WP_E_NOT_FOUND when `step` is past the last request. */
struct wp_enrolment_requests {
    int (*ask)(const void *context, const char *user, uint32_t step, struct wp_connection *connection);
    const void *context;
};

/* Enrols each identity that is not yet `enrolled`, replacing any device of the same name. The users must
 * exist. `requests` may be NULL. Blocks. Returns WP_OK or an error with a sentence; some may be enrolled even
 * then. */
[[nodiscard]] int wp_enrolment_run(const struct wp_bench_site *site, struct wp_bench_identity *identities,
    uint32_t count, const struct wp_enrolment_requests *requests, char *ret_text, size_t text_size);

#endif
