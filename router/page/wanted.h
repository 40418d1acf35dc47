/* Requests to pass on the text of an open page. */
#ifndef WP_ROUTER_PAGE_WANTED_H
#define WP_ROUTER_PAGE_WANTED_H

#include "router/page/run.h"

/* The notice of a party of this shard who still needs the page, and whose newest device has been given
 * neither the text nor a key part. Otherwise returns NULL. */
const struct wp_party_contact *wp_page_bare_notice_find(const struct wp_page_run *run, const char *person);
/* Whether a party of this shard has been given a notice, and the newest device has no other form of the page.
 */
bool wp_page_has_only_notice(const struct wp_page_run *run, const char *person);
/* Requests the text for a party of this shard, if their newest device has only a notice. `answered_on` is the
 * device on which they have just acknowledged that notice, or NULL. */
[[nodiscard]] int wp_page_text_request(struct wp_page_run *run, const char *person, const char *answered_on);
/* Requests the text for a person whose device cannot open the released key part. */
[[nodiscard]] int wp_page_unopened_handle(struct wp_page_run *run, const char *person);
/* Handles a WP_STEP_WANTED: at the home from the party's shard, and elsewhere from the home. */
[[nodiscard]] int wp_page_request_handle(struct wp_page_run *run, struct wp_step request);

#endif
