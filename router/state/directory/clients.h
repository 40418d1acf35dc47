/* The release of an enrolled device's client, as its latest prekey states it.
 *
 * From feature level 7, a client that is too old is refused until it has been updated, so it counts as a
 * current one that is switched off. Below that level, a page's rules depend on the clients of its people. For
 * the state machine's thread. */
#ifndef WP_ROUTER_STATE_DIRECTORY_CLIENTS_H
#define WP_ROUTER_STATE_DIRECTORY_CLIENTS_H

#include "router/state/machine_inner.h"

/* Sets what the device's prekey says that its client can do. Call it whenever the prekey changes. */
void wp_client_abilities_read(struct wp_enrolled *enrolled);
struct wp_client_release wp_device_release(const struct wp_device *device);
/* Whether its client is known to be too old for the shard's level. No replicated rule may depend on it. */
bool wp_device_is_refused(const struct wp_machine *machine, const struct wp_device *device);
/* As wp_device_view.has_older_prekey. */
bool wp_device_has_older_prekey(const struct wp_device *device);

/* Whether the rules of pages take the device for one that sends no acts and shows no status. */
bool wp_device_is_older(const struct wp_machine *machine, const struct wp_device *device);
/* Whether they take it for one that reports which pages its user opens and takes. */
bool wp_device_reports_pages(const struct wp_machine *machine, const struct wp_device *device);

#endif
