/* Takes a message back (docs/developer/recall.md). Its text and photo are erased on each device that learns
 * of it, and a marker stays. Closing a STAT ends the same traces, and erases nothing. */
#ifndef WP_CORE_RECALL_H
#define WP_CORE_RECALL_H

#include "client/core/state/request.h"

/* The request `recall`. */
[[nodiscard]] int wp_recall_request(struct wp_core *core, struct wp_request *request);
/* The request `close`. */
[[nodiscard]] int wp_recall_close_request(struct wp_core *core, struct wp_request *request);
/* The cluster has answered a copy of message `key`. If the user has closed it here, the copy is ended too. */
void wp_recall_close_repeat(struct wp_core *core, int64_t key, const Wp__HomeMessage *message);
/* The request `previewed`: an unread message has been on the screen, so a recall must not call it unread. */
[[nodiscard]] int wp_recall_previewed_request(struct wp_core *core, struct wp_request *request);
/* Takes an authenticated recall. `marker` describes its delivery, and is stored if the message never came. */
void wp_recall_take(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *marker);
/* The recall of message `key` is about to leave for the members of `team`. Recipients who are not among them
 * get one each. `team` and `letter` are NULL if it cannot leave. */
void wp_recall_for_team(struct wp_core *core, int64_t key, const Wp__HomeContact *team, Wp__Letter *letter);
/* Sends a recall or closing again, because the cluster may have lost it. Does nothing for other messages. */
void wp_recall_repeat(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);
/* Queues what is missing for the recalled messages that have changed, and updates their outcomes. Resets the
 * arena. */
void wp_recall_turn(struct wp_core *core);
/* Closes this user's STAT, for which wp_stat_can_close holds. */
[[nodiscard]] int wp_recall_close(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message);

#endif
