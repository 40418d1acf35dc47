/* The MQTT 5 user properties with which a sender takes a message back: `wp-recalls` for a person, and
 * `wp-alert` for an integration (docs/integrator/mqtt.md, "Cancel or replace a page").
 *
 * Results are in turn->arena. Errors are WP_E_INVALID and WP_E_DENIED, with a Reason String, and WP_E_NOMEM.
 */
#ifndef WP_GATEWAY_MQTT_TAKE_BACK_H
#define WP_GATEWAY_MQTT_TAKE_BACK_H

#include "gateway/mqtt/session.h"

#define WP_TOPIC_CANCEL "wp/v1/cancel"

/* Sets the header's `recalls` and its members for an alert. Its lane must be set. */
int wp_take_back_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail);
/* Reads a PUBLISH to WP_TOPIC_CANCEL. */
int wp_cancel_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__AlertAsk **ret_ask, const char **ret_detail);

#endif
