/* The credentials that a bridge needs for one sending system (docs/operator/bridge.md). */
#ifndef WP_CTL_VERBS_BRIDGE_H
#define WP_CTL_VERBS_BRIDGE_H

#include "ctl/api/operator.h"

#define CTL_BRIDGE_TOKEN_SIZE 65u

void ctl_bridge_token_make(char ret_token[CTL_BRIDGE_TOKEN_SIZE]);

/* Adds the sender's account, and each of the bridge's two devices that has no credentials in `dir`. Their
 * secrets go there, and the names of the new files into `written`, which may be NULL. Errors are those of
 * wp_operator_call and WP_E_IO, with a sentence. The ringer gets no STAT device. */
int ctl_bridge_devices_provide(struct wp_operator *op, const char *dir, const char *sender,
    const char *bridge, bool is_ringer, json_t *written, char *ret_text, size_t text_size);

struct ctl_access;
/* The account that the policy ringer names, or "". Returns an exit status. */
int ctl_bridge_ringer_get(struct ctl_access *cluster, char *ret_name, size_t name_size);

#endif
