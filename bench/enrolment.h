/* Enrols devices as an administrator and a phone would: a grant through the admin API, a first connection
 * with a new certificate, and an upload of prekeys (docs/device.md, "Enrolment"). */
#ifndef WP_BENCH_ENROLMENT_H
#define WP_BENCH_ENROLMENT_H

#include "bench/identity.h"
#include "client/mqtt/profile.h"
#include "ctl/api/playground.h"

struct wp_enrolment_site {
    const struct wp_playground *playground; /* Its routers take the admin calls. */
    const char *authority_dir;              /* It holds issuer.key. */
    const struct wp_profile *gateways;
};

/* Enrols each identity that is not yet `enrolled`, replacing any device of the same name. The users must
 * exist. Blocks. Returns WP_OK or an error with a sentence; some may be enrolled even then. */
int wp_enrolment_run(const struct wp_enrolment_site *site, struct wp_bench_identity *identities,
    uint32_t count, char *ret_text, size_t text_size);

#endif
