/* Where a device with its own TLS finds the gateways, and which CAs it trusts for them.
 *
 * It starts with the addresses and the pinned certificate of its enrolment link, and learns that CA's name
 * and key at its first handshake. Later it takes gateway lists that the hospital has signed. A list adds to
 * what has worked before, and replaces it only once a gateway has been reached with the list alone. A
 * mistaken list therefore locks nobody out. One owner thread. */
#ifndef WP_DEVICE_TRUST_H
#define WP_DEVICE_TRUST_H

#include "client/device/host.h"
#include "proto/crypto/gateways.h"

struct wp_trust {
    const struct wp_files *files;
    const struct wp_enrol_link *link;
    struct wp_gateway_list proven;  /* Has no anchor until the first handshake. */
    struct wp_gateway_list offered; /* The newest list received; its serial is 0 if there is none. */
    size_t packed_size;
    uint8_t packed[WP_GATEWAY_LIST_SIZE_MAX]; /* The signed form of `offered`. */
};

/* Reads the file. Without a usable one, only the link counts. Both arguments stay borrowed. */
void wp_trust_load(struct wp_trust *trust, const struct wp_files *files, const struct wp_enrol_link *link);

/* Sets the profile's gateways, and lends it the anchors. */
void wp_trust_profile(const struct wp_trust *trust, struct wp_profile *profile);

/* A handshake with `gateway` has succeeded under `anchor`. Returns whether the trust has changed. */
bool wp_trust_reached(
    struct wp_trust *trust, const struct wp_profile_gateway *gateway, const struct wp_anchor *anchor);

/* Takes a packed SignedGatewayList. WP_OK; WP_E_EXISTS: it is not newer than the last one; WP_E_MALFORMED or
 * WP_E_UNTRUSTED. */
[[nodiscard]] int wp_trust_offer(struct wp_trust *trust, struct wp_slice packed);

#endif
