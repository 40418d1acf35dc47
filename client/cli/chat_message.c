/* Invariant: with and without a canvas the same number of rows is counted, since both go the same way. */
#include "client/cli/chat_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/label.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "client/cli/text.h"

#define TIME_COLUMNS 6u /* "14:02 " */
#define TEXT_COLUMNS_MIN 10u
#define MINUTE_MS 60000U

struct pen {
    const struct wp_message_style *style;
    int row;
    unsigned indent; /* column of the text */
};

static unsigned say(const struct pen *pen, unsigned column, enum wp_look look, const char *text, size_t size)
{
    const struct wp_area *area = &pen->style->area;
    if (pen->style->canvas && pen->row >= area->top && pen->row < area->bottom) {
        wp_canvas_put(pen->style->canvas, pen->row, column, area->right, look, text, size);
    }
    return column + wp_text_columns(text, size);
}

/* A line across the area with a word in it. */
static void rule(struct pen *pen, enum wp_look look, const char *word)
{
    const struct wp_area *area = &pen->style->area;
    if (pen->style->canvas && pen->row >= area->top && pen->row < area->bottom) {
        unsigned columns = wp_text_columns(word, strlen(word)) + 2, wide = area->right - area->left;
        unsigned column = area->left + (wide > columns ? (wide - columns) / 2 : 0);
        wp_canvas_fill(pen->style->canvas, pen->row, area->left, area->right, look, "─");
        column = wp_canvas_say(pen->style->canvas, pen->row, column, area->right, look, " ");
        column = wp_canvas_say(pen->style->canvas, pen->row, column, area->right, look, word);
        wp_canvas_say(pen->style->canvas, pen->row, column, area->right, look, " ");
    }
    pen->row++;
}

/* Wrapped text at the indent; `first` columns of the first line are taken. Returns the column behind the end.
 */
static unsigned paragraph(struct pen *pen, enum wp_look look, const char *text, unsigned first)
{
    unsigned right = pen->style->area.right, column = pen->indent + first;
    size_t size = strlen(text), next = 0;
    do {
        text += next;
        size -= next;
        size_t line = size ? wp_text_line(text, size, right > column ? right - column : 1, &next) : 0;
        column = say(pen, column, look, text, line);
        if (next < size) {
            pen->row++;
            column = pen->indent;
        }
    } while (next < size);
    return column;
}

static struct tm day_of(const json_t *message)
{
    time_t seconds = (time_t)(wp_show_written_ms(message) / 1000);
    struct tm local;
    localtime_r(&seconds, &local);
    return local;
}

static void above(struct pen *pen, const json_t *message, const json_t *previous)
{
    struct tm day = day_of(message), before = day_of(previous);
    if (!previous || day.tm_yday != before.tm_yday || day.tm_year != before.tm_year) {
        char text[64];
        strftime(text, sizeof text, "%A %Y-%m-%d", &day);
        rule(pen, WP_LOOK_FAINT, text);
    }
    if (pen->style->unread_key && wp_json_number(message, "key") == pen->style->unread_key) {
        rule(pen, WP_LOOK_STRONG, "new");
    }
    if (wp_json_true(message, "is_later_report")) {
        rule(pen, WP_LOOK_WARNING, "later report");
    }
}

/* The lines that precede a text begin left of it, where no sender can write. */
static void preface(struct pen *pen, const json_t *message)
{
    struct pen outer = {pen->style, pen->row, pen->style->area.left};
    const json_t *quote = json_object_get(message, "quote");
    if (wp_json_true(quote, "implied")) {
        quote = NULL;
    }
    char text[WP_LINE_SIZE];
    if (wp_json_true(message, "changed")) {
        snprintf(text, sizeof text, "! Safety number changed. To check it, run: wardpost verify %s", wp_json_text(message, "from"));
        paragraph(&outer, WP_LOOK_WARNING, text, 0);
        outer.row++;
    }
    if (quote && !json_equal(json_object_get(quote, "key"), json_object_get(message, "page_key"))) {
        wp_show_quote(quote, text);
        say(&outer, outer.indent, WP_LOOK_FAINT, text, strlen(text));
        outer.row++;
    }
    wp_show_heading(message, WP_WHOLE_COLUMNS, text);
    if (text[0]) {
        paragraph(&outer, WP_LOOK_WARNING, text, 0);
        outer.row++;
    }
    wp_show_crossing(message, WP_WHOLE_COLUMNS, text);
    if (text[0]) {
        paragraph(&outer, WP_LOOK_WARNING, text, 0);
        outer.row++;
    }
    pen->row = outer.row;
}

/* Draws a page's priority, in colour only while it is open. Returns the columns that it takes. */
static unsigned lane_draw(const struct pen *pen, const json_t *page)
{
    if (!wp_show_lane(page)[0]) {
        return 0;
    }
    bool is_stat = wp_json_is(page, "lane", "stat");
    enum wp_look look = is_stat ? WP_LOOK_STAT : WP_LOOK_URGENT;
    if (!wp_json_true(wp_show_work(page), "open")) {
        look = WP_LOOK_FAINT;
    }
    return say(pen, pen->indent, look, is_stat ? " STAT " : "urgent", 6) + 1 - pen->indent;
}

/* Draws `words` after `column` if they fit, else on the next line. Returns the column after them. */
static unsigned mark(struct pen *pen, unsigned column, enum wp_look look, const char *words)
{
    if (!words[0]) {
        return column;
    }
    column += column > pen->indent ? 2 : 0;
    if (column > pen->indent && column + wp_text_columns(words, strlen(words)) > pen->style->area.right) {
        pen->row++;
        column = pen->indent;
    }
    return paragraph(pen, look, words, column - pen->indent);
}

/* As wp_show_caution, but without a "Written at" that only repeats the message's own time. */
static bool caution_write(const json_t *message, char ret_text[WP_STATUS_SIZE])
{
    const json_t *caution = json_object_get(message, "caution");
    bool warns = wp_show_caution(message, ret_text);
    if (wp_json_is(caution, "code", "written") &&
        (uint64_t)wp_json_number(caution, "time") / MINUTE_MS == wp_show_written_ms(message) / MINUTE_MS) {
        ret_text[0] = '\0';
    }
    return warns;
}

static unsigned marks(struct pen *pen, const json_t *message, unsigned column, enum wp_look look)
{
    char text[WP_LINE_SIZE];
    wp_show_standing(message, pen->style->names, false, text);
    column = mark(pen, column, wp_show_failed(message) ? WP_LOOK_FAILED : look, text);
    char reactions[WP_LINE_SIZE];
    wp_show_reactions(message, reactions);
    column = mark(pen, column, WP_LOOK_PLAIN, reactions);
    column = mark(pen, column, WP_LOOK_WARNING, wp_show_later(message));
    bool warns = caution_write(message, text);
    column = mark(pen, column, warns ? WP_LOOK_WARNING : WP_LOOK_FAINT, text);
    warns = wp_json_is(message, "sealing", "plain");
    return mark(pen, column, warns ? WP_LOOK_WARNING : WP_LOOK_FAINT, wp_show_sealing(message));
}

/* Draws the priority and the text, and returns the column after them. */
static unsigned body(struct pen *pen, const json_t *message, enum wp_look look, bool is_whole)
{
    char *text = wp_show_text(message, is_whole);
    unsigned column = paragraph(pen, look, text ? text : "", lane_draw(pen, message));
    if (text) {
        explicit_bzero(text, strlen(text));
    }
    free(text);
    return column;
}

/* A page's two lines in a list or a conversation. */
static void card(struct pen *pen, const json_t *page, enum wp_look look, const char *note)
{
    char text[WP_LINE_SIZE] = "";
    unsigned column = pen->indent + lane_draw(pen, page);
    char *whole = wp_show_text(page, false);
    if (whole) {
        say(pen, column, look, whole, strlen(whole));
    }
    free(whole);
    pen->row++;
    wp_show_standing(page, pen->style->names, true, text);
    column = say(pen, pen->indent, wp_show_failed(page) ? WP_LOOK_FAILED : WP_LOOK_PLAIN, text, strlen(text)) + 2;
    const char *later = json_object_get(page, "headings") ? "Corrected" : wp_show_later(page);
    if (later[0]) {
        column = say(pen, column, WP_LOOK_WARNING, later, strlen(later)) + 2;
    }
    bool warns = caution_write(page, text);
    if (text[0]) {
        column = say(pen, column, warns ? WP_LOOK_WARNING : WP_LOOK_FAINT, text, strlen(text)) + 2;
    }
    say(pen, column - 1, WP_LOOK_FAINT, note, strlen(note));
}

void wp_message_row_draw(const struct wp_message_style *style, const json_t *page, enum wp_look look, const char *when)
{
    struct pen pen = {style, style->area.top, style->area.left};
    char route[WP_LINE_SIZE], note[WP_LINE_SIZE] = "";
    wp_show_route(page, style->names, route);
    wp_show_append(note, sizeof note, "· %s · %s", when, route);
    card(&pen, page, look, note);
}

int wp_message_draw(
    const struct wp_message_style *style, const json_t *message, const json_t *previous, int row)
{
    unsigned left = style->area.left, indent = TIME_COLUMNS + style->name_columns + 1;
    indent = style->area.right - left > indent + TEXT_COLUMNS_MIN ? indent : TIME_COLUMNS + 4;
    struct pen pen = {.style = style, .row = row, .indent = left + indent};
    bool mine = wp_json_true(message, "mine"), is_change = json_object_get(message, "change");
    bool is_selected = wp_json_number(message, "key") == style->selected_key;
    const char *name = mine ? "you" : is_change ? "*" : wp_json_text(message, "from");
    struct tm time = day_of(message);
    char text[40];
    above(&pen, message, previous);
    if (!json_object_get(message, "headings")) { /* A card has only a mark. */
        preface(&pen, message);
    }
    strftime(text, sizeof text, is_selected ? "%H:%M>" : "%H:%M", &time);
    say(&pen, left, is_selected ? WP_LOOK_CHOSEN : WP_LOOK_FAINT, text, strlen(text));
    say(&pen, left + TIME_COLUMNS, mine ? WP_LOOK_PLAIN : WP_LOOK_STRONG, name,
        wp_text_fit(name, strlen(name), indent - TIME_COLUMNS - 1));
    if (wp_show_work(message) && !wp_json_true(message, "is_later_report")) {
        long long unread = wp_json_number(message, "unread");
        snprintf(text, sizeof text, unread > 0 ? "· %lld new" : "", unread);
        card(&pen, message, is_selected ? WP_LOOK_CHOSEN : WP_LOOK_STRONG, text);
        say(&pen, left, WP_LOOK_FAINT, "┗━━━━", strlen("┗━━━━"));
    } else {
        enum wp_look look = is_change || json_object_get(message, "recalled") ? WP_LOOK_FAINT : WP_LOOK_PLAIN;
        marks(&pen, message, body(&pen, message, look, !wp_show_outdated(message)), WP_LOOK_FAINT);
    }
    return pen.row + 1 - row;
}

int wp_message_text_draw(const struct wp_message_style *style, const json_t *message, bool is_asked, int row)
{
    struct pen pen = {style, row, style->area.left + 2};
    if (is_asked && wp_show_outdated(message)) {
        paragraph(&pen, WP_LOOK_WARNING, "Outdated. Do not rely on this text:", 0);
        pen.row++;
    }
    body(&pen, message, WP_LOOK_STRONG, is_asked || !wp_show_outdated(message));
    for (struct pen edge = {style, row, 0}; edge.row <= pen.row; edge.row++) { /* No line can pass for a status. */
        say(&edge, style->area.left, WP_LOOK_FAINT, "┃", strlen("┃"));
    }
    return pen.row + 1 - row;
}

int wp_message_status_draw(const struct wp_message_style *style, const json_t *message, int row)
{
    struct pen pen = {style, row, style->area.left};
    const json_t *call = json_object_get(wp_show_work(message), "call");
    char phone[WP_LINE_SIZE] = "";
    if (json_object_get(call, "phone")) {
        wp_label_name(style->names, wp_json_text(call, "chat"), call, phone);
        wp_show_clean(phone, sizeof phone, ": tel. ", wp_json_text(call, "phone"));
    }
    mark(&pen, marks(&pen, message, pen.indent, WP_LOOK_PLAIN), WP_LOOK_FAINT, phone);
    pen.row++;
    preface(&pen, message);
    return pen.row - row;
}

int wp_message_details_draw(const struct wp_message_style *style, const json_t *details, int row, int *ret_text_rows)
{
    struct pen pen = {style, row, style->area.left};
    char text[WP_LINE_SIZE];
    const json_t *message;
    size_t i;
    json_array_foreach(json_object_get(details, "texts"), i, message)
    {
        char when[WP_TIME_SIZE];
        wp_show_route(message, style->names, text);
        wp_show_time(wp_show_written_ms(message), when);
        wp_show_append(text, sizeof text, ", %s", when);
        paragraph(&pen, WP_LOOK_FAINT, text, 0);
        pen.row += 1 + wp_message_text_draw(style, message, true, pen.row + 1);
        *ret_text_rows = pen.row - row;
        pen.row += 1 + wp_message_status_draw(style, message, pen.row);
    }
    for (i = 0; wp_show_detail(details, i, text); i++, pen.row++) {
        paragraph(&pen, WP_LOOK_PLAIN, text, 0);
    }
    return pen.row - row;
}
