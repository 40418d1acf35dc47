/* The senders of replayed messages. Their devices may be long gone, so a valid chain is enough and none of
 * them becomes a contact. */
#ifndef WP_CORE_PAST_SENDERS_H
#define WP_CORE_PAST_SENDERS_H

#include "client/core/keys/contacts.h"

/* As wp_contact_sender. WP_OK, WP_E_UNTRUSTED or WP_E_NOMEM. */
[[nodiscard]] int wp_past_sender_check(struct wp_core *core, const Wp__Chain *chain, const char *user,
    const char *device, struct wp_sender *ret_sender);

#endif
