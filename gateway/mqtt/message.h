/* Reads a PUBLISH to a user, team, role or `wp/v1/page` as a message. Pure. */
#ifndef WP_GATEWAY_MQTT_MESSAGE_H
#define WP_GATEWAY_MQTT_MESSAGE_H

#include "gateway/mqtt/session.h"

/* It points into turn->arena and the packet. */
struct wp_published {
    Wp__Envelope *envelope;
    struct wp_page_request *page; /* NULL unless the recipient is yet to be chosen. */
    /* A static sentence, or NULL: why it is refused or, if it is not, what was not understood. */
    const char *detail;
};

/* Returns WP_OK or the refusal. `message` is zeroed. */
[[nodiscard]] int wp_published_read(struct wp_session *session, struct wp_session_turn *turn,
    const struct wp_mqtt_packet *packet, struct wp_published *message);

#endif
