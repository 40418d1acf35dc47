/* Whether the user's own message lies unread with somebody who has signed out. */
#ifndef WP_CLIENT_CORE_STATUS_SIGNED_OUT_H
#define WP_CLIENT_CORE_STATUS_SIGNED_OUT_H

#include "client/core/status/thread_status.h"

/* Whether the person, for whom the message is in this state, has not read it and has signed out. */
bool wp_reader_has_signed_out(struct wp_core *core, const char *person, int64_t state);
/* That person, if nobody else has read the message or still can; otherwise NULL. Borrowed from `message`. */
const char *wp_signed_out_reader(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);

#endif
