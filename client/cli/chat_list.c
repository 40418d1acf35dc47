/* A row is a page, which takes two or three lines, or an object with `chat` and `last`, which takes one. */
#include "client/cli/chat_list.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/chat_new.h"
#include "client/cli/chat_page.h"
#include "client/cli/label.h"

#define FOUND_COUNT 100
#define NAME_COLUMNS 14U
#define MINUTE_MS 60000U
#define PREVIEW_COLUMNS_MIN 40U /* A narrower list has only the names of chats. */

static json_t *rows_of(const struct wp_chat *chat)
{
    return chat->found ? chat->found : chat->list;
}

enum section { NEEDS_ME, WAITING, CHATS };

static enum section section_of(const json_t *row)
{
    const json_t *work = wp_show_work(row);
    if (!work) {
        return CHATS;
    }
    return wp_json_true(work, "needs_me") ? NEEDS_ME : WAITING;
}

/* The chosen row stays chosen wherever it moves, so that Enter opens what was looked at. If it leaves, no
 * other row takes its place. A row that nobody went to does not take the view along when it leaves the
 * screen. */
void wp_list_update(struct wp_chat *chat)
{
    const json_t *pages = json_object_get(chat->overview, "pages");
    json_t *list = json_array();
    for (enum section section = NEEDS_ME; section < CHATS; section++) {
        for (size_t i = 0; i < json_array_size(pages); i++) {
            json_t *page = json_array_get(pages, i);
            if (section_of(page) == section &&
                wp_json_number(page, "key") != wp_json_number(chat->finishing, "key")) {
                json_array_append(list, page);
            }
        }
    }
    json_array_extend(list, json_object_get(chat->overview, "chats"));
    const json_t *chosen = json_array_get(chat->list, chat->chosen);
    size_t count = json_array_size(list), place = count;
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(list, i);
        if (wp_json_number(row, "key") == wp_json_number(chosen, "key") &&
            wp_json_is(row, "chat", wp_json_text(chosen, "chat"))) {
            place = i;
        }
    }
    bool was_shown = chosen && (chat->picked || chat->rows > 0);
    if (was_shown && !chat->found && chat->mode != WP_CHAT_TALK) {
        if (place < count && (chat->picked || place < chat->rows)) {
            chat->chosen = place;
        } else {
            chat->chosen = chat->picked && count > 0 ? MIN(chat->chosen, count - 1) : 0;
            chat->is_vacant = true;
        }
    }
    wp_chat_keep(&chat->list, list);
}

void wp_list_found(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    if (!json_object_get(request, "before")) {
        chat->is_archive = wp_json_is(request, "do", "pages");
        wp_chat_keep(&chat->found, json_array());
        wp_chat_top(chat);
    }
    const json_t *messages = json_object_get(answer, chat->is_archive ? "pages" : "messages");
    for (size_t i = 0; i < json_array_size(messages); i++) {
        json_t *message = json_array_get(messages, i);
        if (wp_show_work(message)) {
            json_array_append(chat->found, message);
        } else {
            json_array_append_new(
                chat->found, json_pack("{s:s, s:O, s:O*}", "chat", wp_json_text(message, "chat"), "last",
                                 message, "group", json_object_get(message, "group")));
        }
    }
    if (chat->found && json_array_size(chat->found) == 0) {
        wp_chat_keep(&chat->found, NULL);
        WP_CHAT_NOTICE(chat, "%s", chat->is_archive ? "no finished pages" : "no messages found");
    }
}

void wp_list_search_key(struct wp_chat *chat, uint32_t key)
{
    if (key == WP_KEY_ESCAPE) {
        chat->mode = WP_CHAT_LIST;
    } else if (key != WP_KEY_ENTER) {
        wp_edit_key(&chat->edit, key);
    } else if (strspn(chat->edit.text, " \n") < chat->edit.size) {
        wp_chat_ask(chat,
            json_pack("{s:s, s:s, s:i}", "do", "search", "text", chat->edit.text, "count", FOUND_COUNT));
        chat->mode = WP_CHAT_LIST;
    }
}

static void row_open(struct wp_chat *chat, const json_t *row)
{
    const json_t *sought = chat->found ? json_object_get(row, "last") : NULL;
    json_int_t page_key = sought ? wp_json_number(sought, "page_key") : wp_json_number(row, "key");
    wp_chat_open(chat, page_key ? "" : wp_json_text(row, "chat"), page_key);
    chat->sought_key = wp_json_number(sought, "key");
}

static void row_choose(struct wp_chat *chat, size_t index)
{
    const json_t *row = json_array_get(rows_of(chat), index);
    if (!row) {
        return;
    }
    chat->chosen = index;
    chat->picked = true;
    chat->is_vacant = false;
    if (chat->is_archive && index + 1 == json_array_size(chat->found)) {
        wp_chat_ask(chat, json_pack("{s:s, s:i, s:I}", "do", "pages", "count", FOUND_COUNT, "before",
                              wp_json_number(row, "key")));
    }
}

/* No letter changes anything, because it may be part of a message that is typed while the list is open. */
void wp_list_key(struct wp_chat *chat, uint32_t key)
{
    const json_t *row = json_array_get(rows_of(chat), chat->chosen);
    bool is_up = key == WP_KEY_UP || key == 'k', is_down = key == WP_KEY_DOWN || key == 'j';
    if (chat->is_vacant && (is_up || is_down || key == WP_KEY_ENTER || key == WP_KEY_RIGHT || key == 'd')) {
        row_choose(chat, chat->chosen);
    } else if (is_up) {
        row_choose(chat, chat->chosen - 1);
    } else if (is_down) {
        row_choose(chat, chat->chosen + 1);
    } else if (key == WP_KEY_HOME || key == WP_KEY_END) {
        row_choose(chat, key == WP_KEY_HOME ? 0 : json_array_size(rows_of(chat)) - 1);
    } else if ((key == WP_KEY_ENTER || key == WP_KEY_RIGHT) && row) {
        row_open(chat, row);
    } else if (key == 'n') {
        wp_chat_new_begin(chat, WP_CHAT_FOR_CHAT);
    } else if (key == 'f') {
        wp_chat_ask(chat, json_pack("{s:s, s:i}", "do", "pages", "count", FOUND_COUNT));
    } else if (key == 'h') {
        wp_details_open_forwards(chat);
    } else if (key == '/') {
        chat->mode = WP_CHAT_FIND;
        wp_edit_set(&chat->edit, "");
    } else if (key == 'd' && row && !chat->found && !wp_show_work(row)) {
        char label[WP_LABEL_SIZE];
        wp_label_name(chat->names, wp_json_text(row, "chat"), row, label);
        wp_chat_keep(&chat->proposal, json_pack("{s:s, s:s, s:b}", "do", "delete", "chat",
                                          wp_json_text(row, "chat"), "keep_open", true));
        WP_CHAT_NOTICE(chat, "Ctrl-Y delete chat with %s  Esc cancel", label);
    } else if (key == 'q') {
        chat->over = true;
    } else if (key == WP_KEY_ESCAPE) {
        wp_chat_keep(&chat->found, NULL);
        wp_chat_top(chat);
    } else {
        WP_CHAT_NOTICE(chat, "use the arrow keys and Enter to open a page or chat, or q to quit");
    }
}

/* The heading above a row, or NULL. */
static const char *heading_of(const struct wp_chat *chat, size_t index)
{
    static const char *const headings[] = {
        [NEEDS_ME] = "Needs me", [WAITING] = "Waiting for others", [CHATS] = "Chats"};
    enum section section = section_of(json_array_get(chat->list, index));
    if (chat->found || (index > 0 && section == section_of(json_array_get(chat->list, index - 1)))) {
        return NULL;
    }
    return headings[section];
}

/* The text in a page's third line, or NULL: an answer that its sender has not read, else her own follow-up.
 */
static json_t *sequel_of(const json_t *row)
{
    json_t *reply = json_object_get(row, "last_reply");
    if (json_object_get(reply, "crossed")) {
        return reply;
    }
    if (wp_json_true(row, "mine") && wp_show_new(reply) && !json_object_get(wp_show_work(row), "reason")) {
        return reply;
    }
    return json_object_get(row, "follow_up");
}

static int height_of(const struct wp_chat *chat, size_t index)
{
    const json_t *row = json_array_get(rows_of(chat), index);
    return 1 + (heading_of(chat, index) != NULL) + (wp_show_work(row) != NULL) + (sequel_of(row) != NULL);
}

static bool is_chosen(const struct wp_chat *chat, size_t index)
{
    const json_t *row = json_array_get(chat->list, index);
    if (chat->mode != WP_CHAT_TALK || chat->found) {
        return index == chat->chosen && !chat->is_vacant;
    }
    return wp_json_number(row, "key") == chat->place.page_key &&
           (wp_show_work(row) || wp_json_is(row, "chat", chat->place.name));
}

static void row_draw(
    struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area, size_t index, uint64_t now_ms)
{
    json_t *row = json_array_get(rows_of(chat), index);
    json_t *message = wp_show_work(row) ? row : json_object_get(row, "last");
    long long unread = wp_json_number(row, "unread");
    enum wp_look look = unread ? WP_LOOK_STRONG : WP_LOOK_PLAIN;
    unsigned left = area->left + 5, right = area->right, columns = right - area->left;
    char text[WP_LINE_SIZE] = "", when[WP_TIME_SIZE];
    if (is_chosen(chat, index)) {
        look = WP_LOOK_CHOSEN;
    }
    if (unread > 0) {
        (void)snprintf(text, sizeof text, unread > 99 ? " 99+" : "%4lld", unread);
    }
    wp_canvas_fill(canvas, area->top, area->left, right, look, " ");
    wp_canvas_say(canvas, area->top, area->left, right, look, text);
    uint64_t written_ms = wp_show_written_ms(message), cluster_ms = wp_show_now_ms(chat->state, now_ms);
    wp_show_when(written_ms, cluster_ms, when, sizeof when);
    if (wp_show_work(row)) {
        unsigned long long minutes = (MAX(cluster_ms, written_ms) - written_ms) / MINUTE_MS;
        if (minutes < 60 && !chat->found) {
            (void)snprintf(when, sizeof when, "%llu min", minutes);
        }
        const struct wp_message_style style = {
            .canvas = canvas, .area = {area->top, area->bottom, left, right}, .names = chat->names};
        wp_message_row_draw(&style, row, look, when);
        json_t *follow_up = sequel_of(row);
        if (follow_up && area->top + 2 < area->bottom) {
            wp_show_follow_up(follow_up, columns, text);
            wp_canvas_say(canvas, area->top + 2, left, right, WP_LOOK_PLAIN, text);
            wp_chat_previewed(chat, follow_up);
        }
    } else if (columns < PREVIEW_COLUMNS_MIN) {
        wp_label_name(chat->names, wp_json_text(row, "chat"), row, text);
        wp_canvas_say(canvas, area->top, left, right, look, text);
        return;
    } else {
        unsigned name_end = left + (columns < 80 ? NAME_COLUMNS : columns / 3);
        wp_label_name(chat->names, wp_json_text(row, "chat"), row, text);
        wp_canvas_say(canvas, area->top, left, name_end + 1, look, text);
        wp_canvas_say(canvas, area->top, name_end + 2, right, look, when);
        wp_show_preview(message, columns, text);
        wp_canvas_say(canvas, area->top, name_end + 13, right, look, text);
    }
    wp_chat_previewed(chat, message);
}

void wp_list_draw(struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area, uint64_t now_ms)
{
    size_t count = json_array_size(rows_of(chat)), first = chat->chosen;
    struct wp_area rest = *area;
    for (int used = height_of(chat, first); first > 0; first--) {
        used += height_of(chat, first - 1);
        if (used > area->bottom - area->top) {
            break;
        }
    }
    if (count == 0 && area->bottom > area->top + 1) {
        wp_canvas_say(
            canvas, area->top + 1, area->left + 1, area->right, WP_LOOK_PLAIN, "No open pages or chats.");
    }
    size_t index = first;
    for (; index < count && rest.top < rest.bottom; index++) {
        int next = rest.top + height_of(chat, index);
        if (heading_of(chat, index) && next <= rest.bottom) {
            wp_canvas_say(
                canvas, rest.top++, rest.left + 1, rest.right, WP_LOOK_FAINT, heading_of(chat, index));
        }
        row_draw(chat, canvas, &rest, index, now_ms);
        rest.top = next;
    }
    chat->rows = index - first + (rest.top < rest.bottom ? (size_t)(rest.bottom - rest.top) : 0);
}
