/* One pass, in which each tag takes bounded work. A tag that separates values on a screen separates them
 * here, and one that changes what a value means leaves a mark: 10<sup>9</sup> must not become 109. */
#include "bridge/markup/html.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/charset.h"
#include "bridge/markup/style.h"

#define NAME_SIZE_MAX 10u
#define SEARCH_DEPTH_MAX 64u
#define COLUMNS_MAX 64u
#define TABLE_DEPTH_MAX 32u
#define STRUCK_MARK "[struck out: "

/* Lists of names have a blank on both sides of each. */
static const char block_tags[] =
    " p div br tr li ul ol dl dt dd table caption h1 h2 h3 h4 h5 h6 hr pre blockquote center section article "
    "header footer main nav aside address figure figcaption fieldset legend details summary option ";
static const char struck_tags[] = " s del strike ";
static const struct tag_row {
    const char *names, *start, *end;
} tags[] = {
    {block_tags, "\n", "\n"},
    {" td th img textarea button ", " ", " "},
    {" meter progress ", "[a gauge is not shown] ", ""},
    {" sup ", "^", ""},
    {struck_tags, STRUCK_MARK, "]"},
};
static const char hidden_tags[] = " script style title ";
static const char empty_tags[] = " br img hr meta link input col base area wbr ";
/* The elements of HTML, SVG and Office that no other list names. */
static const char plain_tags[] =
    " html head body a b i u em strong span font small big sub ins mark code tt kbd samp var q cite abbr "
    "acronym dfn time data bdi bdo nobr thead tbody tfoot colgroup form label select optgroup datalist "
    "output menu hgroup dialog ruby rt rp map picture source track audio video canvas object embed param "
    "iframe noscript template marquee blink basefont xml svg g defs use path rect circle ellipse line "
    "polyline polygon text tspan ";
/* Of plain_tags, those that need no end tag. */
static const char endless_tags[] =
    " html head body thead tbody tfoot colgroup optgroup rt rp source track embed param basefont ";
/* Office's own tags have a prefix, as in "<o:p>". */
static const char prefixes[] = " o v w m x st1 st2 st3 u1 u2 u3 ns0 ns1 ";
static const char bare_attributes[] = " nowrap noshade border checked selected disabled readonly reversed "
                                      "hidden compact itemscope required controls download class style ";
/* The common others, with the values that firmware writes without their names. */
static const char attributes[] =
    " align alink alt background bgcolor bordercolor bottommargin cellpadding cellspacing center charset clear "
    "color cols colspan content dir face frame headers height href hspace http-equiv id label lang language "
    "leftmargin link marginheight marginwidth max media method min name rel right rightmargin role rows "
    "rowspan rules scope size span src start summary target text title topmargin type valign value vlink "
    "vspace width xmlns ";

/* U+00A0 to U+00FF. */
static const char latin_1[] =
    " nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg plusmn sup2 sup3 "
    "acute micro para middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde "
    "Auml "
    "Aring AElig Ccedil Egrave Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc "
    "Otilde "
    "Ouml times Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde auml aring "
    "aelig "
    "ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute ocirc otilde ouml "
    "divide "
    "oslash ugrave uacute ucirc uuml yacute thorn yuml ";
static const char other_names[] =
    " amp lt gt quot OElig oelig Scaron scaron Yuml fnof circ tilde Alpha Beta Gamma Delta Epsilon Zeta "
    "Eta Theta Iota Kappa Lambda Mu Nu Xi Omicron Pi Rho Sigma Tau Upsilon Phi Chi Psi Omega alpha beta "
    "gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigmaf sigma tau "
    "upsilon phi chi psi omega thetasym upsih piv ensp emsp thinsp zwnj zwj lrm rlm ndash mdash lsquo "
    "rsquo sbquo ldquo rdquo bdquo dagger Dagger bull hellip permil prime Prime lsaquo rsaquo oline frasl"
    " euro image weierp real trade alefsym larr uarr rarr darr harr crarr lArr uArr rArr dArr hArr forall"
    " part exist empty nabla isin notin ni prod sum minus lowast radic prop infin ang and or cap cup int "
    "there4 sim cong asymp ne equiv le ge sub sup nsub sube supe oplus otimes perp sdot lceil rceil "
    "lfloor rfloor lang rang loz spades clubs hearts diams apos check cross geq leq approx plus percnt "
    "lpar rpar sol colon comma period equals num ast hairsp numsp hyphen dash pm centerdot half uparrow "
    "downarrow rightarrow leftarrow female male ohm AMP LT GT ";
static const uint_least16_t other_characters[] =
    u"&<>\"ŒœŠšŸƒˆ˜ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩαβγδεζηθικλμνξ"
    u"οπρςστυφχψωϑϒϖ\u2002\u2003\u2009\u200c\u200d\u200e\u200f–—‘’‚“”„†‡•…‰′″‹›‾⁄€ℑ℘ℜ™ℵ←↑→↓"
    u"↔↵⇐⇑⇒⇓⇔∀∂∃∅∇∈∉∋∏∑−∗√∝∞∠∧∨∩∪∫∴∼≅≈≠≡≤≥⊂⊃⊄⊆⊇⊕⊗⊥⋅⌈⌉⌊⌋⟨"
    u"⟩◊♠♣♥♦'✓✗≥≤≈+%()/:,.=#*\u200a\u2007‐‐±·½↑↓→←♀♂Ω&<>";

struct list {
    bool is_ordered, is_reversed;
    gint64 number; /* Of the next item. */
};

struct table {
    unsigned row, column, gap_column; /* The current cell, and where the gap before it begins. */
    unsigned free_row[COLUMNS_MAX];   /* The first row that no cell so far spans. */
    bool has_text[COLUMNS_MAX];
    unsigned filled_cells; /* Of the current row. */
    bool is_layout;        /* The current row contains a table, and so keeps its line ends. */
};

struct element {
    char name[NAME_SIZE_MAX + 1];
    unsigned style; /* What it is marked as, unless an outer element already is; or 0. */
    unsigned layout;
    size_t text_at;
    struct list outer_list;
};

struct html_reader {
    GString *out;
    GArray *open;      /* Elements, outermost first. */
    GHashTable *rules; /* See wp_style_sheet_read. */
    GHashTable *ended; /* The names of the document's end tags, in lower case. */
    unsigned marked;   /* The styles of the open elements. */
    struct list list;
    struct table tables[TABLE_DEPTH_MAX]; /* By depth. The first is for cells outside a table. */
    unsigned table_depth;
    bool preformatted, has_image_mark;
    bool unclosed; /* A tag had no end, so no later one is looked for. */
};

/* The position of a name in a list, or -1. */
[[nodiscard]] static int name_find(const char *list, const char *name, size_t size)
{
    char word[NAME_SIZE_MAX + 3] = " ";
    WP_ASSERT(size <= NAME_SIZE_MAX);
    memcpy(word + 1, name, size);
    word[size + 1] = ' ';
    const char *found = strstr(list, word);
    int index = found ? 0 : -1;
    for (const char *at = list; found && at < found; at++) {
        index += *at == ' ';
    }
    return index;
}

static size_t name_size(const char *text)
{
    size_t size = 0;
    while (g_ascii_isalnum(text[size])) {
        size++;
    }
    return size;
}

/* A lone blank or line end is added only once. */
static void mark_put(GString *out, const char *mark)
{
    bool blank = strcmp(mark, " ") == 0, line_end = strcmp(mark, "\n") == 0;
    if ((blank || line_end) && out->len > 0 && out->str[out->len - 1] == ' ') {
        g_string_truncate(out, out->len - 1);
    }
    if ((!blank && !line_end) || (out->len > 0 && out->str[out->len - 1] != '\n')) {
        g_string_append(out, mark);
    }
}

/* These two return where the text goes on, or NULL if the character at `at` is only text. */
static const char *entity_parse(GString *out, const char *at)
{
    bool numeric = at[1] == '#';
    const char *name = at + 1 + numeric;
    size_t size = name_size(name);
    /* The semicolon may be missing, but "&copy=1" is part of a URL. */
    if (size == 0 || size > NAME_SIZE_MAX || name[size] == '=') {
        return NULL;
    }
    unsigned long character = 0;
    if (numeric) {
        bool hex = g_ascii_tolower(name[0]) == 'x';
        char *end;
        character = strtoul(name + hex, &end, hex ? 16 : 10);
        size = (size_t)(end - name);
        character = character <= 0x10ffff ? character : 0;
        character = character < 0xa0 ? wp_charset_windows_1252((uint8_t)character) : character;
    } else {
        int latin = name_find(latin_1, name, size), other = name_find(other_names, name, size);
        if (latin >= 0) {
            character = 0xa0u + (unsigned)latin;
        } else if (other >= 0 && (name[size] == ';' || other_characters[other] < 0x80)) {
            character = other_characters[other];
        }
    }
    if (character == 0 || !g_unichar_validate((gunichar)character)) {
        return NULL;
    }
    g_string_append_unichar(out, character == 0xa0 ? ' ' : (gunichar)character);
    return name + size + (name[size] == ';');
}

/* The ">" that ends a tag, or NULL. */
static const char *tag_end_find(const char *at)
{
    while (at && *(at += strcspn(at, "=>")) == '=') {
        at += 1 + strspn(at + 1, " \t\r\n");
        at = *at == '"' || *at == '\'' ? strchr(at + 1, *at) : at;
    }
    return at && *at ? at : NULL;
}

/* The value of an attribute between `at` and the tag's `end`, or NULL. The caller frees it. */
static char *attribute_find(const char *at, const char *end, const char *name)
{
    while (at < end && *at != '>') {
        at += strspn(at, " \t\r\n/");
        size_t size = strcspn(at, " \t\r\n/=>");
        bool is_wanted = size == strlen(name) && g_ascii_strncasecmp(at, name, size) == 0;
        at += size + strspn(at + size, " \t\r\n");
        if (at >= end || *at != '=') {
            if (is_wanted) {
                return g_strdup("");
            }
            continue;
        }
        at += 1 + strspn(at + 1, " \t\r\n");
        bool is_quoted = *at == '"' || *at == '\'';
        size = strcspn(at + is_quoted, is_quoted ? (const char[]){*at, '\0'} : " \t\r\n>");
        if (is_wanted) {
            return g_strndup(at + is_quoted, size);
        }
        at = MIN(end, at + is_quoted + size) + is_quoted;
    }
    return NULL;
}

static gint64 attribute_number(const char *at, const char *end, const char *name, gint64 fallback)
{
    g_autofree char *value = attribute_find(at, end, name);
    return value && value[0] ? (gint32)g_ascii_strtoll(value, NULL, 10) : fallback;
}

static void cell_open(struct table *table, gint64 width, gint64 height)
{
    while (table->column < COLUMNS_MAX - 1 && table->free_row[table->column] > table->row) {
        table->column++;
    }
    for (unsigned i = table->column; i < COLUMNS_MAX && i < table->column + MAX(width, 1); i++) {
        table->free_row[i] = table->row + (unsigned)MAX(height, 1);
    }
}

/* A paragraph at the edge of a cell, as Word writes it, does not end the row. */
static void cell_trim(struct table *table, GString *out, size_t start)
{
    for (const char *last; (last = g_utf8_find_prev_char(out->str + start, out->str + out->len)) &&
                           g_unichar_isspace(g_utf8_get_char(last));) {
        g_string_truncate(out, (size_t)(last - out->str));
    }
    for (char *at = out->str + start; g_ascii_isspace(*at); at++) {
        *at = ' ';
    }
    table->filled_cells += out->len > start;
}

/* Beside other cells, a cell's second line would read as the next row. */
static void row_close(struct table *table, GString *out, size_t start)
{
    if (table->filled_cells > 1) {
        g_auto(GStrv) lines = g_strsplit(out->str + start, "\n", -1);
        g_autofree char *row = g_strjoinv("; ", lines);
        g_string_append(g_string_truncate(out, start), row);
    }
    table->filled_cells = 0;
}

/* Marks each column of the gap before a cell's text, unless no row above has text there (a spacer). */
static void cell_close(struct table *table, GString *out, const char *text)
{
    while (g_unichar_isspace(g_utf8_get_char(text))) {
        text = g_utf8_next_char(text);
    }
    for (gssize at = text - out->str; out->str[at] && table->gap_column <= table->column;) {
        unsigned i = table->gap_column++;
        g_string_insert(out, at, i < table->column && table->has_text[i] ? "[no text] " : "");
        table->has_text[i] |= i == table->column;
    }
}

/* The styles that the sheets give an element for its classes or its ID. */
static unsigned rules_match(const struct html_reader *reader, const char *name, char sign, char *values)
{
    unsigned styles = 0;
    for (char *rest = values, *value; (value = strsep(&rest, " \t\r\n"));) {
        char selector[128];
        g_snprintf(selector, sizeof selector, "%s%c%s", name, sign, value);
        for (char *at = selector; *at; at++) {
            *at = g_ascii_tolower(*at);
        }
        styles |= GPOINTER_TO_UINT(g_hash_table_lookup(reader->rules, selector)) |
                  GPOINTER_TO_UINT(g_hash_table_lookup(reader->rules, selector + strlen(name)));
    }
    g_free(values);
    return styles;
}

static void element_open(struct html_reader *reader, const char *name, const char *at, const char *end)
{
    g_autofree char *style = attribute_find(at, end, "style"), *face = attribute_find(at, end, "face");
    unsigned styles = (style ? wp_style_read(style) : 0) |
                      GPOINTER_TO_UINT(g_hash_table_lookup(reader->rules, name)) |
                      rules_match(reader, name, '.', attribute_find(at, end, "class")) |
                      rules_match(reader, name, '#', attribute_find(at, end, "id"));
    if (strcmp(name, "u") == 0) {
        styles |= WP_STYLE_UNDERLINED;
    }
    if (face) {
        g_autofree char *font = g_strconcat("font-family:", face, NULL);
        styles |= wp_style_read(font);
    }
    guint depth = reader->open->len;
    if (depth > 0 &&
        (g_array_index(reader->open, struct element, depth - 1).layout & WP_STYLE_CHILDREN_APART)) {
        styles |= WP_STYLE_APART;
    }
    if (styles & WP_STYLE_APART) {
        mark_put(reader->out, " ");
    }
    if (strcmp(name, "sup") != 0 && (styles & WP_STYLE_RAISED)) {
        g_string_append(reader->out, "^");
    }
    GString *out = reader->out;
    /* mark_put may remove the last blank. */
    struct element element = {.text_at = out->len - (out->len > 0 && out->str[out->len - 1] == ' ')};
    element.layout = styles & WP_STYLE_LAYOUT;
    g_strlcpy(element.name, name, sizeof element.name);
    struct table *table = &reader->tables[MIN(reader->table_depth, TABLE_DEPTH_MAX - 1)];
    if (strcmp(name, "table") == 0 && ++reader->table_depth < TABLE_DEPTH_MAX) {
        table[1] = (struct table){0};
        table->is_layout = true;
    } else if (strcmp(name, "tr") == 0) {
        table->row++;
        table->column = table->gap_column = table->filled_cells = 0;
        table->is_layout = false;
    } else if (name_find(" td th ", name, strlen(name)) >= 0) {
        cell_open(table, attribute_number(at, end, "colspan", 1), attribute_number(at, end, "rowspan", 1));
    } else if (name_find(" ol ul ", name, strlen(name)) >= 0) {
        g_autofree char *reversed = attribute_find(at, end, "reversed");
        element.outer_list = reader->list;
        reader->list = (struct list){name[0] == 'o', reversed != NULL, attribute_number(at, end, "start", 1)};
    }
    if (name_find(struck_tags, name, strlen(name)) < 0) {
        element.style = styles & ~(unsigned)(WP_STYLE_RAISED | WP_STYLE_LAYOUT) & ~reader->marked;
    }
    reader->marked |= element.style;
    g_array_append_val(reader->open, element);
}

/* Replaces the text from `start` on by the signs that the font Symbol shows. Word also writes them as U+F0xx.
 */
static void symbols_translate(GString *out, size_t start)
{
    static const uint_least16_t written[] = u"£³\u00ad¯®¬«¹»´¸", shown[] = u"≤≥↑↓→←↔≠≈×÷";
    g_autofree char *text = g_utf8_make_valid(out->str + start, -1);
    g_string_truncate(out, start);
    for (const char *at = text; *at; at = g_utf8_next_char(at)) {
        gunichar character = g_utf8_get_char(at);
        character -= character >= 0xf020 && character <= 0xf0ff ? 0xf000 : 0;
        for (size_t i = 0; written[i]; i++) {
            character = character == written[i] ? shown[i] : character;
        }
        g_string_append_unichar(out, character);
    }
}

static bool has_only(const char *text, const char *characters)
{
    while (*text && (g_unichar_isspace(g_utf8_get_char(text)) ||
                        g_utf8_strchr(characters, -1, g_utf8_get_char(text)))) {
        text = g_utf8_next_char(text);
    }
    return !*text;
}

/* In the font Symbol, "m" reads as "µ". Bullets, and what looks the same in other fonts, need no mark. */
static const char *style_mark(unsigned style, const char *text)
{
    if (style & WP_STYLE_STRUCK) {
        return STRUCK_MARK;
    }
    if (style & WP_STYLE_HIDDEN) {
        return "[hidden: ";
    }
    if (style & WP_STYLE_DINGBATS) {
        return has_only(text, "§\uf0a7") ? NULL : "[symbols, not shown correctly: ";
    }
    if ((style & WP_STYLE_UNDERLINED) && has_only(text, "<>+")) { /* Typists write ≤, ≥ and ± this way. */
        return "[underlined: ";
    }
    if (!(style & WP_STYLE_SYMBOL) || has_only(text, "·°±0123456789.,:;<=>+-/%()")) {
        return NULL;
    }
    return g_ascii_isalpha(*text) ? "[in Greek letters: " : "[in the font Symbol: ";
}

/* Closes the open elements from `index` on, and marks the text of each that has a style. */
static void elements_close(struct html_reader *reader, guint index)
{
    GString *out = reader->out;
    for (guint i = reader->open->len; i > index; i--) {
        const struct element *element = &g_array_index(reader->open, struct element, i - 1);
        if (element->style & WP_STYLE_SYMBOL) {
            symbols_translate(out, MIN(element->text_at, out->len));
        }
        size_t start = element->text_at, end = element->style ? out->len : start;
        while (end > start && g_ascii_isspace(out->str[end - 1])) {
            end--;
        }
        while (start < end && g_ascii_isspace(out->str[start])) {
            start++;
        }
        const char *mark = start < end ? style_mark(element->style, out->str + start) : NULL;
        if (mark) {
            g_string_insert_c(out, (gssize)end, ']');
            g_string_insert(out, (gssize)start, mark);
        }
        const char *name = element->name;
        struct table *table = &reader->tables[MIN(reader->table_depth, TABLE_DEPTH_MAX - 1)];
        if (name_find(" ol ul ", name, strlen(name)) >= 0) {
            reader->list = element->outer_list;
        } else if (name_find(" td th ", name, strlen(name)) >= 0 && reader->table_depth < TABLE_DEPTH_MAX) {
            if (!table->is_layout) {
                cell_trim(table, out, MIN(element->text_at, out->len));
            }
            cell_close(table, out, out->str + MIN(element->text_at, out->len));
        } else if (strcmp(name, "tr") == 0 && !table->is_layout) {
            row_close(table, out, MIN(element->text_at, out->len));
        }
        if (element->layout & WP_STYLE_APART) {
            mark_put(out, " ");
        }
        reader->table_depth -= strcmp(name, "table") == 0;
        reader->marked &= ~element->style;
    }
    g_array_set_size(reader->open, index);
}

/* Closes the innermost element of this name. The end of an inline element does not close a block, and only
 * that of a list or table closes one of those. */
static void element_close(struct html_reader *reader, const char *name)
{
    bool is_cell = name_find(" td th ", name, strlen(name)) >= 0;
    bool is_block = is_cell || name_find(block_tags, name, strlen(name)) >= 0;
    for (guint i = reader->open->len; i > 0 && reader->open->len - i < SEARCH_DEPTH_MAX; i--) {
        const char *other = g_array_index(reader->open, struct element, i - 1).name;
        if (strcmp(other, name) == 0 || (is_cell && name_find(" td th ", other, strlen(other)) >= 0)) {
            elements_close(reader, i - 1);
            return;
        }
        if (name_find(is_block ? " table ul ol dl " : " div p li td th ", other, strlen(other)) >= 0) {
            return;
        }
    }
}

static void value_put(GString *out, const char *start, const char *value)
{
    g_string_append(out, start);
    for (const char *in = value, *next; *in; in = next ? next : in + 1) {
        next = *in == '&' ? entity_parse(out, in) : NULL;
        g_string_append_len(out, in, !next);
    }
    g_string_append(out, "] ");
}

/* An image of the mail itself is counted as an attachment, and alt="" says that one is only decoration. */
static void image_put(struct html_reader *reader, const char *at, const char *end)
{
    GString *out = reader->out;
    g_autofree char *alt = attribute_find(at, end, "alt"), *source = attribute_find(at, end, "src");
    if (alt && g_strstrip(alt)[0]) {
        value_put(out, "[image: ", alt);
    } else if (!alt && source && g_ascii_strncasecmp(source, "cid:", strlen("cid:")) != 0) {
        g_string_append(out, reader->has_image_mark ? "" : "[images are not shown] ");
        reader->has_image_mark = true;
    }
}

static void form_control_put(GString *out, bool is_option, const char *at, const char *end)
{
    g_autofree char *type = attribute_find(at, end, "type"), *value = attribute_find(at, end, "value");
    g_autofree char *chosen = attribute_find(at, end, is_option ? "selected" : "checked");
    g_autofree char *kind = g_ascii_strdown(type ? type : "text", NAME_SIZE_MAX);
    if (is_option || name_find(" checkbox radio ", kind, strlen(kind)) >= 0) {
        g_string_append(out, chosen ? "[x] " : "[ ] ");
    } else if (value && *value && name_find(" hidden password submit reset image ", kind, strlen(kind)) < 0) {
        value_put(out, "[", value);
    }
}

static void tag_put(
    struct html_reader *reader, const char *name, bool closes, const char *at, const char *end)
{
    size_t size = strlen(name);
    if (closes || name_find(" p li dt dd tr td th ", name, size) >= 0) { /* These need no end tag. */
        element_close(reader, name);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(tags); i++) {
        if (name_find(tags[i].names, name, size) >= 0) {
            mark_put(reader->out, closes ? tags[i].end : tags[i].start);
        }
    }
    if (!closes && name_find(empty_tags, name, size) < 0) {
        element_open(reader, name, at, end);
    }
    if (!closes && strcmp(name, "img") == 0) {
        image_put(reader, at, end);
    } else if (!closes && name_find(" input option ", name, size) >= 0) {
        form_control_put(reader->out, name[0] == 'o', at, end);
    } else if (!closes && strcmp(name, "li") == 0 && reader->list.is_reversed) {
        g_string_append(reader->out, "[number not shown] ");
    } else if (!closes && strcmp(name, "li") == 0 && reader->list.is_ordered) { /* "1. 5 mg" reads as 1.5. */
        reader->list.number = attribute_number(at, end, "value", reader->list.number);
        g_string_append_printf(reader->out, "%" G_GINT64_FORMAT ") ", reader->list.number++);
    }
}

/* Outlook displays what is in "<!--[if mso]>", but not its XML settings. The label of a rounded button is
 * usually repeated for other programs. Comments do not nest. NOLINTNEXTLINE(misc-no-recursion) */
static void comment_put(GString *out, const char *at, const char *end)
{
    g_autofree char *condition = g_ascii_strdown(at, (gssize)strcspn(at, "!>"));
    g_autofree char *html = g_strdup_printf("%.*s >", (int)(end - at), at); /* Ends "<![endif]". */
    if (strstr(condition, "[if") && (strstr(condition, "mso") || strstr(condition, "vml"))) {
        g_autoptr(GString) text = g_string_new(NULL);
        wp_html_text(strchr(strstr(html, "</xml>") ? g_strrstr(html, "</xml>") : html, '>') + 1, text);
        if (g_strstrip(text->str)[0] && !(strstr(html, "roundrect") && g_strstr_len(end, 2048, text->str))) {
            g_string_append_printf(out, "[in Outlook: %s] ", text->str);
        }
    }
}

bool wp_html_is_bare_attribute(const char *name, size_t size)
{
    if (size > NAME_SIZE_MAX) {
        return false;
    }
    g_autofree char *lower = g_ascii_strdown(name, (gssize)size);
    return name_find(bare_attributes, lower, size) >= 0;
}

/* Whether `rest`, which follows a tag's name, is nothing or attributes. The syntax alone would allow any word
 * as an attribute without a value. */
static bool has_only_attributes(const char *rest)
{
    rest += strspn(rest, " \t\r\n/");
    const size_t size = strcspn(rest, " \t\r\n/=<>");
    if (*rest == '>' || wp_html_is_bare_attribute(rest, size) || g_str_has_prefix(rest, "data-")) {
        return true;
    }
    g_autofree char *name = g_ascii_strdown(rest, (gssize)size);
    g_autofree char *word = g_strconcat(" ", name, " ", NULL);
    if (strstr(attributes, word)) {
        return true;
    }
    while (*(rest += strcspn(rest, "=<>")) == '=') {
        rest += 1 + strspn(rest + 1, " \t\r\n");
        if (*rest == '"' || *rest == '\'') {
            return true;
        }
    }
    return false;
}

/* A browser drops "<ASYSTOLE>" and "<lab@example.org>" as unknown tags, and takes "<CODE BLUE>" and a lone
 * "<Output>" for elements. Here they are text. `name` is in lower case, and `rest` follows it. */
static bool is_tag(const struct html_reader *reader, const char *name, size_t size, const char *rest)
{
    if (size > 0 && rest[0] == ':' && g_ascii_isalpha(rest[1])) {
        return name_find(prefixes, name, size) >= 0 &&
               has_only_attributes(rest + strcspn(rest, " \t\r\n/<>"));
    }
    if (size == 0 || !(g_ascii_isspace(*rest) || *rest == '/' || *rest == '>')) {
        return false;
    }
    const bool has_end = g_hash_table_contains(reader->ended, name);
    if (name_find(hidden_tags, name, size) >= 0) {
        return has_end || (rest + strcspn(rest, "<>"))[-1] == '/';
    }
    if (!has_only_attributes(rest)) {
        return false;
    }
    if (name_find(plain_tags, name, size) >= 0) {
        return has_end || *rest != '>' || name_find(endless_tags, name, size) >= 0;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(tags); i++) {
        if (name_find(tags[i].names, name, size) >= 0) {
            return true;
        }
    }
    return name_find(empty_tags, name, size) >= 0;
}

bool wp_html_is_declaration(const char *at)
{
    static const char *const starts[] = {"<!--", "<!doctype", "<![if", "<![endif", "<?xml"};
    for (size_t i = 0; i < G_N_ELEMENTS(starts); i++) {
        if (g_ascii_strncasecmp(at, starts[i], strlen(starts[i])) == 0) {
            return true;
        }
    }
    return false;
}

static GHashTable *end_tags_find(const char *html)
{
    GHashTable *names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (const char *at = html; (at = strchr(at, '<')); at++) {
        if (at[1] == '/' && name_size(at + 2) <= NAME_SIZE_MAX) {
            g_hash_table_add(names, g_ascii_strdown(at + 2, (gssize)name_size(at + 2)));
        }
    }
    return names;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static const char *markup_parse(struct html_reader *reader, const char *at)
{
    bool closes = at[1] == '/', comment = strncmp(at, "<!--", strlen("<!--")) == 0;
    const char *start = at + 1 + closes;
    if (reader->unclosed || !(g_ascii_isalpha(*start) || wp_html_is_declaration(at))) {
        return NULL;
    }
    char name[NAME_SIZE_MAX + 3] = "</";
    size_t size = name_size(start) <= NAME_SIZE_MAX ? name_size(start) : 0;
    for (size_t i = 0; i < size; i++) {
        name[2 + i] = g_ascii_tolower(start[i]);
    }
    if (g_ascii_isalpha(*start) && !is_tag(reader, name + 2, size, start + size)) {
        return NULL;
    }
    const char *end = comment ? strstr(start, "-->") : tag_end_find(start);
    bool hides = end && !closes && end[-1] != '/' && name_find(hidden_tags, name + 2, size) >= 0;
    if (hides) {
        while (*end && g_ascii_strncasecmp(end, name, size + 2) != 0) {
            end++;
        }
    }
    reader->unclosed = !end || !*end;
    if (reader->unclosed) {
        return NULL;
    }
    if (comment) {
        comment_put(reader->out, start + 1, end);
    } else if (size > 0 && !hides) {
        tag_put(reader, name + 2, closes, start + size, end);
    }
    reader->preformatted = strcmp(name, "</pre") == 0 ? !closes : reader->preformatted;
    return hides ? end : end + (comment ? strlen("-->") : 1);
}

/* A sheet also applies to what precedes it. Returns false if it may strike out text that is not marked. */
static bool sheets_read(const char *html, GHashTable *rules)
{
    g_autofree char *lower = g_ascii_strdown(html, -1);
    bool is_understood = true;
    for (const char *at = lower, *end;
        (at = strstr(at, "<style")) && (at = strchr(at, '>')) && (end = strstr(at, "</style")); at = end) {
        is_understood = wp_style_sheet_read(at + 1, (size_t)(end - at - 1), rules) && is_understood;
    }
    return is_understood;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
void wp_html_text(const char *html, GString *out)
{
    struct html_reader reader = {.out = out,
        .open = g_array_new(FALSE, FALSE, sizeof(struct element)),
        .ended = end_tags_find(html),
        .rules = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    if (!sheets_read(html, reader.rules)) {
        g_string_append(out, "[some text may be struck out; that is not shown]\n");
    }
    for (const char *at = html, *next; *at; at = next ? next : at + 1) {
        next = *at == '<' ? markup_parse(&reader, at) : *at == '&' ? entity_parse(out, at) : NULL;
        if (!next && g_ascii_isspace(*at) && !reader.preformatted) {
            mark_put(out, " ");
        } else if (!next) {
            g_string_append_c(out, *at);
        }
    }
    elements_close(&reader, 0);
    g_array_free(reader.open, TRUE);
    g_hash_table_destroy(reader.rules);
    g_hash_table_destroy(reader.ended);
}
