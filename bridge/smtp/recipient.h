/* Reads the address of RCPT TO (RFC 5321 section 4.1.2) as a name and a lane. Pure. */
#ifndef WP_BRIDGE_SMTP_RECIPIENT_H
#define WP_BRIDGE_SMTP_RECIPIENT_H

#include "bridge/core/page.h"

struct wp_smtp_recipient {
    char name[WP_BRIDGE_CANDIDATE_SIZE_MAX + 1];
    Wp__Lane lane;
    size_t stem_size; /* If `name` ends in a suffix that is no lane, its size without that; otherwise 0. */
};

/* `path` follows "TO:", and `domains` is the setting. Returns NULL, or the reply that refuses it. */
const char *wp_smtp_recipient_parse(
    const char *path, const char *domains, struct wp_smtp_recipient *recipient);

#endif
