/* Each conversation has an object in chat->targets, so that the choices stay with its draft:
 *
 *   thread   the agent's answer, or null if there is no thread; absent until it has answered
 *   quoted   the key of the message to quote
 *   address  the user has left the thread
 *   holder   who holds the page's role now, unless that is this user
 *   added    the holder whom the user has added
 *   sent     this object as it was for the last message */
#include "client/cli/chat_target.h"

#include <string.h>

#include "client/cli/show.h"

static json_t *target_of(const struct wp_chat *chat)
{
    return json_object_get(chat->targets, chat->name);
}

static const json_t *thread_of(const struct wp_chat *chat)
{
    return json_object_get(target_of(chat), "thread");
}

static bool has_person(const json_t *people, const char *name)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(people) && !found; i++) {
        found = strcmp(wp_json_text(json_array_get(people, i), "person"), name) == 0;
    }
    return found;
}

void wp_target_ask(struct wp_chat *chat, bool anew)
{
    if (anew || !target_of(chat)) {
        json_object_set_new(chat->targets, chat->name, json_object());
    }
    json_int_t quoted = wp_json_number(target_of(chat), "quoted");
    if (quoted) {
        wp_chat_ask(chat, json_pack("{s:s, s:I}", "do", "thread", "key", quoted));
    } else if (chat->name[0]) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "thread", "chat", chat->name));
    }
}

/* The role that the thread's page was written to, as a chat's name, or "". */
static const char *role_of(const struct wp_chat *chat)
{
    const json_t *page = json_object_get(thread_of(chat), "page");
    const char *address = wp_json_text(json_object_get(page, "addressed"), "chat");
    if (!address[0]) {
        address = chat->name;
    }
    return wp_address_parse_chat(address).kind == WP_ADDRESS_ROLE ? address : "";
}

void wp_chat_profile_ask(struct wp_chat *chat)
{
    struct wp_address peer = wp_address_parse_chat(chat->name);
    /* An agent of release 0.1.0, whose state lacks this member, does not know the request. */
    if (peer.kind == WP_ADDRESS_USER && wp_json_true(chat->state, "enrolled")) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "profile", "user", peer.name));
    } else if (peer.kind == WP_ADDRESS_ROLE && wp_json_true(chat->state, "online")) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "role", "role", peer.name));
    } else if (peer.kind == WP_ADDRESS_ROLE) {
        json_decref(chat->profile); /* The holder may change while this device is offline. */
        chat->profile = NULL;
    }
    const char *role = role_of(chat);
    if (role[0] && wp_json_true(chat->state, "online")) {
        wp_chat_ask(chat, json_pack("{s:s, s:s}", "do", "role", "role", role + 1));
    }
}

json_t *wp_target_plan(const struct wp_chat *chat)
{
    return wp_answers_plan(&chat->answers, wp_chat_notice_writer(chat) ? NULL : chat->messages,
        wp_chat_open_row(chat), thread_of(chat), wp_json_number(target_of(chat), "quoted") != 0);
}

void wp_target_begin(struct wp_chat *chat)
{
    wp_chat_profile_ask(chat);
    wp_answers_begin(&chat->answers, chat->name, wp_target_plan(chat));
}

void wp_target_take(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    json_t *target = target_of(chat);
    json_t *thread = json_object_get(answer, "thread");
    json_int_t quoted = wp_json_number(target, "quoted");
    bool is_current = wp_json_number(request, "key") == quoted &&
                      (quoted || strcmp(wp_json_text(request, "chat"), chat->name) == 0);
    bool has_draft =
        chat->mode == WP_CHAT_TALK ? chat->edit.size > 0 : !!json_object_get(chat->drafts, chat->name);
    if (!target || !is_current || (has_draft && thread_of(chat))) {
        return;
    }
    bool is_same = wp_json_number(json_object_get(thread, "page"), "key") ==
                   wp_json_number(json_object_get(thread_of(chat), "page"), "key");
    json_object_set(target, "thread", thread ? thread : json_null());
    if (!is_same) {
        json_object_del(target, "holder");
        json_object_del(target, "address");
        wp_chat_profile_ask(chat);
    }
    if (!is_same || has_person(json_object_get(thread, "people"), wp_json_text(target, "added"))) {
        json_object_del(target, "added");
    }
    if (has_draft && quoted) {
        wp_target_begin(chat);
    }
}

void wp_target_holder_take(struct wp_chat *chat, const json_t *role)
{
    const char *holder = wp_json_text(json_object_get(role, "holder"), "person");
    if (strcmp(wp_json_text(role, "chat"), role_of(chat)) == 0) {
        json_object_set_new(target_of(chat), "holder", json_string(wp_json_true(role, "mine") ? "" : holder));
    }
}

/* A STAT needs an address, because only that has a chain of covers. */
static bool can_list(const struct wp_chat *chat)
{
    return chat->lane != WP_CHAT_STAT &&
           (wp_json_true(thread_of(chat), "to_people") || wp_json_text(target_of(chat), "added")[0]);
}

json_t *wp_target_people(const struct wp_chat *chat)
{
    const char *added = wp_json_text(target_of(chat), "added");
    if (!can_list(chat) || wp_json_true(target_of(chat), "address")) {
        return NULL;
    }
    json_t *people = json_copy(json_object_get(thread_of(chat), "people"));
    if (added[0] && !has_person(people, added)) {
        json_array_append_new(people, json_pack("{s:s}", "person", added));
    }
    return people;
}

/* The role's holder if the text would miss them, or "". */
static const char *holder_offered(const struct wp_chat *chat)
{
    const json_t *target = target_of(chat);
    const char *holder = wp_json_text(target, "holder");
    bool reaches_role = !can_list(chat) && strcmp(role_of(chat), chat->name) == 0;
    if (reaches_role || chat->lane == WP_CHAT_STAT || wp_json_true(target, "address") ||
        json_object_get(target, "added") || has_person(json_object_get(thread_of(chat), "people"), holder)) {
        return "";
    }
    return holder;
}

/* The newest message before `key` that can be quoted, or 0. A `key` of 0 is after all messages. */
static json_int_t quotable_before(const struct wp_chat *chat, json_int_t key)
{
    for (size_t i = json_array_size(chat->messages); i-- > 0;) {
        const json_t *message = json_array_get(chat->messages, i);
        bool is_notice = json_object_get(message, "change") || json_object_get(message, "cover") ||
                         json_object_get(message, "service");
        if ((key == 0 || wp_json_number(message, "key") < key) && !is_notice &&
            !json_object_get(message, "recalled")) {
            return wp_json_number(message, "key");
        }
    }
    return 0;
}

bool wp_target_key(struct wp_chat *chat, uint32_t key)
{
    json_t *target = target_of(chat);
    json_int_t quoted = wp_json_number(target, "quoted");
    if (key == WP_KEY_QUOTE || (key == WP_KEY_ESCAPE && quoted)) {
        quoted = key == WP_KEY_QUOTE ? quotable_before(chat, quoted) : 0;
        json_object_set_new(chat->targets, chat->name, json_pack("{s:I}", "quoted", quoted));
        wp_target_ask(chat, false);
        wp_target_begin(chat);
    } else if (key == WP_KEY_ADD_HOLDER && holder_offered(chat)[0]) {
        json_object_set(target, "added", json_object_get(target, "holder"));
    } else if (key == WP_KEY_ADD_HOLDER) {
        json_object_del(target, "added");
    } else if (key == WP_KEY_TEAM_ONLY && can_list(chat)) {
        json_object_set_new(target, "address", json_boolean(!wp_json_true(target, "address")));
    } else {
        return false;
    }
    return true;
}

void wp_target_describe(const struct wp_chat *chat, char *text, size_t text_size)
{
    const json_t *target = target_of(chat);
    char quote[WP_THREAD_TEXT_SIZE];
    wp_show_quote(wp_chat_message(chat, wp_json_number(target, "quoted")), quote);
    if (quote[0]) {
        wp_show_append(text, text_size, "%s\nCtrl-Q quote an older one  Esc no quotation\n", quote);
    }
    if (holder_offered(chat)[0]) {
        wp_show_append(text, text_size, "Ctrl-S also send to %s, who holds %s now\n", holder_offered(chat),
            role_of(chat));
    }
    if (!can_list(chat)) {
        return;
    }
    if (wp_json_true(target, "address")) {
        wp_show_append(text, text_size, "Ctrl-O return to the thread\n");
        return;
    }
    if (json_object_get(target, "added")) {
        wp_show_append(text, text_size, "%s also gets the page and its thread.  Ctrl-S undo\n",
            wp_json_text(target, "added"));
    }
    wp_show_append(
        text, text_size, "Ctrl-O leave the thread and write to %s\n", wp_address_of_chat(chat->name));
}

json_t *wp_target_send(struct wp_chat *chat)
{
    json_t *target = target_of(chat);
    bool quotes = wp_json_number(target, "quoted") != 0;
    bool has_left = wp_json_true(target, "address");
    json_int_t subject = wp_json_number(thread_of(chat), "reply_to");
    if (quotes && !subject) {
        return NULL;
    }
    json_t *people = wp_target_people(chat);
    json_t *request =
        wp_send_request(chat->name, people, json_string(chat->edit.text), wp_chat_lanes[chat->lane]);
    bool is_team = wp_address_parse_chat(chat->name).kind == WP_ADDRESS_TEAM;
    if (people) {
        json_object_set_new(request, "chat", json_string(chat->name)); /* A refused text returns there. */
    } else {
        const json_t *reply = wp_answers_reply(&chat->answers, chat->name);
        json_object_set_new(request, "also", wp_answers_also(json_object_get(reply, "pagers")));
        /* A message for the team only stays out of the thread, whose replies would leave the team. */
        if (is_team && !quotes) {
            subject = wp_json_number(reply, "subject");
        } else if (json_object_get(thread_of(chat), "pagers") && !json_object_get(reply, "subject")) {
            has_left = true;
        }
    }
    if (people || quotes || (subject && !has_left)) {
        json_object_set_new(request, "reply_to", json_integer(subject));
        json_object_set_new(request, "quote", json_boolean(quotes));
    }
    if (has_left) {
        json_object_set_new(request, "personal", json_true());
    }
    json_decref(people);
    json_object_del(target, "sent");
    json_object_set_new(target, "sent", json_copy(target));
    json_object_del(target, "quoted");
    return request;
}

void wp_target_restore(struct wp_chat *chat, const char *name)
{
    json_t *sent = json_object_get(json_object_get(chat->targets, name), "sent");
    if (sent) {
        json_object_set(chat->targets, name, sent);
    }
}
