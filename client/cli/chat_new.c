/* Enter opens only a row that is on the screen, or a username that was typed in full and that the directory
 * has confirmed. A name that nobody has therefore never opens a conversation, and neither does a guess:
 * a row with a similar spelling must be chosen with the arrow keys. */
#include "client/cli/chat_new.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/json.h"
#include "client/cli/carried.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/text.h"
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

/* Opens the draft that the page becomes: a STAT to `name`, or its correction. */
static void page_draft_open(struct wp_chat *chat, const char *name)
{
    char text[WP_CARRIED_SIZE] = "";
    size_t cursor;
    if (chat->purpose == WP_CHAT_FOR_STAT) {
        cursor = wp_carried_write(chat->page, chat->photo != NULL, text);
    } else {
        const char *old = wp_json_text(json_object_get(chat->page, "page"), "text");
        char *clean = wp_text_clean(old, strlen(old), true);
        wp_show_append(text, sizeof text, "%s", clean ? clean : "");
        free(clean);
        cursor = strlen(text);
    }
    wp_chat_open(chat, name, chat->place.page_key);
    chat->lane = chat->purpose == WP_CHAT_FOR_STAT ? WP_CHAT_STAT : WP_CHAT_ROUTINE;
    if (chat->edit.size == 0) {
        wp_edit_set(&chat->edit, text);
        chat->edit.cursor = MIN(cursor, chat->edit.size);
    }
    explicit_bzero(text, sizeof text);
}

void wp_chat_new_begin(struct wp_chat *chat, enum wp_chat_purpose purpose)
{
    const json_t *page = json_object_get(chat->page, "page");
    wp_chat_leave(chat);
    chat->mode = WP_CHAT_NAME;
    chat->purpose = purpose;
    chat->corrects_in_place = wp_json_true(wp_show_work(page), "corrects_in_place");
    wp_chat_keep(&chat->photo, NULL);
    if ((purpose == WP_CHAT_FOR_STAT || purpose == WP_CHAT_FOR_CORRECTION) &&
        json_object_get(page, "photo")) {
        wp_chat_ask_key(chat, "photo", chat->place.page_key); /* It is answered before the directory. */
    }
    if (purpose == WP_CHAT_FOR_CORRECTION) {
        page_draft_open(chat, wp_json_text(page, "chat"));
    } else {
        search_ask(chat);
    }
}

const char *wp_chat_new_passing(const struct wp_chat *chat)
{
    const json_t *page = json_object_get(chat->page, "page"), *work = wp_show_work(page);
    bool has_gone = wp_json_is(work, "came_back", "gone");
    if (wp_json_is(work, "side", "asker") &&
        (has_gone || wp_json_is(work, "came_back", "declined") || json_object_get(chat->page, "away"))) {
        return "instead";
    }
    const json_t *status = json_object_get(page, "status"); /* These do not always bring a page back. */
    if (wp_json_true(page, "mine") && !json_object_get(work, "came_back") &&
        (wp_json_is(status, "code", "unanswered") || wp_json_is(status, "code", "undelivered"))) {
        return "instead";
    }
    return has_gone ? "for_asker" : NULL;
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
    const char *passing = wp_chat_new_passing(chat), *label = wp_json_text(row, "label");
    if (!passing && wp_json_true(row, "is_stand_in")) {
        passing = "for_asker";
    }
    json_t *request = json_pack("{s:s, s:I, s:s}", "do", "forward", "key", chat->place.page_key, "to", user);
    if (!passing && wp_json_true(json_object_get(chat->page, "page"), "mine")) {
        WP_CHAT_NOTICE(chat, "Ctrl-Y let %s wait for the answer too  Esc cancel", label);
    } else if (!passing) {
        WP_CHAT_NOTICE(chat, "Ctrl-Y forward this page to %s  Esc cancel", label);
    } else if (strcmp(passing, "instead") == 0) {
        WP_CHAT_NOTICE(chat, "Ctrl-Y ask %s instead  Esc cancel", label);
    } else {
        WP_CHAT_NOTICE(chat, "Ctrl-Y let %s wait for your answer  Esc cancel", label);
    }
    json_object_set_new(request, "as", json_string(passing));
    wp_chat_open(chat, "", chat->place.page_key);
    wp_chat_keep(&chat->proposal, request);
}

/* Offers first whoever covers for somebody who is away, or now holds their role. */
static void stand_ins_insert(struct wp_chat *chat)
{
    const json_t *away = json_object_get(chat->page, "away");
    for (size_t i = json_array_size(away); i-- > 0;) {
        const json_t *person = json_array_get(away, i), *holder = json_object_get(person, "holder");
        const char *user =
            holder ? wp_address_of_chat(wp_json_text(holder, "chat")) : wp_json_text(person, "cover");
        char label[WP_LABEL_SIZE], absent[WP_LABEL_SIZE];
        wp_label_name(chat->names, user, NULL, label);
        wp_label_name(chat->names, wp_json_text(person, "chat"), NULL, absent);
        if (wp_address_valid(user) && !wp_json_is(chat->state, "user", user)) {
            json_array_insert_new(chat->matches, 0,
                json_pack("{s:s+, s:s+++, s:b}", "chat", "@", user, "label", label, " [for ", absent, "]",
                    "is_stand_in", true));
        }
    }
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
    } else if (chat->purpose == WP_CHAT_FOR_FORWARD && !typed[0]) {
        stand_ins_insert(chat);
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
