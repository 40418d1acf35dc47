/* What a device is told for an error: one table from WP_E_* to MQTT 5 reason codes. Pure. */
#ifndef WP_GATEWAY_REFUSAL_H
#define WP_GATEWAY_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

/* Reason code of a PUBACK for `error` (MQTT 5 section 3.4.2.1; which is used when: docs/integrator/mqtt.md). 0x00
 * for WP_OK. */
uint8_t wp_refusal_puback(int error);

/* Whether waiting cannot help a PUBLISH that was refused with `error`: someone has to change the message, the
 * directory or a policy. Never true of a limit on load, or of an outage. */
bool wp_refusal_permanent(int error);

/* Reason code of a refusing CONNACK (MQTT 5 section 3.2.2.2). */
uint8_t wp_refusal_connack(int error);

/* Return code of a refusing CONNACK of 3.1.1 (section 3.2.2.3). */
uint8_t wp_refusal_connack_311(int error);

/* Reason code of a DISCONNECT that the gateway sends for `error` (MQTT 5 section 3.14.2.1). */
uint8_t wp_refusal_disconnect(int error);

/* The reason for WP_E_VERSION, when it ends or refuses a connection. */
#define WP_REFUSAL_TOO_OLD "this version of Wardpost is too old for the servers; update it"

#endif
