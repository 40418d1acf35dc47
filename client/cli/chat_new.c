/* Enter opens only a row that is on the screen, or a username that was typed in full and that the directory
 * has confirmed. A name that nobody has therefore never opens a conversation, and neither does a guess:
 * a row with a similar spelling must be chosen with the arrow keys. */
#include "client/cli/chat_new.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/json.h"
#include "client/cli/carried.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "proto/address.h"

static void search_ask(struct wp_chat *chat)
{
    for (size_t i = json_array_size(chat->requests); i > 0; i--) {
        if (wp_json_is(json_array_get(chat->requests, i - 1), "do", "directory")) {
            json_array_remove(chat->requests, i - 1); /* The text has changed since. */
        }
    }
    json_decref(chat->matches);
    chat->matches = NULL;
    chat->match = 0;
    chat->entered = false;
    wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "directory", "text", chat->edit.text));
}

void wp_chat_new_begin(struct wp_chat *chat, enum wp_chat_purpose purpose)
{
    const json_t *page = json_object_get(chat->page, "page");
    wp_chat_leave(chat);
    chat->mode = WP_CHAT_NAME;
    chat->purpose = purpose;
    wp_chat_keep(&chat->photo, NULL);
    if (purpose == WP_CHAT_FOR_STAT && json_object_get(page, "photo")) {
        wp_chat_ask_key(chat, "photo", chat->place.page_key); /* It is answered before the directory. */
    }
    search_ask(chat);
}

static void page_draft_open(struct wp_chat *chat, const char *name)
{
    char text[WP_CARRIED_SIZE];
    bool is_stat = chat->purpose == WP_CHAT_FOR_STAT;
    size_t cursor = wp_carried_write(chat->page, chat->photo != NULL, text);
    wp_chat_open(chat, name, chat->place.page_key);
    chat->lane = is_stat ? WP_CHAT_STAT : WP_CHAT_URGENT;
    if (chat->edit.size == 0) {
        wp_edit_set(&chat->edit, text);
        chat->edit.cursor = cursor;
    }
    explicit_bzero(text, sizeof text);
}

static void forward_propose(struct wp_chat *chat, const json_t *row)
{
    struct wp_address to = wp_address_parse_chat(wp_json_text(row, "chat"));
    const char *user =
        to.kind == WP_ADDRESS_USER ? to.name : wp_json_text(json_object_get(row, "holder"), "person");
    if (!user[0]) {
        WP_CHAT_NOTICE(chat, "choose a person, or a role that somebody holds");
        return;
    }
    /* If the other side has declined or gone, the forward replaces that side. */
    const json_t *work = wp_show_work(json_object_get(chat->page, "page"));
    bool has_gone = wp_json_is(work, "came_back", "gone");
    const char *passing = NULL, *before = "forward this page to", *after = "";
    if (wp_json_is(work, "side", "asker") &&
        (has_gone || wp_json_is(work, "came_back", "declined") || json_object_get(chat->page, "away"))) {
        passing = "instead";
        before = "ask";
        after = " instead";
    } else if (has_gone) {
        passing = "for_asker";
        after = ", for the asker who has gone";
    }
    wp_chat_open(chat, "", chat->place.page_key);
    wp_chat_keep(&chat->proposal, json_pack("{s:s, s:I, s:s, s:s*}", "do", "forward", "key",
                                      chat->place.page_key, "to", user, "as", passing));
    WP_CHAT_NOTICE(chat, "Ctrl-Y %s %s%s  Esc cancel", before, wp_json_text(row, "label"), after);
}

static void match_choose(struct wp_chat *chat)
{
    const json_t *row = json_array_get(chat->matches, chat->match);
    if (chat->purpose == WP_CHAT_FOR_FORWARD) {
        forward_propose(chat, row);
    } else if (chat->purpose != WP_CHAT_FOR_CHAT) {
        page_draft_open(chat, wp_json_text(row, "chat"));
    } else {
        wp_chat_open(chat, wp_json_text(row, "chat"), 0);
    }
}

void wp_chat_new_key(struct wp_chat *chat, uint32_t key)
{
    size_t count = json_array_size(chat->matches);
    if (key == WP_KEY_ESCAPE && chat->purpose != WP_CHAT_FOR_CHAT) {
        wp_chat_open(chat, "", chat->place.page_key);
    } else if (key == WP_KEY_ESCAPE) {
        chat->mode = WP_CHAT_LIST;
    } else if (key == WP_KEY_UP) {
        chat->match -= chat->match > 0;
    } else if (key == WP_KEY_DOWN || key == WP_KEY_TAB) {
        chat->match = chat->match == count ? 0 : chat->match + (chat->match + 1 < count);
    } else if (key != WP_KEY_ENTER) {
        wp_edit_key(&chat->edit, key);
        search_ask(chat);
    } else if (chat->match < count) {
        match_choose(chat);
    } else {
        chat->entered = !chat->matches;
    }
}

void wp_chat_new_found(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    const char *typed = chat->edit.text;
    if (chat->mode != WP_CHAT_NAME || !wp_json_is(request, "text", typed)) {
        return;
    }
    json_decref(chat->matches);
    chat->matches = wp_directory_rows(answer);
    const json_t *page = json_object_get(chat->page, "page");
    if (chat->purpose == WP_CHAT_FOR_STAT && !typed[0] && wp_json_true(page, "mine")) {
        char label[WP_LABEL_SIZE];
        wp_label_chat(page, label);
        json_array_insert_new(chat->matches, 0,
            json_pack("{s:s, s:s+}", "chat", wp_json_text(page, "chat"), "label", label, "  [as before]"));
    } else if (chat->purpose == WP_CHAT_FOR_URGENT && !typed[0]) {
        char label[WP_LABEL_SIZE];
        wp_label_sender(page, label);
        json_array_insert_new(chat->matches, 0,
            json_pack("{s:s+, s:s+}", "chat", "@", wp_json_text(page, "from"), "label", label,
                "  [sent this page]"));
    }
    chat->match = 0;
    while (wp_json_true(json_array_get(chat->matches, chat->match), "similar")) {
        chat->match++;
    }
    if (wp_json_true(answer, "partial")) {
        (void)snprintf(
            chat->notice, sizeof chat->notice, "directory unavailable; some people may be missing");
    }
    const char *best = wp_json_text(json_array_get(chat->matches, chat->match), "chat");
    bool exact = strcasecmp(best, typed) == 0 || strcasecmp(wp_address_of_chat(best), typed) == 0;
    if (chat->entered && best[0] && exact) {
        match_choose(chat);
    }
}

void wp_chat_new_draw(const struct wp_chat *chat, struct wp_canvas *canvas, const struct wp_area *area)
{
    size_t rows = area->bottom > area->top ? (size_t)(area->bottom - area->top) : 0;
    bool chosen = chat->match < json_array_size(chat->matches);
    size_t first = chosen && chat->match >= rows ? chat->match + 1 - rows : 0;
    if (chat->matches && json_array_size(chat->matches) == 0) {
        wp_canvas_say(canvas, area->top + 1, area->left + 1, area->right, WP_LOOK_PLAIN,
            chat->edit.size > 0 ? "No people or teams found." : "Type a name, role or team.");
    }
    for (size_t i = 0; i < rows && first + i < json_array_size(chat->matches); i++) {
        enum wp_look look = first + i == chat->match ? WP_LOOK_CHOSEN : WP_LOOK_PLAIN;
        wp_canvas_fill(canvas, area->top + (int)i, area->left, area->right, look, " ");
        wp_canvas_say(canvas, area->top + (int)i, area->left + 1, area->right, look,
            wp_json_text(json_array_get(chat->matches, first + i), "label"));
    }
}
