/* Carries HL7's application acknowledgements to a sender's hl7_ack_address, and to no other address. Each
 * connection is opened for what is waiting, and closed after it. A failure is counted and logged, and not
 * retried: the sender already has its commit acknowledgement. The loop's thread only. */
#ifndef WP_BRIDGE_NET_ACK_SENDER_H
#define WP_BRIDGE_NET_ACK_SENDER_H

#include <sys/queue.h>
#include <uv.h>

#include "base/buffer.h"
#include "node/config/bridge.h"

/* The connections of one listener. Zeroed, it has none. */
LIST_HEAD(wp_ack_senders, wp_ack_sender);

/* Empties `bytes`. */
void wp_ack_senders_send(struct wp_ack_senders *ack_senders, uv_loop_t *loop,
    const struct wp_bridge_sender_config *sender, struct wp_buffer *bytes);
/* Drops the connections. `ack_senders` is not used afterwards. */
void wp_ack_senders_stop(struct wp_ack_senders *ack_senders);

#endif
