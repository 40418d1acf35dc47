/* Gap detection. Each message names the previous accepted one to the same recipient in the same lane. */
#ifndef WP_CORE_ORDER_H
#define WP_CORE_ORDER_H

#include "client/core/state/core.h"

/* Sets letter->before and, for a team, letter->without. `team` is NULL for a direct message. */
int wp_order_name(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__HomeContact *team, Wp__Letter *letter);
/* Records an accepted message as the predecessor of the next one. */
[[nodiscard]] int wp_order_sent(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);

/* How a message id has arrived. The first two values are stored as the state of a row of the table SEEN. */
enum wp_arrival {
    WP_ARRIVAL_AUTHENTICATED = 0,   /* Opened by a session with its sender. */
    WP_ARRIVAL_UNAUTHENTICATED = 1, /* As plain or anonymously encrypted text, which the cluster can forge. */
    WP_ARRIVAL_NONE,
};
enum wp_arrival wp_order_arrival(struct wp_core *core, const char *sender, struct wp_slice id);
/* Records that message `id` was opened. An authenticated arrival is never downgraded. */
int wp_order_arrived(struct wp_core *core, const char *sender, struct wp_slice id, Wp__Sealing sealing);
/* Whether message->before has not arrived and is recent enough that this device would remember it. The
 * predecessor of an authenticated message must be authenticated too. */
bool wp_order_misses(struct wp_core *core, const Wp__HomeMessage *message);
/* Whether this device would still have a record of `id`, had it arrived. */
bool wp_order_remembers(struct wp_core *core, struct wp_slice id);
/* Whether the predecessor of `letter` was meant for this user. */
bool wp_order_expects(const struct wp_core *core, const Wp__Letter *letter);
/* When this device was enrolled; UINT64_MAX if that is unknown. */
uint64_t wp_order_enrolled_ms(struct wp_core *core);

#endif
