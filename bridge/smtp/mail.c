/* Composes the page. A mail is parsed as a bare MIME part, so its addresses are not parsed: they prove
 * nothing, and the envelope names the recipients. */
#include "bridge/smtp/mail.h"

#include <gmime/gmime.h>
#include <pthread.h>

#include "bridge/core/local_time.h"
#include "bridge/core/page.h"
#include "bridge/smtp/body.h"
#include "bridge/smtp/decode.h"
#include "bridge/smtp/headers.h"
#include "bridge/smtp/outline.h"

#define DATE_SIZE_MAX 80
#define FROM_CHARACTERS_MAX 160

static void gmime_init(void)
{
    g_mime_init();
    GMimeParserOptions *options = g_mime_parser_options_get_default();
    g_mime_parser_options_set_fallback_charsets(
        options, (const char *[]){"utf-8", "windows-1252", "iso-8859-1", NULL});
    g_mime_parser_options_set_allow_addresses_without_domain(options, TRUE);
}

/* NULL if GMime cannot read it. */
static GMimeObject *mail_parse(struct wp_slice bytes)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, gmime_init);
    GString *repaired = wp_mail_repair(bytes);
    GMimeStream *stream = g_mime_stream_mem_new_with_buffer(repaired->str, repaired->len);
    g_string_free(repaired, TRUE);
    GMimeParser *parser = g_mime_parser_new_with_stream(stream);
    GMimeObject *root = g_mime_parser_construct_part(parser, NULL);
    g_object_unref(parser);
    g_object_unref(stream);
    return root;
}

static const char *header_of(GMimeObject *part, const char *name)
{
    const char *value = g_mime_object_get_header(part, name);
    return value ? value : "";
}

static bool begins_with(const char *text, const char *prefix)
{
    return g_ascii_strncasecmp(text, prefix, strlen(prefix)) == 0;
}

/* RFC 3834 section 5, and what older responders write. Exchange marks its replies "auto-generated", like a
 * monitor's alarm or one that a rule has forwarded, so only their subject tells them apart. */
static bool is_auto_reply(GMimeObject *root, const char *subject)
{
    static const char *const subjects[] = {"Automatic reply:", "Out of Office:", "Out of Office AutoReply:",
        "Automatische Antwort:", "Automatisch antwoord:", "Réponse automatique",
        "Respuesta automática:", "Risposta automatica:"};
    if (g_mime_content_type_is_type(g_mime_object_get_content_type(root), "multipart", "report")) {
        return false; /* A bounce may be the only sign that an alarm has not arrived. */
    }
    const char *submitted = header_of(root, "Auto-Submitted");
    for (size_t i = 0; i < G_N_ELEMENTS(subjects); i++) {
        if (begins_with(submitted, "auto-generated") && begins_with(subject, subjects[i])) {
            return true;
        }
    }
    return begins_with(submitted, "auto-replied") || begins_with(header_of(root, "X-Autoreply"), "yes") ||
           begins_with(header_of(root, "Precedence"), "auto_reply");
}

/* A device may name its place only in From. The caller frees the line, which is empty without that header. */
static GString *from_show(GMimeObject *root)
{
    GString *line = wp_mail_header_decode(root, "From");
    if (g_utf8_strlen(line->str, -1) > FROM_CHARACTERS_MAX) {
        g_string_truncate(
            line, (gsize)(g_utf8_offset_to_pointer(line->str, FROM_CHARACTERS_MAX) - line->str));
        g_string_append(line, " [cut]");
    }
    if (line->len > 0) {
        g_string_prepend(line, "From: ");
    }
    return line;
}

/* RFC 5322 section 3.3. GMime's own reader takes a date without a zone for UTC. */
static void date_add(GString *notes, const char *date)
{
    static const char *const formats[] = {
        "%a, %d %b %Y %H:%M:%S", "%a, %d %b %Y %H:%M", "%d %b %Y %H:%M:%S", "%d %b %Y %H:%M", "%FT%T"};
    char local[WP_BRIDGE_TIME_TEXT_SIZE];
    for (size_t i = 0; i < G_N_ELEMENTS(formats); i++) {
        struct wp_bridge_time time;
        if (wp_bridge_time_read(date, formats[i], &time) && wp_bridge_time_show(time, local)) {
            date = local;
            break;
        }
    }
    if (date[0]) {
        char line[DATE_SIZE_MAX];
        g_snprintf(line, sizeof line, "Sent: %s", date);
        wp_mail_line_add(notes, line);
    }
}

[[nodiscard]] static int page_compose(GMimeObject *root, struct wp_mail *mail)
{
    GString *text = wp_mail_header_decode(root, "Subject"), *body = g_string_new(NULL),
            *notes = g_string_new(NULL);
    const char *id = header_of(root, "Message-ID"), *date = header_of(root, "Date");
    GString *from = from_show(root);
    mail->is_auto_reply = is_auto_reply(root, text->str);
    mail->dropped = wp_mail_body(root, body);
    wp_mail_line_add(text, body->str);
    int error = text->len > 0 || mail->dropped > 0 ? WP_OK : WP_E_MALFORMED;
    mail->problem = "the mail has neither a subject nor text";
    if (mail->dropped > 0) {
        g_string_printf(notes, "[%u %s not shown]", mail->dropped,
            mail->dropped == 1 ? "attachment is" : "attachments are");
    }
    wp_mail_line_add(notes, strstr(text->str, "\ufffd") ? "[unreadable characters are not shown]" : "");
    error = error ? error : wp_buffer_append(&mail->content, text->str, text->len + 1);
    error = error ? error : wp_buffer_append(&mail->content, notes->str, notes->len);
    /* A template can give each mail the same Message-ID, while a mail server's retry keeps the date. */
    if (!error) {
        error = wp_buffer_append(&mail->content, date, strlen(date));
    }
    if (!error) {
        error = wp_buffer_append(&mail->content, from->str, from->len);
    }
    if (!error) {
        error = wp_buffer_append(&mail->id, id, strlen(id));
    }
    mail->has_date = date[0] != '\0';
    date_add(notes, date);
    wp_mail_line_add(notes, from->str);
    /* The notes come last, unless they would be cut off. */
    bool fits = text->len + 1 + notes->len <= WP_BRIDGE_TEXT_SIZE_MAX;
    GString *whole = fits ? text : notes;
    wp_mail_line_add(whole, fits ? notes->str : text->str);
    error = error ? error : wp_buffer_append(&mail->text, whole->str, whole->len);
    wp_bridge_text_finish(&mail->text);
    g_string_free(text, TRUE);
    g_string_free(body, TRUE);
    g_string_free(notes, TRUE);
    g_string_free(from, TRUE);
    return error;
}

int wp_mail_read(struct wp_slice bytes, struct wp_mail *mail)
{
    *mail = (struct wp_mail){.problem = wp_mail_excess(bytes)};
    GMimeObject *root = mail->problem ? NULL : mail_parse(bytes);
    if (!root) {
        mail->problem = mail->problem ? mail->problem : "the header of the mail cannot be read";
        return WP_E_MALFORMED;
    }
    wp_mail_headers_read(root, &mail->headers);
    int error = page_compose(root, mail);
    g_object_unref(root);
    return error;
}

void wp_mail_free(struct wp_mail *mail)
{
    wp_buffer_free(&mail->text);
    wp_buffer_free(&mail->content);
    wp_buffer_free(&mail->id);
}

/* wp_mail_addresses_bounded bounds the depth of groups. NOLINTNEXTLINE(misc-no-recursion) */
[[nodiscard]] static int addresses_append(InternetAddressList *list, struct wp_buffer *out)
{
    int error = WP_OK;
    for (int i = 0; !error && i < internet_address_list_length(list); i++) {
        InternetAddress *address = internet_address_list_get_address(list, i);
        if (INTERNET_ADDRESS_IS_GROUP(address)) {
            error =
                addresses_append(internet_address_group_get_members(INTERNET_ADDRESS_GROUP(address)), out);
        } else {
            const char *text = internet_address_mailbox_get_addr(INTERNET_ADDRESS_MAILBOX(address));
            error = wp_buffer_append(out, text, strlen(text) + 1);
        }
    }
    return error;
}

int wp_mail_recipients(struct wp_slice bytes, struct wp_buffer *out)
{
    static const char *const names[] = {"To", "Cc", "Bcc"};
    bytes.size = wp_mail_header_size(bytes);
    GMimeObject *root = wp_mail_excess(bytes) ? NULL : mail_parse(bytes);
    int error = WP_OK;
    for (size_t i = 0; root && !error && i < G_N_ELEMENTS(names); i++) {
        GMimeHeader *header = g_mime_header_list_get_header(g_mime_object_get_header_list(root), names[i]);
        const char *value = header ? g_mime_header_get_raw_value(header) : NULL;
        InternetAddressList *list = value && wp_mail_addresses_bounded(wp_text_slice(value))
                                        ? internet_address_list_parse(NULL, value)
                                        : NULL;
        if (list) {
            error = addresses_append(list, out);
            g_object_unref(list);
        }
    }
    if (root) {
        g_object_unref(root);
    }
    return error;
}
