/* What a device reports to the cluster, so that the cluster knows who has a page and who still has to see
 * it (docs/developer/threads.md, "Pages without a home").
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
/* This user has taken somebody else's page, in any lane. Returns whether the cluster is told so. It is not if
 * the sender has only added this user, who may be the next nurse and must not end the wait for the doctor. */
bool wp_track_taken(struct wp_core *core, const Wp__HomeMessage *page);
/* This user has given back a page that was forwarded to them. */
void wp_track_declined(struct wp_core *core, const Wp__HomeMessage *page);
/* This user has ended their own page below STAT. */
void wp_track_ended(struct wp_core *core, const Wp__HomeMessage *page);
/* This user has forwarded the page, or has undone that. `ask` has the person and what was brought. */
void wp_track_forward(struct wp_core *core, const Wp__HomeMessage *page, Wp__ForwardAsk ask);
/* Repeats the opening and the Take of an incoming message, because a restore may have lost them. */
void wp_track_again(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);

#endif
