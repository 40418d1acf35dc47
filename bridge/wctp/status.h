/* Turns a page's events (docs/reference/mqtt-pages.md) into WCTP statuses and replies. Pure. */
#ifndef WP_BRIDGE_WCTP_STATUS_H
#define WP_BRIDGE_WCTP_STATUS_H

#include <jansson.h>

#include "bridge/wctp/writer.h"

enum wp_wctp_wish {
    WP_WCTP_QUEUED = 1,
    WP_WCTP_DELIVERED = 2,
    WP_WCTP_READ = 4,
    WP_WCTP_REPLIES = 8,
    WP_WCTP_CHOICES = 16, /* The replies are those of a wctp-MCR. */
};

/* What a status must repeat of its submission. The cluster keeps it as the page's context, so any bridge can
 * report on any page. Strings are empty if absent. */
struct wp_wctp_reference {
    int version;
    int wishes;
    const char *message_id;      /* Only a wctp-SubmitRequest has one. */
    const char *accept, *reject; /* The replies for an acknowledgement and a decline. */
    const char *transaction_id, *sender_id, *recipient_id, *submitted;
};

/* Leaves out the last members if they do not fit. WP_OK, WP_E_TOO_LARGE or WP_E_NOMEM. */
[[nodiscard]] int wp_wctp_reference_pack(const struct wp_wctp_reference *reference, struct wp_buffer *out);

/* Whether the sender asked to be told of an item of the RPC `changes`, and if so in which version; else 0. */
unsigned wp_wctp_change_version(const json_t *change);
/* Writes such an item as a wctp-StatusInfo or wctp-MessageReply. */
void wp_wctp_change_write(struct wp_wctp_writer *writer, const json_t *change);
/* Writes the reply of the RPC `state` as the content of a wctp-ClientQueryResponse. */
void wp_wctp_history_write(struct wp_wctp_writer *writer, const json_t *page);

#endif
