/* Sends the receipts for a page that is overdue or has ended. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_OUTCOME_H
#define WP_ROUTER_PAGE_OUTCOME_H

#include "router/page/run.h"

/* Records an outcome that the page's state allows, and notifies the parties on this shard. The home also
 * notifies the sender and the other shards. */
[[nodiscard]] int wp_page_announce(struct wp_page_run *run, struct wp_step outcome);
/* Lets the delivery count as the acknowledgement. wp_page_settled_by must name somebody. */
[[nodiscard]] int wp_page_settle(struct wp_page_run *run);
/* Gives the user the receipt for the page's outcome, which it must have. */
[[nodiscard]] int wp_page_outcome_notify(struct wp_page_run *run, const char *user);
/* Notifies a recipient whose copy came after the page had ended. */
[[nodiscard]] int wp_page_notify_latecomer(struct wp_page_run *run, const char *person);
/* Notifies the sender that the cover with this address has been notified. */
[[nodiscard]] int wp_page_notify_covered(struct wp_page_run *run, const char *cover);
/* Sends a step from the home to every shard that has joined. */
[[nodiscard]] int wp_page_peers_notify(struct wp_page_run *run, struct wp_step step);
/* The sender is being warned. So are the people to whom the sender has forwarded the page. */
[[nodiscard]] int wp_page_readers_warn(struct wp_page_run *run);
/* Warns one of those people. */
[[nodiscard]] int wp_page_reader_warn(struct wp_page_run *run, const char *reader);

#endif
