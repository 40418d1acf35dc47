/* The gateway list: the addresses at which enrolled devices find the gateways, and the trust anchors by which
 * they recognise them. The hospital's issuer signs it, so the servers that carry it cannot change it. Pure.
 */
#ifndef WP_PROTO_CRYPTO_GATEWAYS_H
#define WP_PROTO_CRYPTO_GATEWAYS_H

#include "proto/anchor.h"
#include "proto/crypto/link.h"

struct wp_gateway_list {
    uint64_t issuer_ms; /* When the issuer that signed it was created. */
    uint64_t serial;    /* The time of signing in ms, or more if an earlier list had a later time. */
    unsigned address_count;
    char addresses[WP_LINK_GATEWAYS_MAX][WP_LINK_GATEWAY_SIZE]; /* "HOST:PORT" */
    struct wp_anchors anchors;
};

/* Appends a packed SignedGatewayList. `certificate` is the issuer's packed Signed. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_gateway_list_sign(const struct wp_gateway_list *list, uint64_t cluster_id,
    const struct wp_sign_key *issuer, struct wp_slice certificate, struct wp_buffer *out);

/* Decodes a list, which must have an address and an anchor. With `root_key`, verifies it up to that key and
 * checks the cluster. Servers, which lack the key, pass NULL. WP_OK, WP_E_MALFORMED or WP_E_UNTRUSTED. */
[[nodiscard]] int wp_gateway_list_open(
    struct wp_slice packed, const uint8_t *root_key, uint64_t cluster_id, struct wp_gateway_list *ret_list);

/* Any list of a newer issuer supersedes all lists of an older one, so that a stolen issuer key can be
 * retired. */
bool wp_gateway_list_supersedes(const struct wp_gateway_list *list, const struct wp_gateway_list *old);

/* Appends a packed GatewayList, and decodes one. Either part may be empty. Errors as above. */
[[nodiscard]] int wp_gateway_list_pack(
    const struct wp_gateway_list *list, uint64_t cluster_id, struct wp_buffer *out);
[[nodiscard]] int wp_gateway_list_unpack(
    struct wp_slice body, uint64_t *ret_cluster_id, struct wp_gateway_list *ret_list);

bool wp_gateway_list_names(const struct wp_gateway_list *list, const char *address);

/* Copies the host of a valid "HOST:PORT", without the brackets of an IPv6 address. */
void wp_gateway_host(const char *address, char ret_host[WP_LINK_GATEWAY_SIZE]);

#endif
