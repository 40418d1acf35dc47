/* Makes a playground's gateways serve the web app on http://localhost. */
#ifndef WP_CTL_PLAYGROUND_WEB_H
#define WP_CTL_PLAYGROUND_WEB_H

#include <stddef.h>

#include "ctl/api/playground.h"

/* Looks for the app in $WARDPOST_WEB, or else beside this program, and points the link DIR/web at it. Each
 * stopped gateway whose configuration has no `web` section gets one, and a port; `port_base` is that of the
 * command line, or 0. Does nothing if there is no app or $WARDPOST_WEB is empty.
 *
 * WP_E_NOT_FOUND ($WARDPOST_WEB does not contain the app), WP_E_UNAVAILABLE (no free port), WP_E_IO or
 * WP_E_NOMEM, with a sentence in ret_text. */
[[nodiscard]] int ctl_playground_web_provide(
    struct wp_playground *playground, unsigned port_base, char *ret_text, size_t text_size);

#endif
