/* Watches the last resort, which is the policy default_cover, and logs when it can no longer reach a device.
 */
#ifndef WP_ROUTER_ADMIN_LAST_RESORT_H
#define WP_ROUTER_ADMIN_LAST_RESORT_H

struct wp_admin;
struct wp_last_resort_watch;

/* Starts its thread. The reactors must be running. WP_OK or WP_E_NOMEM. */
int wp_last_resort_watch_start(struct wp_admin *admin, struct wp_last_resort_watch **ret_watch);
/* Call it before the reactors stop. It waits for a check that is under way. *watch may be NULL. */
void wp_last_resort_watch_stop(struct wp_last_resort_watch **watch);

#endif
