/* Where the load generator creates its users: a playground or a deployed cluster. All members are borrowed.
 */
#ifndef WP_BENCH_SITE_H
#define WP_BENCH_SITE_H

#include "client/mqtt/profile.h"
#include "ctl/api/operator.h"

struct wp_bench_site {
    const struct wp_playground *playground; /* Its routers take the admin calls, unless `socket` is set. */
    const char *socket;
    const char *authority_dir; /* It holds issuer.key. */
    const char *keys_dir;      /* The devices' secrets and keys are saved there. */
    const struct wp_profile *gateways;
};

[[nodiscard]] static inline int wp_bench_site_operator(
    const struct wp_bench_site *site, struct wp_operator **ret_operator)
{
    return site->socket ? wp_operator_create_at(site->socket, ret_operator)
                        : wp_operator_create(site->playground, ret_operator);
}

#endif
