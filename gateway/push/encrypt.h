/* Message encryption for Web Push (RFC 8291). Any thread. */
#ifndef WP_GATEWAY_PUSH_ENCRYPT_H
#define WP_GATEWAY_PUSH_ENCRYPT_H

#include "proto/push.h"

/* Every text is padded to one size, so that the length does not reveal the lane. */
#define WP_PUSH_TEXT_SIZE 640U
#define WP_PUSH_BODY_SIZE (21U + WP_PUSH_KEY_SIZE + WP_PUSH_TEXT_SIZE + 16U)

/* Whether `key` is an uncompressed point on P-256. */
bool wp_push_key_valid(const uint8_t key[WP_PUSH_KEY_SIZE]);
/* `subscription` is valid, and `text` is shorter than WP_PUSH_TEXT_SIZE. Returns false on any failure. */
bool wp_push_encrypt(
    const Wp__PushSubscription *subscription, struct wp_slice text, uint8_t ret_body[WP_PUSH_BODY_SIZE]);

#endif
