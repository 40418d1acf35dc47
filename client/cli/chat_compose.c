/* Each request carries its draft in the member `context`, which is not sent to the agent. */
#include "client/cli/chat_compose.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "client/cli/label.h"
#include "proto/group_id.h"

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

bool wp_compose_has_text(const struct wp_chat *chat)
{
    return strspn(chat->edit.text, " \n") < chat->edit.size;
}

bool wp_compose_is_asker(const struct wp_chat *chat)
{
    return wp_json_is(wp_show_work(chat->subject), "side", "asker");
}

bool wp_compose_is_urgent(const struct wp_chat *chat)
{
    if (chat->choice != WP_CHAT_UNCHOSEN) {
        return chat->choice == WP_CHAT_PRESSING;
    }
    return wp_json_true(wp_show_work(chat->subject), "starts_urgent");
}

bool wp_compose_asks_manner(const struct wp_chat *chat)
{
    return chat->choice == WP_CHAT_UNCHOSEN && wp_json_true(wp_show_work(chat->subject), "chooses_manner");
}

bool wp_compose_is_outsider(const struct wp_chat *chat)
{
    const json_t *teams = json_object_get(chat->state, "teams");
    struct wp_address to = wp_address_parse_chat(chat->place.name);
    for (size_t i = 0; i < json_array_size(teams); i++) {
        const char *team = json_string_value(json_array_get(teams, i));
        if (team && strcmp(team, to.name) == 0) {
            return false;
        }
    }
    return teams && to.kind == WP_ADDRESS_TEAM && !wp_group_id_of_chat(chat->place.name) &&
           !chat->place.page_key;
}

bool wp_compose_asks_team(const struct wp_chat *chat)
{
    return wp_compose_is_outsider(chat) && chat->choice != WP_CHAT_ANNOUNCE && !chat->selected;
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
    return !chat->page || chat->edit.size > 0 || wp_json_count(chat->page, "to") > 0;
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

/* For the draft of a page's STAT or correction. */
static void new_text_describe(const struct wp_chat *chat, char text[WP_LINE_SIZE])
{
    const char *photo = chat->photo ? " with the same photo" : "";
    if (chat->purpose == WP_CHAT_FOR_STAT) {
        wp_show_append(text, WP_LINE_SIZE, "A new STAT with the page's messages%s. Type what is new.",
            chat->photo ? " and photo" : "");
    } else if (chat->corrects_in_place) {
        wp_show_append(text, WP_LINE_SIZE,
            "This%s replaces the page's text. Its answers stay under the old text.", photo);
    } else {
        wp_show_append(
            text, WP_LINE_SIZE, "This recalls the page, and sends a new page%s without its replies.", photo);
    }
}

void wp_compose_describe(const struct wp_chat *chat, char ret_text[WP_LINE_SIZE])
{
    char quote[WP_LINE_SIZE];
    ret_text[0] = '\0';
    if (chat->place.page_key && chat->place.name[0]) {
        new_text_describe(chat, ret_text);
        return;
    }
    if (wp_chat_on_page(chat)) {
        if (chat->subject && chat->heading != wp_json_number(wp_show_work(chat->subject), "heading")) {
            wp_show_append(ret_text, WP_LINE_SIZE,
                "The page was corrected after you began. This stays with the old text.\n");
        }
        wp_show_away(ret_text, chat->page, chat->names);
    } else if (wp_json_true(chat->selected, "non_member") && !wp_json_true(chat->selected, "mine")) {
        wp_show_append(ret_text, WP_LINE_SIZE, "%s is not in this team, and will not see this.\n",
            wp_json_text(chat->selected, "from"));
    } else if (!chat->selected &&
               wp_show_work(json_array_get(chat->messages, json_array_size(chat->messages) - 1))) {
        wp_show_append(
            ret_text, WP_LINE_SIZE, "Text here is not a reply to a page. To open one: Ctrl-Q, Enter.\n");
    }
    wp_show_quote(chat->selected, quote);
    wp_show_append(ret_text, WP_LINE_SIZE, "%s", quote);
}

void wp_compose_move(struct wp_chat *chat, json_t *request)
{
    char name[WP_ADDRESS_SIZE], to[WP_LINE_SIZE];
    wp_chat_draft_name(chat, name);
    wp_compose_recipients(chat, to);
    json_t *context = json_pack("{s:s, s:s, s:i, s:i, s:O*}", "name", name, "to", to, "lane", (int)chat->lane,
        "choice", (int)chat->choice, "quote", chat->selected);
    json_object_update(context, json_object_get(request, "context"));
    json_object_set_new(request, "context", context);
    if (wp_chat_on_page(chat) && chat->heading != 0) {
        json_object_set_new(request, "heading", json_integer(chat->heading));
        json_object_set_new(context, "heading", json_integer(chat->heading));
    }
    json_object_set_new(request, "text", json_string(chat->edit.text));
    wp_edit_keep(&chat->edit);
    wp_chat_draft_keep(chat);
    wp_chat_select(chat, NULL);
    if (!chat->place.page_key) {
        chat->lane = WP_CHAT_ROUTINE; /* The next message is not urgent by accident. */
    }
    chat->choice = WP_CHAT_UNCHOSEN;
    chat->unread_key = 0;
    chat->scroll = 0;
}

static json_t *reply_request(const struct wp_chat *chat, bool is_quiet)
{
    json_t *request = json_pack("{s:s, s:I}", "do", "send", "page", chat->place.page_key);
    const char *manner = wp_compose_is_urgent(chat) ? "urgent" : "normal";
    json_object_set_new(request, "manner", json_string(is_quiet ? "quiet" : manner));
    return request;
}

void wp_compose_send(struct wp_chat *chat, bool is_quiet)
{
    static const char *const lanes[WP_CHAT_LANES] = {"routine", "urgent", "stat"};
    json_t *request;
    if (wp_chat_on_page(chat)) {
        request = reply_request(chat, is_quiet);
    } else if (chat->place.page_key && chat->purpose == WP_CHAT_FOR_CORRECTION) {
        request = json_pack("{s:s, s:I}", "do", "correct", "key", chat->place.page_key);
    } else {
        request = wp_send_request(chat->place.name, json_string(""), lanes[chat->lane], NULL);
    }
    if (chat->place.page_key && chat->place.name[0]) {
        json_object_set(request, "photo", json_object_get(chat->photo, "data"));
    }
    if (wp_compose_asks_team(chat) && chat->lane == WP_CHAT_ROUTINE) {
        json_object_set_new(request, "as_page", json_true());
    }
    json_object_set(request, "reply_to", json_object_get(chat->selected, "key"));
    wp_compose_move(chat, request);
    json_array_append_new(chat->requests, request); /* The same words may be queued already. */
}

/* Whether a reply has to say if it takes the open page. */
static bool needs_take(const json_t *page)
{
    const json_t *work = wp_show_work(page);
    return wp_show_offers(page, "take") && wp_json_true(work, "open") && !wp_json_true(work, "take_optional");
}

void wp_compose_enter(struct wp_chat *chat)
{
    bool on_page = wp_chat_on_page(chat);
    bool has_photo = !on_page && chat->place.page_key && chat->photo;
    if (on_page && chat->edit.size == 0 && wp_compose_is_urgent(chat)) {
        chat->asks_send = true; /* A second Enter by accident must ring nobody. */
        WP_CHAT_NOTICE(chat, "Ctrl-Y nudge: ring again, as urgent  Esc back");
    } else if (!wp_compose_has_text(chat) && !has_photo) {
        return;
    } else if (on_page && !chat->subject) {
        WP_CHAT_NOTICE(chat, "not sent yet: check who gets it, then press Enter");
    } else if (on_page && needs_take(chat->subject)) {
        chat->asks_send = true;
        WP_CHAT_NOTICE(chat, "Not sent yet.  Ctrl-G send and take it  Ctrl-Y send without taking  Esc back");
    } else if (on_page && wp_compose_asks_manner(chat)) {
        chat->asks_send = true;
        WP_CHAT_NOTICE(chat, "Not sent yet.  Ctrl-Y send  Tab send urgently  Esc back");
    } else {
        wp_compose_send(chat, false);
    }
}

/* The text goes before what was typed on its screen since. */
json_t *wp_compose_return(struct wp_chat *chat, const json_t *request)
{
    const json_t *context = json_object_get(request, "context");
    const char *name = wp_json_text(context, "name");
    char open[WP_ADDRESS_SIZE];
    if (!name[0]) {
        return NULL;
    }
    wp_chat_draft_keep(chat);
    const json_t *later = json_object_get(chat->drafts, name);
    json_t *draft = json_copy(json_object_get(request, "context"));
    json_object_set_new(draft, "text",
        json_pack("s++", wp_json_text(request, "text"), later ? "\n" : "", wp_json_text(later, "text")));
    if (wp_json_number(later, "lane") > wp_json_number(draft, "lane")) {
        json_object_set(draft, "lane", json_object_get(later, "lane"));
    }
    if (wp_json_number(later, "choice") == WP_CHAT_PRESSING) {
        json_object_set(draft, "choice", json_object_get(later, "choice"));
    }
    json_object_set_new(chat->drafts, name, draft);
    wp_chat_draft_name(chat, open);
    if (strcmp(name, open) == 0) {
        wp_chat_draft_show(chat);
    }
    return json_object_get(chat->drafts, name);
}

void wp_compose_refused(struct wp_chat *chat, const json_t *request, int error, const char *why)
{
    const json_t *context = json_object_get(request, "context");
    for (size_t i = json_array_size(chat->requests); i-- > 0;) {
        const json_t *later = json_array_get(chat->requests, i);
        if (wp_json_is(json_object_get(later, "context"), "name", wp_json_text(context, "name"))) {
            wp_compose_return(chat, later);
            json_array_remove(chat->requests, i);
        }
    }
    json_object_update_new(
        wp_compose_return(chat, request), json_pack("{s:i, s:s}", "error", error, "why", why));
    WP_CHAT_NOTICE(chat, "not sent %s: %s", wp_json_text(context, "to"), why);
}
