/* The user properties of a PUBLISH to `wp/v1/page` (docs/reference/mqtt-pages.md). Pure. */
#ifndef WP_GATEWAY_MQTT_PAGE_H
#define WP_GATEWAY_MQTT_PAGE_H

#include <stdint.h>

#include "proto/mqtt/mqtt.h"

#define WP_PAGE_NAMES_MAX 8U

/* The slices borrow from the packet, and are empty for an absent property. */
struct wp_page_request {
    struct wp_slice names[WP_PAGE_NAMES_MAX]; /* The candidates in order, as they were written. */
    uint32_t name_count;
    struct wp_slice fallback;
    struct wp_slice repeat_key;
    struct wp_slice repeat_content;
    struct wp_slice context;
    bool report;
    bool until_cancel; /* The repeat key is the alert key, so a cancel ends its repeats. */
};

/* A malformed property is left out, and named in *ret_detail, which otherwise stays as it is. */
void wp_page_request_read(const struct wp_mqtt_properties *properties, struct wp_page_request *ret_request,
    const char **ret_detail);
/* Copies what the request borrows to `bytes`, and makes it point there. Returns their size; with NULL, that
 * is all. */
size_t wp_page_request_move(struct wp_page_request *request, uint8_t *bytes);

#endif
