/* MLLP excludes UTF-16, because a character can contain the bytes that end a frame. Senders use it all the
 * same, in two ways, so the end is looked for only between code units:
 *
 *   0B     [FF FE] 4D 00 53 00 48 00 ... 1C 0D
 *   0B 00  [FF FE] 4D 00 53 00 48 00 ... 1C 00 0D 00
 *
 * A big-endian frame begins like the second, and differs only in its end. */
#include "bridge/hl7/wide.h"

#include <iconv.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/charset.h"
#include "base/error.h"
#include "base/try.h"

#define MARK "\xef\xbb\xbf"

[[nodiscard]] static int decode(struct wp_slice text, struct wp_buffer *out)
{
    struct wp_arena arena;
    wp_arena_init(&arena, 4 * text.size + 4096);
    int result = wp_charset_decode(&text, wp_text_slice("text/plain; charset=utf-16le"), &arena);
    if (result >= 0) {
        result = wp_buffer_append(out, MARK, strlen(MARK));
    }
    if (result == WP_OK) {
        result = wp_buffer_append(out, text.data, text.size);
    }
    wp_arena_fini(&arena);
    return result;
}

int wp_hl7_wide_take(struct wp_slice bytes, size_t *searched, enum wp_hl7_framing *ret_framing,
    size_t *ret_size, struct wp_buffer *out)
{
    const uint8_t *data = bytes.data;
    const bool is_whole = data[1] == 0;
    const size_t start = 1U + is_whole, end_size = is_whole ? 4 : 2;
    WP_ASSERT(bytes.size >= start + 4); /* A name, and a zero byte within it. */
    if (data[start] == 0 || data[start] == 0xfe || (data[start + 2] == 0 && data[start + 3] == 0)) {
        return WP_E_NOT_TEXT;
    }
    size_t at = MAX(start, *searched + (*searched + start) % 2);
    for (; at + 2 <= bytes.size; at += 2) {
        if (is_whole && memcmp(data + at, "\r\x1c", 2) == 0) {
            return WP_E_NOT_TEXT;
        }
        if (at + end_size > bytes.size) {
            break;
        }
        if (memcmp(data + at, is_whole ? "\x1c\0\r\0" : "\x1c\r", end_size) == 0) {
            WP_TRY(decode(wp_slice(data + start, at - start), out));
            *ret_framing = is_whole ? WP_HL7_WIDE_FRAME : WP_HL7_WIDE_MESSAGE;
            *ret_size = at + end_size;
            return WP_OK;
        }
    }
    *searched = at;
    return WP_E_NOT_FOUND;
}

bool wp_hl7_wide_encode(enum wp_hl7_framing framing, struct wp_buffer *frame)
{
    if (framing == WP_HL7_NARROW) {
        return true;
    }
    WP_ASSERT(frame->size >= strlen("\v\x1c\r"));
    const size_t kept =
        framing == WP_HL7_WIDE_MESSAGE; /* Bytes at the start, and twice as many at the end. */
    struct wp_buffer wide = WP_BUFFER_INIT;
    size_t room = 2 * frame->size, left = frame->size - 3 * kept;
    char *in = (char *)frame->data + kept, *out = (char *)wp_buffer_reserve(&wide, room + 3);
    iconv_t converter = iconv_open("UTF-16LE", "UTF-8");
    const bool is_open = (intptr_t)converter != -1;
    if (is_open && out) {
        out = mempcpy(out, frame->data, kept);
        while (
            iconv(converter, &in, &left, &out, &room) == (size_t)-1) { /* An echo may end in a character. */
            in++;
            left--;
        }
        out = mempcpy(out, in, 2 * kept);
        wide.size = (size_t)(out - (char *)wide.data);
    }
    if (is_open) {
        iconv_close(converter);
    }
    wp_buffer_free(frame);
    *frame = wide;
    return wide.size > 0;
}
