/* One HL7 message as UTF-8 segments, and the text of its parts.
 *
 * Slices are valid as long as the frame and the arena. No function here returns an error for lack of memory:
 * it sets `exhausted` and gives less text, and the caller then discards all that it made of the message. */
#ifndef WP_BRIDGE_HL7_MESSAGE_H
#define WP_BRIDGE_HL7_MESSAGE_H

#include "base/buffer.h"
#include "bridge/hl7/encoding.h"
#include "bridge/hl7/warning.h"

#define WP_HL7_SEGMENTS_MAX 20000u
#define WP_HL7_LABEL_SIZE_MAX 200u

struct wp_hl7_message {
    struct wp_hl7_delimiters delimiters;
    struct wp_hl7_encoding encoding;
    struct wp_arena *arena;
    uint32_t count, capacity;
    /* The first is MSH. An ADD remains only if it continues another message. */
    struct wp_slice *segments __attribute__((counted_by(capacity)));
    struct wp_slice time; /* MSH-7, if its zone is that of the other times. */
    bool is_fragment;     /* By MSH-14, it continues another message. */
    bool warnings[WP_HL7_WARNINGS];
    bool exhausted;
};

/* `bytes` begin with a valid MSH. `charset` and `marked` are for encoding.h. WP_OK, WP_E_NOT_TEXT,
 * WP_E_TOO_LARGE for too many segments, or WP_E_NOMEM. Call wp_hl7_message_fini in any case. */
[[nodiscard]] int wp_hl7_message_init(struct wp_hl7_message *message, struct wp_slice bytes,
    const char *charset, bool marked, struct wp_arena *arena);
void wp_hl7_message_fini(struct wp_hl7_message *message);

/* Appends a part without its escapes. What is not a known escape is kept. */
void wp_hl7_unescape(struct wp_hl7_message *message, struct wp_slice rest, struct wp_buffer *out);
/* A part without its escapes, outer white space and control characters other than LF. */
struct wp_slice wp_hl7_text(struct wp_hl7_message *message, struct wp_slice part);
/* The same as one line, shortened to WP_HL7_LABEL_SIZE_MAX. It is for names, never for values. */
struct wp_slice wp_hl7_label(struct wp_hl7_message *message, struct wp_slice part);
/* Shortens a text to `size_max` bytes and a visible mark. */
struct wp_slice wp_hl7_shorten(struct wp_hl7_message *message, struct wp_slice text, size_t size_max);
/* The same, but it keeps the start and the end, which has the flag and a report's conclusion. */
struct wp_slice wp_hl7_shorten_middle(struct wp_hl7_message *message, struct wp_slice text, size_t size_max);
/* The size of the longest start of `text` within `size_max` that cuts no character, nor if possible a line or
 * word. */
size_t wp_hl7_cut(struct wp_slice text, size_t size_max);

/* Unless `text` is empty, appends it, after `separator` if `out` is not empty. */
void wp_hl7_put(
    struct wp_hl7_message *message, struct wp_buffer *out, const char *separator, struct wp_slice text);
/* Both texts with `before` and `after` around the second, or only the first if the second is empty. */
struct wp_slice wp_hl7_join(struct wp_hl7_message *message, struct wp_slice first, const char *before,
    struct wp_slice second, const char *after);
/* Moves a buffer's bytes into the arena, and frees it. */
struct wp_slice wp_hl7_keep(struct wp_hl7_message *message, struct wp_buffer *buffer);

#endif
