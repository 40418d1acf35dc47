/* Revoked issuers, for the handlers of other routes. It waits for a reactor, so call it on an HTTP thread. */
#ifndef WP_ROUTER_ADMIN_WITHDRAW_H
#define WP_ROUTER_ADMIN_WITHDRAW_H

#include "router/admin/admin_state.h"

#define ADMIN_ISSUER_REVOKED "this issuer.key is revoked; use the one that wardpostctl ca revoke created"

/* WP_OK, WP_E_UNTRUSTED if the issuer with this packed certificate is revoked, or a temporary error. */
[[nodiscard]] int admin_issuer_check(struct wp_admin *admin, struct wp_slice certificate);

#endif
