/* Photos in messages. A photo has its own row in the store, found by the key of its message, so only sending
 * and viewing it read its data. The row stays while the message exists or a queued letter refers to it. */
#ifndef WP_CORE_PHOTOS_H
#define WP_CORE_PHOTOS_H

#include "client/core/state/core.h"

#define WP_PHOTO_TYPE "image/jpeg"
#define WP_PHOTO_SIZE_MAX 300000u
#define WP_PHOTO_SIDE_MAX 4096u /* Pixels. It bounds the memory that displaying a photo takes. */

/* Checks untrusted data and describes it. WP_E_TOO_LARGE: too many bytes or pixels; WP_E_INVALID: not a JPEG
 * image; WP_E_NOMEM. */
[[nodiscard]] int wp_photo_describe(struct wp_core *core, struct wp_slice jpeg, Wp__HomePhoto **ret_photo);
/* Sets `message->photo` if the letter has a valid photo from an authenticated device. Returns the text to
 * store: the caption of that photo, or else the letter's text. */
struct wp_slice wp_photo_receive(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message);

/* Stores the photo of the message `key`, which has none yet. */
[[nodiscard]] int wp_photo_save(struct wp_core *core, int64_t key, struct wp_slice jpeg);
/* The data is borrowed until the next call on the store. WP_E_NOT_FOUND. */
[[nodiscard]] int wp_photo_load(struct wp_core *core, int64_t key, struct wp_slice *ret_jpeg);
/* Deletes the photo of the message `key`, unless that message exists or a queued letter refers to it.
 * Returns whether a photo was deleted. */
bool wp_photo_release(struct wp_core *core, int64_t key);

/* Makes a letter refer to the photo of `outgoing->message`. Its text becomes the caption, and is replaced by
 * what a device shows if it cannot display the photo. */
[[nodiscard]] int wp_photo_attach(struct wp_core *core, Wp__HomeOutgoing *outgoing, Wp__Letter *letter);
/* Adds the data to such a letter, just before it is encrypted. Does nothing for other letters. */
[[nodiscard]] int wp_photo_fill(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);

#endif
