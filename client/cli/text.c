/* Why: message texts come from others. Escape sequences, characters that turn the direction of a line and
 * signs of a width that terminals disagree on would let a sender draw on the screen of a recipient (CWE-150).
 *
 * Invariant: what leaves wp_text_clean consists of characters with wcwidth >= 0 and, when asked for, line
 * ends. */
#include "client/cli/text.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "base/error.h"

#define REPLACEMENT 0xFFFDu
#define JOINED_MAX 3u /* accents on one character */
#define TAB_COLUMNS 4u

int wp_text_init(void)
{
    mbstate_t state = {0};
    wchar_t wide;
    setlocale(LC_TIME, "");
    if (setlocale(LC_CTYPE, "") && mbrtowc(&wide, "\xc3\xa4", 2, &state) == 2 && wide == 0xe4) {
        return WP_OK;
    }
    return setlocale(LC_CTYPE, "C.UTF-8") ? WP_OK : WP_E_CONFIG;
}

uint32_t wp_text_rune(const char *text, size_t size, size_t *ret_size)
{
    static const struct {
        uint8_t mask, lead, more, first_bits;
        uint32_t least;
    } rows[] = {{0x80, 0x00, 0, 0x7f, 0}, {0xe0, 0xc0, 1, 0x1f, 0x80}, {0xf0, 0xe0, 2, 0x0f, 0x800},
        {0xf8, 0xf0, 3, 0x07, 0x10000}};
    const uint8_t *bytes = (const uint8_t *)text;
    *ret_size = 1;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if ((bytes[0] & rows[i].mask) != rows[i].lead || size <= rows[i].more) {
            continue;
        }
        uint32_t rune = bytes[0] & rows[i].first_bits;
        for (size_t k = 1; k <= rows[i].more; k++) {
            if ((bytes[k] & 0xc0) != 0x80) {
                return REPLACEMENT;
            }
            rune = rune << 6 | (bytes[k] & 0x3f);
        }
        if (rune < rows[i].least || rune > 0x10ffff || (rune >= 0xd800 && rune < 0xe000)) {
            return REPLACEMENT;
        }
        *ret_size = rows[i].more + 1u;
        return rune;
    }
    return REPLACEMENT;
}

size_t wp_text_encode(uint32_t rune, char ret_text[4])
{
    if (rune < 0x80) {
        ret_text[0] = (char)rune;
        return 1;
    }
    size_t size = rune < 0x800 ? 2 : rune < 0x10000 ? 3 : 4;
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = size - 1; i > 0; i--, rune >>= 6) {
        ret_text[i] = (char)(0x80 | (rune & 0x3f));
    }
    ret_text[0] = (char)(leads[size] | rune);
    return size;
}

int wp_text_rune_columns(uint32_t rune)
{
    return rune == 0 ? -1 : wcwidth((wchar_t)rune);
}

/* Turns direction, joins pictures, chooses their colour or shape, marks bytes: nothing that a message needs.
 */
static bool rune_unwanted(uint32_t rune)
{
    static const struct {
        uint32_t first, last;
    } rows[] = {{0xad, 0xad}, {0x61c, 0x61c}, {0x200b, 0x200b}, {0x200d, 0x200f}, {0x202a, 0x202e},
        {0x2060, 0x206f}, {0xfe00, 0xfe0f}, {0xfeff, 0xfeff}, {0xfff9, 0xfffb}, {0x1f3fb, 0x1f3ff},
        {0xe0000, 0xe0fff}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rune >= rows[i].first && rune <= rows[i].last) {
            return true;
        }
    }
    return false;
}

static uint32_t rune_visible(uint32_t rune)
{
    if (rune < 0x20) {
        return 0x2400 + rune; /* the sign for it */
    }
    return rune == 0x7f ? 0x2421 : wp_text_rune_columns(rune) < 0 ? REPLACEMENT : rune;
}

char *wp_text_clean(const char *text, size_t size, bool lines)
{
    char *out = malloc(size * TAB_COLUMNS + 1); /* a byte becomes at most 3 or a tab's spaces */
    size_t at = 0, taken;
    unsigned joined = 0;
    if (!out) {
        return NULL;
    }
    for (size_t i = 0; i < size; i += taken) {
        uint32_t rune = wp_text_rune(text + i, size - i, &taken);
        bool line_end = rune == '\n' || rune == 0x2028 || rune == 0x2029 || rune == 0x85;
        if (rune_unwanted(rune) || (rune == '\r' && i + 1 < size && text[i + 1] == '\n')) {
            continue;
        }
        if (rune == '\t') {
            memset(out + at, ' ', TAB_COLUMNS);
            at += TAB_COLUMNS;
            continue;
        }
        rune = line_end ? (lines ? '\n' : ' ') : rune_visible(rune);
        joined = !line_end && wp_text_rune_columns(rune) == 0 ? joined + 1 : 0;
        if (joined <= JOINED_MAX) {
            at += wp_text_encode(rune, out + at);
        }
    }
    out[at] = '\0';
    return out;
}

unsigned wp_text_columns(const char *text, size_t size)
{
    unsigned columns = 0;
    size_t taken;
    for (size_t i = 0; i < size; i += taken) {
        int more = wp_text_rune_columns(wp_text_rune(text + i, size - i, &taken));
        columns += more > 0 ? (unsigned)more : 0;
    }
    return columns;
}

size_t wp_text_fit(const char *text, size_t size, unsigned columns)
{
    size_t i = 0, taken;
    for (unsigned used = 0; i < size; i += taken) {
        int more = wp_text_rune_columns(wp_text_rune(text + i, size - i, &taken));
        used += more > 0 ? (unsigned)more : 0;
        if (used > columns) {
            break;
        }
    }
    return i;
}

size_t wp_text_line(const char *text, size_t size, unsigned columns, size_t *ret_next)
{
    const char *end = memchr(text, '\n', size);
    size_t whole = end ? (size_t)(end - text) : size;
    size_t fit = wp_text_fit(text, whole, columns);
    if (fit == whole) {
        *ret_next = end ? whole + 1 : size;
        return whole;
    }
    if (fit == 0) {
        wp_text_rune(text, size, &fit);
    }
    size_t cut = fit;
    while (cut > 0 && text[cut] != ' ') {
        cut--;
    }
    cut = cut > 0 ? cut : fit; /* a word that is longer than the line is cut */
    *ret_next = cut;
    while (*ret_next < whole && text[*ret_next] == ' ') {
        ++*ret_next;
    }
    while (cut > 1 && text[cut - 1] == ' ') {
        cut--;
    }
    return cut;
}
