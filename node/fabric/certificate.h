/* Reads CURVE keys from CZMQ certificates (zcert(3)). Call these at startup: they block. */
#ifndef WP_NODE_FABRIC_CERTIFICATE_H
#define WP_NODE_FABRIC_CERTIFICATE_H

#include "base/input.h"
#include "node/fabric/keys.h"

/* Whether the file is a certificate. The secret key of a public certificate is empty. */
bool wp_zcert_parse(const struct wp_input *file, struct wp_keypair *ret_keys);

/* Reads a public certificate, and refuses a secret one. WP_E_CONFIG with a sentence. */
[[nodiscard]] int wp_zcert_load_public(
    const char *path, char ret_key[WP_KEY_TEXT_SIZE], char *ret_text, size_t text_size);

#endif
