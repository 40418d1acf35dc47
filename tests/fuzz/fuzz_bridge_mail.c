/* Any bytes as a mail, as a saved mail, and as HTML and RTF: the result is UTF-8 that fits a page. */
#include "base/assert.h"
#include "bridge/core/page.h"
#include "bridge/markup/html.h"
#include "bridge/markup/rtf.h"
#include "bridge/markup/tagged.h"
#include "bridge/smtp/mail.h"
#include "bridge/smtp/mail_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wp_mail mail;
    if (wp_mail_read(wp_slice(data, size), &mail) == WP_OK) {
        WP_ASSERT(mail.text.size <= WP_BRIDGE_TEXT_SIZE_MAX);
        WP_ASSERT(g_utf8_validate_len((const char *)mail.text.data, mail.text.size, NULL));
    } else {
        WP_ASSERT(mail.problem != NULL);
    }
    wp_mail_free(&mail);

    struct wp_buffer dialogue = WP_BUFFER_INIT;
    if (wp_mail_file_recognise(wp_slice(data, size))) {
        (void)wp_mail_file_wrap(wp_slice(data, size), &dialogue);
    }
    wp_buffer_free(&dialogue);

    char *html = g_utf8_make_valid(size > 0 ? (const char *)data : "", (gssize)size);
    GString *text = g_string_new(NULL);
    wp_html_text(html, text);
    wp_tagged_text(html, text);
    g_autofree char *rtf = g_strconcat(WP_RTF_START "1 ", html, NULL);
    wp_rtf_text(rtf, text);
    WP_ASSERT(g_utf8_validate_len(text->str, text->len, NULL));
    g_string_free(text, TRUE);
    g_free(html);
    return 0;
}
