/* Undoes what editors and mailboxes add to a mail: encodings, other line ends and the "From " line. */
#include "bridge/smtp/mail_file.h"

#include <glib.h>

#include "base/charset.h"
#include "bridge/smtp/mail.h"
#include "bridge/smtp/outline.h"

/* Returns the mail with CRLF after each line. */
static GString *file_normalise(struct wp_slice file)
{
    GString *mail = g_string_new(NULL);
    struct wp_arena arena;
    wp_arena_init(&arena, 4 * file.size + 4096);
    if (file.size >= 2 && (file.data[0] >= 0xef || file.data[0] == 0 || file.data[1] == 0)) {
        (void)wp_charset_decode(&file, wp_slice(NULL, 0), &arena);
    }
    char line_end = file.size > 0 && memchr(file.data, '\n', file.size) ? '\n' : '\r';
    for (size_t at = 0; at < file.size; at++) {
        char byte = (char)file.data[at];
        if (byte == line_end && mail->len > 0) {
            g_string_append(mail, "\r\n");
        } else if (byte != '\r' && (mail->len > 0 || !g_ascii_isspace(byte))) {
            g_string_append_c(mail, byte);
        }
    }
    if (mail->len > 0 && mail->str[mail->len - 1] != '\n') {
        g_string_append(mail, "\r\n");
    }
    struct wp_slice rest = wp_slice(mail->str, mail->len);
    if (g_str_has_prefix(mail->str, "From ") && mail->str[strlen("From ")] != ':') {
        g_string_erase(mail, 0, (gssize)wp_mail_line_take(&rest).size);
    }
    wp_arena_fini(&arena);
    return mail;
}

bool wp_mail_file_recognise(struct wp_slice file)
{
    GString *mail = file_normalise(file);
    bool found = wp_mail_has_header(wp_slice(mail->str, mail->len));
    g_string_free(mail, TRUE);
    return found;
}

int wp_mail_file_wrap(struct wp_slice file, struct wp_buffer *out)
{
    GString *mail = file_normalise(file), *dialogue = g_string_new("HELO explain\r\nMAIL FROM:<>\r\n");
    struct wp_slice rest = wp_slice(mail->str, mail->len);
    struct wp_buffer addresses = WP_BUFFER_INIT;
    int error = wp_mail_recipients(rest, &addresses);
    for (size_t at = 0; at < addresses.size; at += strlen((char *)addresses.data + at) + 1) {
        g_string_append_printf(
            dialogue, "RCPT TO:<%s>\r\n", g_strdelimit((char *)addresses.data + at, "\r\n", ' '));
    }
    g_string_append(dialogue, "DATA\r\n");
    while (addresses.size > 0 && rest.size > 0) {
        struct wp_slice line = wp_mail_line_take(&rest);
        g_string_append(dialogue, line.data[0] == '.' ? "." : "");
        g_string_append_len(dialogue, (const char *)line.data, (gssize)line.size);
    }
    g_string_append(dialogue, addresses.size > 0 ? ".\r\n" : "");
    error = error ? error : wp_buffer_append(out, dialogue->str, dialogue->len);
    wp_buffer_free(&addresses);
    g_string_free(dialogue, TRUE);
    g_string_free(mail, TRUE);
    return error;
}
