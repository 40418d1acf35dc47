/* Judges the gateway's certificate files before they replace working ones: whether enrolled devices will
 * still connect. One thread. */
#ifndef WP_GATEWAY_EDGE_RENEWAL_H
#define WP_GATEWAY_EDGE_RENEWAL_H

#include <jansson.h>

#include "proto/crypto/gateways.h"

/* What devices are known to trust. All zero: nothing is known. */
struct wp_renewal_trust {
    struct wp_gateway_list list; /* The published one, or only the CA of the first chain noted. */
    uint8_t pin[32];             /* SHA-256 of the last certificate of the working chain. */
};

/* Records the chain that has just come into use. */
void wp_renewal_note(struct wp_renewal_trust *trust, const char *certificate);
/* Writes the last certificate of the chain to `path`, which wp_renewal_note can read after a restart. It does
 * not wait for the disk, because a lost file only means that nothing is known. */
bool wp_renewal_save(const char *certificate, const char *path);

/* WP_E_CONFIG with a sentence if a certificate is not valid now, or devices would reject the chain. With
 * WP_OK, ret_text is a warning or empty. `trust` is NULL if no device connects with this chain. */
[[nodiscard]] int wp_renewal_check(
    const struct wp_renewal_trust *trust, const char *certificate, char *ret_text, size_t text_size);

/* The management page /trust, which holds nothing secret. A new reference, or NULL. */
json_t *wp_renewal_json(const struct wp_renewal_trust *trust, const char *node);
/* Asks the gateway that runs with this numeric management address. False if none answers. It blocks for up to
 * two seconds and initialises libcurl, so call it before the program starts its loop or any thread. */
bool wp_renewal_fetch(const char *address, const char *node, struct wp_renewal_trust *ret_trust);

#endif
