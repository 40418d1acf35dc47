/* The limits count every line that could be a field or a boundary, wherever it stands, so they hold however
 * GMime divides the mail. */
#include "bridge/smtp/outline.h"

#define CONTAINERS_MAX 32u
#define BOUNDARIES_MAX 2000u
#define BOUNDARY_SIZE_MAX 128u
#define FIELDS_MAX 20000u
#define CONTENT_FIELD_SIZE_MAX 4096u
#define COLONS_MAX 100u
#define ADDRESS_BYTES_MAX 65536u
#define ADDRESS_WORK_MAX 1048576u /* GMime reads the earlier address fields again with each new one. */
#define WORDS_MAX 1000u           /* GMime may load a character set for each encoded word, */
#define WORD_WORK_MAX 16777216u   /* and searches the rest of the field for its end. */
#define WORD_WORK_MIN 15u      /* It copies a word's charset to the stack, so such a field may have 1 MiB. */
#define CONTENT_WORD_WORK 128u /* An encoded word may hide parameters that name character sets. */

static const char *const address_names[] = {"to", "cc", "bcc", "from", "sender", "reply-to", NULL};
static const char *const mail_names[] = {"subject", "message-id", "received", "mime-version", NULL};

struct wp_slice wp_mail_line_take(struct wp_slice *rest)
{
    const uint8_t *end = rest->size > 0 ? memchr(rest->data, '\n', rest->size) : NULL;
    struct wp_slice line = wp_slice(rest->data, end ? (size_t)(end - rest->data) + 1 : rest->size);
    *rest = line.size > 0 ? wp_slice(rest->data + line.size, rest->size - line.size) : *rest;
    return line;
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

/* Consumes a line and those that continue it. The name is empty unless it is a field. */
static struct wp_slice field_next(struct wp_slice *rest, struct wp_slice *ret_name)
{
    struct wp_slice field = wp_mail_line_take(rest);
    size_t size = 0;
    while (size < field.size && field.data[size] > ' ' && field.data[size] != ':') {
        size++;
    }
    size_t colon = size;
    while (colon < field.size && is_blank(field.data[colon])) {
        colon++;
    }
    *ret_name = wp_slice(field.data, colon < field.size && field.data[colon] == ':' ? size : 0);
    while (ret_name->size > 0 && rest->size > 0 && is_blank(rest->data[0])) {
        field.size += wp_mail_line_take(rest).size;
    }
    return field;
}

static bool has_prefix(struct wp_slice text, const char *prefix)
{
    return text.size >= strlen(prefix) &&
           g_ascii_strncasecmp((const char *)text.data, prefix, strlen(prefix)) == 0;
}

/* The text from the word on, or an empty slice. */
static struct wp_slice find(struct wp_slice text, const char *word)
{
    while (text.size > 0 && !has_prefix(text, word)) {
        text = wp_slice(text.data + 1, text.size - 1);
    }
    return text;
}

static bool contains(struct wp_slice text, const char *word)
{
    return find(text, word).size > 0;
}

static bool is_one_of(struct wp_slice name, const char *const *names)
{
    while (*names && (name.size != strlen(*names) || !has_prefix(name, *names))) {
        names++;
    }
    return *names != NULL;
}

static bool is_common_name(struct wp_slice name)
{
    static const char *const prefixes[] = {
        "content-", "x-", "list-", "thread-", "resent-", "received-", NULL};
    static const char *const names[] = {"date", "importance", "priority", "precedence", "auto-submitted",
        "in-reply-to", "references", "return-path", "user-agent", "organization", "dkim-signature", NULL};
    const char *const *prefix = prefixes;
    while (*prefix && !has_prefix(name, *prefix)) {
        prefix++;
    }
    return *prefix || is_one_of(name, names) || is_one_of(name, address_names) || is_one_of(name, mail_names);
}

size_t wp_mail_header_size(struct wp_slice mail)
{
    size_t size = 0, certain = 0;
    for (struct wp_slice name;;) {
        struct wp_slice field = field_next(&mail, &name);
        if (name.size == 0) {
            bool blank_line = has_prefix(field, "\r") || has_prefix(field, "\n");
            return blank_line && certain > 0 ? size : certain;
        }
        size += field.size;
        if (is_common_name(name)) {
            certain = size;
        }
    }
}

/* Whether a field that says how to decode the text comes before the next blank line or part. */
static bool header_goes_on(struct wp_slice rest)
{
    struct wp_slice line;
    do {
        line = wp_mail_line_take(&rest);
    } while (line.size > 2 && !has_prefix(line, "--") && !has_prefix(line, "content-transfer-encoding:") &&
             !has_prefix(line, "content-type:"));
    return has_prefix(line, "content-");
}

/* Appends the header at the start of `rest` and the blank line that may be missing, and consumes the former.
 */
static void header_copy(struct wp_slice *rest, GString *out, GString *boundaries)
{
    struct wp_slice header = wp_slice(rest->data, wp_mail_header_size(*rest)), name;
    if (header.size > 0) {
        g_string_append_len(out, (const char *)header.data, (gssize)header.size);
        *rest = wp_slice(rest->data + header.size, rest->size - header.size);
    }
    if (out->str[out->len - 1] != '\n') {
        g_string_append(out, "\r\n");
    }
    if (!has_prefix(*rest, "\r\n") && !has_prefix(*rest, "\n") &&
        !(header.size > 0 && header_goes_on(*rest))) {
        g_string_append(out, "\r\n");
    }
    while (header.size > 0) {
        struct wp_slice field = field_next(&header, &name);
        if (has_prefix(name, "content-type") && contains(field, "multipart")) {
            field = find(field, "boundary");
            g_string_append_len(
                boundaries, (const char *)field.data, (gssize)MIN(field.size, BOUNDARY_SIZE_MAX));
        }
    }
}

/* Whether the line opens a part of a multipart whose boundary parameter is among `boundaries`. */
static bool is_boundary(struct wp_slice line, const GString *boundaries)
{
    while (line.size > 0 && line.data[line.size - 1] <= ' ') {
        line.size--;
    }
    if (line.size <= 2 || !has_prefix(line, "--")) {
        return false;
    }
    const char *end = boundaries->str + boundaries->len;
    for (const char *at = boundaries->str; (at = memchr(at, '=', (size_t)(end - at)));) {
        at += 1 + strspn(at + 1, " \"");
        if ((size_t)(end - at) >= line.size - 2 && memcmp(at, line.data + 2, line.size - 2) == 0 &&
            strchr("\"; \r\n", at[line.size - 2])) {
            return true;
        }
    }
    return false;
}

GString *wp_mail_repair(struct wp_slice mail)
{
    GString *out = g_string_new("X-Read-By: wardpost\r\n"), *boundaries = g_string_new(NULL);
    header_copy(&mail, out, boundaries);
    while (mail.size > 0) {
        struct wp_slice line = wp_mail_line_take(&mail);
        g_string_append_len(out, (const char *)line.data, (gssize)line.size);
        if (is_boundary(line, boundaries)) {
            header_copy(&mail, out, boundaries);
        }
    }
    g_string_free(boundaries, TRUE);
    return out;
}

bool wp_mail_has_header(struct wp_slice mail)
{
    struct wp_slice name;
    do {
        field_next(&mail, &name);
    } while (name.size > 0 && !is_one_of(name, address_names) && !is_one_of(name, mail_names));
    return name.size > 0;
}

bool wp_mail_addresses_bounded(struct wp_slice value)
{
    size_t colons = 0;
    for (size_t i = 0; i < value.size; i++) {
        colons += value.data[i] == ':';
    }
    return colons <= COLONS_MAX && value.size <= ADDRESS_BYTES_MAX;
}

static size_t occurrences(struct wp_slice field, const char *word)
{
    size_t count = 0;
    for (size_t i = 0; i < field.size; i++) {
        count += has_prefix(wp_slice(field.data + i, field.size - i), word);
    }
    return count;
}

const char *wp_mail_excess(struct wp_slice mail)
{
    size_t containers = 0, boundaries = 0, fields = 0, address_fields = 0, address_bytes = 0;
    uint64_t words = 0, word_work = 0;
    bool attached = false; /* GMime parses addresses only in attached mails. */
    for (struct wp_slice name; mail.size > 0;) {
        struct wp_slice field = field_next(&mail, &name);
        if (has_prefix(name, "content-") && field.size > CONTENT_FIELD_SIZE_MAX) {
            return "a Content header of the mail is longer than 4096 bytes";
        }
        size_t count = name.size > 0 ? occurrences(field, "=?") : 0;
        if (has_prefix(name, "content-")) { /* RFC 2231: name*=charset'language'value */
            words += (occurrences(field, "'") + 1) / 2;
            word_work += count > 0 ? CONTENT_WORD_WORK * field.size : 0;
        }
        words += count;
        word_work += (uint64_t)(count > 0 ? count + WORD_WORK_MIN : 0) * field.size;
        if (words > WORDS_MAX || word_work > WORD_WORK_MAX) {
            return "the headers of the mail have too many encoded words";
        }
        if (has_prefix(name, "content-type")) {
            attached = attached || contains(field, "message") || contains(field, "digest");
            containers += contains(field, "multipart") || contains(field, "message");
        }
        if (attached && is_one_of(name, address_names)) {
            address_bytes += field.size;
            if (!wp_mail_addresses_bounded(field) || address_bytes > ADDRESS_BYTES_MAX ||
                ++address_fields * address_bytes > ADDRESS_WORK_MAX) {
                return "the attached mails have too many addresses";
            }
        }
        boundaries += has_prefix(field, "--");
        fields += name.size > 0;
    }
    return containers > CONTAINERS_MAX ? "the mail has more than 32 multiparts and attached mails"
           : boundaries > BOUNDARIES_MAX
               ? "the mail has more than 2000 parts or lines that begin with two dashes"
           : fields > FIELDS_MAX ? "the mail has more than 20000 lines that look like headers"
                                 : NULL;
}
