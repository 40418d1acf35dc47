/* Every part is shown or counted, unless it is an alternative whose words are all shown. Senders do not keep
 * alternatives equal: either may be a placeholder. wp_mail_excess bounds the depth of the recursion. */
#include "bridge/smtp/body.h"

#include "bridge/core/page.h"
#include "bridge/markup/html.h"
#include "bridge/smtp/decode.h"

/* Words beyond this are far past the end of a page. */
#define COMPARED_SIZE_MAX ((size_t)4 * WP_BRIDGE_TEXT_SIZE_MAX)
#define ALTERNATIVES_MAX 4 /* Further ones are only counted. */

void wp_mail_line_add(GString *text, const char *line)
{
    g_string_append(text, text->len > 0 && line[0] ? "\n" : "");
    g_string_append(text, line);
}

static bool has_type(GMimeObject *part, const char *type, const char *subtype)
{
    return g_mime_content_type_is_type(g_mime_object_get_content_type(part), type, subtype);
}

/* Letters, digits, and signs such as an arrow. ASCII signs are left out, because they decorate plain text. */
static bool is_in_word(const char *at)
{
    gunichar character = g_utf8_get_char(at);
    GUnicodeType type = g_unichar_type(character);
    return g_unichar_isalnum(character) ||
           (character > 0x7f && (type == G_UNICODE_MATH_SYMBOL || type == G_UNICODE_OTHER_SYMBOL));
}

/* Consumes the next word that begins before `end`, and returns it for the caller to free; or NULL. */
static char *word_next(const char **at, const char *end)
{
    while (*at < end && !is_in_word(*at)) {
        *at = g_utf8_next_char(*at);
    }
    const char *start = *at;
    while (*at < end && is_in_word(*at)) {
        *at = g_utf8_next_char(*at);
    }
    return *at > start ? g_utf8_casefold(start, *at - start) : NULL;
}

/* Returns the lines of `text` with a word that `other` lacks, or has less often. The caller frees them. */
static GString *lines_missing(const GString *text, const GString *other)
{
    GHashTable *counts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    const char *at = other->str;
    for (char *word; (word = word_next(&at, other->str + MIN(other->len, COMPARED_SIZE_MAX)));) {
        g_hash_table_insert(
            counts, word, GINT_TO_POINTER(GPOINTER_TO_INT(g_hash_table_lookup(counts, word)) + 1));
    }
    GString *missing = g_string_new(NULL);
    for (const char *line = text->str, *end; *line && missing->len < COMPARED_SIZE_MAX; line = end) {
        end = line + strcspn(line, "\n");
        end += *end == '\n';
        bool is_missing = false;
        at = line;
        for (char *word; !is_missing && (word = word_next(&at, end));) {
            int count = GPOINTER_TO_INT(g_hash_table_lookup(counts, word));
            is_missing = count <= 0;
            g_hash_table_insert(counts, word, GINT_TO_POINTER(count - 1));
        }
        g_string_append_len(missing, line, is_missing ? end - line : 0);
    }
    g_hash_table_destroy(counts);
    return g_string_truncate(missing, strlen(g_strchomp(missing->str)));
}

/* Keeps `shown` if it has all words of `preferred`. Otherwise that comes first, and then what it lacks. */
static void alternative_merge(GString *shown, const GString *preferred)
{
    GString *gained = lines_missing(preferred, shown);
    if (gained->len > 0 || shown->len == 0) {
        GString *lost = lines_missing(shown, preferred);
        g_string_assign(shown, preferred->str);
        if (lost->len > 0) {
            g_string_append_printf(shown, "\n[another version of this mail says:]\n%s", lost->str);
        }
        g_string_free(lost, TRUE);
    }
    g_string_free(gained, TRUE);
}

/* Plain text is read first, because it is laid out for reading as text. Of the others, a mail program
 * prefers the last (RFC 2046 section 5.1.4). NOLINTNEXTLINE(misc-no-recursion) */
static unsigned alternatives_append(GMimeMultipart *multipart, GString *out)
{
    GString *shown = g_string_new(NULL), *text = g_string_new(NULL);
    int count = MIN(g_mime_multipart_get_count(multipart), ALTERNATIVES_MAX);
    unsigned dropped = (unsigned)(g_mime_multipart_get_count(multipart) - count);
    for (int plain = 1; plain >= 0; plain--) {
        for (int i = 0; i < count; i++) {
            GMimeObject *part = g_mime_multipart_get_part(multipart, i);
            if (has_type(part, "text", "plain") == plain) {
                dropped += wp_mail_body(part, g_string_truncate(text, 0));
                alternative_merge(shown, text);
            }
        }
    }
    wp_mail_line_add(out, shown->str);
    g_string_free(shown, TRUE);
    g_string_free(text, TRUE);
    return dropped;
}

/* Takes `text`, which is NULL if the part is not text after all. Returns 1 for that, else 0. */
static unsigned text_append(char *text, bool is_html, GString *out)
{
    if (!text) {
        return 1;
    }
    if (is_html) {
        GString *reduced = g_string_new(NULL);
        wp_html_text(text, reduced);
        g_free(text);
        text = g_string_free(reduced, FALSE);
    }
    wp_mail_line_add(out, g_strstrip(text));
    g_free(text);
    return 0;
}

/* mailx labels a body as binary if it has a CR, an escape or a byte outside ASCII. NULL if it is binary. */
static char *mislabelled_decode(GMimePart *part)
{
    g_autofree char *text = wp_mail_part_decode(part);
    size_t odd = 0;
    for (const char *at = text; at && *at; at = g_utf8_next_char(at)) {
        odd += (g_ascii_iscntrl(*at) && !strchr("\a\b\t\n\v\f\r\x1b", *at)) || g_utf8_get_char(at) == 0xfffd;
    }
    return text && odd * 32 < strlen(text) ? g_steal_pointer(&text) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
unsigned wp_mail_body(GMimeObject *part, GString *out)
{
    if (out->len == 0 && GMIME_IS_PART(part) && has_type(part, "application", "octet-stream") &&
        !g_mime_part_is_attachment(GMIME_PART(part)) && !g_mime_part_get_filename(GMIME_PART(part))) {
        return text_append(mislabelled_decode(GMIME_PART(part)), false, out);
    }
    if (!GMIME_IS_MULTIPART(part)) {
        bool is_html = has_type(part, "text", "html");
        if (!GMIME_IS_PART(part) || (!is_html && !has_type(part, "text", "plain")) ||
            g_mime_part_is_attachment(GMIME_PART(part)) ||
            (out->len > 0 && g_mime_part_get_filename(GMIME_PART(part)))) {
            return 1;
        }
        return text_append(wp_mail_part_decode(GMIME_PART(part)), is_html, out);
    }
    GMimeMultipart *multipart = GMIME_MULTIPART(part);
    if (g_mime_multipart_get_count(multipart) == 0) { /* Its boundary never occurs. */
        const char *prologue = g_mime_multipart_get_prologue(multipart);
        return text_append(wp_mail_text_decode(wp_text_slice(prologue ? prologue : ""), NULL), false, out);
    }
    if (has_type(part, "multipart", "alternative")) {
        return alternatives_append(multipart, out);
    }
    unsigned dropped = 0;
    for (int i = 0; i < g_mime_multipart_get_count(multipart); i++) {
        dropped += wp_mail_body(g_mime_multipart_get_part(multipart, i), out);
    }
    return dropped;
}
