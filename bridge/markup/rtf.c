/* Dropping the control words is not enough: "10{\super 9}" would read as 109, "{\strike no} bleed" as "no
 * bleed", and an "m" in the font Symbol as milli instead of micro. HTML has the same problems, so this file
 * translates RTF into HTML, and html.c makes the marks.
 *
 * Only a group that is known to hold no text, or that its writer marks as optional with \*, is left out. */
#include "bridge/markup/rtf.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "bridge/markup/html.h"

#define DEPTH_MAX 128u
#define WORD_SIZE_MAX 32u
#define PARAMETER_MAX 10000000
#define REPLACEMENT 0xfffdu
#define DAMAGED_MARK "<br>[the formatted text is incomplete or damaged; look it up]"

enum style {
    STRUCK = 1,
    DELETED = 2,
    HIDDEN = 4,
    RAISED = 8,
    LOWERED = 16,
    SYMBOL = 32,
    DINGBATS = 64,
    UNDERLINED = 128
};
enum destination { BODY, SKIPPED, FONTS, FIELD };
/* A font has a Windows code page, 0 for that of the document, or one of these. */
enum { SYMBOL_FONT = -1, DINGBAT_FONT = -2 };

/* The actions from SWITCH on take a parameter, and those from NUMBERED on need one. */
enum action {
    NOTHING,
    TEXT,
    PARAGRAPH,
    ENTER,
    NOTE,
    RESET,
    PLAIN,
    IN_TABLE,
    SWITCH,
    NUMBERED,
    FONT,
    DEFAULT_FONT,
    CHARSET,
    CODE_PAGE,
    UNICODE,
    FALLBACK_SIZE,
    BINARY
};

/* Each name has a blank on both sides. Words without an effect are listed to be recognised across a seam. */
static const struct word {
    const char *names;
    enum action action;
    unsigned value;
    const char *html;
} words[] = {
    {" par line ", PARAGRAPH, 0, ""},
    {" row sect page column softline ", TEXT, 0, "<br>"},
    {" cell nestcell ", TEXT, 0, " | "},
    {" tab emspace enspace qmspace ", TEXT, 0, " "},
    {" emdash ", TEXT, 0, "—"},
    {" endash ", TEXT, 0, "–"},
    {" bullet ", TEXT, 0, "•"},
    {" lquote rquote ", TEXT, 0, "'"},
    {" ldblquote rdblquote ", TEXT, 0, "\""},
    {" fonttbl ", ENTER, FONTS, ""},
    {" fldinst ", ENTER, FIELD, ""},
    {" colortbl stylesheet info listtable listoverridetable revtbl nonshppict shprslt pntxta pntxtb ", ENTER,
        SKIPPED, ""},
    {" pict shppict ", ENTER, SKIPPED, "[image not shown]"},
    {" objdata moMath moMathPara ", ENTER, SKIPPED, "[object not shown]"},
    {" footnote annotation shptxt dptxbxtext header headerf headerl headerr footer footerf footerl footerr ",
        NOTE, 0, ""},
    {" strike striked ", SWITCH, STRUCK, ""},
    {" deleted ", SWITCH, DELETED, ""},
    {" v ", SWITCH, HIDDEN, ""},
    {" super up ", SWITCH, RAISED, ""},
    {" sub dn ", SWITCH, LOWERED, ""},
    {" ul ", SWITCH, UNDERLINED, ""},
    {" ulnone ", RESET, UNDERLINED, ""},
    {" b i ", SWITCH, 0, ""},
    {" nosupersub ", RESET, RAISED | LOWERED, ""},
    {" plain ", PLAIN, 0, ""},
    {" intbl ", IN_TABLE, true, ""},
    {" pard nonesttables ", IN_TABLE, false, ""},
    {" f ", FONT, 0, ""},
    {" deff ", DEFAULT_FONT, 0, ""},
    {" fcharset ", CHARSET, 0, ""},
    {" ansicpg ", CODE_PAGE, 0, ""},
    {" u ", UNICODE, 0, ""},
    {" uc ", FALLBACK_SIZE, 0, ""},
    {" bin ", BINARY, 0, ""},
    {" rtf cs fs cf cb highlight lang deflang viewkind li ri fi sa sb sl slmult tx cellx ", NUMBERED, 0, ""},
    {" ansi ql qr qc qj ltrpar ltrch rtlch loch hich dbch trowd ", NOTHING, 0, ""},
};

struct group {
    enum destination destination;
    unsigned styles;
    int font, fallback_size;
    bool is_optional, is_note, in_table;
};

struct rtf_reader {
    const char *at;
    GString *html;
    GString *bytes;    /* Of \'hh. They are decoded together, because they may share one character. */
    GString *name;     /* The text so far of a font's name or a field's instruction. */
    GHashTable *fonts; /* Code pages by font number. */
    struct group groups[DEPTH_MAX], *group;
    int code_page, default_font;
    int fallback;    /* So many more characters only stand in for the last \u. */
    unsigned styles; /* Of the open span. */
    gunichar last;   /* Of the text; 0 after markup. */
    gunichar high_surrogate;
    bool is_damaged;
};

static const struct word *word_find(const char *name, size_t size)
{
    WP_ASSERT(size <= WORD_SIZE_MAX);
    char wanted[WORD_SIZE_MAX + sizeof "  "] = " ";
    memcpy(wanted + 1, name, size);
    wanted[size + 1] = ' ';
    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (strstr(words[i].names, wanted)) {
            return &words[i];
        }
    }
    return NULL;
}

[[nodiscard]] static int font_page(const struct rtf_reader *reader)
{
    const int *page = g_hash_table_lookup(reader->fonts, &reader->group->font);
    return page ? *page : 0;
}

static void font_page_set(struct rtf_reader *reader, int page)
{
    g_hash_table_insert(
        reader->fonts, g_memdup2(&reader->group->font, sizeof(int)), g_memdup2(&page, sizeof page));
}

[[nodiscard]] static int charset_page(int charset)
{
    static const int pages[][2] = {{0, 1252}, {2, DINGBAT_FONT}, {77, 10000}, {128, 932}, {129, 949},
        {134, 936}, {136, 950}, {161, 1253}, {162, 1254}, {163, 1258}, {177, 1255}, {178, 1256}, {186, 1257},
        {204, 1251}, {222, 874}, {238, 1250}, {254, 437}, {255, 850}};
    for (size_t i = 0; i < G_N_ELEMENTS(pages); i++) {
        if (pages[i][0] == charset) {
            return pages[i][1];
        }
    }
    return 0;
}

static void span_set(struct rtf_reader *reader, unsigned styles)
{
    static const char *const css[] = {"text-decoration:line-through;", "text-decoration:line-through;",
        "display:none;", "", "", "font-family:symbol;", "font-family:wingdings;",
        "text-decoration:underline;"};
    if (styles == reader->styles) {
        return;
    }
    if (reader->styles) {
        g_string_append(reader->html, "</span>");
    }
    if (styles) {
        g_string_append(reader->html, "<span style='");
        for (size_t i = 0; i < G_N_ELEMENTS(css); i++) {
            g_string_append(reader->html, (styles & 1u << i) ? css[i] : "");
        }
        g_string_append(reader->html, "'>");
    }
    reader->styles = styles;
}

static void markup_put(struct rtf_reader *reader, const char *html)
{
    if (reader->group->destination == BODY && html[0]) {
        span_set(reader, 0);
        g_string_append(reader->html, html);
        reader->last = 0;
    }
}

/* A font's name says whether its letters are signs. Some fields have their value only in the instruction. */
static void name_add(struct rtf_reader *reader, gunichar character)
{
    GString *name = reader->name;
    if (character == ' ' || name->len >= WORD_SIZE_MAX) {
        return;
    }
    g_string_append_unichar(name, g_unichar_tolower(character));
    if (reader->group->destination == FIELD) {
        if (g_strv_contains(
                (const char *const[]){"symbol", "eq", "formcheckbox", "formdropdown", "macrobutton", NULL},
                name->str)) {
            g_string_append(reader->html, "[sign or choice not shown]");
        }
    } else if (strcmp(name->str, "symbol") == 0) {
        font_page_set(reader, SYMBOL_FONT);
    } else if (g_str_has_suffix(name->str, "dings")) {
        font_page_set(reader, DINGBAT_FONT);
    }
}

static void character_put(struct rtf_reader *reader, gunichar character)
{
    if (reader->group->destination != BODY) {
        if (reader->group->destination != SKIPPED) {
            name_add(reader, character);
        }
        return;
    }
    unsigned styles = reader->group->styles;
    if (font_page(reader) == SYMBOL_FONT) {
        styles |= SYMBOL;
    } else if (font_page(reader) == DINGBAT_FONT || (character >= 0xf020 && character <= 0xf0ff)) {
        styles |= DINGBATS;
    }
    unsigned changed = styles ^ reader->styles;
    span_set(reader, styles);
    if (changed & styles & RAISED) {
        g_string_append_c(reader->html, '^');
    } else if ((changed & (RAISED | LOWERED)) && g_unichar_isdigit(reader->last) &&
               g_unichar_isdigit(character)) {
        g_string_append_c(reader->html, (styles & LOWERED) ? '_' : ' ');
    }
    if (character == '<' || character == '&') {
        g_string_append_printf(reader->html, "&#%u;", character);
    } else {
        g_string_append_unichar(
            reader->html, g_unichar_validate(character) ? MAX(character, ' ') : REPLACEMENT);
    }
    reader->last = character;
}

static void bytes_flush(struct rtf_reader *reader)
{
    GString *bytes = reader->bytes;
    if (bytes->len == 0) {
        return;
    }
    int page = font_page(reader) ? font_page(reader) : reader->code_page;
    char numbered[16];
    g_snprintf(numbered, sizeof numbered, "CP%d", page);
    const char *charset = numbered;
    if (page < 0) {
        charset = "ISO-8859-1";
    } else if (page == 10000) {
        charset = "MACINTOSH";
    } else if (page == 65001) {
        charset = "UTF-8";
    }
    g_autofree char *text = g_convert(bytes->str, (gssize)bytes->len, "UTF-8", charset, NULL, NULL, NULL);
    if (text && g_utf8_validate(text, -1, NULL)) {
        for (const char *at = text; *at; at = g_utf8_next_char(at)) {
            character_put(reader, g_utf8_get_char(at));
        }
    } else {
        for (const unsigned char *at = (const unsigned char *)bytes->str; *at; at++) {
            character_put(reader, *at < 0x80 ? *at : REPLACEMENT);
        }
    }
    g_string_truncate(bytes, 0);
}

/* `is_byte` says that the character is still in the font's code page. */
static void text_add(struct rtf_reader *reader, gunichar character, bool is_byte)
{
    if (reader->fallback > 0) {
        reader->fallback--;
    } else if (is_byte || (reader->bytes->len > 0 && character < 0x80)) {
        g_string_append_c(reader->bytes, (char)MAX(character, ' '));
    } else {
        bytes_flush(reader);
        character_put(reader, character);
    }
}

static bool is_seam(char byte)
{
    return byte == WP_RTF_SEAM || byte == WP_RTF_TILDE_SEAM;
}

static const char *seam_skip(const char *at)
{
    return at + is_seam(*at);
}

static void unicode_put(struct rtf_reader *reader, int parameter)
{
    gunichar unit = (gunichar)(parameter < 0 ? parameter + 0x10000 : parameter);
    bool is_high = unit >= 0xd800 && unit < 0xdc00;
    if (reader->high_surrogate && unit >= 0xdc00 && unit < 0xe000) {
        character_put(reader, 0x10000 + ((reader->high_surrogate - 0xd800) << 10) + (unit - 0xdc00));
    } else if (!is_high) {
        character_put(reader, unit);
    }
    reader->high_surrogate = is_high ? unit : 0;
    /* Some writers omit the stand-in. The 5 of "at least 5" must not be taken for it. */
    bool is_omitted =
        g_ascii_isdigit(*seam_skip(reader->at)) && g_unichar_type(unit) == G_UNICODE_MATH_SYMBOL;
    reader->fallback = is_omitted ? 0 : MIN(reader->group->fallback_size, 4);
}

static void word_apply(struct rtf_reader *reader, const struct word *word, int parameter)
{
    struct group *group = reader->group;
    markup_put(reader, word->html);
    switch (word->action) {
    case PARAGRAPH:
        markup_put(reader, group->in_table ? "; " : "<br>");
        break;
    case ENTER:
        group->destination = (enum destination)word->value;
        g_string_truncate(reader->name, 0);
        break;
    case NOTE:
        group->destination = BODY;
        group->is_note = true;
        markup_put(reader, " [aside: ");
        break;
    case SWITCH:
        group->styles &= ~word->value;
        group->styles |= parameter != 0 ? word->value : 0;
        break;
    case RESET:
        group->styles &= ~word->value;
        break;
    case PLAIN:
        group->styles = 0;
        group->font = reader->default_font;
        break;
    case IN_TABLE:
        group->in_table = word->value;
        break;
    case DEFAULT_FONT:
        group->font = reader->default_font = parameter;
        break;
    case FONT:
        group->font = parameter;
        g_string_truncate(reader->name, 0);
        break;
    case CHARSET:
        font_page_set(reader, charset_page(parameter));
        break;
    case CODE_PAGE:
        reader->code_page = parameter;
        break;
    case UNICODE:
        unicode_put(reader, parameter);
        break;
    case FALLBACK_SIZE:
        group->fallback_size = parameter;
        break;
    case BINARY: /* Its size is unknown after the conversion to UTF-8. */
        reader->is_damaged = true;
        break;
    default:
        break;
    }
}

/* Returns NULL for an unknown word. Letters after a seam belong to the word only if that makes a known one:
 * "\pa" goes on with "r", but "\par" must not swallow "no". */
static const struct word *name_take(struct rtf_reader *reader)
{
    char name[WORD_SIZE_MAX] = "";
    size_t size = 0, head = 0;
    const char *at = reader->at;
    for (; g_ascii_isalpha(*seam_skip(at)) && size < sizeof name; at++) {
        if (head == 0 && (is_seam(*at) || (g_ascii_isupper(*at) && word_find(name, size)))) {
            head = size;
        }
        at = seam_skip(at);
        name[size++] = *at;
    }
    const struct word *word = word_find(name, size);
    if (word || head == 0) {
        reader->at = at;
        return word;
    }
    reader->at += head;
    return word_find(name, head);
}

/* Returns 1 if there is none. Digits after a seam, as in "\fs2" and "0", may also begin the text. */
[[nodiscard]] static int parameter_take(struct rtf_reader *reader, enum action action)
{
    const char *start = reader->at, *at = seam_skip(start);
    bool is_negative = *at == '-';
    at += is_negative;
    if (!g_ascii_isdigit(*seam_skip(at))) {
        return 1;
    }
    int value = 0;
    for (; g_ascii_isdigit(*seam_skip(at)); at = seam_skip(at) + 1) {
        value = MIN(value * 10 + (*seam_skip(at) - '0'), PARAMETER_MAX);
    }
    reader->at = at;
    for (const char *seam = start + (action >= NUMBERED); seam < at && action != UNICODE; seam++) {
        if (is_seam(*seam)) {
            g_autofree char *digits = g_strndup(seam + 1, (size_t)(at - seam - 1));
            markup_put(reader, "[unclear: ");
            markup_put(reader, digits);
            markup_put(reader, *at == ' ' ? "] " : "]");
            break;
        }
    }
    return is_negative ? -value : value;
}

static void word_read(struct rtf_reader *reader)
{
    bytes_flush(reader);
    reader->fallback = 0;
    const struct word *word = name_take(reader);
    if (reader->group->is_optional && !word) {
        reader->group->destination = SKIPPED;
    }
    reader->group->is_optional = false;
    int parameter = 1;
    if (!word || word->action >= SWITCH) {
        parameter = parameter_take(reader, word ? word->action : SWITCH);
    }
    if (*seam_skip(reader->at) == ' ') {
        reader->at = seam_skip(reader->at) + 1;
    }
    if (word) {
        word_apply(reader, word, parameter);
    }
}

static void hex_read(struct rtf_reader *reader)
{
    const char *high = seam_skip(reader->at), *low = seam_skip(high + (*high != '\0'));
    if (g_ascii_isxdigit(*high) && g_ascii_isxdigit(*low)) {
        text_add(reader, (gunichar)(g_ascii_xdigit_value(*high) * 16 + g_ascii_xdigit_value(*low)), true);
        reader->at = low + 1;
    } else {
        text_add(reader, '\'', false);
    }
}

/* A backslash before a seam is a line break or a no-break space, unless formatting evidently goes on. Names
 * such as "cell" and "up" are also words of a report. */
static bool control_goes_on(const char *at)
{
    size_t size = strspn(at, "abcdefghijklmnopqrstuvwxyz");
    if (size == 0 || size > WORD_SIZE_MAX) {
        return *at == '\'';
    }
    const struct word *word = word_find(at, size);
    return word && (g_ascii_isdigit(at[size]) || strncmp(at, "par", 3) == 0 || strncmp(at, "strike", 6) == 0);
}

/* Reads what follows a backslash. */
static void control_read(struct rtf_reader *reader)
{
    reader->at += is_seam(*reader->at) && control_goes_on(reader->at + 1);
    char sign = *reader->at;
    if (is_seam(sign)) {
        sign = sign == WP_RTF_SEAM ? '\n' : '~';
    }
    if (g_ascii_isalpha(sign)) {
        word_read(reader);
        return;
    }
    if (!sign || !strchr("'*\r\n~_-\\{}", sign)) {
        text_add(reader, '\\', false);
        return;
    }
    reader->at++;
    if (sign == '\'') {
        hex_read(reader);
    } else if (sign == '*') {
        reader->group->is_optional = true;
    } else if (sign == '\r' || sign == '\n') {
        bytes_flush(reader);
        markup_put(reader, "<br>");
    } else if (sign == '~' || sign == '_') {
        text_add(reader, sign == '~' ? ' ' : '-', false);
    } else if (sign != '-') { /* That is an optional hyphen. */
        text_add(reader, (gunichar)sign, false);
    }
}

/* Returns false at the end of the document. */
static bool brace_read(struct rtf_reader *reader, bool opens)
{
    bytes_flush(reader);
    reader->fallback = 0;
    struct group *group = reader->group;
    if (!opens) {
        WP_ASSERT(group > reader->groups);
        markup_put(reader, group->is_note ? "] " : "");
        return --reader->group > reader->groups;
    }
    if (group == reader->groups + DEPTH_MAX - 1) {
        return false;
    }
    *++reader->group = *group;
    reader->group->is_note = reader->group->is_optional = false;
    return true;
}

/* Returns the end of the document that begins at `source`. */
static const char *document_read(const char *source, GString *out)
{
    g_autoptr(GString) html = g_string_new(NULL);
    g_autoptr(GString) bytes = g_string_new(NULL);
    g_autoptr(GString) name = g_string_new(NULL);
    g_autoptr(GHashTable) fonts = g_hash_table_new_full(g_int_hash, g_int_equal, g_free, g_free);
    struct rtf_reader reader = {.at = source,
        .html = html,
        .bytes = bytes,
        .name = name,
        .fonts = fonts,
        .groups = {{.fallback_size = 1, .font = -1}},
        .code_page = 1252,
        .default_font = -1};
    reader.group = reader.groups;
    for (bool is_open = true; is_open && *reader.at;) {
        const char *at = reader.at;
        reader.at = g_utf8_next_char(at);
        if (*at == '{' || *at == '}') {
            is_open = brace_read(&reader, *at == '{');
        } else if (*at == '\\') {
            control_read(&reader);
        } else if (*at == WP_RTF_TILDE_SEAM && g_ascii_isdigit(at[1 + (at[1] == ' ')])) {
            bytes_flush(&reader);
            markup_put(&reader, reader.last ? "[unclear: ~]" : "");
        } else if (!is_seam(*at) && *at != '\r' && *at != '\n') {
            text_add(&reader, g_utf8_get_char(at), false);
        }
    }
    bytes_flush(&reader);
    span_set(&reader, 0);
    if (reader.is_damaged || reader.group > reader.groups) {
        g_string_append(html, DAMAGED_MARK);
    }
    g_string_append(html, "<br>");
    wp_html_text(html->str, out);
    return reader.at + strspn(reader.at, " ");
}

void wp_rtf_text(const char *source, GString *out)
{
    while (*source) {
        if (strncmp(source, WP_RTF_START, strlen(WP_RTF_START)) == 0) {
            source = document_read(source, out);
        } else {
            if (*source == WP_RTF_TILDE_SEAM && g_ascii_isdigit(source[1])) {
                g_string_append_c(out, '~');
            } else if (is_seam(*source)) {
                g_string_append_c(out, '\n');
            } else {
                g_string_append_c(out, *source);
            }
            source++;
        }
    }
}
