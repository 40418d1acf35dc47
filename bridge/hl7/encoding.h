/* The character set of one HL7 message. It is the first that applies:
 *
 *   1. UTF-8, after its byte order mark.
 *   2. The first set in MSH-18 that is known and is not ASCII.
 *   3. The sender's `hl7_charset`.
 *   4. UTF-8, with each invalid byte read as Windows-1252.
 *
 * No byte is dropped: one that its set does not define becomes U+FFFD. */
#ifndef WP_BRIDGE_HL7_ENCODING_H
#define WP_BRIDGE_HL7_ENCODING_H

#include <iconv.h>

#include "base/arena.h"
#include "bridge/hl7/syntax.h"

struct wp_hl7_encoding {
    const char *name; /* As iconv has it. */
    uint8_t escape;
    bool opened;
    iconv_t converter;
};

/* Borrows `setting`, which may be empty. */
void wp_hl7_encoding_init(struct wp_hl7_encoding *encoding, const struct wp_hl7_delimiters *delimiters,
    struct wp_slice header, const char *setting, bool marked);
void wp_hl7_encoding_fini(struct wp_hl7_encoding *encoding);

/* Replaces *bytes by UTF-8, which may be in `arena`. WP_OK, WP_E_NOT_TEXT or WP_E_NOMEM. */
[[nodiscard]] int wp_hl7_decode(
    struct wp_hl7_encoding *encoding, struct wp_slice *bytes, struct wp_arena *arena);

/* Writes the bytes that pairs of hexadecimal digits stand for. Returns false if it is anything else. */
bool wp_hl7_hex_read(struct wp_slice digits, uint8_t *ret_bytes);

#endif
