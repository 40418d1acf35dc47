/* The credentials that a bridge needs for one sending system (docs/operator/bridge.md). */
#ifndef WP_CTL_PKI_BRIDGE_SECRETS_H
#define WP_CTL_PKI_BRIDGE_SECRETS_H

#include "ctl/api/operator.h"

#define CTL_BRIDGE_TOKEN_SIZE 65u

void ctl_bridge_token_make(char ret_token[CTL_BRIDGE_TOKEN_SIZE]);

/* Creates the file `path` with mode 0600, and appends its name to `written`, which may be NULL. Errors are
 * those of ctl_file_create. */
[[nodiscard]] int ctl_bridge_secret_write(
    const char *path, const char *secret, json_t *written, char *ret_text, size_t text_size);

/* Adds the sender's account, and each of the bridge's two devices that has no credentials in `dir`. Their
 * secrets go there, and the names of the new files into `written`, which may be NULL. Errors are those of
 * wp_operator_call and WP_E_IO, with a sentence. The ringer gets no STAT device. */
[[nodiscard]] int ctl_bridge_devices_provide(struct wp_operator *op, const char *dir, const char *sender,
    const char *bridge, bool is_ringer, json_t *written, char *ret_text, size_t text_size);

#endif
