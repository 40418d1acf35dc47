/* Turns a wctp-SubmitRequest or wctp-SubmitClientMessage into a page. Pure. */
#ifndef WP_BRIDGE_WCTP_SUBMISSION_H
#define WP_BRIDGE_WCTP_SUBMISSION_H

#include "bridge/core/page.h"
#include "bridge/wctp/xml.h"

/* A WCTP error code and a sentence without anything of the message. Code 0 is no refusal. */
struct wp_wctp_refusal {
    unsigned code;
    const char *text;
};

struct wp_wctp_submission {
    struct wp_bridge_page page; /* It borrows from the buffers and the document. */
    bool wants_status;          /* The sender expects to be told something later. */
    bool unanswerable;          /* It offers choices, and the recipient cannot accept it. */
    struct wp_buffer text, key, content, context;
    const char *warnings[4]; /* Static sentences about what was not understood. */
    unsigned warning_count;
};

/* The wctp-Originator or wctp-ClientOriginator, or NULL. */
const struct wp_xml_element *wp_wctp_originator(const struct wp_xml_element *operation);

/* The first element with the text of a page, or NULL. */
const struct wp_xml_element *wp_wctp_payload_text(const struct wp_xml_element *operation);

/* Makes the page of `recipient`, which is a wctp-Recipient or NULL. Always call wp_wctp_submission_free
 * afterwards. */
struct wp_wctp_refusal wp_wctp_submission_read(const struct wp_xml_element *operation,
    const struct wp_xml_element *recipient, unsigned version, uint64_t now_ms,
    struct wp_wctp_submission *submission);
void wp_wctp_submission_free(struct wp_wctp_submission *submission);

#endif
