/* MLLP frames in little-endian UTF-16, which Windows calls Unicode. Pure. */
#ifndef WP_BRIDGE_HL7_WIDE_H
#define WP_BRIDGE_HL7_WIDE_H

#include "base/buffer.h"
#include "base/bytes.h"

enum wp_hl7_framing {
    WP_HL7_NARROW,       /* No UTF-16. */
    WP_HL7_WIDE_MESSAGE, /* The frame's own three bytes are single bytes. */
    WP_HL7_WIDE_FRAME,   /* They are code units too. */
};

/* `bytes` begin with 0x0B, and wp_hl7_is_wide holds for them. Appends the frame's content to `out` as UTF-8
 * with a byte order mark, and returns WP_OK. Returns WP_E_NOT_FOUND until the frame has ended, and then keeps
 * its progress in *searched, which starts at 0. WP_E_NOT_TEXT is for another encoding; otherwise WP_E_NOMEM.
 */
[[nodiscard]] int wp_hl7_wide_take(struct wp_slice bytes, size_t *searched, enum wp_hl7_framing *ret_framing,
    size_t *ret_size, struct wp_buffer *out);

/* Converts a whole frame from UTF-8. Returns false when out of memory. */
bool wp_hl7_wide_encode(enum wp_hl7_framing framing, struct wp_buffer *frame);

#endif
