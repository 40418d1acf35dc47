/* What the handlers of gateway frames tell the lock and refusal services. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_DEVICES_H
#define WP_ROUTER_REACTOR_DEVICES_H

#include "router/reactor/peer.h"

/* Records a refused connection in the audit chain. `action` and `outcome` are literals; for `proved` see
 * refusals.h. */
void wp_refusal_note(struct shard *shard, const struct peer *peer, const Wp__Attach *attach,
    const char *action, const char *outcome, bool proved);

/* A locked or wiped device says that it heard of it (`heard`: WP_E_LOCKED, WP_E_WIPED; WP_OK: it did not). */
void wp_lock_heard(
    struct shard *shard, const Wp__Attach *attach, const struct wp_device_view *view, int heard);
/* A gateway said that the connection of a session is gone. */
void wp_lock_detached(struct shard *shard, uint32_t link, uint64_t session);

#endif
