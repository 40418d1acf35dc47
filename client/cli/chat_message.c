/* Invariant: with and without a canvas the same number of rows is counted, since both go the same way. */
#include "client/cli/chat_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/show.h"
#include "client/cli/show_recall.h"
#include "client/cli/show_ring.h"
#include "client/cli/show_role.h"
#include "client/cli/show_stat.h"
#include "client/cli/show_thread.h"
#include "client/cli/text.h"

#define TIME_COLUMNS 6u /* "14:02 " */
#define TEXT_COLUMNS_MIN 10u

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

/* A sentence across the area, with a free line after it. */
static void warning(struct pen *pen, const char *text)
{
    unsigned indent = pen->indent;
    pen->indent = pen->style->area.left;
    paragraph(pen, WP_LOOK_WARNING, text, 0);
    pen->indent = indent;
    pen->row++;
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
    char text[256];
    const char *from = wp_json_text(message, "from");
    if (wp_json_true(message, "missing")) {
        snprintf(text, sizeof text, "! An earlier message is missing. Ask %s to resend it.", from);
        warning(pen, text);
    }
    if (wp_json_true(message, "unauthenticated")) {
        snprintf(text, sizeof text, "! This message may not be from %s. Call before you act on it.", from);
        warning(pen, text);
    }
    if (strcmp(wp_json_text(json_object_get(message, "withdrawn"), "reason"), "replaced") == 0) {
        warning(pen, "! This message is outdated. Do not rely on it.");
    }
    if (wp_json_true(message, "non_member")) {
        warning(pen, "! The sender is not in this team.");
    }
    if (wp_json_true(message, "replaced")) {
        warning(pen, "! This message replaces a forged one. Tell your administrator.");
    }
    if (wp_json_true(message, "changed")) {
        snprintf(text, sizeof text,
            "! Safety number changed: %s has a new device. To check it, run: wardpost verify %s", from, from);
        warning(pen, text);
    }
    if (wp_show_overtaken(message)[0]) {
        snprintf(text, sizeof text, "! This message is %s.", wp_show_overtaken(message));
        warning(pen, text);
    }
    char late[80];
    wp_show_late(message, late, sizeof late);
    if (late[0]) {
        snprintf(text, sizeof text, "! This message is %s.", late);
        warning(pen, text);
    }
    char claimed[80];
    wp_show_claimed(message, claimed, sizeof claimed);
    if (claimed[0]) {
        snprintf(text, sizeof text, "! This message was %s.", claimed);
        warning(pen, text);
    }
    char words[WP_THREAD_TEXT_SIZE];
    wp_show_unsigned(message, words);
    if (words[0]) {
        warning(pen, words);
    }
    wp_show_quote(json_object_get(message, "quote"), words);
    if (words[0]) { /* It begins left of the text, where no sender can write. */
        say(pen, pen->style->area.left + TIME_COLUMNS, WP_LOOK_FAINT, words, strlen(words));
        pen->row++;
    }
}

/* Says, on a line of its own, which role or person the message was for. */
static void addressed(struct pen *pen, const json_t *message)
{
    char words[WP_ROLE_TEXT_SIZE], text[WP_ROLE_TEXT_SIZE + 64];
    wp_show_addressed(message, words);
    const char *why = wp_show_why_here(message);
    if (words[0] || why[0]) {
        snprintf(
            text, sizeof text, "%s%s%s", words + strspn(words, ", "), words[0] && why[0] ? "; " : "", why);
        pen->row++;
        paragraph(pen, why[0] ? WP_LOOK_WARNING : WP_LOOK_FAINT, text, 0);
    }
}

/* Time, name and lane; returns how many columns the lane takes of the first line of text. */
static unsigned heading(struct pen *pen, const json_t *message)
{
    const char *lane = wp_json_text(message, "lane");
    bool mine = wp_json_true(message, "mine"), stat = strcmp(lane, "stat") == 0;
    const char *name = mine                                 ? "you"
                       : json_object_get(message, "change") ? "*"
                                                            : wp_json_text(message, "from");
    struct tm time = day_of(message);
    char when[8];
    strftime(when, sizeof when, "%H:%M", &time);
    say(pen, pen->style->area.left, WP_LOOK_FAINT, when, strlen(when));
    say(pen, pen->style->area.left + TIME_COLUMNS, mine ? WP_LOOK_MINE : WP_LOOK_STRONG, name,
        wp_text_fit(name, strlen(name), pen->indent - pen->style->area.left - TIME_COLUMNS - 1));
    if (!stat && strcmp(lane, "urgent") != 0) {
        return 0;
    }
    const char *tag = stat ? " STAT " : "urgent";
    return say(pen, pen->indent, stat ? WP_LOOK_STAT : WP_LOOK_URGENT, tag, strlen(tag)) + 1 - pen->indent;
}

/* Delivery and sealing go behind the text when they fit, else on the next line. */
static void status(struct pen *pen, const json_t *message, unsigned column)
{
    char state[96], failure[400];
    const char *sealing = wp_show_sealing(message);
    const char *words[] = {state, sealing};
    const enum wp_look looks[] = {WP_LOOK_FAINT, WP_LOOK_WARNING};
    wp_show_status(message, state, sizeof state);
    wp_show_failure(message, failure, sizeof failure);
    for (size_t i = 0; i < 2; i++) {
        unsigned columns = wp_text_columns(words[i], strlen(words[i]));
        if (columns == 0) {
            continue;
        }
        if (column + 2 + columns > pen->style->area.right) {
            pen->row++;
            column = pen->indent - 2;
        }
        column = say(pen, column + 2, looks[i], words[i], strlen(words[i]));
    }
    addressed(pen, message);
    if (failure[0]) {
        pen->row++;
        paragraph(pen, WP_LOOK_FAILED, failure, 0);
    }
    char answer[WP_STAT_TEXT_SIZE];
    wp_show_acknowledgement(message, answer);
    if (answer[0]) {
        bool alarming =
            wp_show_alarm(message) || wp_show_answer_failed(message) || wp_show_recall_failed(message);
        pen->row++;
        paragraph(pen, alarming ? WP_LOOK_FAILED : WP_LOOK_STRONG, answer, 0);
    }
    char locked[200];
    wp_show_warning(message, locked, sizeof locked);
    if (locked[0]) {
        pen->row++;
        paragraph(pen, WP_LOOK_WARNING, locked, 0);
    }
    const json_t *rings = json_object_get(message, "rings");
    for (size_t i = 0; i < json_array_size(rings); i++) {
        char ring[WP_RING_TEXT_SIZE];
        wp_show_ring(message, json_array_get(rings, i), ring);
        if (ring[0]) {
            pen->row++;
            paragraph(pen, WP_LOOK_FAINT, ring, 0);
        }
    }
    char planned[WP_ROLE_TEXT_SIZE];
    wp_show_planned(message, planned);
    if (planned[0]) {
        pen->row++;
        paragraph(pen, WP_LOOK_FAINT, planned, 0);
    }
    char progress[WP_THREAD_TEXT_SIZE];
    wp_show_progress(message, progress);
    if (progress[0]) {
        pen->row++;
        paragraph(pen, wp_json_true(message, "taken") ? WP_LOOK_WARNING : WP_LOOK_FAINT, progress, 0);
    }
}

int wp_message_draw(
    const struct wp_message_style *style, const json_t *message, const json_t *previous, int row)
{
    unsigned wide = style->area.right - style->area.left;
    unsigned indent = TIME_COLUMNS + style->name_columns + 1;
    indent = wide > indent + TEXT_COLUMNS_MIN ? indent : TIME_COLUMNS + 4;
    struct pen pen = {.style = style, .row = row, .indent = style->area.left + indent};
    char *text = wp_show_text(message, true);
    const char *lane = wp_json_text(message, "lane");
    bool closed = strcmp(wp_json_text(message, "state"), "unreadable") == 0;
    above(&pen, message, previous);
    unsigned first = heading(&pen, message);
    enum wp_look look = closed ? WP_LOOK_WARNING : strcmp(lane, "stat") == 0 ? WP_LOOK_STRONG : WP_LOOK_PLAIN;
    look = json_object_get(message, "change") || json_object_get(message, "recalled") ? WP_LOOK_FAINT : look;
    unsigned column = paragraph(&pen, look, text ? text : "", first);
    status(&pen, message, column);
    if (text) {
        explicit_bzero(text, strlen(text));
    }
    free(text);
    return pen.row + 1 - row;
}
