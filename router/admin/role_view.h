/* Roles as operators see them (see the admin API). These run on the shard's reactor, and return NULL when out
 * of memory. */
#ifndef WP_ROUTER_ADMIN_ROLE_VIEW_H
#define WP_ROUTER_ADMIN_ROLE_VIEW_H

#include <jansson.h>

#include "router/state/directory/roles.h"

/* A row of the list of roles. */
json_t *admin_role_summary(const struct wp_rota *rota, uint32_t shard, uint64_t now_ms);
/* The same with its eligible people, shifts, overrides and timeline. */
json_t *admin_role_details(const struct wp_rota *rota, uint32_t shard, uint64_t now_ms);

#endif
