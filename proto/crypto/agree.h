/* The first secret of two devices, in the shape of X3DH (Signal's specification of 2016, revision 1). Inside
 * secure/ only. */
#ifndef WP_SECURE_AGREE_H
#define WP_SECURE_AGREE_H

#include "proto/crypto/certificate.h"

/* The public keys of one device. */
struct agree_identity {
    const uint8_t *sign_key;
    const uint8_t *agree_key;
};

/* One of the four agreements: our secret half and their public one. */
struct agree_pair {
    const uint8_t *secret;
    const uint8_t *peer;
};

/* The secret that follows from 3 or 4 pairs in X3DH's order, of which the last may have no secret or peer (no
 * one-time key). False: one of the keys is weak. */
bool agree_secret(const struct agree_pair pairs[4], uint8_t ret_secret[32]);

/* What the session is bound to: cluster, then the keys of the device that started it, then the other's. */
void agree_session(
    uint64_t cluster_id, struct agree_identity starter, struct agree_identity other, uint8_t ret_session[32]);

#endif
