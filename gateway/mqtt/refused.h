/* What can be saved of a PUBLISH that a session refuses, so that a person hears of it
 * (gateway/relay/reroute.c). Nothing is saved unless wp_session.passes_on is set. Pure. */
#ifndef WP_GATEWAY_MQTT_REFUSED_H
#define WP_GATEWAY_MQTT_REFUSED_H

#include "gateway/mqtt/session.h"

/* Returns the message to pass on, in the turn's arena. Otherwise it returns NULL, and counts the PUBLISH in
 * the turn unless that is no message, is going to be retried, or has been refused before. */
Wp__Envelope *wp_refused_take(const struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_packet *packet, const struct wp_session_publish *publish, int error);

/* Counts the PUBLISH packets in input that the session ends without reading. */
void wp_refused_count_unread(
    const struct wp_session *session, struct wp_session_turn *turn, struct wp_slice input);

/* Whether the PUBLISH repeats one of MQTT 3.1.1 that was refused, and so was passed on or counted. */
bool wp_refused_before(const struct wp_session_publish *publish);

/* Whether it has `wp-id` or a repeat key. */
bool wp_refused_has_id(const struct wp_session *session, const struct wp_mqtt_packet *packet);

/* Whether a message of MQTT 5 is retried only if it gets no PUBACK. Its library resends, and it comes from a
 * broker, or has neither `wp-id` nor a repeat key, with which a program would retry it. */
bool wp_refused_relies_on_resend(const struct wp_session *session, const struct wp_mqtt_packet *packet);

enum wp_refused_fate {
    WP_REFUSED_NOT_LOST,  /* Its sender is asked to retry, or it was for an integration. */
    WP_REFUSED_PASSED_ON, /* By its shard (wp_stat_passes_on), or by the gateway before the log. */
    WP_REFUSED_LOST,      /* Nobody hears of it unless the gateway counts it. */
};

/* What has become of a message whose submit has failed with `error`. */
enum wp_refused_fate wp_refused_fate(const struct wp_session_publish *publish, int error);

/* Ends the body with a line that says whom it was meant for: "Please call 4455" does not tell whoever has to
 * pass it on. Only short plain text gets the line, which would corrupt anything else or take it over the size
 * limit. `intended` is UTF-8. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_intended_append(
    struct wp_slice intended, struct wp_arena *arena, Wp__Envelope *envelope);

#endif
