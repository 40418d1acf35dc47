#include "client/cli/carried.h"

#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "client/cli/label.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "client/cli/text.h"

#define HEADING_COLUMNS 50U
#define TEXT_SIZE_MAX 4000U
#define NOTES_SIZE 200U /* Kept free for the notes. */

/* Appends the text up to the last whole word within `size` bytes, so that "100 mg" cannot become "10". */
static void words_append(char out[WP_CARRIED_SIZE], const char *text, size_t size, const char *mark)
{
    if (strlen(text) <= size) {
        wp_show_append(out, WP_CARRIED_SIZE, "%s", text);
        return;
    }
    size_t end = size;
    while (end > 0 && text[end] != ' ' && text[end] != '\n') {
        end--;
    }
    if (end == 0) { /* Some scripts have no spaces. */
        end = size;
    }
    while (end > 0 && ((unsigned char)text[end] & 0xc0U) == 0x80) {
        end--;
    }
    wp_show_append(out, WP_CARRIED_SIZE, "%.*s%s", (int)end, text, mark);
}

static void text_append(char out[WP_CARRIED_SIZE], const json_t *message, bool is_heading)
{
    const char *text = wp_json_text(message, "text");
    char *clean = wp_text_clean(text, strlen(text), !is_heading);
    if (json_object_get(message, "recalled") || json_object_get(message, "withdrawn")) {
        wp_show_append(out, WP_CARRIED_SIZE, "[withdrawn]");
    } else if (!clean || json_object_get(message, "notice") || wp_json_is(message, "state", "unreadable")) {
        wp_show_append(out, WP_CARRIED_SIZE, "[text is missing]");
    } else if (is_heading) {
        words_append(out, clean, wp_text_fit(clean, strlen(clean), HEADING_COLUMNS), " …");
    } else {
        words_append(out, clean, TEXT_SIZE_MAX, " … [the rest is left out]");
    }
    if (clean) {
        explicit_bzero(clean, strlen(clean));
    }
    free(clean);
}

static void entry_append(char out[WP_CARRIED_SIZE], const char *lead, const json_t *message, bool has_photo)
{
    char time[WP_TIME_SIZE], writer[WP_LABEL_SIZE], caution[WP_STATUS_SIZE];
    const json_t *quote = json_object_get(message, "quote");
    wp_show_time(wp_show_written_ms(message), time);
    wp_label_sender(message, writer);
    wp_show_append(out, WP_CARRIED_SIZE, "\n%s%s, %s", lead, writer, time);
    if (wp_show_caution(message, caution)) {
        wp_show_append(out, WP_CARRIED_SIZE, " [%s]", caution);
    }
    char context[WP_LINE_SIZE] = "";
    wp_show_context(context, message, WP_WHOLE_COLUMNS);
    if (context[0]) {
        wp_show_append(out, WP_CARRIED_SIZE, " %.*s", (int)strlen(context) - 1, context);
    }
    if (json_object_get(quote, "key") && !wp_json_true(quote, "implied")) {
        wp_show_append(out, WP_CARRIED_SIZE, ", answering \"");
        text_append(out, quote, true);
        wp_show_append(out, WP_CARRIED_SIZE, "%s\"", wp_json_true(quote, "cut") ? " …" : "");
    }
    wp_show_append(out, WP_CARRIED_SIZE, ": ");
    if (json_object_get(message, "photo")) {
        wp_show_append(out, WP_CARRIED_SIZE, "%s", has_photo ? "[photo] " : "[photo left out] ");
    }
    text_append(out, message, false);
}

/* Appends the replies and then the later reports, without the first `skipped` of them. */
static void sequels_append(char out[WP_CARRIED_SIZE], const json_t *thread, size_t skipped, size_t end)
{
    const json_t *replies = json_object_get(thread, "replies");
    size_t count = json_array_size(replies);
    for (size_t i = skipped; i < end; i++) {
        if (i < count) {
            entry_append(out, "", json_array_get(replies, i), false);
        } else {
            entry_append(out, "Later report from ",
                json_array_get(json_object_get(thread, "later_reports"), i - count), false);
        }
    }
}

/* How many of the oldest do not fit behind `used` bytes. No answer is kept without what followed it. */
static size_t skipped_count(const json_t *thread, size_t count, size_t used)
{
    char entry[WP_CARRIED_SIZE];
    for (; count > 0; count--) {
        entry[0] = '\0';
        sequels_append(entry, thread, count - 1, count);
        used += strlen(entry);
        if (used + NOTES_SIZE >= WP_CARRIED_SIZE) {
            break;
        }
    }
    explicit_bzero(entry, sizeof entry);
    return count;
}

size_t wp_carried_write(const json_t *thread, bool has_photo, char ret_text[WP_CARRIED_SIZE])
{
    const json_t *page = json_object_get(thread, "page");
    size_t reports = wp_json_count(thread, "later_reports"),
           count = wp_json_count(thread, "replies") + reports;
    char time[WP_TIME_SIZE];
    ret_text[0] = '\0';
    text_append(ret_text, page, true);
    wp_show_time(wp_show_written_ms(page), time);
    wp_show_append(
        ret_text, WP_CARRIED_SIZE, " (written %s%s)\n", time, reports ? ", later report below" : "");
    size_t cursor = strlen(ret_text);
    wp_show_append(ret_text, WP_CARRIED_SIZE, "\n\nEarlier messages:");
    entry_append(ret_text, "", page, has_photo);
    size_t skipped = skipped_count(thread, count, strlen(ret_text));
    if (skipped > 0) {
        wp_show_append(
            ret_text, WP_CARRIED_SIZE, "\n[%zu left out here for lack of room: ask the sender]", skipped);
    }
    sequels_append(ret_text, thread, skipped, count);
    /* Otherwise an order that the new words cancel would have the last word. */
    wp_show_append(ret_text, WP_CARRIED_SIZE, "\n[The newest text is at the top]");
    return cursor;
}
