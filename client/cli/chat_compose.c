/* Each request carries its draft in the member `context`, which is not sent to the agent. */
#include "client/cli/chat_compose.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "client/cli/label.h"

json_t *wp_send_request(const char *chat, json_t *text, const char *lane, const json_t *pagers)
{
    struct wp_address to = wp_address_parse_chat(chat);
    json_t *also = pagers ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(pagers); i++) {
        const json_t *pager = json_array_get(pagers, i);
        if (!wp_json_true(pager, "automated")) {
            json_array_append_new(also, json_string(wp_address_of_chat(wp_json_text(pager, "chat"))));
        }
    }
    return json_pack("{s:s, s:s, s:o, s:s, s:o*}", "do", "send", to.kind == WP_ADDRESS_TEAM ? "team" : "to",
        to.kind == WP_ADDRESS_ROLE ? chat : to.name, "text", text, "lane", lane, "also", also);
}

static bool needs_sequel(const struct wp_chat *chat)
{
    const json_t *page = json_object_get(chat->page, "page");
    return wp_json_true(wp_show_work(page), "finished") && !wp_show_has_sides(page) &&
           chat->sequel == WP_CHAT_UNCHOSEN;
}

enum wp_chat_sequel wp_compose_manner(const struct wp_chat *chat)
{
    if (chat->sequel == WP_CHAT_UNCHOSEN && wp_json_true(wp_show_work(chat->subject), "starts_urgent")) {
        return WP_CHAT_PRESSING;
    }
    return chat->sequel;
}

bool wp_compose_possible(const struct wp_chat *chat)
{
    if (chat->details || (chat->selected && !wp_chat_can_quote(chat->selected))) {
        return false;
    }
    if (!wp_chat_on_page(chat)) {
        return strcmp(chat->place.name, "@" WP_SERVICE_NAME) != 0;
    }
    /* Keys that are typed while the page loads, or while somebody finishes it, are not lost. */
    return !chat->page || chat->edit.size > 0 || (wp_json_count(chat->page, "to") > 0 && !needs_sequel(chat));
}

static void names_append(char text[WP_LINE_SIZE], const char *lead, const json_t *peers)
{
    for (size_t i = 0; i < json_array_size(peers); i++) {
        char label[WP_LABEL_SIZE];
        if (!wp_json_true(json_array_get(peers, i), "automated")) {
            wp_label_chat(json_array_get(peers, i), label);
            wp_show_append(text, WP_LINE_SIZE, "%s%s", lead, label);
            lead = ", ";
        }
    }
}

void wp_compose_recipients(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE])
{
    const json_t *to = json_object_get(chat->page, "to"), *message = json_array_get(chat->messages, 0);
    char label[WP_LABEL_SIZE];
    wp_label_user(chat->place.name, !to && json_object_get(message, "group") ? message : NULL, label);
    (void)snprintf(ret_text, WP_LINE_SIZE, "to %s", label);
    const json_t *also = json_object_get(chat->page, "also");
    size_t count = json_array_size(to) + json_array_size(also);
    if (count > 3) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%zu people: ", count);
    }
    names_append(ret_text, "", to);
    names_append(ret_text, ", ", also);
    if (json_is_false(json_object_get(json_object_get(chat->page, "list"), "current"))) {
        wp_show_append(ret_text, WP_LINE_SIZE, " and any others");
    }
}

void wp_compose_describe(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE])
{
    char names[WP_LINE_SIZE] = "", quote[WP_LINE_SIZE];
    ret_text[0] = '\0';
    if (chat->place.page_key && chat->place.name[0]) {
        wp_show_append(ret_text, WP_LINE_SIZE,
            "A new %s with the page's messages%s. Type what is new, then press Enter.",
            chat->lane == WP_CHAT_STAT ? "STAT" : "urgent page", chat->photo ? " and photo" : "");
        return;
    }
    if (!chat->selected &&
        wp_show_work(json_array_get(chat->messages, json_array_size(chat->messages) - 1))) {
        wp_show_append(
            ret_text, WP_LINE_SIZE, "Text here is not a reply to a page. To open one: Ctrl-Q, Enter.\n");
    }
    if (wp_chat_on_page(chat)) {
        wp_show_away(ret_text, chat->page);
    }
    names_append(names, "Also goes to ", chat->pagers);
    if (names[0]) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s, outside the team.\n", names);
    } else {
        names_append(names, "Team only. To answer ", json_object_get(wp_chat_open_row(chat), "pagers"));
        if (names[0]) {
            wp_show_append(ret_text, WP_LINE_SIZE, "%s, select their message with Ctrl-Q.\n", names);
        }
    }
    wp_show_quote(chat->selected, quote);
    wp_show_append(ret_text, WP_LINE_SIZE, "%s", quote);
}

void wp_compose_send(struct wp_chat *chat)
{
    static const char *const lanes[WP_CHAT_LANES] = {"routine", "urgent", "stat"};
    static const char *const manners[] = {[WP_CHAT_UNCHOSEN] = "auto",
        [WP_CHAT_QUIET] = "quiet",
        [WP_CHAT_REOPEN] = "auto",
        [WP_CHAT_NORMAL] = "normal",
        [WP_CHAT_PRESSING] = "urgent"};
    char name[WP_ADDRESS_SIZE], to[WP_LINE_SIZE];
    json_t *request;
    if (wp_chat_on_page(chat) && wp_show_has_sides(chat->subject)) {
        request = json_pack("{s:s, s:I, s:s, s:s}", "do", "send", "page", chat->place.page_key, "text",
            chat->edit.text, "manner", manners[chat->sequel]);
    } else if (wp_chat_on_page(chat)) {
        request = json_pack("{s:s, s:I, s:s, s:o*}", "do", "send", "page", chat->place.page_key, "text",
            chat->edit.text, "quiet", chat->sequel == WP_CHAT_QUIET ? json_true() : NULL);
    } else {
        request =
            wp_send_request(chat->place.name, json_string(chat->edit.text), lanes[chat->lane], chat->pagers);
        if (chat->place.page_key) {
            json_object_set(request, "photo", json_object_get(chat->photo, "data"));
        }
    }
    wp_chat_draft_name(chat, name);
    wp_compose_recipients(chat, to);
    json_object_set(request, "reply_to", json_object_get(chat->selected, "key"));
    json_object_set_new(request, "context",
        json_pack("{s:s, s:s, s:i, s:O*}", "name", name, "to", to, "lane", (int)chat->lane, "quote",
            chat->selected));
    json_array_append_new(chat->requests, request); /* The same words may be queued already. */
    wp_edit_keep(&chat->edit);
    wp_chat_draft_keep(chat);
    wp_chat_select(chat, NULL);
    if (!chat->place.page_key) {
        chat->lane = WP_CHAT_ROUTINE; /* The next message is not urgent by accident. */
    }
    chat->sequel = WP_CHAT_UNCHOSEN;
    chat->unread_key = 0;
    chat->scroll = 0;
}

void wp_compose_enter(struct wp_chat *chat)
{
    bool on_page = wp_chat_on_page(chat);
    bool in_team = wp_address_parse_chat(chat->place.name).kind == WP_ADDRESS_TEAM;
    bool has_photo = !on_page && chat->place.page_key && chat->photo;
    bool is_nudge = on_page && chat->sequel == WP_CHAT_PRESSING && chat->edit.size == 0;
    if (strspn(chat->edit.text, " \n") == chat->edit.size && !has_photo && !is_nudge) {
        return;
    }
    if ((on_page && !chat->subject) || (in_team && chat->selected && !chat->pagers)) {
        WP_CHAT_NOTICE(chat, "not sent yet: check who gets it, then press Enter");
    } else if (needs_sequel(chat)) {
        WP_CHAT_NOTICE(chat, "not sent yet: this page is finished.  Ctrl-Q quiet reply%s",
            wp_show_offers(chat->subject, "reopen") ? "  Ctrl-R reopen" : "");
    } else if (on_page && wp_show_offers(chat->subject, "take") &&
               wp_json_true(wp_show_work(chat->subject), "open")) {
        chat->asks_take = true;
        WP_CHAT_NOTICE(chat, "Not sent yet.  Ctrl-G send and take it  Ctrl-Y send without taking  Esc back");
    } else {
        wp_compose_send(chat);
    }
}

/* Puts the request's text before what was typed on its screen since, and returns that draft. */
static json_t *draft_restore(struct wp_chat *chat, const json_t *request)
{
    json_t *draft = json_copy(json_object_get(request, "context"));
    const json_t *later = json_object_get(chat->drafts, wp_json_text(draft, "name"));
    json_object_set_new(draft, "text",
        json_pack("s++", wp_json_text(request, "text"), later ? "\n" : "", wp_json_text(later, "text")));
    if (wp_json_number(later, "lane") > wp_json_number(draft, "lane")) {
        json_object_set(draft, "lane", json_object_get(later, "lane"));
    }
    return json_object_set_new(chat->drafts, wp_json_text(draft, "name"), draft) == 0 ? draft : NULL;
}

void wp_compose_refused(struct wp_chat *chat, const json_t *request, int error, const char *why)
{
    const json_t *context = json_object_get(request, "context");
    char open[WP_ADDRESS_SIZE];
    wp_chat_draft_name(chat, open);
    wp_chat_draft_keep(chat);
    for (size_t i = json_array_size(chat->requests); i-- > 0;) {
        const json_t *later = json_array_get(chat->requests, i);
        if (wp_json_is(json_object_get(later, "context"), "name", wp_json_text(context, "name"))) {
            draft_restore(chat, later);
            json_array_remove(chat->requests, i);
        }
    }
    json_object_update_new(draft_restore(chat, request), json_pack("{s:i, s:s}", "error", error, "why", why));
    if (wp_json_is(context, "name", open)) {
        wp_chat_draft_show(chat);
    }
    WP_CHAT_NOTICE(chat, "not sent %s: %s", wp_json_text(context, "to"), why);
}
