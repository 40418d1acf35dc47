/* The topics that exist (docs/integrator/mqtt.md). Pure. */
#ifndef WP_GATEWAY_TOPIC_H
#define WP_GATEWAY_TOPIC_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/address.h"
#include "proto/envelope.pb-c.h"
#include "proto/mqtt/mqtt.h"

#define WP_TOPIC_CANCEL "wp/v1/cancel"
#define WP_TOPIC_HEARD "wp/v1/heard"
#define WP_TOPIC_SIZE_MAX 96u /* longest topic that a delivery can have, with the end mark */

/* Where a PUBLISH goes. */
struct wp_topic_to {
    char user[WP_NAME_SIZE_MAX + 1]; /* or team, or role */
    bool team;
    bool role;
    bool page;     /* it names no recipient */
    bool has_lane; /* the topic names a lane */
    Wp__Lane lane;
    uint64_t ttl_s; /* 0: not named */
    const char *problem; /* a static sentence about what was not understood, or NULL */
};

/* Reads `wp/v1/to/{user}`, `wp/v1/team/{team}` or `wp/v1/role/{role}`, optionally followed by `/{lane}` or
 * `/{lane}/{ttl_s}`. WP_OK, or WP_E_UNKNOWN_RECIPIENT: it has no readable recipient. */
int wp_topic_to_parse(struct wp_slice topic, struct wp_topic_to *ret_to);
/* Borrows the name. */
struct wp_address wp_topic_address(const struct wp_topic_to *to);

/* Whether it is below `$SYS/`, where a broker that forwards to us reports on itself (MQTT 5 section 4.7.2). */
bool wp_topic_is_broker_status(struct wp_slice topic);
/* Whether a PUBLISH to it may be meant for a reader, even if the topic does not exist. */
bool wp_topic_is_message(struct wp_slice topic);

/* Whether it is `wp/v1/page` or below, which wp_topic_to_parse reads too. */
bool wp_topic_is_page(struct wp_slice topic);

/* Whether the topic is a question, `wp/v1/rpc/{method}`; and its method. */
bool wp_topic_is_question(struct wp_slice topic);
struct wp_slice wp_topic_question_method(struct wp_slice topic);

/* Whether `filter` is the inbox, `wp/v1/inbox/#`, or the receipts, `wp/v1/receipts/#`. */
bool wp_topic_is_inbox(struct wp_slice filter);
bool wp_topic_is_receipts(struct wp_slice filter);
bool wp_topic_is_notices(struct wp_slice filter); /* `wp/v1/notices/#` */

/* Lane by name ("stat", "urgent", "routine"). WP_OK or WP_E_INVALID. */
int wp_lane_parse(struct wp_slice name, Wp__Lane *ret_lane);
const char *wp_lane_name(Wp__Lane lane);

/* Writes `wp/v1/inbox/{lane}/{sender}`; returns its size in bytes. `sender` is a valid name. */
size_t wp_topic_inbox_format(Wp__Lane lane, const char *sender, char out[WP_TOPIC_SIZE_MAX]);

/* Word for how a message ended ("delivered"); "unknown" for a number that this version does not know. */
const char *wp_receipt_state_name(Wp__ReceiptState state);
/* Writes `wp/v1/receipts/{state}/{person}`; returns its size in bytes. `person` is a valid name. */
size_t wp_topic_receipt_format(Wp__ReceiptState state, const char *person, char out[WP_TOPIC_SIZE_MAX]);

#endif
