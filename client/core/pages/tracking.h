/* Tells the cluster which messages are pages, and which of them this user has opened.
 *
 * Each report is stored, and its RPC is repeated until it is answered (stat.h). A refusal only means that the
 * cluster does not follow that page, so the user never hears of one. */
#ifndef WP_CORE_TRACKING_H
#define WP_CORE_TRACKING_H

#include "client/core/state/core.h"

/* Whether the message is chat, or a page under the ID by which its readers will report opening it. */
Wp__Purpose wp_track_purpose(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* This user has opened an incoming message, here or on another device. Nothing is reported unless the cluster
 * may be waiting for that. */
void wp_track_opened(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);

#endif
