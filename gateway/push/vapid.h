/* The cluster's identity towards push services (VAPID, RFC 8292). One thread at a time. */
#ifndef WP_GATEWAY_PUSH_VAPID_H
#define WP_GATEWAY_PUSH_VAPID_H

#include "proto/push.h"

struct wp_vapid;

/* Loads a P-256 key in PEM and borrows `contact`. WP_OK, WP_E_NOMEM, or WP_E_CONFIG with a sentence. */
[[nodiscard]] int wp_vapid_create(
    const char *path, const char *contact, struct wp_vapid **ret_vapid, char *ret_text, size_t text_size);
void wp_vapid_destroy(struct wp_vapid **vapid);

/* WP_PUSH_KEY_SIZE bytes that never change; any thread. */
const uint8_t *wp_vapid_public_key(const struct wp_vapid *vapid);
/* The Authorization header line for `origin`, borrowed until the next call; NULL on failure. */
const char *wp_vapid_header(struct wp_vapid *vapid, const char *origin, uint64_t unix_s);

#endif
