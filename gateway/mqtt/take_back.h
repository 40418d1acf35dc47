/* The MQTT 5 user properties with which a sender takes a message back: `wp-recalls` for a person, and
 * `wp-alert` for an integration (docs/integrator/mqtt.md, "Cancel or replace a page"). An integration's
 * `wp-link` adds to a page instead (docs/integrator/corrections.md, "Later reports").
 *
 * Results are in turn->arena. Errors are WP_E_INVALID and WP_E_DENIED, with a Reason String, and WP_E_NOMEM.
 */
#ifndef WP_GATEWAY_MQTT_TAKE_BACK_H
#define WP_GATEWAY_MQTT_TAKE_BACK_H

#include "gateway/mqtt/session.h"

/* Sets the header's `recalls` and its members for an alert and a link. Its lane must be set. A malformed
 * alert or link is no error: it is left out, and named in *ret_detail. */
[[nodiscard]] int wp_take_back_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__Header *header, const char **ret_detail);
/* Hashes an alert key or a link key as in Header. WP_E_INVALID, without a Reason String: it has a wrong size.
 */
[[nodiscard]] int wp_page_key_hash(
    struct wp_arena *arena, const char *sender, struct wp_slice key, ProtobufCBinaryData *ret_hash);
/* Likewise for Header.link_report. */
[[nodiscard]] int wp_link_report_hash(
    struct wp_arena *arena, const char *sender, struct wp_slice report, uint64_t *ret_hash);
/* Reads a PUBLISH to WP_TOPIC_CANCEL. */
[[nodiscard]] int wp_cancel_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_properties *properties, Wp__AlertAsk **ret_ask, const char **ret_detail);

#endif
