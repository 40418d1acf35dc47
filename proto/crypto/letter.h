/* The body of a message: a Letter, padded and sealed with a content key of its own. Pure but for random
 * numbers. */
#ifndef WP_SECURE_LETTER_H
#define WP_SECURE_LETTER_H

#include "proto/crypto/ratchet.h"
#include "proto/uuid.h"

#define WP_SEALED_CONTENT_TYPE "application/wardpost-sealed"
#define WP_KEY_PARTS_MAX 256u

/* What a body and its key parts are bound to, as the recipient sees it. */
struct wp_letter_bound {
    const char *sender; /* user */
    const char *sender_device;
    const char *recipient; /* user, team, or "%" and a role */
    bool to_team;
    uint8_t id[WP_UUID_SIZE];
};
/* Associated data of the body, and of the key part for `device` ("user/device"; NULL: of the body). WP_OK or
 * WP_E_NOMEM. */
int wp_letter_bind(const struct wp_letter_bound *bound, const char *device, struct wp_buffer *out);

/* The bound of a message to `address`. It borrows the three names. */
struct wp_letter_bound wp_letter_bound_to(
    const char *sender, const char *sender_device, const char *address, const uint8_t id[WP_UUID_SIZE]);
/* Whether it goes from one of a user's devices to the others. */
bool wp_letter_is_own(const struct wp_letter_bound *bound);

/* Draws a content key, pads, seals and appends the body to `out`. WP_OK, WP_E_NOMEM. */
int wp_letter_seal(const struct wp_letter_bound *bound, const Wp__Letter *letter,
    uint8_t ret_key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out);
/* The same with a random key that the caller has drawn, and uses for no other body. */
int wp_letter_seal_with_key(const struct wp_letter_bound *bound, const Wp__Letter *letter,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out);
/* WP_OK, WP_E_UNREADABLE, WP_E_NOMEM. The letter lives in `arena`. */
int wp_letter_open(const struct wp_letter_bound *bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    struct wp_slice body, struct wp_arena *arena, Wp__Letter **ret_letter);
/* The same two for a letter whose packed form matters, as a signed one's does. The key is new for each body. */
int wp_letter_seal_packed(const struct wp_letter_bound *bound, struct wp_slice packed,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out);
int wp_letter_open_packed(const struct wp_letter_bound *bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    struct wp_slice body, struct wp_arena *arena, Wp__Letter **ret_letter, struct wp_slice *ret_packed);

/* For senders without keys: a key pair made for one device, and what both have in common. The secret half is
 * gone; who has `shared` can open what was sealed with it. */
struct wp_agreed {
    uint8_t ephemeral[WP_KEY_SIZE];
    uint8_t shared[WP_KEY_SIZE];
};
/* The expensive part. What is sealed for a weak key nobody can open: one bad device must not keep a message
 * from all the others. */
void wp_agreed_make(const uint8_t agree_key[WP_KEY_SIZE], struct wp_agreed *ret_agreed);
/* Seals a content key for that device as a packed SealedKey, without allocation or system call. `nonce` is
 * random, and is used for one content key only. */
#define WP_KEY_BOX_NONCE_SIZE 24u
#define WP_KEY_BOX_SIZE 139u
void wp_key_box(const struct wp_agreed *agreed, struct wp_slice bound, const uint8_t key[WP_CONTENT_KEY_SIZE],
    const uint8_t nonce[WP_KEY_BOX_NONCE_SIZE], uint8_t ret_packed[WP_KEY_BOX_SIZE]);
/* Both, for one message; appends to `out`. WP_OK, WP_E_NOMEM, WP_E_UNTRUSTED (no whole key). */
int wp_key_seal_anonymous(const Wp__DeviceCertificate *device, struct wp_slice bound,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out);
int wp_key_open_anonymous(const struct wp_device_keys *own, struct wp_slice bound,
    const Wp__SealedKey *sealed, uint8_t ret_key[WP_CONTENT_KEY_SIZE]);

#endif
