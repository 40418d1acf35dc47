/* Everything between the two tags of a text is text, and so is every "&", except XML's own references. */
#include "bridge/wctp/payload.h"

#include <ctype.h>

#include "base/error.h"
#include "base/try.h"
#include "bridge/core/page.h"

static bool is_reference(const uint8_t *at, const uint8_t *end)
{
    static const char *const names[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
    const uint8_t *last = at + 1;
    while (last < end && (isalnum(*last) || *last == '#')) {
        last++;
    }
    if (last == end || *last != ';') {
        return false;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (wp_slice_equal(wp_slice(at, (size_t)(last + 1 - at)), wp_text_slice(names[i]))) {
            return true;
        }
    }
    return at[1] == '#';
}

[[nodiscard]] static int text_escape(const uint8_t *at, const uint8_t *end, struct wp_buffer *out)
{
    for (; at < end; at++) {
        struct wp_slice written = wp_slice(at, 1);
        if (*at == '<') {
            written = wp_text_slice("&lt;");
        } else if (*at == '>') {
            written = wp_text_slice("&gt;");
        } else if (*at == '&' && !is_reference(at, end)) {
            written = wp_text_slice("&amp;");
        } else if (*at < ' ' && *at != '\n' && *at != '\r') {
            written = wp_text_slice(" "); /* XML has no form for most control characters. */
        }
        WP_TRY(wp_buffer_append(out, written.data, written.size));
    }
    return WP_OK;
}

int wp_wctp_ampersands_escape(struct wp_slice request, struct wp_buffer *out)
{
    static const char section[] = "<![CDATA[";
    const uint8_t *end = request.data + request.size;
    for (const uint8_t *at = request.data, *next; at < end; at = next) {
        next = at + 1;
        if ((size_t)(end - at) >= strlen(section) && memcmp(at, section, strlen(section)) == 0) {
            next = memmem(at, (size_t)(end - at), "]]>", strlen("]]>"));
            if (!next) {
                next = end;
            }
        }
        WP_TRY(wp_buffer_append(out, at, (size_t)(next - at)));
        if (*at == '&' && !is_reference(at, end)) {
            WP_TRY(wp_buffer_append(out, "amp;", strlen("amp;")));
        }
    }
    return WP_OK;
}

int wp_wctp_payload_escape(struct wp_slice request, struct wp_buffer *out)
{
    static const char *const tags[][2] = {
        {"<wctp-Alphanumeric>", "</wctp-Alphanumeric>"}, {"<wctp-MessageText>", "</wctp-MessageText>"}};
    for (size_t i = 0; request.size > 0 && i < sizeof tags / sizeof tags[0]; i++) {
        const uint8_t *last = request.data + request.size;
        const uint8_t *start = memmem(request.data, request.size, tags[i][0], strlen(tags[i][0]));
        if (!start) {
            continue;
        }
        start += strlen(tags[i][0]);
        const uint8_t *end = memmem(start, (size_t)(last - start), tags[i][1], strlen(tags[i][1]));
        if (end && (size_t)(end - start) <= WP_BRIDGE_TEXT_SIZE_MAX) {
            WP_TRY(wp_buffer_append(out, request.data, (size_t)(start - request.data)));
            WP_TRY(text_escape(start, end, out));
            return wp_buffer_append(out, end, (size_t)(last - end));
        }
    }
    return WP_E_NOT_FOUND;
}
