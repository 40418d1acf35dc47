/* Finds a shard's users by their key in the staff directory. A read of the state machine, on its thread. */
#ifndef WP_ROUTER_STATE_READS_LINKED_USERS_H
#define WP_ROUTER_STATE_READS_LINKED_USERS_H

#include "proto/address.h"
#include "proto/uuid.h"
#include "router/state/machine.h"

/* Nothing prevents an operator from linking a key twice, and two names are enough to detect that. */
#define WP_LINKED_USERS_MAX 2U

struct wp_linked_users {
    uint32_t count;
    char names[WP_LINKED_USERS_MAX][WP_NAME_SIZE_MAX + 1];
};

/* Takes one pass over the shard's users. Deactivated users are included. */
void wp_machine_linked_users(
    const struct wp_machine *machine, const uint8_t key[WP_UUID_SIZE], struct wp_linked_users *ret_users);

#endif
