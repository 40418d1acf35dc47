/* Senders divide a document into segments or repetitions, either at its line ends or every so many bytes,
 * even within an escape. The pieces are therefore joined before anything else is done. Where it is not
 * evident that they were cut by size, a seam stays between them, because the line end mattered: "\par" and
 * "no bleed" must not become the unknown control word "\parno". */
#include "bridge/hl7/formatted.h"

#include "base/assert.h"
#include "bridge/markup/rtf.h"
#include "bridge/markup/tagged.h"

#define CHUNK_SIZE_MIN 32u /* Shorter lines have the same size by chance. */
#define SPARE_ESCAPE 0x7f
#define ENCODED_MARK "[encoded document, which cannot be read here; look it up] "

/* Its data is NULL unless the segment is a note or a value that may be text. */
static struct wp_slice value_of(const struct wp_hl7_message *message, uint32_t index)
{
    const struct wp_hl7_delimiters *delimiters = &message->delimiters;
    struct wp_slice segment = message->segments[index];
    if (wp_hl7_is_named(segment, "NTE")) {
        return wp_hl7_field(delimiters, segment, 3);
    }
    struct wp_slice type = wp_hl7_code(delimiters, wp_hl7_field(delimiters, segment, 2), 1);
    if (!wp_hl7_is_named(segment, "OBX") || wp_hl7_is_any(type, "NM SN CE CWE CNE ED RP NA MA CD")) {
        return wp_slice(NULL, 0);
    }
    return wp_hl7_field(delimiters, segment, 5);
}

/* The caller frees it. */
static char *source_make(struct wp_hl7_message *message, struct wp_slice escaped)
{
    struct wp_buffer text = WP_BUFFER_INIT;
    wp_hl7_unescape(message, escaped, &text);
    wp_hl7_put(message, &text, "", wp_slice("", 1));
    char *source =
        message->exhausted ? g_strdup("") : g_utf8_make_valid((const char *)text.data, (gssize)text.size - 1);
    wp_buffer_free(&text);
    return source;
}

static bool has(struct wp_slice text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part));
}

static bool begins_rtf(struct wp_hl7_message *message, struct wp_slice value)
{
    g_autofree char *source = has(value, "rtf") ? source_make(message, value) : NULL;
    return source && strstr(source, WP_RTF_START);
}

static bool may_continue(struct wp_hl7_message *message, uint32_t index)
{
    if (index == message->count) {
        return false;
    }
    struct wp_slice earlier = message->segments[index - 1], segment = message->segments[index];
    struct wp_slice value = value_of(message, index), test = wp_hl7_field(&message->delimiters, segment, 3);
    if (!value.data || earlier.data[0] != segment.data[0] || begins_rtf(message, value)) {
        return false;
    }
    return wp_hl7_is_named(segment, "NTE") || test.size == 0 ||
           wp_slice_equal(test, wp_hl7_field(&message->delimiters, earlier, 3));
}

/* Returns the segment after the one that closes all groups or elements. */
static uint32_t end_find(struct wp_hl7_message *message, uint32_t index, bool is_rtf)
{
    int depth = 0;
    bool is_document = false;
    do {
        g_autofree char *source = source_make(message, value_of(message, index));
        for (const char *at = source; is_rtf && *at; at++) {
            depth += (*at == '{') - (*at == '}');
            at += *at == '\\' && at[1];
        }
        if (!is_rtf) { /* Tags may be divided, so a whole document lasts until its last one. */
            bool opens = strcasestr(source, "<!doctype") || strcasestr(source, "<html");
            is_document = (is_document || opens) && !strcasestr(source, "</html>");
            depth += wp_tagged_depth(source);
        }
        index++;
    } while ((depth > 0 || is_document) && may_continue(message, index));
    return index;
}

/* Whether there are three or more pieces and all but the last have one size, with or without escapes. */
static bool is_cut_by_size(struct wp_hl7_message *message, struct wp_slice rest, uint8_t seam)
{
    size_t count = 0, size = 0;
    glong length = 0;
    bool same_size = true, same_length = true;
    for (struct wp_slice piece = wp_hl7_take(&rest, seam); rest.size > 0; piece = wp_hl7_take(&rest, seam)) {
        g_autofree char *source = source_make(message, piece);
        if (count++ == 0) {
            size = piece.size;
            length = g_utf8_strlen(source, -1);
        }
        same_size = same_size && piece.size == size;
        same_length = same_length && g_utf8_strlen(source, -1) == length;
    }
    return count >= 2 && size >= CHUNK_SIZE_MIN && (same_size || same_length);
}

/* Returns the source of a document from its pieces. The caller frees it. */
static char *pieces_join(struct wp_hl7_message *message, struct wp_slice pieces, bool is_rtf)
{
    const struct wp_hl7_delimiters *delimiters = &message->delimiters;
    const uint8_t divider =
        memchr(pieces.data, WP_RTF_SEAM, pieces.size) ? WP_RTF_SEAM : delimiters->repetition;
    const bool by_size = is_cut_by_size(message, pieces, divider);
    const bool is_escaped = is_rtf && !has(pieces, WP_RTF_START); /* Some senders escape nothing. */
    g_autoptr(GString) joined = g_string_new(NULL);
    bool in_escape = false;
    for (size_t i = 0; i < pieces.size; i++) {
        uint8_t byte = pieces.data[i], previous = i > 0 ? pieces.data[i - 1] : 0;
        in_escape ^= is_escaped && byte == delimiters->escape;
        if (byte == divider && (by_size || in_escape)) {
            continue;
        }
        bool is_repetition = byte == delimiters->repetition;
        if (is_rtf && is_repetition && (is_escaped || previous != '\\')) {
            byte = WP_RTF_TILDE_SEAM;
        } else if (!is_rtf && (is_repetition || byte == WP_RTF_SEAM)) {
            bool may_be_tilde = is_repetition && i + 1 < pieces.size && g_ascii_isdigit(pieces.data[i + 1]);
            byte = may_be_tilde ? byte : '\n';
        }
        g_string_append_c(joined, (char)byte);
    }
    return source_make(message, wp_slice(joined->str, joined->len));
}

/* Returns false if the segments hold no formatted text. */
static bool document_read(
    struct wp_hl7_message *message, uint32_t begin, uint32_t end, bool is_rtf, GString *out)
{
    struct wp_buffer pieces = WP_BUFFER_INIT;
    for (uint32_t i = begin; i < end; i++) {
        wp_hl7_put(message, &pieces, (const char[]){WP_RTF_SEAM, '\0'}, value_of(message, i));
    }
    if (pieces.size == 0) {
        return false;
    }
    g_autofree char *source = pieces_join(message, wp_slice(pieces.data, pieces.size), is_rtf);
    wp_buffer_free(&pieces);
    if (!is_rtf) {
        return wp_tagged_text(source, out);
    }
    wp_rtf_text(source, out);
    return true;
}

/* What follows the value: flags, status and time. */
static struct wp_slice tail_of(const struct wp_hl7_message *message, uint32_t index)
{
    struct wp_slice segment = message->segments[index], value = value_of(message, index);
    WP_ASSERT(value.data);
    const uint8_t *tail = value.data + value.size;
    return wp_slice(tail, (size_t)(segment.data + segment.size - tail));
}

static struct wp_slice head_of(const struct wp_hl7_message *message, uint32_t index)
{
    const uint8_t *head = message->segments[index].data, *value = value_of(message, index).data;
    WP_ASSERT(value);
    return wp_slice(head, (size_t)(value - head));
}

static struct wp_slice segment_make(
    struct wp_hl7_message *message, struct wp_slice head, const char *text, struct wp_slice tail)
{
    struct wp_hl7_delimiters *delimiters = &message->delimiters;
    if (!delimiters->escape) {
        delimiters->escape = SPARE_ESCAPE;
    }
    const uint8_t special[] = {
        delimiters->field, delimiters->component, delimiters->repetition, delimiters->escape};
    struct wp_buffer out = WP_BUFFER_INIT;
    wp_hl7_put(message, &out, "", head);
    for (; *text; text++) {
        const uint8_t *found = memchr(special, *text, sizeof special);
        if (found) {
            const uint8_t escape[] = {
                delimiters->escape, (uint8_t)"FSRE"[found - special], delimiters->escape};
            wp_hl7_put(message, &out, "", wp_slice(escape, sizeof escape));
        } else {
            wp_hl7_put(message, &out, "", wp_slice(text, 1));
        }
    }
    wp_hl7_put(message, &out, "", tail);
    return wp_hl7_keep(message, &out);
}

/* Rewrites the document that begins at this segment, if any, and empties the segments that it makes
 * redundant. Returns the next segment to look at. */
static uint32_t document_reduce(struct wp_hl7_message *message, uint32_t begin)
{
    const struct wp_slice value = value_of(message, begin);
    const bool is_rtf = begins_rtf(message, value);
    if (!is_rtf && !has(value, "<")) {
        if (has(value, "e1xydGY") || has(value, "JVBERi0")) { /* The starts of RTF and PDF in Base64. */
            message->segments[begin] = segment_make(message, head_of(message, begin), ENCODED_MARK,
                wp_slice(value.data, value.size + tail_of(message, begin).size));
        }
        return begin + 1;
    }
    const uint32_t end = end_find(message, begin, is_rtf);
    g_autoptr(GString) text = g_string_new(NULL);
    if (!document_read(message, begin, end, is_rtf, text)) {
        return end;
    }
    const struct wp_slice head = head_of(message, begin);
    for (uint32_t i = end - 1; i > begin && !message->exhausted; i--) {
        if (wp_slice_equal(tail_of(message, i), tail_of(message, i - 1))) {
            message->segments[i].size = 0;
        } else {
            message->segments[i] = segment_make(message, head, "", tail_of(message, i));
        }
    }
    message->segments[begin] = segment_make(message, head, text->str, tail_of(message, begin));
    return end;
}

void wp_hl7_formatted_reduce(struct wp_hl7_message *message)
{
    for (uint32_t at = 1; at < message->count && !message->exhausted;) {
        at = document_reduce(message, at);
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < message->count; i++) {
        if (message->segments[i].size > 0) {
            message->segments[kept++] = message->segments[i];
        }
    }
    message->count = kept;
}
