/* An answer follows the message that it answers: it goes to the thread's people by name, and not to an
 * address whose holder may have changed. */
#include "client/core/reply.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "client/core/messages.h"
#include "client/core/names.h"
#include "client/core/outcome.h"
#include "client/core/pagers.h"
#include "client/core/quotation.h"
#include "client/core/role_status.h"
#include "client/core/stat.h"
#include "client/core/stat_status.h"
#include "client/core/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define SKIPPED_MAX 10U /* Markers at the end of a conversation. */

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

/* `name` is a key, or an id as text. */
static int subject_get(
    struct wp_core *core, struct wp_request *request, const json_t *name, struct subject *ret_subject)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    uint8_t id[WP_UUID_SIZE];
    int error;
    if (json_is_integer(name)) {
        error = wp_message_get(core, json_integer_value(name), &row, &message);
    } else if (wp_uuid_parse(wp_slice(json_string_value(name), json_string_length(name)), id) == WP_OK) {
        error = wp_message_find_any(core, wp_slice(id, sizeof id), &row, &message);
    } else {
        return WP_REFUSE(request, WP_E_INVALID, "invalid message ID: expected a UUID");
    }
    if (error) {
        return WP_REFUSE(request, error, "there is no such message on this device");
    }
    if (!is_answerable(message)) {
        return WP_REFUSE(request, WP_E_INVALID, "a notice from the service cannot be answered or forwarded");
    }
    ret_subject->key = row.key;
    ret_subject->message = message;
    wp_thread_load(core, row.key, message, &ret_subject->thread);
    return WP_OK;
}

static int requested_get(struct wp_core *core, struct wp_request *request, struct subject *ret_subject)
{
    const json_t *id = json_object_get(request->in, "id");
    return subject_get(core, request, id ? id : json_object_get(request->in, "key"), ret_subject);
}

/* What is written next in a conversation continues a page that was talked about within the last hour. Where
 * the address is a person, it also answers their message for as long as a shift lasts. */
static bool subject_find(struct wp_core *core, const char *chat, struct subject *ret_subject)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat)};
    struct wp_row row;
    Wp__HomeMessage *last = NULL;
    for (unsigned i = 0; i < SKIPPED_MAX && (!last || last->recall); i++) {
        if (wp_store_next(core->store, &scan, &row) != WP_OK ||
            wp_row_head(core, &row, &wp__home_message__descriptor, (ProtobufCMessage **)&last) != WP_OK) {
            return false;
        }
    }
    bool is_question = !last->mine && wp_address_parse_chat(chat).kind == WP_ADDRESS_USER;
    uint64_t age_ms = wp_time_distance_ms(core->now_ms, last->mine ? last->time_ms : last->received_ms);
    if (last->recall || !is_answerable(last) || age_ms >= (is_question ? WP_SHIFT_MS : WP_PAGE_RECENT_MS)) {
        return false;
    }
    ret_subject->key = row.key;
    ret_subject->message = last;
    wp_thread_load(core, row.key, last, &ret_subject->thread);
    const Wp__HomeMessage *page = ret_subject->thread.page;
    bool is_over = last->mine && page->stat && page->stat->done;
    return !is_over && (wp_message_is_page(page) || wp_message_is_listed(last));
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
    bool is_taken = page->stat && page->stat->n_takers > 0;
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

/* Several matters share a team's conversation, so its last message need not be the one to answer. */
static bool team_subject_find(struct wp_core *core, const char *chat, struct subject *subject)
{
    struct wp_row row;
    int64_t key = wp_pagers_subject(core, chat);
    if (subject_find(core, chat, subject) &&
        (wp_message_is_listed(subject->message) || (key == 0 && subject->key == subject->thread.key))) {
        return true;
    }
    if (key == 0 || wp_message_get(core, key, &row, &subject->message) != WP_OK ||
        !is_answerable(subject->message)) {
        return false;
    }
    subject->key = key;
    wp_thread_load(core, key, subject->message, &subject->thread);
    const struct wp_people people = people_of(core, subject);
    return follows_address(core, subject, &people);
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
    const char *chat = json_string_value(json_object_get(request->in, "chat"));
    if (!chat) {
        WP_TRY(requested_get(core, request, &subject));
    } else if (is_team(chat)) {
        if (!team_subject_find(core, chat, &subject)) {
            return core->failed;
        }
    } else if (!subject_find(core, chat, &subject)) {
        return core->failed;
    }
    const struct wp_people people = people_of(core, &subject);
    /* This reads the store, which would overwrite the page's text. */
    bool to_people = !follows_address(core, &subject, &people);
    struct wp_row row;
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

static int forwarding_check(struct wp_request *request, const Wp__HomeMessage *page)
{
    if (page->recall || page->lost || (page->stat && page->stat->withdrawn)) {
        return WP_REFUSE(
            request, WP_E_INVALID, "the page was withdrawn or has no text, so it cannot be forwarded");
    }
    return WP_OK;
}

static int people_read(struct wp_core *core, struct wp_request *request, struct wp_people *people)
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

/* Somebody who is new to the thread is given the page, and its sender must then hear of that. */
static int list_prepare(
    struct wp_core *core, struct wp_request *request, const struct subject *subject, Wp__HomeMessage *message)
{
    const Wp__HomeMessage *page = subject->thread.page;
    struct wp_people people = {0}, newcomers = {0};
    WP_TRY(people_read(core, request, &people));
    if (message->lane == WP__LANE__STAT) {
        return WP_REFUSE(request, WP_E_INVALID, "a STAT needs a user, team or role, so that it can escalate");
    }
    if (wp_group_id_of_chat(page->chat)) {
        return WP_REFUSE(request, WP_E_DENIED, "what is written in a group stays among its members");
    }
    if (core->outgoing_count + people.count * (subject->thread.count + 2) >= WP_OUTBOX_MAX) {
        return WP_REFUSE(
            request, WP_E_FULL, "too many messages are queued; try again after this device reconnects");
    }
    const struct wp_people known = people_of(core, subject);
    const char *chosen = json_string_value(json_object_get(request->in, "forward_to"));
    for (size_t i = 0; i < people.count; i++) {
        if (!wp_names_have(known.names, known.count, people.names[i]) ||
            (chosen && strcmp(chosen, people.names[i]) == 0)) {
            wp_people_add(core, &newcomers, people.names[i]);
        }
    }
    if (newcomers.count > 0) {
        WP_TRY(forwarding_check(request, page));
        if (wp_names_have(known.names, known.count, page->from) &&
            !wp_names_have(people.names, people.count, page->from)) {
            return WP_REFUSE(request, WP_E_INVALID,
                "a message that forwards a page must also go to its sender, %s", page->from);
        }
    }
    message->thread->people = names_copy(core, &people);
    message->thread->n_people = people.count;
    message->thread->newcomers = names_copy(core, &newcomers);
    message->thread->n_newcomers = newcomers.count;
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
    reply.as_cover = page->stat && page->stat->covering;
    return wp_arena_copy(core, &reply, sizeof reply, 0);
}

int wp_reply_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, int64_t *ret_page)
{
    static const Wp__Thread empty = WP__THREAD__INIT;
    const json_t *reply_to = json_object_get(request->in, "reply_to");
    bool has_list = json_object_get(request->in, "people") != NULL;
    bool is_personal = json_is_true(json_object_get(request->in, "personal"));
    bool to_team = wp_address_parse_chat(message->chat).kind == WP_ADDRESS_TEAM;
    struct subject subject;
    *ret_page = 0;
    if (!is_personal && !to_team && !has_list) {
        message->reply = wp_chat_reply(core, message->chat);
    }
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
    if (message->lane != WP__LANE__STAT && (has_list || !is_personal)) { /* A STAT is a page of its own. */
        thread->page = reference_make(core, subject.thread.page);
        message->reply = is_personal ? NULL : role_reply(core, subject.thread.page);
        *ret_page = subject.thread.key;
    }
    return has_list ? list_prepare(core, request, &subject, message) : core->failed;
}

int wp_reply_send(struct wp_core *core, int64_t key)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct wp_thread thread;
    size_t room = 0;
    WP_TRY(wp_message_get(core, key, &row, &message));
    WP_ASSERT(message->mine && wp_message_is_listed(message));
    wp_thread_load(core, key, message, &thread);
    WP_TRY(wp_store_get(core->store, WP_TABLE_MESSAGES, key, &row)); /* Loading has overwritten its text. */
    for (size_t i = 0; i < message->thread->n_people; i++) {
        Wp__HomePerson *person = wp_message_person(core, message, message->thread->people[i], &room);
        if (!person) {
            return core->failed;
        }
        person->paged_ms = thread.page->time_ms;
    }
    for (size_t i = 0; i < message->n_people; i++) {
        WP_TRY(wp_message_again(core, &row, message, message->people[i]->person, &room));
    }
    return WP_OK;
}

int wp_forward_request_read(struct wp_core *core, struct wp_request *request, json_t **ret_send)
{
    struct subject subject;
    const char *to = json_string_value(json_object_get(request->in, "to"));
    const char *note = json_string_value(json_object_get(request->in, "text"));
    if (!to || !wp_address_valid(to) || strcmp(to, core->identity.user) == 0) {
        return WP_REFUSE(request, WP_E_INVALID, "\"to\" must name another user; for a role, name its holder");
    }
    WP_TRY(requested_get(core, request, &subject));
    WP_TRY(forwarding_check(request, subject.thread.page));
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
    return *ret_send ? WP_OK : WP_E_NOMEM;
}

int wp_done_request(struct wp_core *core, struct wp_request *request)
{
    struct subject subject;
    struct wp_row row;
    Wp__HomeMessage *page;
    WP_TRY(requested_get(core, request, &subject));
    WP_TRY(wp_message_get(core, subject.thread.key, &row, &page));
    if (!page->stat || !(page->stat->assigned || page->stat->done)) {
        return WP_REFUSE(request, WP_E_INVALID,
            "only a page that you took, or that was forwarded to you, can be marked done");
    }
    if (page->stat->assigned) {
        WP_TRY(wp_stat_done(core, &row, page));
    }
    WP_TRY(wp_message_get(core, subject.thread.key, &row, &page));
    return json_object_set_new(request->out, "message", wp_message_json(core, &row, page)) ? WP_E_NOMEM
                                                                                           : WP_OK;
}
