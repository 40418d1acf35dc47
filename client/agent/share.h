/* The share of the store's key that the cluster keeps for a device with a PIN (docs/device.md, "Lock and
 * wipe"). */
#ifndef WP_AGENT_SHARE_H
#define WP_AGENT_SHARE_H

#include <stdatomic.h>

#include "client/agent/home.h"

/* Both ask the cluster on a connection of their own, and wait up to 15 s for its answer: on a thread beside
 * the loop, with an identity of its own, when others are to be served meanwhile. `*stop` (NULL: none) ends
 * that early. Of WP_OK, WP_E_PIN, WP_E_LOCKED, WP_E_WIPED, WP_E_REMOVED, WP_E_NOMEM and WP_E_UNAVAILABLE (no
 * answer), all but the first leave a sentence in ret_text. */

/* Derives the store's key from the PIN, and gets the share when it is not known. This is one attempt, since
 * the cluster counts wrong ones. What an editor adds to a file (wp_input_tidy) is first removed from `pin`,
 * unless the real PIN may contain it. */
int wp_share_unlock(const struct wp_homedir *home, struct wp_identity *identity,
    char pin[WP_PIN_SIZE_MAX + 1], uint8_t ret_key[WP_STORE_KEY_SIZE], const atomic_bool *stop,
    char *ret_text, size_t text_size);

/* Gives the home another PIN (NULL or empty: none) and writes its identity. `key` is the store's, `old_pin`
 * the one that it opens with. With a PIN the share is with the cluster alone afterwards. Also WP_E_IO; after
 * an error the old one holds. */
int wp_share_pin(const struct wp_homedir *home, struct wp_identity *identity, const char *old_pin,
    const char *new_pin, const uint8_t key[WP_STORE_KEY_SIZE], const atomic_bool *stop, char *ret_text,
    size_t text_size);

#endif
