/* By default, the title is "[FIRING:2]" and the values of the common labels, and the message lists each
 * alert:
 *
 *   **Firing**
 *
 *   Value: B=9.1, C=1
 *   Labels:
 *    - alertname = Warming
 *   Annotations:
 *    - summary = Fridge 2 is warm
 *   Source: https://...
 *
 * Each alert has a page of its own, so this would only put one alert's values under another's name. Operators
 * often write their words around the default, and those are kept. */
#include "bridge/http/notification.h"

#include <ctype.h>
#include <sys/param.h>

#include "base/try.h"
#include "bridge/core/page.h"
#include "bridge/http/reply.h"
#include "proto/value.h"

#define TITLE_SIZE_MAX 2048U
#define MESSAGE_SIZE_MAX 4096U
#define CUT_MARK " [cut]"

static bool begins_with(struct wp_slice text, const char *start)
{
    return text.size >= strlen(start) && memcmp(text.data, start, strlen(start)) == 0;
}

[[nodiscard]] static int text_append(struct wp_buffer *out, const char *text)
{
    return wp_buffer_append(out, text, strlen(text));
}

[[nodiscard]] static int line_append(struct wp_buffer *out, struct wp_slice line)
{
    if (line.size == 0) {
        return WP_OK;
    }
    if (out->size > 0) {
        WP_TRY(text_append(out, "\n"));
    }
    return wp_buffer_append(out, line.data, line.size);
}

static bool is_link(struct wp_slice line)
{
    return begins_with(line, "Source: http") || begins_with(line, "Silence: http") ||
           begins_with(line, "Dashboard: http") || begins_with(line, "Panel: http");
}

/* An annotation can have several lines, so everything from "Annotations:" up to a link is the default. */
[[nodiscard]] static int own_lines_append(struct wp_slice rest, struct wp_buffer *out)
{
    bool in_list = false;
    size_t before_annotations = SIZE_MAX;
    while (rest.size > 0) {
        const uint8_t *end = memchr(rest.data, '\n', rest.size);
        const size_t size = end ? (size_t)(end + 1 - rest.data) : rest.size;
        const struct wp_slice line = wp_value_trim(wp_slice(rest.data, size));
        rest = wp_slice(rest.data + size, rest.size - size);
        if (wp_value_is(line, "**Firing**") || wp_value_is(line, "**Resolved**")) {
            in_list = true;
        } else if (in_list && wp_value_is(line, "Annotations:")) {
            before_annotations = out->size;
        } else if (in_list && is_link(line)) {
            out->size = MIN(out->size, before_annotations);
            before_annotations = SIZE_MAX;
        } else if (!in_list || !(begins_with(line, "Value: ") || wp_value_is(line, "Labels:") ||
                                   (begins_with(line, "- ") && memmem(line.data, line.size, " =", 2)))) {
            WP_TRY(line_append(out, line));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int shorten(struct wp_buffer *text, size_t size_max)
{
    if (text->size <= size_max) {
        return WP_OK;
    }
    text->size = size_max - strlen(CUT_MARK);
    while ((text->data[text->size] & 0xc0) == 0x80) {
        text->size--;
    }
    return text_append(text, CUT_MARK);
}

static bool is_title(const char *name)
{
    return strcmp(name, "title") == 0 || strcmp(name, "subject") == 0;
}

bool wp_webhook_notification_has(const char *name)
{
    return is_title(name) || strcmp(name, "message") == 0 || strcmp(name, "text") == 0 ||
           strcmp(name, "body") == 0;
}

int wp_webhook_notification_read(
    struct wp_webhook_notification *notification, const char *name, const json_t *value)
{
    struct wp_slice text = wp_json_slice(value);
    if (!json_is_string(value) && !json_is_null(value)) {
        text = wp_text_slice("[unreadable text is not shown]");
    }
    if (is_title(name)) {
        WP_TRY(line_append(&notification->title, wp_value_trim(text)));
        return shorten(&notification->title, TITLE_SIZE_MAX);
    }
    WP_TRY(own_lines_append(text, &notification->message));
    return shorten(&notification->message, MESSAGE_SIZE_MAX);
}

static bool is_in_word(uint8_t byte)
{
    return isalnum(byte) || byte >= 0x80;
}

static bool has_word(struct wp_slice text, struct wp_slice word)
{
    const uint8_t *end = text.data + text.size;
    for (const uint8_t *at = text.data; (at = memmem(at, (size_t)(end - at), word.data, word.size));) {
        if ((at == text.data || !is_in_word(at[-1])) &&
            (at + word.size == end || !is_in_word(at[word.size]))) {
            return true;
        }
        do {
            at++;
        } while (at < end && is_in_word(at[-1]));
    }
    return false;
}

bool wp_webhook_has_words(const struct wp_buffer *page, struct wp_slice words)
{
    if (page->size == 0 || words.size > TITLE_SIZE_MAX) { /* The limit bounds the time. */
        return false;
    }
    const struct wp_slice text = wp_slice(page->data, MIN(page->size, WP_BRIDGE_TEXT_SIZE_MAX));
    for (size_t start = 0, end = 0; start < words.size; start = ++end) {
        while (end < words.size && is_in_word(words.data[end])) {
            end++;
        }
        if (end > start && !has_word(text, wp_slice(words.data + start, end - start))) {
            return false;
        }
    }
    return true;
}

/* The default title has the values of labels, also of those that the page hides. */
[[nodiscard]] static int title_show(struct wp_slice title, json_t *labels, struct wp_buffer *page)
{
    struct wp_slice words = title;
    const uint8_t *count_end = begins_with(title, "[FIRING:") ? memchr(title.data, ']', title.size) : NULL;
    if (count_end) {
        words = wp_slice(count_end, (size_t)(title.data + title.size - count_end));
    }
    const size_t size = page->size;
    const char *name;
    json_t *value;
    json_object_foreach(labels, name, value)
    {
        WP_TRY(line_append(page, wp_json_slice(value)));
    }
    const bool adds_words = !wp_webhook_has_words(page, words);
    page->size = size;
    if (!adds_words) {
        return WP_OK;
    }
    WP_TRY(text_append(page, "\nTitle of the notification: "));
    return wp_buffer_append(page, title.data, title.size);
}

int wp_webhook_notification_show(
    const struct wp_webhook_notification *notification, json_t *labels, struct wp_buffer *page)
{
    if (notification->title.size > 0) {
        WP_TRY(title_show(wp_slice(notification->title.data, notification->title.size), labels, page));
    }
    const struct wp_slice message = wp_slice(notification->message.data, notification->message.size);
    if (message.size == 0 || has_word(wp_slice(page->data, page->size), message)) {
        return WP_OK;
    }
    if (notification->withholds_message) {
        return text_append(page, "\n[the notification's message covers other alerts too, and is not shown]");
    }
    if (notification->has_several_alerts) {
        WP_TRY(text_append(page, "\nMessage about this and other alerts: "));
    } else {
        WP_TRY(text_append(page, "\nMessage of the notification: "));
    }
    return wp_buffer_append(page, message.data, message.size);
}

void wp_webhook_notification_free(struct wp_webhook_notification *notification)
{
    wp_buffer_free(&notification->title);
    wp_buffer_free(&notification->message);
}
