/* The cluster has announced a link that this device cannot decrypt. A placeholder on the page's screen says
 * who wrote it and when. It has the message's own ID, so the text takes its place in whatever form it comes
 * (merge.h). */
#ifndef WP_CORE_MISSING_LINK_H
#define WP_CORE_MISSING_LINK_H

#include "client/core/state/core.h"

/* Adds the placeholder, unless the notice is malformed or the message has been here. */
void wp_missing_link_add(struct wp_core *core, const struct wp_connection_message *notice);

#endif
