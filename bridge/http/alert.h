/* Turns one alert of Alertmanager's webhook into a page. Pure. */
#ifndef WP_BRIDGE_HTTP_ALERT_H
#define WP_BRIDGE_HTTP_ALERT_H

#include "bridge/core/page.h"
#include "bridge/http/notification.h"

/* The URL's arguments, for alerts without the labels wardpost_to and wardpost_lane. They may be empty. */
struct wp_webhook_defaults {
    struct wp_slice to, lane;
    const struct wp_webhook_notification *notification; /* From the body. */
};

/* What the slices of an alert's page point to, besides the alert and the defaults. Zero it first. */
struct wp_webhook_bytes {
    struct wp_buffer key, occurrence, text;
    char to[24];         /* A recipient that was written as a number. */
    const char *warning; /* A static sentence, or NULL. */
};

/* WP_OK, WP_E_NOMEM, or WP_E_INVALID if the alert has neither labels nor a text. Always call
 * wp_webhook_bytes_free afterwards. */
[[nodiscard]] int wp_webhook_alert_read(json_t *alert, const struct wp_webhook_defaults *defaults,
    struct wp_webhook_bytes *bytes, struct wp_bridge_page *ret_page);
void wp_webhook_bytes_free(struct wp_webhook_bytes *bytes);
/* An alert for `count` that were left out, to the recipient of `last`, if any. NULL when out of memory. */
json_t *wp_webhook_notice(const json_t *last, json_int_t count);

#endif
