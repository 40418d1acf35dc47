/* Gives the cluster its key share again after it has lost it (router/reactor/devices/README.md).
 *
 * On each connection for messages, the device asks whether the share is needed. The share itself leaves only
 * if it is. Times are on the boot clock. */
#ifndef WP_DEVICE_DEPOSIT_H
#define WP_DEVICE_DEPOSIT_H

#include "client/device/identity.h"
#include "client/mqtt/connection.h"

enum wp_deposit_step { WP_DEPOSIT_DONE, WP_DEPOSIT_OFFER, WP_DEPOSIT_GIVE };

struct wp_deposit {
    enum wp_deposit_step step;
    uint64_t ask_ms;
};

/* A connection is up. */
void wp_deposit_begin(struct wp_deposit *deposit);
/* Asks what is due. Call it while the connection is up. Returns when it is due again, or UINT64_MAX. */
uint64_t wp_deposit_turn(struct wp_deposit *deposit, const struct wp_identity *identity,
    struct wp_connection *connection, uint64_t now_ms);
void wp_deposit_answered(struct wp_deposit *deposit, int error);

#endif
