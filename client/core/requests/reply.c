/* An answer follows the message that it answers: it goes to the thread's people by name, and not to an
 * address whose holder may have changed. */
#include "client/core/requests/reply.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/heading.h"
#include "client/core/history/messages.h"
#include "client/core/history/page_source.h"
#include "client/core/pages/pagers.h"
#include "client/core/pages/stat.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/requests/named_message.h"
#include "client/core/requests/quoting_page.h"
#include "client/core/requests/text_act.h"
#include "client/core/status/home_status.h"
#include "client/core/status/refusal.h"
#include "client/core/status/role_status.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

/* A message that is being answered. */
struct subject {
    int64_t key;
    Wp__HomeMessage *message;
    struct wp_thread thread;
};

static bool is_answerable(const Wp__HomeMessage *message)
{
    return !message->change && (message->mine || strcmp(message->from, WP_SERVICE_NAME) != 0);
}

[[nodiscard]] static int subject_get(
    struct wp_core *core, struct wp_request *request, const json_t *name, struct subject *ret_subject)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    WP_TRY(wp_named_message_get(core, request, name, &row, &message));
    if (!is_answerable(message)) {
        return WP_REFUSE(request, WP_E_INVALID, "a notice from the service cannot be answered or forwarded");
    }
    if (json_object_get(request->in, "forward_to") || wp_json_is(request->in, "do", "forward")) {
        message->is_page = message->page_key == 0; /* A chat message becomes a page, whatever it quotes. */
    }
    ret_subject->key = row.key;
    ret_subject->message = message;
    wp_thread_load(core, row.key, message, &ret_subject->thread);
    return WP_OK;
}

static struct wp_people people_of(struct wp_core *core, const struct subject *subject)
{
    struct wp_people people = {0};
    if (subject->message->sealing ==
        WP__SEALING__DEVICE) { /* Its writer comes first, and so always has room. */
        wp_people_add(core, &people, subject->message->from);
    }
    wp_thread_people(core, &subject->thread, &people);
    return people;
}

/* What has happened in a thread. */
struct history {
    bool is_answered; /* Somebody else has written in it. */
    bool has_lists;
    bool is_forwarded;
};

static struct history history_of(struct wp_core *core, const struct wp_thread *thread)
{
    struct history history = {0};
    for (size_t i = 0; i < thread->count; i++) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, thread->keys[i], &row, &reply) == WP_OK) {
            history.is_answered = history.is_answered || !reply->mine;
            history.has_lists = history.has_lists || (wp_message_is_listed(reply) && !reply->recall);
            history.is_forwarded =
                history.is_forwarded || (reply->thread && reply->thread->n_newcomers > 0 && !reply->recall);
        }
        wp_scope_end(core, outer);
    }
    return history;
}

/* Whether a reply goes to the conversation's own address, and not to the thread's people. */
static bool follows_address(
    struct wp_core *core, const struct subject *subject, const struct wp_people *people)
{
    const Wp__HomeMessage *page = subject->thread.page;
    struct wp_address to = wp_address_parse_chat(subject->message->chat);
    if (people->count == 0) {
        return true;
    }
    if (to.kind == WP_ADDRESS_USER) {
        return people->count == 1 && strcmp(people->names[0], to.name) == 0;
    }
    const struct history history = history_of(core, &subject->thread);
    bool is_taken = wp_home_work_get(core, NULL, page).was_taken;
    if (to.kind == WP_ADDRESS_ROLE) { /* Until somebody can be acting on it, it is for whoever is on call. */
        bool is_read = page->lane != WP__LANE__STAT && page->n_people > 0 &&
                       page->people[0]->state == WP__HOME_STATE__HOME_READ;
        return page->mine && !is_taken && !is_read && !history.is_answered && !history.has_lists &&
               people->count == 1;
    }
    /* A team's page stays the team's until somebody has taken it and it has gone beyond the team. */
    bool awaits_team = page->lane == WP__LANE__STAT && !is_taken;
    bool answers_team = subject->key != subject->thread.key && !wp_message_is_listed(subject->message);
    return !wp_message_is_listed(subject->message) && (answers_team || awaits_team || !history.is_forwarded);
}

static bool is_team(const char *chat)
{
    return wp_address_parse_chat(chat).kind == WP_ADDRESS_TEAM && !wp_group_id_of_chat(chat);
}

static json_t *people_json(struct wp_core *core, const struct wp_people *people)
{
    json_t *list = json_array();
    for (size_t i = 0; i < people->count; i++) {
        json_t *person = wp_person_json(core, people->names[i]);
        wp_name_add_profile(core, person, people->names[i]);
        json_array_append_new(list, person);
    }
    return list;
}

int wp_thread_request(struct wp_core *core, struct wp_request *request)
{
    struct subject subject;
    struct wp_row row;
    const char *chat = wp_json_string(request->in, "chat");
    if (!chat) {
        WP_TRY(subject_get(core, request, NULL, &subject));
    } else if (wp_open_pages_count(core, chat, &subject.key) == 1 &&
               wp_message_get(core, subject.key, &row, &subject.message) == WP_OK &&
               is_answerable(subject.message)) {
        wp_thread_load(core, subject.key, subject.message, &subject.thread);
    } else {
        return core->failed;
    }
    const struct wp_people people = people_of(core, &subject);
    /* This reads the store, which would overwrite the page's text. */
    bool to_people = !follows_address(core, &subject, &people);
    Wp__HomeMessage *page;
    WP_TRY(wp_message_get(core, subject.thread.key, &row, &page));
    json_t *shown = wp_message_json(core, &row, page);
    json_t *thread = json_pack("{s:o, s:I, s:s, s:I, s:o, s:b}", "page", shown, "reply_to",
        (json_int_t)subject.key, "chat", subject.message->chat, "replies", (json_int_t)subject.thread.count,
        "people", people_json(core, &people), "to_people", to_people);
    if (is_team(subject.message->chat)) {
        json_object_set_new(thread, "pagers", wp_pagers_of_thread(core, &subject.thread, subject.message));
    }
    return json_object_set_new(request->out, "thread", thread) ? WP_E_NOMEM : WP_OK;
}

[[nodiscard]] static int forwarding_check(struct wp_request *request, const Wp__HomeMessage *page)
{
    if (page->recall || page->lost || (page->stat && page->stat->withdrawn)) {
        return WP_REFUSE(
            request, WP_E_INVALID, "the page was withdrawn or has no text, so it cannot be forwarded");
    }
    return WP_OK;
}

[[nodiscard]] static int people_read(
    struct wp_core *core, struct wp_request *request, struct wp_people *people)
{
    const json_t *list = json_object_get(request->in, "people");
    bool valid = json_array_size(list) > 0 && json_array_size(list) <= WP_THREAD_PEOPLE_MAX;
    for (size_t i = 0; valid && i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));
        valid = name && wp_address_valid(name) && strcmp(name, core->identity.user) != 0;
        if (valid) {
            wp_people_add(core, people, name);
        }
    }
    if (!valid) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"people\" must list 1 to %u other users", WP_THREAD_PEOPLE_MAX);
    }
    return WP_OK;
}

static char **names_copy(struct wp_core *core, const struct wp_people *people)
{
    return (char **)wp_arena_copy(
        core, (const void *)people->names, people->count * sizeof(char *), sizeof(char *));
}

[[nodiscard]] static int list_prepare(
    struct wp_core *core, struct wp_request *request, const struct subject *subject, Wp__HomeMessage *message)
{
    const Wp__HomeMessage *page = subject->thread.page;
    const char *reader = wp_json_string(request->in, "forward_to");
    struct wp_people people = {0};
    WP_TRY(people_read(core, request, &people));
    if (message->lane == WP__LANE__STAT) {
        return WP_REFUSE(request, WP_E_INVALID, "a STAT needs a user, team or role, so that it can escalate");
    }
    if (wp_message_stays_in_group(page)) {
        return WP_REFUSE(request, WP_E_DENIED, "what is written in a group stays among its members");
    }
    if (core->outgoing_count + people.count >= WP_OUTBOX_MAX) {
        return WP_REFUSE(
            request, WP_E_FULL, "too many messages are queued; try again after this device reconnects");
    }
    message->thread->people = names_copy(core, &people);
    message->thread->n_people = people.count;
    if (reader) {
        wp_names_add(core, &message->thread->newcomers, &message->thread->n_newcomers, reader);
    }
    message->chat = subject->message->chat;
    message->people_known = message->posted = true;
    return core->failed;
}

static Wp__Reference *reference_make(struct wp_core *core, const Wp__HomeMessage *message)
{
    const Wp__Reference reference = wp_message_reference(message);
    return wp_arena_copy(core, &reference, sizeof reference, 0);
}

/* Somebody whom a page has reached through a role answers for that role. */
static Wp__RoleReply *role_reply(struct wp_core *core, const Wp__HomeMessage *page)
{
    if (page->mine || wp_address_parse(page->addressed).kind != WP_ADDRESS_ROLE ||
        (page->stat && page->stat->forwarded)) {
        return NULL;
    }
    Wp__RoleReply reply = WP__ROLE_REPLY__INIT;
    reply.role = page->addressed;
    reply.id = page->id;
    reply.as_cover = wp_message_is_covered_here(page);
    return wp_arena_copy(core, &reply, sizeof reply, 0);
}

/* Puts a new message on the screen of the page `key`, after everything that has happened to that page. */
[[nodiscard]] static int page_attach(
    struct wp_core *core, struct wp_request *request, int64_t key, Wp__HomeMessage *message)
{
    const json_t *send = request->in;
    struct wp_row row;
    Wp__HomeMessage *page;
    struct wp_work work;
    Wp__Thread *thread = message->thread;
    const char *answer = wp_json_string(send, "answer");
    WP_TRY(wp_message_get(core, key, &row, &page));
    WP_TRY(wp_text_room_check(request, page));
    wp_work_get(core, &row, page, &work);
    if (work.is_shut_out) {
        return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT, "you are not in this group");
    }
    message->page_key = key;
    thread->is_chosen = true;
    thread->is_escalating = thread->n_newcomers > 0 && work.is_escalating;
    enum wp_manner manner = wp_manner_of(core, send, page, message);
    thread->heading = wp_heading_seen_id(core, key, page);
    thread->is_correction = manner == WP_MANNER_CORRECTION;
    thread->is_quiet = manner == WP_MANNER_QUIET;
    thread->is_automatic = wp_json_true(send, "automatic") || (thread->is_quiet && thread->n_newcomers > 0);
    if (page->mine && (wp_json_true(send, "instead") || wp_json_is(send, "as", "instead"))) {
        thread->effect = WP__THREAD__EFFECT__REASSIGNS;
    } else if (page->mine && (message->lane == WP__LANE__URGENT || wp_manner_asks(manner))) {
        thread->effect = work.is_finished ? WP__THREAD__EFFECT__REOPENS : WP__THREAD__EFFECT__FOLLOWS_UP;
    } else if (answer && strcmp(answer, "take") == 0) {
        thread->effect = WP__THREAD__EFFECT__TAKES;
    } else if (answer && strcmp(answer, "cant") == 0) {
        thread->effect = WP__THREAD__EFFECT__DECLINES;
    }
    return core->failed;
}

int wp_reply_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, int64_t *ret_page)
{
    static const Wp__Thread empty = WP__THREAD__INIT;
    const json_t *reply_to = json_object_get(request->in, "reply_to");
    bool has_list = json_object_get(request->in, "people") != NULL;
    bool is_personal = wp_json_true(request->in, "personal") || message->is_announcement;
    struct subject subject;
    *ret_page = 0;
    if (!reply_to && has_list) {
        return WP_REFUSE(request, WP_E_INVALID, "\"people\" needs \"reply_to\"");
    }
    if (!reply_to) {
        return core->failed;
    }
    WP_TRY(subject_get(core, request, reply_to, &subject));
    if (!has_list && strcmp(subject.message->chat, message->chat) != 0) {
        return WP_REFUSE(request, WP_E_INVALID, "the message to reply to is in another conversation");
    }
    Wp__Thread *thread = message->thread = wp_arena_copy(core, &empty, sizeof empty, 0);
    if (!thread) {
        return core->failed;
    }
    if (!json_is_false(json_object_get(request->in, "quote"))) {
        thread->quote = reference_make(core, subject.message);
    }
    /* A STAT is a page of its own, and so is an urgent message in a chat. */
    bool is_on_page = subject.message->page_key != 0 || wp_message_is_page(subject.message);
    bool is_apart =
        is_personal ||
        (!is_on_page && (message->lane == WP__LANE__URGENT || wp_message_is_page(subject.thread.page)));
    if (has_list) {
        WP_TRY(list_prepare(core, request, &subject, message));
    } else if (is_apart || message->lane == WP__LANE__STAT) {
        return core->failed;
    }
    thread->page = reference_make(core, subject.thread.page);
    message->reply = is_personal ? NULL : role_reply(core, subject.thread.page);
    *ret_page = subject.thread.key;
    if (wp_message_is_page(subject.thread.page) || thread->n_newcomers > 0) {
        return page_attach(core, request, subject.thread.key, message);
    }
    message->is_page = message->lane == WP__LANE__URGENT;
    return core->failed;
}

int wp_newcomers_read(struct wp_core *core, struct wp_request *request, json_t **ret_requests)
{
    struct subject subject;
    struct wp_people people = {0};
    const json_t *reply_to = json_object_get(request->in, "reply_to");
    if (!reply_to || !json_object_get(request->in, "people") || wp_json_is(request->in, "lane", "stat") ||
        json_object_get(request->in, "to") || json_object_get(request->in, "team")) {
        return WP_OK;
    }
    WP_TRY(subject_get(core, request, reply_to, &subject));
    WP_TRY(people_read(core, request, &people));
    const struct wp_people known = people_of(core, &subject);
    bool is_page = wp_message_is_page(subject.thread.page);
    json_t *requests = json_array(), *others = json_array();
    for (size_t i = 0; i < people.count; i++) {
        if (wp_names_have(known.names, known.count, people.names[i])) {
            json_array_append_new(others, json_string(people.names[i]));
            continue;
        }
        json_t *forward = json_pack(
            "{s:s, s:I, s:s}", "do", "forward", "key", (json_int_t)subject.key, "to", people.names[i]);
        if (!is_page || json_array_size(requests) == 0) { /* A page's later newcomers get this one with it. */
            json_object_set(forward, "text", json_object_get(request->in, "text"));
            json_object_set(forward, "photo", json_object_get(request->in, "photo"));
        }
        json_array_append_new(requests, forward);
    }
    if (json_array_size(requests) > 0 && json_array_size(others) > 0 &&
        !wp_page_takes_texts(core, subject.thread.page)) {
        json_t *reply = json_copy(request->in); /* No home gives them the note. */
        json_object_set(reply, "people", others);
        json_array_append_new(requests, reply);
    }
    if (json_array_size(requests) > 0) {
        *ret_requests = json_incref(requests);
    }
    json_decref(requests);
    json_decref(others);
    return WP_OK;
}

int wp_forward_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    struct subject subject;
    const char *to = wp_json_string(request->in, "to");
    const char *note = wp_json_string(request->in, "text");
    if (!to || !wp_address_valid(to) || strcmp(to, core->identity.user) == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "\"to\" must name another user; for a role, name its holder");
    }
    struct wp_row row;
    WP_TRY(wp_named_message_get(core, request, NULL, &row, &subject.message));
    if (wp_chat_forwards_as_page(&row, subject.message)) {
        return wp_quoting_forward_make(core, request, row.key, ret_send);
    }
    WP_TRY(subject_get(core, request, NULL, &subject));
    WP_TRY(forwarding_check(request, subject.thread.page));
    WP_TRY(wp_passing_check(core, request, subject.thread.page));
    if (!wp_page_takes_texts(core, subject.thread.page) && !wp_message_stays_in_group(subject.thread.page)) {
        return wp_quoting_forward_make(core, request, subject.thread.key, ret_send);
    }
    struct wp_people people = {0};
    wp_people_add(core, &people, to);
    wp_thread_people(core, &subject.thread, &people);
    json_t *names = json_array();
    for (size_t i = 0; i < people.count; i++) {
        json_array_append_new(names, json_string(people.names[i]));
    }
    json_t *text =
        note && note[0] ? json_string(note) : json_sprintf("Forwarded to %s.", wp_display_name(core, to));
    *ret_send = json_pack("{s:I, s:b, s:o, s:o, s:s}", "reply_to", (json_int_t)subject.key, "quote", false,
        "people", names, "text", text, "forward_to", to);
    json_object_set(*ret_send, "instead", json_object_get(request->in, "instead"));
    json_object_set(*ret_send, "photo", json_object_get(request->in, "photo"));
    json_object_set(*ret_send, "as", json_object_get(request->in, "as"));
    json_object_set(*ret_send, "hand_over", json_object_get(request->in, "hand_over"));
    json_object_set_new(*ret_send, "manner", json_string(note && note[0] ? "note" : "quiet"));
    return *ret_send ? WP_OK : WP_E_NOMEM;
}

/* The members of `send` that say who gets a reply. Once the page is taken, replies no longer ring a holder
 * who stayed silent or has gone home. */
static json_t *route_json(struct wp_core *core, int64_t key, Wp__HomeMessage *page)
{
    struct subject subject = {.key = key, .message = page};
    struct wp_page_status_buffer buffer;
    struct wp_people people = {0};
    wp_thread_load(core, key, page, &subject.thread);
    const struct wp_people all = people_of(core, &subject);
    bool is_taken = wp_home_status_get(core, page, &buffer)->was_taken;
    json_t *names = json_array();
    for (size_t i = 0; is_taken && i < all.count; i++) {
        const struct wp_page_part *part = wp_part_find(&buffer.status, all.names[i]);
        bool has_part =
            part && (wp_part_is_open(part) || part->state == WP_PART_DONE) &&
            (part->turn > 0 || part->has_taken || wp_part_has_written(&buffer.status, part, false));
        if (has_part || strcmp(all.names[i], page->from) == 0) {
            wp_people_add(core, &people, all.names[i]);
        }
    }
    if (people.count == 0) {
        people = all;
    }
    if (!follows_address(core, &subject, &people)) {
        for (size_t i = 0; i < people.count; i++) {
            json_array_append_new(names, json_string(people.names[i]));
        }
        return json_pack("{s:o}", "people", names);
    }
    const struct wp_address to = wp_address_parse_chat(page->chat);
    if (to.kind != WP_ADDRESS_TEAM) {
        json_decref(names);
        return json_pack("{s:s}", "to", wp_address_of_chat(page->chat));
    }
    json_t *pagers = is_team(page->chat) ? wp_pagers_of_thread(core, &subject.thread, page) : NULL;
    for (size_t i = 0; i < json_array_size(pagers); i++) {
        const json_t *pager = json_array_get(pagers, i);
        if (!json_object_get(pager, "automated")) {
            json_array_append_new(names, json_string(wp_address_of_chat(wp_json_string(pager, "chat"))));
        }
    }
    json_decref(pagers);
    return json_pack("{s:s, s:o}", "team", to.name, "also", names);
}

static json_t *recipient_json(struct wp_core *core, const char *address)
{
    if (wp_group_id_of_chat(address)) {
        return json_pack("{s:s, s:o*}", "chat", address, "group",
            wp_groups_json(core, wp_address_parse(address).name, false));
    }
    json_t *out = wp_peer_json(core, address);
    wp_name_add_profile(core, out, address);
    return out;
}

/* Whether the page's home would ring somebody else for a reply, and not this person, who has declined. */
static bool is_passed_over(const struct wp_core *core, const Wp__HomeMessage *page, const char *person)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_part *part = wp_part_find(wp_home_status_get(core, page, &buffer), person);
    if (!part || part->state != WP_PART_DECLINED) {
        return false;
    }
    return part->side == wp_page_side(core, page) || wp_side_is_open(&buffer.status, part->side) ||
           wp_part_first(&buffer.status, part->side, WP_PART_DONE);
}

json_t *wp_reply_recipients_json(struct wp_core *core, int64_t key, Wp__HomeMessage *page)
{
    json_t *out = json_array();
    if (!is_answerable(page)) {
        return out;
    }
    const char *next = wp_page_continues_to(core, page);
    if (next) {
        json_array_append_new(out, recipient_json(core, next));
        return out;
    }
    json_t *route = route_json(core, key, page);
    const json_t *names = json_object_get(route, "people");
    if (!names) {
        json_array_append_new(out, recipient_json(core, wp_address_of_chat(page->chat)));
        names = json_object_get(route, "also");
    }
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *person = json_string_value(json_array_get(names, i));
        if (!is_passed_over(core, page, person) ||
            (json_array_size(out) == 0 && i + 1 == json_array_size(names))) {
            json_array_append_new(out, recipient_json(core, person));
        }
    }
    json_decref(route);
    return out;
}

int wp_page_reply_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    static const char *const excluded[] = {"to", "team", "people", "also", "personal"};
    struct wp_row row, quoted;
    Wp__HomeMessage *page, *other;
    const json_t *reply_to = json_object_get(request->in, "reply_to");
    const char *lane = wp_json_string(request->in, "lane");
    for (size_t i = 0; i < sizeof excluded / sizeof excluded[0]; i++) {
        if (json_object_get(request->in, excluded[i])) {
            return WP_REFUSE(request, WP_E_INVALID, "\"page\" cannot be combined with \"%s\"", excluded[i]);
        }
    }
    if (lane && strcmp(lane, "stat") == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "a STAT is a new page, and needs a user, team or role");
    }
    WP_TRY(wp_named_page_get(core, request, json_object_get(request->in, "page"), &row, &page));
    if (reply_to &&
        (wp_named_page_get(core, request, reply_to, &quoted, &other) != WP_OK || quoted.key != row.key)) {
        return WP_REFUSE(request, WP_E_INVALID, "the quoted message does not belong to this page");
    }
    bool is_asking = wp_page_side(core, page) == WP_SIDE_ASKER;
    bool rings = is_asking && !wp_json_true(request->in, "quiet");
    json_t *send = json_pack("{s:I, s:b, s:s}", "reply_to", (json_int_t)row.key, "quote", reply_to != NULL,
        "lane", rings ? "urgent" : "routine");
    if (json_object_update_new(send, route_json(core, row.key, page)) ||
        json_object_update(send, request->in)) {
        json_decref(send);
        return WP_E_NOMEM;
    }
    int error = wp_manner_read(core, request, &row, page, send);
    if (error) {
        json_decref(send);
        return error;
    }
    if (wp_page_continues_to(core, page)) {
        error = wp_continuation_make(core, request, row.key, send, ret_send);
        json_decref(send);
        return error;
    }
    *ret_send = send;
    return WP_OK;
}
