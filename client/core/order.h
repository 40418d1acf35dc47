/* Gap detection. Each message names the previous accepted one to the same recipient in the same lane. */
#ifndef WP_CORE_ORDER_H
#define WP_CORE_ORDER_H

#include "client/core/core.h"

/* Sets letter->before and, for a team, letter->without. `team` is NULL for a direct message. */
int wp_order_name(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__HomeContact *team, Wp__Letter *letter);
/* Records an accepted message as the predecessor of the next one. */
int wp_order_sent(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* Whether message `id` has not arrived and is recent enough that this device would remember it. */
bool wp_order_misses(struct wp_core *core, const char *sender, struct wp_slice id);
/* Whether the predecessor of `letter` was meant for this user and is missing. */
bool wp_order_gap(struct wp_core *core, const char *sender, const Wp__Letter *letter);

#endif
