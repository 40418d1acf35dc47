/* Why: people search without minding capitals, in any script; and JSON takes nothing but UTF-8. */
#include "client/core/state/fold.h"

#include <locale.h>
#include <stdbool.h>
#include <string.h>
#include <wctype.h>

#include "base/charset.h"
#include "base/error.h"
#include "proto/search.h"

/* Size of the character at `p`, 0 when there is none (RFC 3629). */
static size_t character_read(const uint8_t *p, size_t size, uint32_t *ret_character)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    size_t length = p[0] < 0x80                   ? 1
                    : p[0] >= 0xf0 && p[0] < 0xf5 ? 4
                    : p[0] >= 0xe0                ? 3
                    : p[0] >= 0xc2                ? 2
                                                  : 0;
    if (length == 0 || length > size || p[0] >= 0xf5) {
        return 0;
    }
    uint32_t character = length == 1 ? p[0] : p[0] & (0xffu >> (length + 1));
    for (size_t i = 1; i < length; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
        character = character << 6 | (p[i] & 0x3f);
    }
    bool good =
        character >= least[length] && character <= 0x10ffff && (character < 0xd800 || character > 0xdfff);
    *ret_character = character;
    return good ? length : 0;
}

static size_t character_write(uint32_t character, uint8_t to[4])
{
    size_t length = character < 0x80 ? 1 : character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
    static const uint8_t heads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = length; i-- > 1; character >>= 6) {
        to[i] = 0x80 | (character & 0x3f);
    }
    to[0] = (uint8_t)(heads[length] | character);
    return length;
}

int wp_text_fold(struct wp_slice text, struct wp_buffer *out)
{
    static locale_t locale;
    if (!locale) {
        locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    }
    /* A small letter has at most half as many bytes again, which folding can double. */
    uint8_t *to = wp_buffer_reserve(out, text.size * 3 + 4);
    if (!to) {
        return WP_E_NOMEM;
    }
    size_t size = 0;
    for (size_t i = 0; i < text.size;) {
        uint32_t character;
        size_t length = character_read(text.data + i, text.size - i, &character);
        if (length == 0) {
            to[size++] = text.data[i++];
            continue;
        }
        uint32_t small = locale && length > 1 ? (uint32_t)towlower_l((wint_t)character, locale) : character;
        uint8_t bytes[4];
        size_t count = character_write(small, bytes);
        size = (size_t)(wp_search_fold_character(small, (char *)bytes, count, (char *)to + size) - (char *)to);
        i += length;
    }
    out->size += size;
    return WP_OK;
}

json_t *wp_text_json(struct wp_slice text)
{
    bool plain = text.size == 0 || !memchr(text.data, 0, text.size); /* who reads JSON may take no NUL */
    json_t *string = plain ? json_stringn(text.size > 0 ? (const char *)text.data : "", text.size) : NULL;
    if (string) {
        return string;
    }
    struct wp_buffer clean = WP_BUFFER_INIT;
    uint8_t *to = wp_buffer_reserve(&clean, text.size * 3 + 1);
    for (size_t i = 0, size = 0; to && i < text.size; clean.size = size) {
        uint32_t character;
        size_t length = character_read(text.data + i, text.size - i, &character);
        size += character_write(!length     ? wp_charset_windows_1252(text.data[i])
                                : character ? character
                                            : 0xfffd,
            to + size);
        i += length ? length : 1;
    }
    string = to ? json_stringn((const char *)clean.data, clean.size) : NULL;
    wp_buffer_free(&clean);
    return string;
}
