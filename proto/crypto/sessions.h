/* The sessions of a device with one other device. Pure; one owner.
 *
 * Usually there is one. Both sides may start one at the same time, and a side that lost its state starts
 * anew; then there are several, and this is the rule that ends in one which works for both:
 * 1. Every session opens; the newest WP_SESSIONS_MAX are kept.
 * 2. What is sent goes with the session that opened a message last, or began last. So both sides use the same
 * one as soon as a message did not cross another.
 * 3. A start is accepted once, also when its session is long gone: what it brought does not open again.
 *
 * To open a message: wp_sessions_open; when that gives WP_E_UNREADABLE and wp_sessions_may_accept,
 * wp_ratchet_accept and wp_ratchet_open, and when this opened it, wp_sessions_add (and the one-time key is
 * erased). The result is stored before the message is acknowledged, and before what was sealed leaves. */
#ifndef WP_SECURE_SESSIONS_H
#define WP_SECURE_SESSIONS_H

#include "proto/crypto/ratchet.h"

#define WP_SESSIONS_MAX 4u
#define WP_SESSION_STARTS_MAX 64u

/* Zeroed: none yet. */
struct wp_sessions {
    struct wp_ratchet *items[WP_SESSIONS_MAX]; /* the one to send with first; NULL behind the last */
    uint64_t starts[WP_SESSION_STARTS_MAX]; /* how the newest sessions began, the last one first; 0: none */
};
void wp_sessions_free(struct wp_sessions *sessions);

/* Takes a session that was started or accepted; it is the one to send with now. */
void wp_sessions_add(struct wp_sessions *sessions, struct wp_ratchet **ratchet);
/* Whether a message brings the start of a session that never was. */
bool wp_sessions_may_accept(const struct wp_sessions *sessions, const Wp__SealedKey *sealed);

/* Opens with the session that can. As wp_ratchet_open. */
int wp_sessions_open(struct wp_sessions *sessions, struct wp_slice bound, const Wp__SealedKey *sealed,
    uint64_t now_ms, uint8_t ret_key[WP_CONTENT_KEY_SIZE]);

/* As wp_ratchet_write and wp_ratchet_read; reading fills a zeroed struct. */
int wp_sessions_write(const struct wp_sessions *sessions, struct wp_buffer *out);
int wp_sessions_read(struct wp_slice bytes, struct wp_sessions *ret_sessions);

#endif
