/* Serves the web app as the `web` section of the configuration describes (docs/operator/web.md).
 *
 * Each listener has its own thread, so no request delays the loop that relays messages. One server per
 * process; call these functions from one thread. */
#ifndef WP_GATEWAY_WEB_SERVER_H
#define WP_GATEWAY_WEB_SERVER_H

#include <stddef.h>

#include "node/config/config.h"

struct wp_web;

/* Checks that the folder contains the app and that HTTPS can use the certificate. WP_E_CONFIG with a sentence
 * in ret_text. */
[[nodiscard]] int wp_web_check(const struct wp_gateway_config *config, char *ret_text, size_t text_size);

/* Opens the configured listeners, if there are any. `config` is borrowed until wp_web_destroy. A missing app
 * is only logged, because it must not keep the gateway from relaying messages. WP_E_CONFIG, WP_E_BUSY,
 * WP_E_UNAVAILABLE or WP_E_NOMEM with a sentence in ret_text. */
[[nodiscard]] int wp_web_create(
    const struct wp_gateway_config *config, struct wp_web **ret_web, char *ret_text, size_t text_size);
void wp_web_destroy(struct wp_web **web);

/* Reads the certificate and key again. On WP_E_CONFIG, with a sentence, the previous ones stay in use. */
[[nodiscard]] int wp_web_reload(struct wp_web *web, char *ret_text, size_t text_size);

#endif
