#include "client/core/status/thread_status.h"

#include <string.h>

#include "base/error.h"
#include "client/core/status/proof.h"
#include "client/core/status/role_status.h"
#include "proto/address.h"

#define EXCERPT_SIZE_MAX 200U

struct wp_address wp_message_address(const Wp__HomeMessage *message)
{
    if (wp_message_is_listed(message)) {
        return (struct wp_address){WP_ADDRESS_NONE, ""};
    }
    return wp_address_parse_chat(message->chat);
}

bool wp_message_is_page(const Wp__HomeMessage *message)
{
    if (message->page_key != 0 || message->change) {
        return false;
    }
    if (message->is_page || message->as_page || message->lane == WP__LANE__STAT) {
        return true;
    }
    if (message->is_announcement) {
        return false;
    }
    if (message->service) { /* A notice with a sender stands for a page that cannot be shown. */
        return message->service->sender[0] != '\0';
    }
    if (!message->mine) { /* This includes a follow-up whose page is missing, which must not be overlooked. */
        return message->lane == WP__LANE__URGENT || message->addressed[0] || message->passed_by[0] ||
               message->unreached;
    }
    return !(message->thread && message->thread->page) &&
           (message->lane == WP__LANE__URGENT || wp_message_address(message).kind == WP_ADDRESS_ROLE);
}

void wp_resend_address(const Wp__HomeMessage *message, const char *person, Wp__Letter *letter)
{
    struct wp_address chat = wp_address_parse_chat(message->chat);
    letter->to_team = wp_message_address(message).kind == WP_ADDRESS_TEAM;
    letter->to = wp_lend_text(letter->to_team ? chat.name : person);
    if (chat.kind == WP_ADDRESS_ROLE) {
        letter->to = message->chat;
    }
}

Wp__Reference wp_message_reference(const Wp__HomeMessage *message)
{
    Wp__Reference reference = WP__REFERENCE__INIT;
    reference.sender = message->from;
    reference.id = message->id;
    if (message->letter_id.len > 0) {
        reference.id = message->letter_id;
    } else if (message->wire_id.len > 0) {
        reference.id = message->wire_id;
    }
    return reference;
}

Wp__Reference wp_stat_reference(const Wp__HomeMessage *message)
{
    Wp__Reference page = WP__REFERENCE__INIT;
    page.sender = message->from;
    page.id = message->id;
    if (message->stat && message->stat->cover_sender[0]) {
        page.sender = message->stat->cover_sender;
        page.id = message->stat->cover_id;
    }
    return page;
}

bool wp_names_have(char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

bool wp_names_add(struct wp_core *core, char ***names, size_t *count, const char *name)
{
    if (wp_names_have(*names, *count, name)) {
        return false;
    }
    char **longer = (char **)wp_arena_copy(core, (void *)*names, *count * sizeof(char *), sizeof(char *));
    if (!longer) {
        return false;
    }
    longer[(*count)++] = wp_lend_text(name);
    *names = longer;
    return true;
}

bool wp_message_had(const Wp__HomeMessage *message, const char *person)
{
    struct wp_address to = wp_message_address(message);
    bool had = to.kind == WP_ADDRESS_USER && strcmp(to.name, person) == 0;
    for (size_t i = 0; i < message->n_people && !had; i++) {
        had = strcmp(message->people[i]->person, person) == 0;
    }
    return had;
}

bool wp_message_plans_for(const Wp__HomeMessage *message, const char *person)
{
    return wp_names_have(message->planned, message->n_planned, person);
}

const Wp__Reference *wp_message_quote(const Wp__HomeMessage *message)
{
    if (!message->thread) {
        return NULL;
    }
    return message->thread->quote ? message->thread->quote : message->thread->page;
}

bool wp_message_introduces(const Wp__HomeMessage *message, const char *person)
{
    return message->thread && wp_names_have(message->thread->newcomers, message->thread->n_newcomers, person);
}

bool wp_message_is_quiet(const Wp__HomeMessage *message, const char *person)
{
    return !message->mine && message->page_key != 0 && message->thread && message->thread->is_quiet &&
           !wp_message_introduces(message, person);
}

bool wp_reply_is_to_system(const Wp__HomeMessage *message)
{
    const struct wp_address to = wp_message_address(message);
    return message->error == WP_E_PLAIN && !message->recall && message->thread &&
           message->thread->is_chosen && message->thread->page && to.kind == WP_ADDRESS_USER &&
           strcmp(to.name, message->thread->page->sender) == 0;
}

uint64_t wp_message_written_ms(const Wp__HomeMessage *message)
{
    return message->written_ms ? message->written_ms : message->time_ms;
}

uint64_t wp_message_order(const Wp__HomeMessage *message)
{
    uint64_t written_us = wp_message_written_ms(message) * 1000;
    return written_us > message->floor_us ? written_us : message->floor_us;
}

bool wp_message_has_copies(const Wp__HomeMessage *message)
{
    bool was_forwarded = false;
    for (size_t i = 0; message->mine && message->status && i < message->status->n_parts; i++) {
        was_forwarded = was_forwarded || message->status->parts[i]->due_ms != 0;
    }
    return message->n_copies > 0 || message->exposed || was_forwarded;
}

Wp__Lane wp_reply_lane(const Wp__HomeMessage *reply, const char *person)
{
    return wp_message_introduces(reply, person) ? WP__LANE__URGENT : reply->lane;
}

bool wp_forward_is_void(const Wp__HomeMessage *reply, const char *person)
{
    if (!reply->thread || reply->thread->n_newcomers == 0) {
        return false;
    }
    if (reply->recall) {
        return !person || wp_message_introduces(reply, person);
    }
    for (size_t i = 0; i < reply->n_people; i++) {
        const Wp__HomePerson *entry = reply->people[i];
        bool has_failed =
            entry->state == WP__HOME_STATE__HOME_REFUSED || entry->state == WP__HOME_STATE__HOME_EXPIRED;
        if (has_failed && wp_message_introduces(reply, entry->person) &&
            (!person || strcmp(entry->person, person) == 0)) {
            return true;
        }
    }
    return false;
}

bool wp_message_owes_recalls(const Wp__HomeMessage *message)
{
    bool is_withdrawn = message->recall || (message->stat && message->stat->withdrawn);
    for (size_t i = 0; is_withdrawn && i < message->n_copies; i++) {
        if (!message->copies[i]->recalled) {
            return true;
        }
    }
    return false;
}

void wp_people_json_add(
    struct wp_core *core, char *const *names, size_t count, const char *member, json_t *out)
{
    if (count == 0) {
        return;
    }
    json_t *people = json_array();
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(people, wp_person_json(core, names[i]));
    }
    json_object_set_new(out, member, people);
}

static void copies_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    json_t *people = json_array();
    for (size_t i = 0; i < message->n_copies; i++) {
        const Wp__HomeCopy *copy = message->copies[i];
        bool is_listed = copy->recalled;
        for (size_t k = 0; k < i && !is_listed; k++) {
            is_listed =
                !message->copies[k]->recalled && strcmp(message->copies[k]->person, copy->person) == 0;
        }
        if (!is_listed) {
            json_array_append_new(people, wp_person_json(core, copy->person));
        }
    }
    if (json_array_size(people) > 0) {
        json_object_set(out, "passed_to", people);
    }
    json_decref(people);
}

void wp_thread_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    const Wp__Thread *thread = message->thread;
    if (thread && thread->page) {
        char id[WP_UUID_TEXT_SIZE];
        wp_uuid_format(thread->page->id.data, id);
        json_object_set_new(out, "page", json_pack("{s:s, s:s}", "from", thread->page->sender, "id", id));
        wp_people_json_add(core, thread->people, thread->n_people, "to", out);
        wp_people_json_add(core, thread->newcomers, thread->n_newcomers, "forwarded_to", out);
    }
    if (message->passed_by[0]) {
        json_object_set_new(out, "passed_by", wp_person_json(core, message->passed_by));
    }
    wp_flag_add(out, "announced", wp_copy_is_unproven(message) && wp_copy_is_announced(message));
    if (wp_copy_is_unproven(message) && message->contradicted_by[0]) {
        json_object_set_new(out, "contradicted_by", wp_person_json(core, message->contradicted_by));
    }
    if (message->n_copies > 0) {
        copies_add(core, message, out);
    }
}

struct wp_slice wp_excerpt(struct wp_slice text)
{
    size_t size = EXCERPT_SIZE_MAX;
    if (text.size <= size) {
        return text;
    }
    while (size > 0 && (text.data[size] & 0xc0U) == 0x80) {
        size--;
    }
    return wp_slice(text.data, size);
}
