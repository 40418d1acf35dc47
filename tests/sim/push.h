/* Stands in for the gateways' push sender and the push service behind it. */
#ifndef WP_SIM_PUSH_H
#define WP_SIM_PUSH_H

#include "gateway/relay/push.h"

struct wp_mailbox;

#define SIM_MUTED_NAME "user-1" /* The holder's phones mute this sender. */

/* `send` of struct wp_push_port: loses the request, or answers it in any way. */
void sim_push_send(void *context, struct wp_gateway *gateway, const Wp__Push *push);
/* After each entry on each replica: checks that all replicas agree about the mailbox's subscriptions. The
 * comparison at the end of a run comes after the last phone is removed. */
void sim_push_look(const struct wp_mailbox *mailbox, uint64_t index);

#endif
