/* Turns a mail (RFC 5322, MIME) into the text of a page. No I/O; any thread. */
#ifndef WP_BRIDGE_SMTP_MAIL_H
#define WP_BRIDGE_SMTP_MAIL_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "bridge/smtp/rules.h"

struct wp_mail {
    struct wp_buffer text;    /* Fit for a page. */
    struct wp_buffer content; /* What a repeat has in common with it: the uncut text, Date and From. */
    struct wp_buffer id;      /* The Message-ID, if there is one. */
    unsigned dropped;         /* Attachments. */
    bool has_date;            /* Without one, a retry cannot be told from an alarm that has returned. */
    bool is_auto_reply;       /* Such as an out-of-office reply, even if it has no text. */
    const char *problem;      /* After WP_E_MALFORMED: a static sentence. */
    struct wp_mail_headers headers;
};

/* WP_OK, WP_E_MALFORMED or WP_E_NOMEM. Always call wp_mail_free afterwards. */
[[nodiscard]] int wp_mail_read(struct wp_slice bytes, struct wp_mail *mail);
void wp_mail_free(struct wp_mail *mail);

/* Appends each address of To, Cc and Bcc, with a NUL after it. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_mail_recipients(struct wp_slice bytes, struct wp_buffer *out);

#endif
