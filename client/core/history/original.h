/* The signed letter of an incoming message, as it arrived. A device keeps it so that it can give the message
 * to a further reader, who verifies the sender's signature.
 *
 * The text and the photo are stored already, so they are cut out of the letter and put back when it is used.
 */
#ifndef WP_CORE_ORIGINAL_H
#define WP_CORE_ORIGINAL_H

#include "client/core/keys/unseal.h"

/* What a letter shows: it sets message->photo, and returns the caption or the text without its quotation. */
struct wp_slice wp_letter_text(struct wp_core *core, const Wp__Letter *letter, Wp__HomeMessage *message);
/* Sets message->original. The signature covers `address` and `id`; `text` is what will be stored. Its
 * letter is empty if too much of it is neither text nor photo. */
void wp_original_keep(struct wp_core *core, const struct wp_unsealed *unsealed, const char *address,
    struct wp_slice id, struct wp_slice text, Wp__HomeMessage *message);
/* The packed letter of a message that has an original. WP_OK, WP_E_NOT_FOUND or an error that fails the turn.
 */
[[nodiscard]] int wp_original_letter(
    struct wp_core *core, int64_t key, const Wp__HomeMessage *message, struct wp_slice *ret_packed);

#endif
