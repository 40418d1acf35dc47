/* A page as MQTT (docs/reference/mqtt-pages.md), and the gateway's answer as an outcome. No I/O. */
#ifndef WP_BRIDGE_CLUSTER_WIRE_H
#define WP_BRIDGE_CLUSTER_WIRE_H

#include "bridge/core/page.h"
#include "client/mqtt/connection.h"
#include "node/config/bridge.h"
#include "proto/mqtt/mqtt.h"

/* It owns all that its slices point to. Sending it again is a repeat, also if the page had no repeat key. */
struct wp_bridge_wire {
    const char *method; /* Of a question, whose JSON is publish.body. NULL for a page or cancellation. */
    bool cancels;
    struct wp_connection_publish publish;
    struct wp_mqtt_user_property properties[WP_CONNECTION_PROPERTIES_MAX];
    char repeat_key[WP_BRIDGE_KEY_TEXT_SIZE], repeat_content[WP_BRIDGE_KEY_TEXT_SIZE];
    char alert_key[WP_BRIDGE_KEY_TEXT_SIZE]; /* Empty without one. */
    char alert_time[sizeof "18446744073709551615"];
    char condition[WP_BRIDGE_KEY_TEXT_SIZE], continues[WP_BRIDGE_KEY_TEXT_SIZE], severity[sizeof "255"];
    char link_key[WP_BRIDGE_KEY_TEXT_SIZE]; /* Empty without one. */
    char link_report[WP_BRIDGE_KEY_TEXT_SIZE], link_time[sizeof "18446744073709551615"];
    /* The JSON of the RPC "previous", whose answer the page needs before it is published; empty: none. */
    char inquiry[128];
    char former_alert_key[WP_BRIDGE_KEY_TEXT_SIZE];
    char earlier_address[WP_ADDRESS_SIZE + 1]; /* The first recipient of a conditional page. */
    bool is_conditional;                       /* It is not known to have an earlier page. */
    uint8_t bytes[];
};

/* For a page that has passed wp_bridge_page_check. Release it with free. NULL when out of memory. */
struct wp_bridge_wire *wp_bridge_wire_create(
    const struct wp_bridge_sender_config *sender, const struct wp_bridge_page *page);

/* Takes the ANSWER to `inquiry`, and clears that. Returns PENDING if the page is now to be published. */
struct wp_bridge_outcome wp_bridge_wire_inquired(
    struct wp_bridge_wire *wire, const struct wp_connection_event *event);

/* For its event PUBLISHED or ANSWER. */
struct wp_bridge_outcome wp_bridge_wire_outcome(
    const struct wp_bridge_wire *wire, const struct wp_connection_event *event);

#endif
