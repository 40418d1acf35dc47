/* A STAT that was resent, or raised again after a restore, has several IDs. The cluster may have a list under
 * any of them, so they are tried newest first. */
#include "client/core/pages/page_people.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/history/thread.h"
#include "client/core/keys/contacts.h"
#include "client/core/state/effects.h"
#include "client/core/state/questions.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/role_status.h"
#include "proto/address.h"
#include "proto/role.h"

#define REFRESH_MS 5000U  /* A list that is shown is fetched again at this age, */
#define CURRENT_MS 60000U /* and is no longer called current at this one. */

bool wp_page_people_are_fresh(const Wp__HomeMessage *page, uint64_t since_ms, uint32_t age_ms)
{
    return page->list && !page->list->is_outdated && page->list->fetched_ms + age_ms >= since_ms;
}

bool wp_page_people_are_current(const struct wp_core *core, const Wp__HomeMessage *page)
{
    return wp_page_people(page) && wp_time_distance_ms(page->list->fetched_ms, core->now_ms) <= CURRENT_MS;
}

static bool can_have_list(const Wp__HomeMessage *page)
{
    return wp_page_can_travel(page) && !wp_link_is_missing(page);
}

ProtobufCBinaryData wp_page_newest_id(const Wp__HomeMessage *page)
{
    if (page->wire_id.len > 0) {
        return page->wire_id;
    }
    if (!page->mine && page->stat && page->stat->n_ids > 0) {
        return page->stat->ids[page->stat->n_ids - 1];
    }
    return page->id;
}

/* The ID to try after `id`, or NULL. */
static const ProtobufCBinaryData *older_id(const Wp__HomeMessage *page, ProtobufCBinaryData id)
{
    if (page->lane != WP__LANE__STAT) {
        return NULL;
    }
    if (page->letter_id.len > 0 && !wp_slice_equal(wp_binary_slice(page->letter_id), wp_binary_slice(id))) {
        return &page->letter_id;
    }
    for (size_t i = 1; !page->mine && page->stat && i < page->stat->n_ids; i++) {
        if (wp_slice_equal(wp_binary_slice(page->stat->ids[i]), wp_binary_slice(id))) {
            return &page->stat->ids[i - 1];
        }
    }
    return NULL;
}

/* The address of the page's home, or "" if this user's own shard has to name it. */
static const char *known_address(const Wp__HomeMessage *page)
{
    return page->mine ? wp_address_of_chat(page->chat) : page->home_address;
}

static void ask(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, ProtobufCBinaryData id,
    const char *address)
{
    char name[24];
    Wp__PageAsk question = WP__PAGE_ASK__INIT;
    question.id = id;
    question.sender = page->from;
    question.address = wp_lend_text(address);
    (void)snprintf(name, sizeof name, "%lld", (long long)key);
    (void)wp_question_ask(core, "page", name, NULL, &question.base);
}

void wp_page_people_fetch(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    /* The other places are for the RPCs that a STAT needs. */
    if (core->up && can_have_list(page) && wp_questions_count(core) < WP_QUESTIONS_MAX / 2) {
        ask(core, key, page, wp_page_newest_id(page), known_address(page));
    }
}

static bool is_valid(const Wp__PageState *state)
{
    bool valid = wp_address_well_formed(state->address) && state->n_people <= WP_PLAN_PEOPLE_MAX &&
                 (!state->holder[0] || wp_address_valid(state->holder));
    for (size_t i = 0; i < state->n_people && valid; i++) {
        valid = wp_address_valid(state->people[i]->name);
    }
    return valid;
}

/* `state` is NULL if there is no list. */
static void list_save(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page, ProtobufCBinaryData id,
    Wp__PageState *state)
{
    Wp__HomePageList list = WP__HOME_PAGE_LIST__INIT;
    list.id = id;
    list.state = state;
    list.fetched_ms = core->now_ms;
    if (state) {
        page->home_address = state->address;
    }
    page->list = wp_arena_copy(core, &list, sizeof list, 0);
    wp_row_save(core, WP_TABLE_MESSAGES, row, &page->base, wp_slice(NULL, 0));
    wp_effect_tell(core, 0, json_pack("{s:s, s:I}", "event", "list", "key", (json_int_t)row->key));
}

void wp_page_people_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    int64_t key = strtoll(question->name, NULL, 10);
    size_t size = question->payload_size;
    const uint8_t *packed = wp_arena_copy(core, question->payload, size, 0);
    wp_question_close(core, question);
    const Wp__PageAsk *asked =
        packed ? wp_decoded(core, &wp__page_ask__descriptor, wp_slice(packed, size)) : NULL;
    if (!asked || wp_message_get(core, key, &row, &page) != WP_OK) {
        return;
    }
    Wp__PageState *state = NULL;
    if (!event->error) {
        state = wp_decoded(core, &wp__page_state__descriptor, event->answer.payload);
    }
    if (state && is_valid(state) && (!asked->address[0] || strcmp(asked->address, state->address) == 0)) {
        if (state->is_complete) {
            list_save(core, &row, page, asked->id, state);
            return;
        }
        if (!asked->address[0]) {
            ask(core, key, page, asked->id, state->address);
            return;
        }
    }
    const ProtobufCBinaryData *older = older_id(page, asked->id);
    if (older) {
        ask(core, key, page, *older, known_address(page));
        return;
    }
    list_save(core, &row, page, asked->id, NULL);
}

json_t *wp_page_people_json(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    if (!can_have_list(page)) {
        return NULL;
    }
    /* The cluster may not have a queued page yet, and would say that it has no list. */
    bool is_queued = page->unrecorded;
    for (size_t i = 0; i < core->outgoing_count && !is_queued; i++) {
        is_queued = core->outgoing[i].message == key && !core->outgoing[i].alone;
    }
    bool is_due = !is_queued && !wp_page_people_are_fresh(page, core->now_ms, REFRESH_MS);
    if (is_due) {
        wp_page_people_fetch(core, key, page);
    }
    if (wp_page_is_unlisted(page)) {
        return NULL;
    }
    const Wp__PageState *state = wp_page_people(page);
    struct wp_page_status_buffer buffer;
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
    json_t *people = json_array();
    for (size_t i = 0; state && i < state->n_people; i++) {
        json_t *person = wp_person_json(core, state->people[i]->name);
        const struct wp_page_part *part = wp_part_find(status, state->people[i]->name);
        if (state->people[i]->is_awaited && !(part && part->state == WP_PART_DECLINED)) {
            json_object_set_new(person, "awaited", json_true());
        }
        if (strcmp(state->people[i]->name, core->identity.user) == 0) {
            json_object_set_new(person, "mine", json_true());
        }
        json_array_append_new(people, person);
    }
    json_t *out =
        json_pack("{s:o, s:b}", "people", people, "current", wp_page_people_are_current(core, page));
    if (is_due) {
        json_object_set_new(out, "fetching", json_true());
    }
    if (state) {
        json_object_set_new(out, "time", json_integer((json_int_t)page->list->fetched_ms));
    }
    return out;
}

bool wp_address_includes(struct wp_core *core, const char *address, const char *person)
{
    if (wp_address_parse(address).kind != WP_ADDRESS_TEAM) {
        return strcmp(address, person) == 0;
    }
    Wp__HomeContact *team;
    const struct wp_arena outer = wp_scope_begin(core);
    bool includes = wp_contact_load(core, address, &team) == WP_OK && wp_contact_has_member(team, person);
    wp_scope_end(core, outer);
    return includes;
}
