/* Watches the last resort, which is the policy default_cover, and logs when it can no longer reach a device.
 */
#ifndef WP_ROUTER_ADMIN_LAST_RESORT_H
#define WP_ROUTER_ADMIN_LAST_RESORT_H

#include "router/admin/reach.h"

struct wp_admin;
struct wp_last_resort_watch;

/* What this router has logged since it took over the watch. Start with zeros. */
struct wp_last_resort_log {
    bool is_clear;              /* No loss awaits the line that ends it, here or on another router. */
    char lost[WP_ADDRESS_SIZE]; /* The address that is lost and was logged so; empty: none. */
};

/* Logs the result of a check, if it is news. `address` is empty if there is no last resort. */
void wp_last_resort_note(struct wp_last_resort_log *log, const char *address, enum admin_reach reach);

/* Starts its thread. The reactors must be running. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_last_resort_watch_start(struct wp_admin *admin, struct wp_last_resort_watch **ret_watch);
/* Call it before the reactors stop. It waits for a check that is under way. *watch may be NULL. */
void wp_last_resort_watch_stop(struct wp_last_resort_watch **watch);

#endif
