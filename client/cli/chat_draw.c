/* The screen, from top to bottom: banners, the title, a page's text, messages, the entry line and the keys. A
 * wide terminal shows the list beside them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/chat_compose.h"
#include "client/cli/chat_list.h"
#include "client/cli/chat_new.h"
#include "client/cli/chat_page.h"
#include "client/cli/label.h"
#include "client/cli/show_role.h"
#include "client/cli/text.h"

#define BESIDE_COLUMNS 100u /* from here on the list stays beside the conversation */
#define LIST_COLUMNS 34u
#define NAME_COLUMNS_MAX 14u
#define BESIDE_TEXT_COLUMNS 28U /* Recipients precede the prompt if they need at most half of the rest. */
#define INPUT_ROWS_MAX 6
#define ATTENDED_PAGE_MS 5000U /* After a key. */
#define ATTENDED_CHAT_MS 60000U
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

/* Likewise for keys, which are separated by two spaces. A line breaks between keys where it can. */
static int keys_wrap(struct wp_canvas *canvas, int top, const struct wp_area *area, enum wp_look look, const char *text)
{
    int rows = 0;
    for (size_t size = strlen(text), next; size > 0; text += next, size -= next, rows++) {
        size_t line = wp_text_line(text, size, area->right > area->left ? area->right - area->left : 1, &next);
        for (size_t end = line; next < size && end > 0; end--) {
            if (strncmp(text + end, "  ", 2) == 0) {
                line = next = end;
                break;
            }
        }
        next += strspn(text + next, " ");
        if (canvas && top + rows < area->bottom) {
            wp_canvas_put(canvas, top + rows, area->left, area->right, look, text, line);
        }
    }
    return rows;
}

/* Draws keys in at most `rows_max` rows at the bottom of the area, and takes those rows from it. */
static void foot_draw(struct wp_canvas *canvas, struct wp_area *area, int rows_max, enum wp_look look, const char *text)
{
    int rows = keys_wrap(NULL, 0, area, look, text);
    rows = rows < rows_max ? rows : rows_max;
    keys_wrap(canvas, area->bottom - rows, area, look, text);
    area->bottom -= rows;
}

static json_int_t unread_elsewhere(const struct wp_chat *chat)
{
    json_int_t count = 0;
    bool in_list = chat->mode != WP_CHAT_TALK; /* Its chats may be below the screen. */
    const json_t *row, *open = in_list ? NULL : wp_chat_open_row(chat);
    size_t i;
    json_array_foreach(chat->list, i, row)
    {
        if (row != open && !(wp_show_work(row) && (in_list || wp_json_number(row, "key") == chat->place.page_key))) {
            count += wp_json_number(row, "unread");
        }
    }
    return count;
}

static const json_t *contact_of(const struct wp_chat *chat)
{
    struct wp_address peer = wp_address_parse_chat(chat->place.name);
    const json_t *contact;
    size_t i;
    json_array_foreach(json_object_get(chat->contacts, "contacts"), i, contact)
    {
        if (peer.kind == WP_ADDRESS_USER && strcmp(wp_json_text(contact, "user"), peer.name) == 0) {
            return contact;
        }
    }
    return NULL;
}

/* Whether the screen is about one page, or shows details. No banner may then bring another patient's text. */
static bool is_focused(const struct wp_chat *chat)
{
    if (chat->mode == WP_CHAT_NAME) {
        return chat->purpose != WP_CHAT_FOR_CHAT;
    }
    return chat->details || (chat->mode == WP_CHAT_TALK && chat->place.page_key);
}

/* The first message in a list of the overview with this alert, other than the open page and its replies. */
static json_t *alert_find(const struct wp_chat *chat, const char *list, const char *alert)
{
    json_int_t open = wp_chat_on_page(chat) ? chat->place.page_key : -1;
    json_t *message;
    size_t i;
    json_array_foreach(json_object_get(chat->overview, list), i, message)
    {
        json_int_t key = wp_json_number(message, wp_show_work(message) ? "key" : "page_key");
        const json_t *work = wp_show_work(message);
        bool has_alert = wp_json_true(work, alert) || (wp_json_is(work, "alert", alert) && !wp_json_true(work, "owes_correction"));
        if (has_alert && key != open && key != wp_json_number(chat->finishing, "key")) {
            return message;
        }
    }
    return NULL;
}

/* A STAT that awaits this user's answer, in the first rows. Returns their number. */
static int stat_banner_draw(struct wp_chat *chat, struct wp_canvas *canvas, json_t *page)
{
    char route[WP_LINE_SIZE], caution[WP_STATUS_SIZE], *text = wp_show_text(page, false), *line;
    wp_show_route(page, chat->names, route);
    wp_show_caution(page, caution);
    wp_show_clean(route, sizeof route, ". ", caution);
    wp_show_clean(route, sizeof route, ". ", wp_show_later(page));
    if (!text || asprintf(&line, "%s: %s", route, text) < 0) {
        free(text);
        return 0;
    }
    int rows_max = canvas->rows >= 16 ? BANNER_ROWS_MAX : 1;
    unsigned left = wp_canvas_say(canvas, 0, 1, canvas->columns, WP_LOOK_STAT, " STAT ") + 1;
    wp_chat_previewed(chat, page);
    wp_page_drawn(chat, page, canvas->columns >= left + BANNER_COLUMNS_MIN && canvas->rows > 4 &&
        !wp_show_later(page)[0] &&
        wrap(NULL, 0, rows_max + 1, left, canvas->columns, WP_LOOK_STRONG, line) <= rows_max);
    int rows = wrap(canvas, 0, rows_max, left, canvas->columns, WP_LOOK_STRONG, line);
    if (chat->subject_seen) {
        left = wp_canvas_say(canvas, rows, left, canvas->columns, WP_LOOK_PLAIN,
            wp_show_offers(page, "cant") ? "Ctrl-G take  Ctrl-R can't  " : "Ctrl-G take  ");
    }
    wp_canvas_say(canvas, rows, left, canvas->columns, WP_LOOK_PLAIN, chat->subject_seen ? "Ctrl-O open" : "… Ctrl-O read it");
    free(line);
    free(text);
    return rows + 1;
}

/* Any other banner. Returns its number of rows. */
static int banner_draw(struct wp_chat *chat, struct wp_canvas *canvas, int row, json_t *message)
{
    char text[WP_LINE_SIZE] = "", words[WP_LINE_SIZE];
    const struct wp_area area = {row, row + (canvas->rows >= 16 ? 2 : 1), 1, canvas->columns};
    bool is_stat = wp_json_is(wp_show_work(message), "alert", "answer") || wp_json_true(wp_show_work(message), "unseen");
    wp_show_status(message, words);
    const char *label = is_stat ? "STAT" : words;
    if (wp_json_true(wp_show_work(message), "owes_correction")) {
        label = is_stat ? "Corrected STAT" : "Corrected";
    }
    wp_show_append(text, sizeof text, "%s%s  ", is_focused(chat) ? "ANOTHER PAGE: " : "", label);
    if (!is_focused(chat)) {
        wp_chat_previewed(chat, message);
        wp_show_excerpt(text, message, 24);
        wp_show_append(text, sizeof text, "  ");
    }
    wp_show_append(text, sizeof text, "%s", chat->banner_key ? "" : "Ctrl-O open  ");
    if (!is_focused(chat) && !chat->selected &&
        (wp_json_true(message, "mine") || wp_json_is(wp_show_work(message), "alert", "call"))) {
        chat->warning_key = wp_json_number(message, "key");
        wp_show_append(text, sizeof text, "Ctrl-X dismiss");
    }
    enum wp_look look = wp_show_failed(message) ? WP_LOOK_FAILED : WP_LOOK_WARNING;
    int rows = keys_wrap(canvas, row, &area, is_stat ? WP_LOOK_STAT : look, text);
    return rows < area.bottom - row ? rows : area.bottom - row;
}

/* Banners stand above the title, which separates them from the screen's own text. Returns their rows. */
static int banners_draw(struct wp_chat *chat, struct wp_canvas *canvas)
{
    json_t *call = alert_find(chat, "pages", "call");
    json_t *alerts[] = {alert_find(chat, "pages", "answer"), alert_find(chat, "pages", "unseen"),
        alert_find(chat, "pages", "owes_correction"), alert_find(chat, "pages", "changed"), call ? call : alert_find(chat, "delayed", "")};
    bool can_answer = alerts[0] && !is_focused(chat);
    int row = 0;
    chat->banner_key = chat->warning_key = 0;
    if (!can_answer && !wp_chat_on_page(chat)) {
        wp_page_drawn(chat, NULL, false);
    }
    for (size_t i = 0; i < sizeof alerts / sizeof alerts[0]; i++) {
        if (i == 0 && can_answer) {
            row = stat_banner_draw(chat, canvas, alerts[i]);
        } else if (alerts[i]) {
            row += banner_draw(chat, canvas, row, alerts[i]);
        }
        if (!chat->banner_key) {
            chat->banner_key = wp_json_number(alerts[i], "key");
        }
    }
    if (wp_json_number(chat->state, "waiting_stat") > 0 && !wp_json_true(chat->state, "online")) {
        row += wrap(canvas, row, 2, 1, canvas->columns, WP_LOOK_STAT, "Your STAT has not been sent. Call now.");
    }
    row += wrap(canvas, row, 3, 1, canvas->columns, WP_LOOK_WARNING, chat->refusal);
    if (chat->finishing && !chat->proposal && !chat->asks_send) { /* A question also takes Ctrl-Y. */
        char text[WP_LINE_SIZE] = "Ctrl-Y undo  Done: ";
        if (is_focused(chat)) {
            snprintf(text, sizeof text, "Ctrl-Y undo your last Done");
        } else {
            wp_show_append(text, sizeof text, "%s", wp_json_text(json_object_get(chat->finishing, "context"), "page"));
        }
        wp_canvas_say(canvas, row++, 1, canvas->columns, WP_LOOK_STRONG, text);
    }
    return row;
}

static void title_write(const struct wp_chat *chat, uint64_t now_ms, char ret_text[WP_LINE_SIZE])
{
    const json_t *page = json_object_get(chat->page, "page"), *row = wp_chat_open_row(chat);
    ret_text[0] = '\0';
    if (wp_chat_on_page(chat)) {
        char route[WP_LINE_SIZE], when[WP_TIME_SIZE];
        wp_show_route(page, chat->names, route);
        wp_show_when(wp_show_written_ms(page), wp_show_now_ms(chat->state, now_ms), when, sizeof when);
        wp_show_append(ret_text, WP_LINE_SIZE, page ? "From %s, %s" : "", route, when);
    } else if (chat->mode == WP_CHAT_TALK) {
        long long members = wp_json_number(json_object_get(row, "group"), "members");
        const json_t *peer = row ? row : chat->profile;
        wp_label_name(chat->names, chat->place.name, peer, ret_text);
        wp_show_clean(ret_text, WP_LINE_SIZE, ", ", wp_json_text(peer, "title"));
        wp_show_clean(ret_text, WP_LINE_SIZE, ", ", wp_json_text(peer, "department"));
        if (members > 0) {
            wp_show_append(ret_text, WP_LINE_SIZE, "  %lld member%s", members, members == 1 ? "" : "s");
        } else if (wp_json_true(contact_of(chat), "verified")) {
            wp_show_append(ret_text, WP_LINE_SIZE, "  ✓ verified");
        }
    } else if (chat->details) {
        wp_show_append(ret_text, WP_LINE_SIZE, "Pages handed over to you");
    } else if (is_focused(chat)) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s: ", chat->purpose == WP_CHAT_FOR_STAT ? "Send as STAT" : "Forward");
        wp_show_excerpt(ret_text, page, 40);
    } else if (chat->found) {
        wp_show_append(ret_text, WP_LINE_SIZE, chat->is_archive ? "Finished and hidden pages" : "%zu found", json_array_size(chat->found));
    } else {
        char name[WP_LABEL_SIZE];
        wp_label_name(chat->names, wp_json_text(chat->state, "user"), NULL, name);
        wp_show_append(ret_text, WP_LINE_SIZE, "wardpost  %s%s", name,
            wp_json_true(chat->overview, "more") ? "  (only the most pressing pages)" : "");
    }
}

/* The title from column `left` on, and below it what hinders a message. Returns the next free row. */
static int head_draw(struct wp_chat *chat, struct wp_canvas *canvas, int row, unsigned left, uint64_t now_ms)
{
    const char *you = canvas->columns < 40 ? "" : "you are "; /* else it seems to be said of the name */
    char right[96] = "", text[WP_LINE_SIZE];
    json_int_t unread = unread_elsewhere(chat);
    if (unread > 0 && canvas->columns >= 50) {
        snprintf(right, sizeof right, "%lld unread %s  ", (long long)unread, chat->mode == WP_CHAT_TALK ? "elsewhere" : "in chats");
    }
    if (chat->state && !is_focused(chat)) {
        wp_show_append(right, sizeof right, "%s%s ", you, wp_json_true(chat->state, "online") ? "online" : "offline");
    }
    unsigned columns = wp_text_columns(right, strlen(right)), end = canvas->columns;
    wp_canvas_fill(canvas, row, 0, canvas->columns, WP_LOOK_BAR, " ");
    if (columns + 12 <= canvas->columns) {
        end -= columns;
        wp_canvas_say(canvas, row, end, canvas->columns, WP_LOOK_BAR, right);
    }
    title_write(chat, now_ms, text);
    wp_canvas_say(canvas, row++, left + 1, end - 1, WP_LOOK_BAR, text);
    int rows_max = canvas->rows >= 14 ? 3 : 1; /* a small screen is for messages */
    wp_show_offline(chat->state, now_ms, text, sizeof text);
    row += wrap(canvas, row, rows_max, 1, canvas->columns, WP_LOOK_WARNING, text);
    if (chat->mode != WP_CHAT_TALK) {
        return row;
    }
    const json_t *holder = json_object_get(chat->profile, "holder");
    bool is_ready = holder && !json_object_get(holder, "warning") && !wp_json_true(holder, "off_duty");
    if (json_object_get(chat->profile, "role")) {
        wp_show_holder(chat->profile, text);
    } else {
        char name[WP_LABEL_SIZE];
        wp_label_name(chat->names, chat->place.name, NULL, name);
        wp_show_duty(name, chat->profile, text);
    }
    return row + wrap(canvas, row, rows_max, left + 1, canvas->columns, is_ready ? WP_LOOK_FAINT : WP_LOOK_WARNING, text);
}

/* A terminal can show a conversation all night. Reading a page or follow-up ends the warnings about it, so
 * that needs more proof than chat does. */
static bool is_attended(const struct wp_chat *chat, const json_t *message)
{
    bool is_chat = !wp_show_work(message) && wp_json_is(message, "lane", "routine");
    return chat->now_ms - chat->touched_ms <= (is_chat ? ATTENDED_CHAT_MS : ATTENDED_PAGE_MS);
}

/* Tells the agent, once, that a new message has been shown. Neighbours share a request. */
static void read_note(struct wp_chat *chat, json_t *message)
{
    if (!wp_show_new(message) || wp_json_true(message, "seen")) {
        return;
    }
    if (!is_attended(chat, message)) {
        wp_chat_previewed(chat, message);
        return;
    }
    json_object_set_new(message, "seen", json_true());
    json_t *last = json_array_get(chat->requests, json_array_size(chat->requests) - 1), *key = json_object_get(message, "key");
    if (wp_json_is(last, "do", "read") && wp_json_is(last, "chat", wp_json_text(message, "chat"))) {
        json_array_insert(json_object_get(last, "keys"), 0, key);
    } else {
        wp_chat_ask(chat, json_pack("{s:s, s:s, s:[O]}", "do", "read", "chat", wp_json_text(message, "chat"), "keys", key));
    }
}

/* -- a page */

/* Draws the page's text and status at the top of the area, and leaves the rest of it to the replies. */
static void page_draw(struct wp_chat *chat, struct wp_canvas *canvas, struct wp_area *area)
{
    struct wp_message_style style = {.area = *area, .names = chat->names};
    json_t *page = chat->subject;
    int rows = wp_message_text_draw(&style, page, false, 0);
    int room = area->bottom - area->top - wp_message_status_draw(&style, page, 0);
    if (json_array_size(chat->messages) > 0) {
        room /= 2;
    }
    bool fits = area->top < area->bottom && (rows <= room || rows == 1);
    if (!fits) {
        rows = room > 2 ? room - 1 : 1;
    }
    style.canvas = canvas;
    style.area.bottom = area->top + (area->top < area->bottom ? rows : 0);
    wp_message_text_draw(&style, page, false, area->top);
    area->top = style.area.bottom;
    if (!fits && area->top < area->bottom) {
        wp_chat_previewed(chat, page);
        wp_canvas_say(canvas, area->top++, area->left, area->right, WP_LOOK_STRONG, "… Ctrl-D whole text");
    }
    style.area = *area;
    area->top += wp_message_status_draw(&style, page, area->top);
    if (area->bottom - area->top > 3) {
        wp_canvas_fill(canvas, area->top++, area->left, area->right, WP_LOOK_FAINT, "━");
    }
    wp_page_drawn(chat, page, fits);
}

static void details_draw(struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area)
{
    struct wp_message_style style = {.area = *area, .names = chat->names};
    int text_rows = 0, height = area->bottom > area->top ? area->bottom - area->top : 0;
    int last = wp_message_details_draw(&style, chat->details, 0, &text_rows) - height;
    int top = MAX(0, MIN(chat->details_top, MIN(last, chat->details_seen))); /* Scrolling skips no row. */
    style.canvas = canvas;
    wp_message_details_draw(&style, chat->details, area->top - top, &text_rows);
    chat->height = (unsigned)height;
    chat->details_top = top;
    chat->details_seen = MAX(chat->details_seen, top + height);
    chat->texts_seen = chat->details_seen >= text_rows;
    if (wp_json_number(json_object_get(chat->details, "message"), "key") == wp_json_number(chat->subject, "key")) {
        wp_page_drawn(chat, chat->subject, chat->texts_seen);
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
    return chat->scroll > 0 ? MIN(count, wp_chat_index(chat, chat->bottom_key) + 1) : count;
}

/* How many new messages arrived before those that are loaded. */
static json_int_t older_new(const struct wp_chat *chat)
{
    json_int_t count = chat->older_done ? 0 : wp_json_number(wp_chat_open_row(chat), "unread");
    for (size_t i = 0; count > 0 && i < json_array_size(chat->messages); i++) {
        count -= wp_chat_unread(json_array_get(chat->messages, i));
    }
    return count;
}

/* From the end upwards; those whose end is on the screen were read then, and have the member "seen". Returns
 * the row where the oldest message begins, or that of one that fills the area. */
static int talk_draw(struct wp_chat *chat, struct wp_message_style *style, int row)
{
    struct wp_canvas *canvas = style->canvas;
    for (size_t i = messages_above(chat); i > 0 && row > style->area.top; i--) {
        json_t *message = json_array_get(chat->messages, i - 1),
               *previous = i > 1 ? json_array_get(chat->messages, i - 2) : NULL;
        json_int_t key = wp_json_number(message, "key");
        if (canvas && row <= style->area.bottom && !chat->jump && !wp_show_work(message)) {
            read_note(chat, message);
        }
        style->canvas = NULL;
        row -= wp_message_draw(style, message, previous, 0);
        style->canvas = canvas;
        if (canvas && row < style->area.bottom) {
            wp_message_draw(style, message, previous, row);
            if (wp_show_work(message)) {
                wp_chat_previewed(chat, message);
            }
            chat->shown_key = chat->shown_key ? chat->shown_key : key;
        }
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
    if (rows > chat->height) {
        chat->scroll = rows - chat->height;
        chat->bottom_key = wp_json_number(json_array_get(chat->messages, count - 1), "key");
    }
}

/* The message that was found, or the first new one, is shown when everything behind it is here. */
static void view_jump(struct wp_chat *chat, struct wp_message_style *style)
{
    json_int_t key = wp_chat_oldest_key(chat);
    bool behind = chat->sought_key ? key > chat->sought_key : older_new(chat) > 0;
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
        .names = chat->names,
        .name_columns = name_columns(chat, area->right - area->left),
        .unread_key = chat->unread_key,
        .selected_key = wp_json_number(chat->selected, "key")};
    chat->height = area->bottom > area->top ? (unsigned)(area->bottom - area->top) : 1;
    if (chat->jump) {
        view_jump(chat, &style);
    }
    style.area.top -= (int)chat->height;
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

static const char *prompt_of(const struct wp_chat *chat)
{
    static const char *const lanes[] = {"routine", "urgent", " STAT "};
    if (chat->mode != WP_CHAT_TALK) {
        return chat->mode == WP_CHAT_FIND ? "search" : "to";
    }
    if (wp_chat_on_page(chat)) {
        return wp_compose_is_urgent(chat) ? "urgent" : "reply";
    }
    if (chat->lane == WP_CHAT_ROUTINE && wp_compose_is_outsider(chat)) {
        return wp_compose_asks_team(chat) ? "ask" : "announce";
    }
    return chat->place.page_key && chat->purpose == WP_CHAT_FOR_CORRECTION ? "correction" : lanes[chat->lane];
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
    bool name = chat->mode != WP_CHAT_TALK;
    struct input_row rows[INPUT_ROWS_MAX];
    unsigned column = left + 1;
    int at, most = bottom / 3 < 1 ? 1 : bottom / 3 > INPUT_ROWS_MAX ? INPUT_ROWS_MAX : bottom / 3;
    const char *prompt = prompt_of(chat);
    char to[WP_LINE_SIZE] = "";
    if (!name) {
        wp_compose_recipients(chat, to);
    }
    unsigned to_columns = wp_text_columns(to, strlen(to));
    bool beside = to[0] && 2 * to_columns + BESIDE_TEXT_COLUMNS <= canvas->columns - left;
    unsigned prompt_column = column + (beside ? to_columns + 1 : 0);
    column = prompt_column + (unsigned)strlen(prompt) + 2;
    unsigned wide = canvas->columns > column + 2 ? canvas->columns - column - 1 : 2;
    int count = input_rows(&chat->edit, wide, most, rows, &at);
    int top = bottom - count;
    enum wp_chat_lane lane = wp_chat_on_page(chat) && wp_compose_is_urgent(chat) ? WP_CHAT_URGENT : chat->lane;
    wp_canvas_say(canvas, top, prompt_column, canvas->columns, name ? WP_LOOK_STRONG : looks[lane], prompt);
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

/* Writes where the messages are that have not been on the screen yet, if there are any. */
static void unseen_write(const struct wp_chat *chat, char text[WP_LINE_SIZE])
{
    long long above = older_new(chat), below = 0;
    size_t shown = wp_chat_index(chat, chat->shown_key), i;
    const json_t *message;
    json_array_foreach(chat->messages, i, message)
    {
        if (wp_chat_unread(message) && !wp_json_true(message, "seen")) {
            above += i < shown;
            below += i >= shown;
        }
    }
    bool is_kept = wp_show_kept(json_array_get(chat->messages, i - 1)) || (wp_chat_on_page(chat) && wp_show_kept(chat->subject));
    if (is_kept && chat->scroll == 0) {
        snprintf(text, WP_LINE_SIZE, "Ctrl-Y send unencrypted from now on  Ctrl-D why");
    } else if (below > 0) {
        snprintf(text, WP_LINE_SIZE, "%lld new below: PgDn", below);
    } else if (above > 0) {
        snprintf(text, WP_LINE_SIZE, "%lld new above: PgUp", above);
    } else if (chat->scroll > 0) {
        snprintf(text, WP_LINE_SIZE, "PgUp older  PgDn newer");
    }
}

static void hints_write(const struct wp_chat *chat, bool is_small, char ret_text[WP_LINE_SIZE])
{
    static const char *const lanes[] = {[WP_CHAT_ROUTINE] = "Tab urgent  Ctrl-Q select  Ctrl-D details  Esc list",
        [WP_CHAT_URGENT] = "Enter send as a new urgent page  Tab STAT",
        [WP_CHAT_STAT] = "Enter send as a new STAT  Tab routine"};
    const char *lead = "", *keys = lanes[chat->lane];
    ret_text[0] = '\0';
    if (wp_chat_on_page(chat) && !chat->selected && (chat->details || !is_small)) {
        wp_page_hints(chat, false, ret_text);
    }
    if (chat->details) {
        lead = json_object_get(chat->details, "message") ? "" : "Ctrl-G take all  ";
        keys = "PgDn more  Esc back";
    } else if (chat->mode == WP_CHAT_NAME) {
        keys = "↑↓ choose  Enter continue  Esc back";
    } else if (chat->mode == WP_CHAT_FIND) {
        keys = "Enter search all chats  Esc back";
    } else if (chat->mode == WP_CHAT_LIST && chat->found) {
        keys = "Enter open  / search  Esc list";
    } else if (chat->mode == WP_CHAT_LIST) {
        for (size_t i = 0; i < json_array_size(chat->list); i++) {
            if (json_object_get(wp_show_work(json_array_get(chat->list, i)), "forwarded_by")) {
                lead = "h hand-over  ";
            }
        }
        keys = "Enter open  n new  f finished pages  / search  d delete  q quit";
    } else if (chat->selected) {
        lead = wp_show_work(chat->selected) ? "Enter open page  " : "";
        keys = wp_json_true(chat->selected, "mine") ? "↑↓ select  Ctrl-D details  Ctrl-X recall  Esc none"
                                                    : "↑↓ select  Ctrl-D details  Esc none";
    } else if (wp_chat_on_page(chat)) {
        keys = is_small ? "Ctrl-D details, more keys  Esc list" : "Ctrl-D details  Esc list";
    } else if (chat->place.page_key) {
        keys = chat->lane == WP_CHAT_STAT ? "Enter send as a new STAT  Esc back" : "Enter send the correction  Esc back";
    } else if (chat->lane == WP_CHAT_ROUTINE && wp_compose_is_outsider(chat)) {
        lead = wp_compose_asks_team(chat) ? "Enter ask: one of them answers  Ctrl-T announce instead  "
                                          : "Enter announce: nobody has to answer  Ctrl-T ask instead  ";
    } else if (chat->lane == WP_CHAT_ROUTINE && !is_small && wp_compose_possible(chat)) {
        lead = wp_address_parse_chat(chat->place.name).kind == WP_ADDRESS_ROLE ? "Enter send as a new page  " : "Enter send  ";
    }
    wp_show_append(ret_text, WP_LINE_SIZE, "%s%s", lead, keys);
}

/* The open page or conversation, with its actions and its entry line. */
static void place_draw(struct wp_chat *chat, struct wp_canvas *canvas, struct wp_area area, unsigned left)
{
    char text[WP_LINE_SIZE];
    bool on_page = wp_chat_on_page(chat) && chat->subject;
    if (wp_compose_possible(chat)) {
        wp_compose_describe(chat, text);
        area.bottom = input_draw(chat, canvas, left, area.bottom);
        area.bottom = wrap_above(canvas, area.bottom, area.bottom >= 10 ? 4 : 1, left + 1, WP_LOOK_PLAIN, text);
    }
    if (on_page && !chat->asks_send && !chat->proposal) {
        wp_page_hints(chat, true, text);
        foot_draw(canvas, &area, MAX(1, (int)canvas->rows / 4), WP_LOOK_STRONG, text);
    }
    if (chat->details) {
        details_draw(chat, canvas, &area);
    } else {
        if (on_page) {
            page_draw(chat, canvas, &area);
        }
        messages_draw(chat, canvas, &area);
    }
    if (on_page && chat->subject_seen) {
        read_note(chat, chat->subject);
    }
}

void wp_chat_draw(struct wp_chat *chat, struct wp_canvas *canvas, uint64_t now_ms)
{
    bool beside = chat->mode == WP_CHAT_TALK && canvas->columns >= BESIDE_COLUMNS;
    unsigned left = beside ? LIST_COLUMNS + 1 : 0, margin = canvas->columns >= 60;
    int top = head_draw(chat, canvas, banners_draw(chat, canvas), left, now_ms), rows = (int)canvas->rows;
    struct wp_area area = {top, rows, left + margin, canvas->columns - margin};
    if (wp_chat_on_page(chat)) {
        wp_page_drawn(chat, json_object_get(chat->page, "page"), false);
    }
    if (beside) {
        wp_list_draw(chat, canvas, &(struct wp_area){top, rows, 0, LIST_COLUMNS}, now_ms);
        for (int row = top; row < rows; row++) {
            wp_canvas_say(canvas, row, LIST_COLUMNS, LIST_COLUMNS + 1, WP_LOOK_FAINT, "│");
        }
    }
    char text[WP_LINE_SIZE] = "";
    enum wp_look look = WP_LOOK_STRONG;
    wp_show_clean(text, sizeof text, "", chat->notice);
    if (!text[0]) {
        look = WP_LOOK_FAINT;
        hints_write(chat, rows < 16, text);
    }
    struct wp_area foot = area;
    foot_draw(NULL, &area, MAX(rows > 1, rows / 4), look, text);
    foot.top = area.bottom;
    if (chat->mode == WP_CHAT_NAME || chat->mode == WP_CHAT_FIND) {
        area.bottom = input_draw(chat, canvas, left, area.bottom);
    }
    if (chat->mode == WP_CHAT_TALK || chat->details) {
        place_draw(chat, canvas, area, left);
    } else if (chat->mode == WP_CHAT_NAME) {
        wp_chat_new_draw(chat, canvas, &area);
    } else {
        wp_list_draw(chat, canvas, &(struct wp_area){top, area.bottom, 0, canvas->columns}, now_ms);
    }
    if (chat->mode == WP_CHAT_TALK && !chat->notice[0] && !chat->details && !chat->selected) {
        unseen_write(chat, text); /* Drawing the messages has changed it. */
    }
    keys_wrap(canvas, foot.top, &foot, look, text);
}
