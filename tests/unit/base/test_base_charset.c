/* Decoding of message bodies: which encoding applies, and what is not text. */
#include <stdint.h>
#include <stdio.h>

#include "base/charset.h"
#include "base/error.h"
#include "tests/support/test.h"

#define BYTES(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

struct row {
    const char *content_type;
    struct wp_slice body;
    const char *text; /* NULL: not text */
};

static void rows_check(const struct row *rows, size_t count)
{
    struct wp_arena arena;
    wp_arena_init(&arena, 4096);
    for (size_t i = 0; i < count; i++) {
        struct wp_slice text = rows[i].body;
        int result =
            wp_charset_decode(&text, wp_slice(rows[i].content_type, strlen(rows[i].content_type)), &arena);
        struct wp_slice expected = rows[i].text ? wp_slice(rows[i].text, strlen(rows[i].text)) : rows[i].body;
        if ((rows[i].text ? result < 0 : result != WP_E_NOT_TEXT) || !wp_slice_equal(text, expected)) {
            fail_msg("row %zu: result %d, text \"%.*s\"", i, result, (int)text.size, text.data);
        }
    }
    wp_arena_fini(&arena);
}

TEST(test_undeclared_text_is_utf8_or_windows_1252)
{
    static const struct row rows[] = {
        {"", BYTES(""), ""},
        {"", BYTES("250 µg 💊"), "250 µg 💊"},
        {"", BYTES("250 \xb5g \x96 5 \x80"), "250 µg – 5 €"},
        {"application/octet-stream", BYTES("250 \xb5g"), "250 µg"},
        {"text/plain; charset=us-ascii", BYTES("250 \xb5g"), "250 µg"},
        {"text/plain; charset=", BYTES("250 \xb5g"), "250 µg"},
        {"", BYTES("250 μg, K ≥ 6, M\xc3"), "250 μg, K ≥ 6, MÃ"},
        {"", BYTES("\xc0\xaf \xed\xa0\x80"), "À¯ í\u00a0€"}, /* an overlong form and a surrogate */
        {"", BYTES("M\x81ller"), "M\ufffdller"},
        {"", BYTES("\vOBX|\xb5g\r\x1c\r"), "\vOBX|µg\r\x1c\r"},
        {"", BYTES("bed 4\0\0"), "bed 4"},
        {"", BYTES("bed \x1e 4"), "bed \x1e 4"},
        {"", BYTES("250 \xb5g\x0e\r\n\x1a"), "250 µg\x0e\r\n\x1a"},
        {"", BYTES("K 6.1\0mmol/L"), "K 6.1\ufffdmmol/L"},
        {"", BYTES("Na\0\0\0\0\0\0\0\0low\0\0\0\0\0\0\0"), "Na\ufffdlow"},
        {"", BYTES("b\0e\0d\0"), "bed"},
        {"", BYTES("\xb5\0g\0\0\0"), "µg"},
        {"", BYTES("\0\xb5\0g"), "µg"},
    };
    rows_check(rows, sizeof rows / sizeof rows[0]);
}

TEST(test_a_declared_charset_is_honoured)
{
    static const struct row rows[] = {
        {"text/plain;CHARSET = \"ISO_8859-15\" ; a=b", BYTES("5 \xa4"), "5 €"},
        {"text/plain; a=\";charset=cp437\"; charset=latin1", BYTES("5 \xa4"), "5 ¤"},
        {"text/plain; charset=latin1", BYTES("\xc2\xb5"), "µ"},
        {"text/plain; charset=latin1", BYTES("\xc2\xb5 \xb5"), "Âµ µ"},
        {"text/plain; charset=latin1", BYTES("a\0b"), "a\ufffdb"},
        {"text/plain; charset=cp1251", BYTES("\xc2\xb5"), "Вµ"},
        {"text/plain; charset=macintosh", BYTES("250 \xb5g"), "250 \ufffdg"},
        {"text/plain; charset=EUC-KR", BYTES("bed \xc2\xb5 \xb5"), "bed \ufffd\ufffd \ufffd"},
        {"text/plain; charset=latin2", BYTES("a\x80"), "a\ufffd"},
        {"text/plain; charset=utf-8", BYTES("\xc2\xb5g \xb5g \xe2\x82"), "µg µg â‚"},
        {"text/plain; charset=utf-16", BYTES("\xb5\0g\0"), "µg"},
        {"text/plain; charset=utf-16", BYTES("\0\xb5\0g\0\0"), "µg"},
        {"text/plain; charset=utf-16le", BYTES("\x3d\xd8\x8a\xdc\x3d\xd8g\0h"), "💊\ufffdg\ufffd"},
        {"text/plain; charset=no-such", BYTES("250 µg"), "250 µg"},
        {"text/plain; charset=latin1", BYTES("\xef\xbb\xbfµg"), "µg"},
        {"", BYTES("\xff\xfe\xb5\0g\0"), "µg"},
        {"", BYTES("\xfe\xff\0\xb5\0g"), "µg"},
    };
    rows_check(rows, sizeof rows / sizeof rows[0]);
}

TEST(test_binary_is_not_text)
{
    static const struct row rows[] = {
        {"", BYTES("\x89PNG\r\n\x1a\n"), NULL},
        {"", BYTES("\0\0"), NULL},
        {"", BYTES("%PDF-1.7\n"), NULL},
        {"", BYTES("\x01\x02\x03"), NULL},
        {"", BYTES("\x10\x96\x01"), NULL},
        {"", BYTES("\xff\xfe\0\0g\0\0\0"), NULL}, /* UTF-32 */
        {"image/jpeg", BYTES("abc\xe0"), NULL},
        {"text/plain; charset=Shift_JIS", BYTES("\x96\xf2"), NULL},
    };
    rows_check(rows, sizeof rows / sizeof rows[0]);
}

/* ASCII is scanned a word at a time, so each case is tried at every offset within and between words. */
TEST(test_a_byte_among_ascii_is_found_at_any_offset)
{
    static const char ascii[] = "Bed 4 needs a doctor now ~";
    const int size = sizeof ascii - 1;
    for (int at = 0; at < size - 1; at++) {
        char body[sizeof ascii], text[sizeof ascii + 8];
        struct row row = {"", wp_slice(body, size), text};
        memcpy(body, ascii, sizeof ascii);
        body[at] = '\xb5';
        snprintf(text, sizeof text, "%.*sµ%s", at, ascii, ascii + at + 1);
        rows_check(&row, 1);
        body[at] = '\0';
        snprintf(text, sizeof text, "%.*s\ufffd%s", at, ascii, ascii + at + 1);
        rows_check(&row, 1);
        memset(body + at, 0x1f, (size_t)(size - at));
        row.text = 2 * at >= size ? body : NULL;
        rows_check(&row, 1);
    }
}

TEST(test_only_a_conversion_needs_memory)
{
    struct wp_arena arena;
    struct wp_slice utf8 = BYTES("µg"), latin1 = BYTES("\xb5g");
    wp_arena_init(&arena, 0);
    assert_int_equal(wp_charset_decode(&utf8, wp_slice(NULL, 0), &arena), 0);
    assert_int_equal(wp_charset_decode(&latin1, wp_slice(NULL, 0), &arena), WP_E_NOMEM);
    assert_int_equal(latin1.size, 2);
    wp_arena_fini(&arena);
}
