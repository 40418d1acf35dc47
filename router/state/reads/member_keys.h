/* What a gateway needs to encrypt a team message for a member (docs/developer/device.md, "Messages from
 * integrations"). A read for the leader; it belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_READS_MEMBER_KEYS_H
#define WP_ROUTER_STATE_READS_MEMBER_KEYS_H

#include "router/state/machine.h"

/* A name that is no user has no devices. The result is in `arena` and borrows from the machine until the next
 * apply. Returns NULL when out of memory. */
Wp__MemberKeys *wp_machine_member_keys(
    const struct wp_machine *machine, struct wp_slice member, struct wp_arena *arena);

#endif
