/* Acknowledgements in original and enhanced mode (HL7 v2.8 chapter 2.9). */
#ifndef WP_BRIDGE_HL7_ACK_H
#define WP_BRIDGE_HL7_ACK_H

#include "base/buffer.h"
#include "bridge/hl7/syntax.h"

/* HL7 table 0357. WP_HL7_BAD_TYPE rejects a message (AR, CR); the other errors give AE or CE. */
enum wp_hl7_condition {
    WP_HL7_TAKEN = 0,
    WP_HL7_BAD_STRUCTURE = 100,
    WP_HL7_BAD_DATA = 102,
    WP_HL7_BAD_TYPE = 200,
    WP_HL7_FAILED = 207,
};

struct wp_hl7_verdict {
    enum wp_hl7_condition condition;
    const char *reason; /* An error or warning, or NULL: a static sentence without anything of the message. */
};

/* Which acknowledgements the sender wants. With both, the application's goes on another connection. */
struct wp_hl7_wanted {
    bool commit, application;
};

/* `header` is the MSH segment as it arrived, or anything else if the message had no valid one. */
struct wp_hl7_wanted wp_hl7_ack_wanted(struct wp_slice header, bool taken, bool original_mode);

/* These append segments without framing, and return false when out of memory. An ACK has under 4,000 bytes,
 * because some clients read only once. */
bool wp_hl7_ack_write(
    struct wp_buffer *out, struct wp_slice header, struct wp_hl7_verdict verdict, bool commit);
/* Answer a valid FHS or BHS segment. */
bool wp_hl7_batch_open(struct wp_buffer *out, struct wp_slice header);
bool wp_hl7_batch_close(struct wp_buffer *out, struct wp_slice header, unsigned count);

#endif
