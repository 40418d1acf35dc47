/* A message is converted before it is split, because a byte of an East Asian character can be a delimiter. */
#include "bridge/hl7/encoding.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>

#include "base/charset.h"
#include "base/error.h"

#define ESC 0x1b
#define REPLACEMENT "\xef\xbf\xbd"
#define GROWTH_MAX 4u

static const char utf_8[] = "UTF-8", windows_1252[] = "WINDOWS-1252", iso_2022[] = "ISO-2022-JP-2";

/* HL7 table 0211. A message may also give the second name. Its own text never reaches iconv_open. */
static const struct {
    const char *declared, *name;
} sets[] = {{"UNICODE UTF-8", utf_8}, {"UNICODE", utf_8}, {"8859/1", windows_1252},
    {"ISO-8859-1", windows_1252}, {"8859/2", "ISO-8859-2"}, {"8859/3", "ISO-8859-3"},
    {"8859/4", "ISO-8859-4"}, {"8859/5", "ISO-8859-5"}, {"8859/6", "ISO-8859-6"}, {"8859/7", "ISO-8859-7"},
    {"8859/8", "ISO-8859-8"}, {"8859/9", "ISO-8859-9"}, {"8859/15", "ISO-8859-15"},
    {"CP1250", "WINDOWS-1250"}, {"CP1251", "WINDOWS-1251"}, {"ISO IR14", iso_2022}, {"ISO IR87", iso_2022},
    {"ISO IR159", iso_2022}, {"GB 18030-2000", "GB18030"}, {"KS X 1001", "EUC-KR"},
    {"CNS 11643-1992", "EUC-TW"}, {"BIG-5", "BIG5"}};

void wp_hl7_encoding_init(struct wp_hl7_encoding *encoding, const struct wp_hl7_delimiters *delimiters,
    struct wp_slice header, const char *setting, bool marked)
{
    const char *name = marked ? utf_8 : NULL;
    for (struct wp_slice rest = wp_hl7_field(delimiters, header, 18); rest.size > 0 && !name;) {
        struct wp_slice declared = wp_hl7_trim(wp_hl7_take(&rest, delimiters->repetition));
        for (size_t i = 0; i < sizeof sets / sizeof sets[0] && declared.size > 0 && !name; i++) {
            if (wp_hl7_same(declared, wp_text_slice(sets[i].declared)) ||
                wp_hl7_same(declared, wp_text_slice(sets[i].name))) {
                name = sets[i].name;
            }
        }
    }
    name = name ? name : setting;
    *encoding = (struct wp_hl7_encoding){.escape = delimiters->escape,
        .name = !name[0] || wp_hl7_is_any(wp_text_slice(name), "UTF-8 UTF8") ? utf_8 : name};
}

void wp_hl7_encoding_fini(struct wp_hl7_encoding *encoding)
{
    if (encoding->opened) {
        iconv_close(encoding->converter);
        encoding->opened = false;
    }
}

bool wp_hl7_hex_read(struct wp_slice digits, uint8_t *ret_bytes)
{
    return digits.size > 0 && sodium_hex2bin(ret_bytes, digits.size / 2, (const char *)digits.data,
                                  digits.size, NULL, NULL, NULL) == 0;
}

/* Copies the bytes, with the escapes \Cxxyy\ and \Mxxyyzz\ as the ISO 2022 sequences that they stand for. */
static size_t shifts_restore(struct wp_slice bytes, uint8_t escape, uint8_t *out)
{
    size_t size = 0;
    for (size_t at = 0; at < bytes.size; at++) {
        const uint8_t *here = bytes.data + at;
        size_t left = bytes.size - at;
        bool shifts = escape && left >= 7 && here[0] == escape && (here[1] == 'C' || here[1] == 'M');
        size_t digits = !shifts ? 0 : here[6] == escape ? 4 : left >= 9 && here[8] == escape ? 6 : 0;
        if (digits > 0 && wp_hl7_hex_read(wp_slice(here + 2, digits), out + size + 1)) {
            out[size] = ESC;
            size += 1 + digits / 2;
            at += digits + 2;
        } else {
            out[size++] = here[0];
        }
    }
    return size;
}

[[nodiscard]] static int convert(
    struct wp_hl7_encoding *encoding, struct wp_slice *bytes, struct wp_arena *arena)
{
    if (!encoding->opened) {
        encoding->converter = iconv_open(utf_8, encoding->name);
        encoding->opened = (intptr_t)encoding->converter != -1;
    }
    if (!encoding->opened) {
        return WP_E_NOT_TEXT;
    }
    size_t room = (bytes->size + 1) * GROWTH_MAX;
    char *start = wp_arena_alloc(arena, room + bytes->size), *out = start;
    if (!start) {
        return WP_E_NOMEM;
    }
    char *in = start + room;
    size_t left = shifts_restore(*bytes, encoding->name == iso_2022 ? encoding->escape : 0, (uint8_t *)in);
    while (iconv(encoding->converter, &in, &left, &out, &room) == (size_t)-1) {
        if (errno == E2BIG || room < sizeof REPLACEMENT) {
            return WP_E_NOMEM;
        }
        out = mempcpy(out, REPLACEMENT, sizeof REPLACEMENT - 1);
        room -= sizeof REPLACEMENT - 1;
        in += left > 0;
        left -= left > 0;
    }
    iconv(encoding->converter, NULL, NULL, &out, &room);
    *bytes = wp_slice(start, (size_t)(out - start));
    return WP_OK;
}

int wp_hl7_decode(struct wp_hl7_encoding *encoding, struct wp_slice *bytes, struct wp_arena *arena)
{
    /* Valid UTF-8 overrides only these. In others it can be a word, such as "PÓŁ" in ISO-8859-2. */
    if (!wp_hl7_is_any(wp_text_slice(encoding->name), "UTF-8 WINDOWS-1252 ISO-8859-1 ISO-8859-15")) {
        return convert(encoding, bytes, arena);
    }
    char type[sizeof "text/plain; charset=WINDOWS-1252"];
    snprintf(type, sizeof type, "text/plain; charset=%s", encoding->name);
    int result = wp_charset_decode(bytes, wp_text_slice(type), arena);
    return result == 0 || result == 1 ? WP_OK : result;
}
