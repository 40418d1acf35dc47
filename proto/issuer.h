/* What an issuer's certificate says, for servers, which lack the root key to verify it. Pure. */
#ifndef WP_PROTO_ISSUER_H
#define WP_PROTO_ISSUER_H

#include <stdint.h>

#include "base/bytes.h"

struct wp_issuer_claim {
    uint64_t cluster_id;
    uint64_t created_ms;
};

/* Reads a packed Signed that holds an IssuerCertificate. WP_OK, WP_E_MALFORMED or WP_E_NOMEM. */
[[nodiscard]] int wp_issuer_claim_read(struct wp_slice packed, struct wp_issuer_claim *ret_claim);

#endif
