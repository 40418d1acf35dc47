/* The words that Grafana sends for a whole group of alerts: its contact point's title and message. Pure. */
#ifndef WP_BRIDGE_HTTP_NOTIFICATION_H
#define WP_BRIDGE_HTTP_NOTIFICATION_H

#include <jansson.h>

#include "base/buffer.h"
#include "base/bytes.h"

/* Starts as zeros. Both texts lack what Grafana's default templates add. */
struct wp_webhook_notification {
    struct wp_buffer title, message;
    /* The message is replaced by a mark, because it may describe the alerts of other recipients. */
    bool withholds_message;
    bool has_several_alerts;
};

/* Whether a member of the group with this name has such words. The others repeat what the alerts say. */
bool wp_webhook_notification_has(const char *name);
/* Takes such a member. `value` is NULL if it could not be read. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_webhook_notification_read(
    struct wp_webhook_notification *notification, const char *name, const json_t *value);
/* Appends what the page of an alert with `labels` does not say yet. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_webhook_notification_show(
    const struct wp_webhook_notification *notification, json_t *labels, struct wp_buffer *page);
void wp_webhook_notification_free(struct wp_webhook_notification *notification);

/* Whether `page` has each word of `words`. */
bool wp_webhook_has_words(const struct wp_buffer *page, struct wp_slice words);

#endif
