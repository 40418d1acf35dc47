/* The screen of a conversation, from its end upwards, and of the list. A wide terminal shows both beside each
 * other. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/chat_message.h"
#include "client/cli/chat_new.h"
#include "client/cli/chat_state.h"
#include "client/cli/chat_target.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_role.h"
#include "client/cli/show_stat.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define BESIDE_COLUMNS 100u /* from here on the list stays beside the conversation */
#define LIST_COLUMNS 28u
#define NAME_COLUMNS_MAX 14u
#define BESIDE_TEXT_COLUMNS 28U /* Recipients precede the prompt if they need at most half of the rest. */
#define INPUT_ROWS_MAX 6
#define BANNER_ROWS_MAX 4
#define BANNER_COLUMNS_MIN 12u

/* Word-wraps `text` into at most `rows_max` rows and returns their number. Only counts if `canvas` is NULL.
 */
static int wrap(struct wp_canvas *canvas, int top, int rows_max, unsigned left, unsigned right,
    enum wp_look look, const char *text)
{
    int rows = 0;
    for (size_t size = strlen(text), next; size > 0 && rows < rows_max; text += next, size -= next, rows++) {
        size_t line = wp_text_line(text, size, right > left + 1 ? right - left - 1 : 1, &next);
        if (canvas) {
            wp_canvas_put(canvas, top + rows, left, right, look, text, line);
        }
    }
    return rows;
}

/* In other conversations than the open one; `ret_stat` is one with a STAT message, or NULL. */
static json_int_t unread_elsewhere(const struct wp_chat *chat, const json_t **ret_stat)
{
    json_int_t count = 0;
    const json_t *row;
    size_t i;
    *ret_stat = NULL;
    json_array_foreach(chat->chats, i, row)
    {
        const char *name = wp_json_text(row, "chat");
        json_int_t unread = wp_json_number(row, "unread");
        if (unread > 0 && chat->mode == WP_CHAT_TALK && strcmp(name, chat->name) != 0) {
            count += unread;
            *ret_stat = wp_json_true(row, "stat") ? row : *ret_stat;
        }
    }
    return count;
}

static const json_t *contact_of(const struct wp_chat *chat)
{
    struct wp_address peer = wp_address_parse_chat(chat->name);
    const json_t *contact;
    size_t i;
    json_array_foreach(chat->contacts, i, contact)
    {
        if (peer.kind == WP_ADDRESS_USER && strcmp(wp_json_text(contact, "user"), peer.name) == 0) {
            return contact;
        }
    }
    return NULL;
}

/* Tells the agent, once, that an unread message's text is on the screen. */
static void preview_note(struct wp_chat *chat, const json_t *message)
{
    if (wp_show_new(message) && !wp_json_true(message, "previewed")) {
        json_object_set_new((json_t *)(uintptr_t)message, "previewed", json_true());
        wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", "previewed", "key", wp_json_number(message, "key")));
    }
}

/* The newest STAT that awaits this user's answer. Returns the next free row. */
static int stat_banner_draw(struct wp_chat *chat, struct wp_canvas *canvas, int row)
{
    static const char answer_tag[] = " STAT  Ctrl-G acknowledge ", show_tag[] = " STAT  Ctrl-G show ";
    const json_t *waiting = wp_chat_acknowledgeable(chat);
    wp_answers_banner(&chat->answers, waiting);
    char *text = waiting ? wp_show_text(waiting, false) : NULL, *line;
    char addressed[WP_ROLE_TEXT_SIZE];
    wp_show_addressed(waiting, addressed);
    if (json_object_get(waiting, "group")) {
        char group[WP_LABEL_SIZE];
        wp_label_chat(waiting, group);
        snprintf(addressed, sizeof addressed, " in %.600s", group);
    }
    char taken[WP_NAME_SIZE_MAX + 40] = "";
    if (wp_show_taker(waiting)[0]) {
        bool verified = wp_json_true(json_object_get(waiting, "acknowledged"), "verified");
        snprintf(taken, sizeof taken, " (%sacknowledged by %.64s)", verified ? "" : "server: ", wp_show_taker(waiting));
    }
    if (!text || asprintf(&line, "%s%s%s: %s%s", wp_json_text(waiting, "from"), addressed, taken,
                     wp_show_caution(waiting), text) < 0) {
        free(text);
        return row;
    }
    int rows_max = canvas->rows >= 16 ? BANNER_ROWS_MAX : 1;
    unsigned left = sizeof answer_tag + 1;
    preview_note(chat, waiting);
    if (canvas->columns >= left + BANNER_COLUMNS_MIN && row + rows_max <= (int)canvas->rows &&
        wrap(NULL, 0, rows_max + 1, left, canvas->columns, WP_LOOK_STRONG, line) <= rows_max) {
        wp_answers_shown(&chat->answers, waiting, WP_SHOWN_WHOLE);
    }
    bool seen = wp_answers_seen(&chat->answers, wp_json_number(waiting, "key"));
    left = wp_canvas_say(canvas, row, 1, canvas->columns, WP_LOOK_STAT, seen ? answer_tag : show_tag) + 1;
    int rows = wrap(canvas, row, rows_max, left, canvas->columns, WP_LOOK_STRONG, line);
    if (seen && rows_max > 1 && wp_json_true(waiting, "declinable")) {
        wp_canvas_say(canvas, row + 1, 8, left, WP_LOOK_STRONG, "Ctrl-R decline");
        rows = rows > 1 ? rows : 2;
    }
    free(line);
    free(text);
    return row + rows;
}

/* The STAT messages without an answer, and the recipient's duty status. Returns the next free row. */
static int banners_draw(struct wp_chat *chat, struct wp_canvas *canvas, int row)
{
    int rows_max = canvas->rows >= 16 ? 3 : 1;
    char text[WP_STAT_TEXT_SIZE], line[WP_STAT_TEXT_SIZE + 32];
    row = stat_banner_draw(chat, canvas, row);
    if (chat->overdue) {
        const json_t *message = json_array_get(chat->overdue, 0);
        bool stat = json_object_get(message, "overdue");
        wp_show_acknowledgement(message, text);
        snprintf(line, sizeof line, "%s  Ctrl-X dismiss%s", text,
            wp_json_true(message, "closable") ? "  Ctrl-T close" : "");
        unsigned column = wp_canvas_say(canvas, row, 1, canvas->columns, stat ? WP_LOOK_STAT : WP_LOOK_URGENT,
                              stat ? " STAT " : "urgent") +
                          1;
        row += wrap(canvas, row, rows_max, column, canvas->columns, WP_LOOK_FAILED, line);
    }
    if (chat->mode == WP_CHAT_TALK && json_object_get(chat->profile, "role")) {
        char holder[WP_ROLE_TEXT_SIZE];
        wp_show_holder(chat->profile, holder);
        const json_t *person = json_object_get(chat->profile, "holder");
        bool is_ready = person && !json_object_get(person, "warning") && !wp_json_true(person, "off_duty");
        enum wp_look look = is_ready ? WP_LOOK_FAINT : WP_LOOK_WARNING;
        return row + wrap(canvas, row, rows_max, 1, canvas->columns, look, holder);
    }
    wp_show_duty(wp_address_of_chat(chat->name), chat->mode == WP_CHAT_TALK ? chat->profile : NULL, text);
    return row + wrap(canvas, row, rows_max, 1, canvas->columns, WP_LOOK_WARNING, text);
}

/* The first row, and below it what a person must know: STAT elsewhere, no connection. Returns the rows taken.
 */
static int head_draw(struct wp_chat *chat, struct wp_canvas *canvas, uint64_t now_ms)
{
    const json_t *contact = chat->mode == WP_CHAT_TALK ? contact_of(chat) : NULL;
    const json_t *stat;
    const char *you = canvas->columns < 40 ? "" : "you are "; /* else it seems to be said of the name */
    char right[96] = "", count[40] = "", left[WP_LABEL_SIZE + 32], offline[400];
    json_int_t unread = unread_elsewhere(chat, &stat);
    if (unread > 0 && canvas->columns >= 50) {
        snprintf(count, sizeof count, "%lld unread elsewhere  ", (long long)unread);
    }
    if (chat->state) {
        const char *connection = wp_json_true(chat->state, "online") ? "online" : "offline";
        snprintf(right, sizeof right, "%s%s%s ", count, you, connection);
    }
    if (chat->mode == WP_CHAT_TALK) {
        char label[WP_LABEL_SIZE];
        wp_label_user(chat->name, wp_chat_open_row(chat), label);
        const json_t *group = json_object_get(wp_chat_open_row(chat), "group");
        long long members = wp_json_number(group, "members");
        if (members > 0) {
            snprintf(left, sizeof left, " %s  %lld member%s", label, members, members == 1 ? "" : "s");
        } else {
            snprintf(
                left, sizeof left, " %s%s", label, wp_json_true(contact, "verified") ? "  ✓ verified" : "");
        }
    } else if (chat->found) {
        snprintf(left, sizeof left, " %zu found", json_array_size(chat->found));
    } else {
        snprintf(left, sizeof left, " wardpost  %s", wp_json_text(chat->state, "user"));
    }
    unsigned columns = wp_text_columns(right, strlen(right)), end = canvas->columns;
    wp_canvas_fill(canvas, 0, 0, canvas->columns, WP_LOOK_BAR, " ");
    if (columns + 12 <= canvas->columns) {
        end -= columns;
        wp_canvas_say(canvas, 0, end, canvas->columns, WP_LOOK_BAR, right);
    }
    wp_canvas_say(canvas, 0, 0, end - 1, WP_LOOK_BAR, left);
    wp_show_offline(chat->state, now_ms, offline, sizeof offline);
    int row = 1, rows_end = canvas->rows >= 12  ? 4
                            : canvas->rows >= 7 ? 2
                                                : 1; /* a small screen is for messages */
    if (stat && row < rows_end &&
        strcmp(wp_json_text(stat, "chat"), wp_json_text(wp_chat_acknowledgeable(chat), "chat")) != 0) {
        unsigned column = wp_canvas_say(canvas, row, 1, canvas->columns, WP_LOOK_STAT, " STAT ") + 1;
        char label[WP_LABEL_SIZE];
        wp_label_chat(stat, label);
        snprintf(left, sizeof left, "unread from %s (press Esc)", label);
        wp_canvas_say(canvas, row++, column, canvas->columns, WP_LOOK_STRONG, left);
    }
    row += wrap(canvas, row, rows_end - row, 1, canvas->columns, WP_LOOK_WARNING, offline);
    return banners_draw(chat, canvas, row);
}

/* -- the list */

/* The column of names is wider when there are display names to show. */
static unsigned list_name_columns(const struct wp_chat *chat, const struct wp_area *area)
{
    unsigned third = (area->right - area->left) / 3;
    for (size_t i = 0; third > NAME_COLUMNS_MAX && i < json_array_size(chat->chats); i++) {
        const json_t *row = json_array_get(chat->chats, i);
        if (json_object_get(row, "name") || json_object_get(row, "group")) {
            return third;
        }
    }
    return NAME_COLUMNS_MAX;
}

static void list_row_draw(struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area, int row,
    size_t index, uint64_t now_ms)
{
    const json_t *entry = json_array_get(wp_chat_rows(chat), index), *last = wp_show_preview(entry);
    const char *name = wp_json_text(entry, "chat");
    json_int_t unread = wp_json_number(entry, "unread");
    bool stat = wp_json_true(entry, "stat"), stat_last = strcmp(wp_json_text(last, "lane"), "stat") == 0;
    bool urgent = wp_json_true(entry, "urgent");
    bool chosen =
        chat->mode == WP_CHAT_TALK && !chat->found ? strcmp(name, chat->name) == 0 : index == chat->chosen;
    enum wp_look look = chosen ? WP_LOOK_CHOSEN : unread ? WP_LOOK_STRONG : WP_LOOK_PLAIN;
    unsigned right = area->right, name_end = area->left + 6 + list_name_columns(chat, area);
    char label[WP_LABEL_SIZE];
    if (json_object_get(last, "group")) {
        wp_label_chat(last, label);
    } else {
        wp_label_user(name, right - area->left > LIST_COLUMNS ? entry : NULL, label);
    }
    char count[16] = "", when[32];
    if (unread > 0) {
        snprintf(count, sizeof count, unread > 99 ? "99+" : "%lld", (long long)unread);
    }
    wp_show_when(wp_show_written_ms(last), wp_show_now_ms(chat->state, now_ms), when, sizeof when);
    wp_canvas_fill(canvas, row, area->left, right, look, " ");
    wp_canvas_say(canvas, row, area->left + 4 - (unsigned)strlen(count), right, look, count);
    wp_canvas_say(canvas, row, area->left + 5, right > name_end ? name_end : right, look, label);
    if (right - area->left <= LIST_COLUMNS) {
        bool open = wp_json_text(entry, "open")[0];
        const char *end = stat ? " STAT " : urgent ? "urgent" : open ? "open" : when;
        unsigned columns = wp_text_columns(end, strlen(end));
        bool fits = wp_text_columns(label, strlen(label)) + 7 + columns <= right - area->left;
        wp_canvas_say(canvas, row, fits || stat || urgent || open ? right - columns - 1 : right, right,
            stat     ? WP_LOOK_STAT
            : urgent ? WP_LOOK_URGENT
            : chosen ? look
                     : WP_LOOK_FAINT,
            end);
        return;
    }
    unsigned column = name_end + 1;
    wp_canvas_say(canvas, row, column, right, chosen ? look : WP_LOOK_FAINT, when);
    column = wp_canvas_say(canvas, row, column + 11, right, chosen ? look : WP_LOOK_WARNING, wp_json_text(entry, "open"));
    if (stat || stat_last) {
        column = wp_canvas_say(canvas, row, column, right, WP_LOOK_STAT, " STAT ") + 1;
        column = wp_canvas_say(canvas, row, column, right, look, stat_last ? "" : "unread; ");
    }
    if (urgent && !stat) {
        bool urgent_last = strcmp(wp_json_text(last, "lane"), "urgent") == 0;
        column = wp_canvas_say(canvas, row, column, right, WP_LOOK_URGENT, "urgent") + 1;
        column = wp_canvas_say(canvas, row, column, right, look, urgent_last ? "" : "unread; ");
    }
    if (wp_show_list_failure(last)) {
        column = wp_canvas_say(canvas, row, column, right, chosen ? look : WP_LOOK_FAILED, "✗ ");
    }
    char writer[WP_THREAD_TEXT_SIZE];
    wp_show_writer(last, writer);
    column = wp_canvas_say(canvas, row, column, right, look, writer);
    column =
        wp_canvas_say(canvas, row, column, right, chosen ? look : WP_LOOK_WARNING, wp_show_caution(last));
    preview_note(chat, last);
    char *text = wp_show_text(last, false);
    wp_canvas_say(canvas, row, column, right, look, text ? text : "");
    free(text);
}

static void list_draw(
    struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area, uint64_t now_ms)
{
    size_t count = json_array_size(wp_chat_rows(chat)),
           rows = area->bottom > area->top ? (size_t)(area->bottom - area->top) : 0;
    size_t chosen = chat->mode == WP_CHAT_TALK && !chat->found ? 0 : chat->chosen;
    size_t first = chosen >= rows ? chosen + 1 - rows : 0;
    chat->rows = rows;
    if (count == 0 && area->right - area->left > LIST_COLUMNS) {
        wp_canvas_say(canvas, area->top + 1, area->left + 2, area->right, WP_LOOK_PLAIN, "No messages yet.");
        wrap(canvas, area->top + 2, area->bottom - area->top - 2, area->left + 2, area->right, WP_LOOK_PLAIN,
            "Press n and type a name, such as bob, or #icu for a team.");
    }
    for (size_t i = 0; i < rows && first + i < count; i++) {
        list_row_draw(chat, canvas, area, area->top + (int)i, first + i, now_ms);
    }
}

/* -- the conversation */

static unsigned name_columns(const struct wp_chat *chat, unsigned wide)
{
    unsigned columns = 3, most = wide / 5 < 7 ? 7 : wide / 5 > NAME_COLUMNS_MAX ? NAME_COLUMNS_MAX : wide / 5;
    const json_t *message;
    size_t i;
    json_array_foreach(chat->messages, i, message)
    {
        unsigned more = (unsigned)strlen(wp_json_text(message, "from")); /* names are ASCII */
        bool named = !wp_json_true(message, "mine") && !json_object_get(message, "change");
        columns = named && more > columns ? more : columns;
    }
    return columns < most ? columns : most;
}

/* The number of messages up to the one that the view hangs on. */
static size_t messages_above(const struct wp_chat *chat)
{
    size_t count = json_array_size(chat->messages);
    while (chat->scroll > 0 && count > 0 &&
           wp_json_number(json_array_get(chat->messages, count - 1), "key") > chat->bottom_key) {
        count--;
    }
    return count;
}

/* From the end upwards; those whose end is on the screen were read then, and have the member "seen". Returns
 * the row where the oldest message begins, or that of one that fills the area. */
static int talk_draw(struct wp_chat *chat, struct wp_message_style *style, int row)
{
    struct wp_canvas *canvas = style->canvas;
    json_int_t from = 0, until = 0;
    for (size_t i = messages_above(chat); i > 0 && row > style->area.top; i--) {
        json_t *message = json_array_get(chat->messages, i - 1),
               *previous = i > 1 ? json_array_get(chat->messages, i - 2) : NULL;
        json_int_t key = wp_json_number(message, "key");
        if (canvas && row <= style->area.bottom && !chat->jump && wp_show_new(message) &&
            !wp_json_true(message, "seen")) {
            json_object_set_new(message, "seen", json_true());
            from = key;
            until = until ? until : key;
        }
        bool end_shown = row <= style->area.bottom;
        style->canvas = NULL;
        row -= wp_message_draw(style, message, previous, 0);
        style->canvas = canvas;
        if (canvas && row < style->area.bottom) {
            wp_message_draw(style, message, previous, row);
            wp_answers_shown(&chat->answers, message,
                (row >= style->area.top ? WP_SHOWN_START : 0) | (end_shown ? WP_SHOWN_END : 0));
            chat->shown_key = chat->shown_key ? chat->shown_key : key;
        }
    }
    if (until) {
        wp_chat_ask(chat, json_pack("{s:s, s:s, s:I, s:I}", "do", "read", "chat", chat->name, "from", from,
                              "until", until));
    }
    return row;
}

/* Begins with this message in the first row, when it and those after it fill more than a page. */
static void message_jump(struct wp_chat *chat, struct wp_message_style *style, json_int_t key)
{
    size_t count = json_array_size(chat->messages);
    unsigned rows = 0;
    const json_t *message = NULL;
    for (size_t i = count; i > 0 && key && wp_json_number(message, "key") != key; i--) {
        message = json_array_get(chat->messages, i - 1);
        rows += (unsigned)wp_message_draw(
            style, message, i > 1 ? json_array_get(chat->messages, i - 2) : NULL, 0);
    }
    if (rows > chat->page) {
        chat->scroll = rows - chat->page;
        chat->bottom_key = wp_json_number(json_array_get(chat->messages, count - 1), "key");
    }
}

/* The message that was found, or the first new one, is shown when everything behind it is here. */
static void view_jump(struct wp_chat *chat, struct wp_message_style *style)
{
    json_int_t key = wp_json_number(json_array_get(chat->messages, 0), "key");
    bool stat, behind = chat->sought_key ? key > chat->sought_key : wp_chat_older_new(chat, &stat) > 0;
    if (behind && !chat->older_done) {
        wp_chat_older(chat);
    } else if (key > 0) {
        message_jump(chat, style, chat->sought_key ? chat->sought_key : chat->unread_key);
        chat->sought_key = 0;
        chat->jump = false;
    }
}

/* Older messages are asked for a page before they are seen. Scrolled past the first message: goes back to
 * where it stands in the first row. */
static void messages_draw(struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area)
{
    struct wp_message_style style = {.area = *area,
        .name_columns = name_columns(chat, area->right - area->left),
        .unread_key = chat->unread_key};
    chat->page = area->bottom > area->top ? (unsigned)(area->bottom - area->top) : 1;
    if (chat->jump) {
        view_jump(chat, &style);
    }
    style.area.top -= (int)chat->page;
    int top = talk_draw(chat, &style, area->bottom + (int)chat->scroll);
    if (top > style.area.top) {
        wp_chat_older(chat);
    }
    if (top > area->top) {
        unsigned past = (unsigned)(top - area->top);
        chat->scroll = chat->scroll > past ? chat->scroll - past : 0;
    }
    style.area.top = area->top;
    style.canvas = canvas;
    chat->shown_key = 0;
    talk_draw(chat, &style, area->bottom + (int)chat->scroll);
}

/* -- what is typed */

struct input_row {
    size_t first;
    size_t size;
};

/* Cuts the text into rows of `columns`; the rows that are shown end with, or hold, the one with the cursor.
 */
static int input_rows(const struct wp_edit *edit, unsigned columns, int rows_max,
    struct input_row rows[INPUT_ROWS_MAX], int *ret_cursor)
{
    size_t at = 0;
    int count = 0;
    *ret_cursor = -1;
    for (;;) {
        const char *end = memchr(edit->text + at, '\n', edit->size - at);
        size_t whole = end ? (size_t)(end - edit->text) - at : edit->size - at;
        size_t fit = wp_text_fit(edit->text + at, whole, columns);
        bool cut = fit < whole;
        if (count == rows_max) {
            if (*ret_cursor >= 0) {
                return count;
            }
            memmove(rows, rows + 1, (size_t)(rows_max - 1) * sizeof rows[0]);
            count--;
        }
        rows[count] = (struct input_row){at, fit};
        if (edit->cursor >= at && (cut ? edit->cursor < at + fit : edit->cursor <= at + fit)) {
            *ret_cursor = count;
        }
        count++;
        if (!cut && !end) {
            return count;
        }
        at += fit + (cut ? 0 : 1);
    }
}

/* "to bob", "to #icu" or "to ann, cem". A list that may be cut off begins with its length. */
static void recipients_write(const struct wp_chat *chat, char ret_text[WP_THREAD_TEXT_SIZE])
{
    char label[WP_LABEL_SIZE];
    json_t *people = wp_target_people(chat);
    const json_t *row = wp_chat_open_row(chat);
    wp_label_user(chat->name, json_object_get(row, "group") ? row : NULL, label);
    snprintf(ret_text, WP_THREAD_TEXT_SIZE, "to %s", people ? "" : label);
    if (json_array_size(people) > 3) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "%zu people: ", json_array_size(people));
    }
    wp_show_people(ret_text, WP_THREAD_TEXT_SIZE, "", people);
    json_decref(people);
}

/* Word-wraps `text` into the rows before `bottom`, and returns the first of them. */
static int wrap_above(struct wp_canvas *canvas, int bottom, int rows_max, unsigned left, enum wp_look look, const char *text)
{
    int rows = wrap(NULL, 0, rows_max, left, canvas->columns, look, text);
    return bottom - wrap(canvas, bottom - rows, rows, left, canvas->columns, look, text);
}

/* The line editor, with its recipients, in the last rows before `bottom`; returns its first row. */
static int input_draw(const struct wp_chat *chat, struct wp_canvas *canvas, unsigned left, int bottom)
{
    static const enum wp_look looks[] = {WP_LOOK_FAINT, WP_LOOK_URGENT, WP_LOOK_STAT};
    static const char *const prompts[] = {"routine", "urgent", " STAT "};
    bool name = chat->mode != WP_CHAT_TALK;
    struct input_row rows[INPUT_ROWS_MAX];
    unsigned column = left + 1;
    int at, most = bottom / 3 < 1 ? 1 : bottom / 3 > INPUT_ROWS_MAX ? INPUT_ROWS_MAX : bottom / 3;
    const char *prompt = chat->mode == WP_CHAT_FIND ? "search" : name ? "to" : prompts[chat->lane];
    char to[WP_THREAD_TEXT_SIZE] = "";
    if (!name) {
        recipients_write(chat, to);
    }
    unsigned to_columns = wp_text_columns(to, strlen(to));
    bool beside = to[0] && 2 * to_columns + BESIDE_TEXT_COLUMNS <= canvas->columns - left;
    unsigned prompt_column = column + (beside ? to_columns + 1 : 0);
    column = prompt_column + (unsigned)strlen(prompt) + 2;
    unsigned wide = canvas->columns > column + 2 ? canvas->columns - column - 1 : 2;
    int count = input_rows(&chat->edit, wide, most, rows, &at);
    int top = bottom - count;
    wp_canvas_say(canvas, top, prompt_column, canvas->columns, name ? WP_LOOK_STRONG : looks[chat->lane], prompt);
    wp_canvas_say(canvas, top, column - 2, canvas->columns, WP_LOOK_STRONG, ">");
    for (int i = 0; i < count; i++) {
        wp_canvas_put(canvas, top + i, column, canvas->columns, WP_LOOK_PLAIN,
            chat->edit.text + rows[i].first, rows[i].size);
    }
    if (at >= 0) {
        canvas->cursor = true;
        canvas->cursor_row = (unsigned)(top + at);
        canvas->cursor_column =
            column + wp_text_columns(chat->edit.text + rows[at].first, chat->edit.cursor - rows[at].first);
    }
    return wrap_above(canvas, top + beside, most, left + 1, WP_LOOK_STRONG, to);
}

/* What Enter does besides sending, in the rows before `bottom`. Returns the first of them. */
static int reply_draw(const struct wp_chat *chat, struct wp_canvas *canvas, unsigned left, int bottom)
{
    char text[WP_ANSWERS_TEXT_SIZE] = "";
    json_t *plan = chat->edit.size == 0 ? wp_target_plan(chat) : NULL;
    const json_t *reply = plan ? plan : wp_answers_reply(&chat->answers, chat->name);
    json_t *people = wp_target_people(chat);
    if (!people) {
        wp_answers_describe(reply, chat->edit.text, text);
    }
    json_decref(people);
    json_decref(plan);
    wp_target_describe(chat, text, sizeof text);
    return wrap_above(canvas, bottom, bottom >= 12 ? 5 : 1, left + 1, WP_LOOK_WARNING, text);
}

/* Where something new stands that was not on the screen yet, a STAT message before others. False: nowhere. */
static bool unseen_say(const struct wp_chat *chat, bool *ret_stat, char *ret_text, size_t text_size)
{
    json_int_t above = wp_chat_older_new(chat, ret_stat), below = 0;
    bool up = *ret_stat;
    const json_t *message;
    size_t i;
    json_array_foreach(chat->messages, i, message)
    {
        if (wp_show_new(message) && !wp_json_true(message, "seen")) {
            bool before = wp_json_number(message, "key") < chat->shown_key;
            above += before;
            below += !before;
            if (!*ret_stat && strcmp(wp_json_text(message, "lane"), "stat") == 0) {
                *ret_stat = true;
                up = before;
            }
        }
    }
    up = *ret_stat ? up : below == 0;
    const char *where = up ? "above: PgUp" : "below: PgDn";
    if (*ret_stat) {
        snprintf(ret_text, text_size, "unread %s", where);
    } else {
        snprintf(ret_text, text_size, "%lld new %s", (long long)(up ? above : below), where);
    }
    return above + below > 0;
}

static void hint_draw(const struct wp_chat *chat, struct wp_canvas *canvas, unsigned left, int row)
{
    static const char *const hints[] = {[WP_CHAT_LIST] = "Enter open  n new  / search  d delete  q quit",
        [WP_CHAT_TALK] = "Enter send  Tab urgent  Ctrl-Q quote  Esc chats  Ctrl-C quit",
        [WP_CHAT_NAME] = "Enter open  ↑↓ choose  Esc back",
        [WP_CHAT_FIND] = "Enter search all chats  Esc back"};
    static const char *const lanes[] = {[WP_CHAT_ROUTINE] = "Tab urgent  Esc chats  Ctrl-C quit",
        [WP_CHAT_URGENT] = "Enter send as urgent  Tab STAT",
        [WP_CHAT_STAT] = "Enter send with STAT alert  Tab routine"};
    char unseen[64];
    bool stat = false;
    unsigned column = left + 1;
    bool small = chat->mode == WP_CHAT_TALK && canvas->columns - left <= strlen(hints[WP_CHAT_TALK]);
    bool lane = small || (chat->mode == WP_CHAT_TALK && chat->lane != WP_CHAT_ROUTINE);
    const char *text = lane ? lanes[chat->lane] : hints[chat->mode];
    text = chat->found && chat->mode == WP_CHAT_LIST ? "Enter open  / search  Esc chats" : text;
    if (chat->mode == WP_CHAT_TALK) {
        const json_t *last = json_array_get(chat->messages, json_array_size(chat->messages) - 1);
        bool some = unseen_say(chat, &stat, unseen, sizeof unseen), end = chat->scroll == 0;
        text = end && !stat && wp_show_kept(last) ? "Ctrl-Y send unencrypted from now on"
               : some                             ? unseen
               : end                              ? text
                                                  : "PgUp older  PgDn newer";
    }
    if (stat) {
        column = wp_canvas_say(canvas, row, column, canvas->columns, WP_LOOK_STAT, " STAT ") + 1;
    }
    const json_t *waiting = wp_chat_acknowledgeable(chat);
    if (!stat && wp_json_true(waiting, "declinable") &&
        wp_answers_seen(&chat->answers, wp_json_number(waiting, "key"))) {
        column = wp_canvas_say(canvas, row, column, canvas->columns, WP_LOOK_STRONG, "Ctrl-R decline  ");
    }
    if (!stat && !waiting && !chat->overdue && wp_chat_closable(chat)) {
        column = wp_canvas_say(canvas, row, column, canvas->columns, WP_LOOK_FAINT, "Ctrl-T close STAT  ");
    } else if (!stat && !waiting && !wp_chat_closable(chat) && wp_chat_taken(chat)) {
        column = wp_canvas_say(canvas, row, column, canvas->columns, WP_LOOK_FAINT, "Ctrl-T done  ");
    }
    if (text == hints[WP_CHAT_LIST] && column + strlen(text) > canvas->columns) {
        text = strstr(text, "n new");
    }
    wp_canvas_say(canvas, row, column, canvas->columns, stat ? WP_LOOK_STRONG : WP_LOOK_FAINT, text);
}

void wp_chat_draw(struct wp_chat *chat, struct wp_canvas *canvas, uint64_t now_ms)
{
    int bottom = (int)canvas->rows;
    struct wp_area area = {.top = head_draw(chat, canvas, now_ms), .right = canvas->columns};
    bool beside = chat->mode == WP_CHAT_TALK && canvas->columns >= BESIDE_COLUMNS;
    unsigned left = beside ? LIST_COLUMNS + 1 : 0;
    char *clean = wp_text_clean(chat->notice, strlen(chat->notice), false);
    const char *notice = clean ? clean : "";
    char question[WP_ANSWERS_TEXT_SIZE];
    if (chat->answers.asking) {
        const json_t *reply = wp_answers_reply(&chat->answers, chat->name);
        snprintf(question, sizeof question,
            "Not sent yet: this answers the STAT%s from %s.\nCtrl-G send and take it  Ctrl-R send and pass it on  Esc back",
            json_array_size(json_object_get(reply, "keys")) > 1 ? " messages" : "", wp_json_text(reply, "writer"));
        notice = bottom < 12 ? "Ctrl-G take it  Ctrl-R pass it on" : question;
    }
    int notice_rows =
        wrap(NULL, 0, bottom < 8 ? 1 : bottom / 4, left + 1, canvas->columns, WP_LOOK_FAILED, notice);
    bottom -= notice_rows ? notice_rows : bottom > 6;
    if (beside) {
        struct wp_area list = {area.top, (int)canvas->rows, 0, LIST_COLUMNS};
        list_draw(chat, canvas, &list, now_ms);
        for (int row = area.top; row < (int)canvas->rows; row++) {
            wp_canvas_say(canvas, row, LIST_COLUMNS, LIST_COLUMNS + 1, WP_LOOK_FAINT, "│");
        }
    }
    area.left = left + (canvas->columns >= 60);
    area.right -= canvas->columns >= 60;
    area.bottom = chat->mode == WP_CHAT_LIST ? bottom : input_draw(chat, canvas, left, bottom);
    if (chat->mode == WP_CHAT_TALK) {
        area.bottom = reply_draw(chat, canvas, left, area.bottom);
        messages_draw(chat, canvas, &area);
    } else if (chat->mode == WP_CHAT_NAME) {
        wp_chat_new_draw(chat, canvas, &area);
    } else {
        area.left = 0;
        area.right = canvas->columns;
        list_draw(chat, canvas, &area, now_ms);
    }
    if (wrap(canvas, bottom, notice_rows, left + 1, canvas->columns, WP_LOOK_FAILED, notice) == 0) {
        hint_draw(chat, canvas, left, bottom); /* scrolling changes it */
    }
    free(clean);
}
