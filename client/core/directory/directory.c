/* Searches wait in a small ring: a new one displaces the oldest, whose request then answers from this device.
 * One look-up of wanted names is open at a time. */
#include "client/core/directory/directory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "client/core/history/messages.h"
#include "client/core/keys/contacts.h"
#include "client/core/people/names.h"
#include "client/core/people/own_teams.h"
#include "client/core/state/effects.h"
#include "client/core/status/role_status.h"
#include "proto/address.h"
#include "proto/group_id.h"
#include "proto/search.h"

#define COUNT_DEFAULT 20
#define WAIT_MS 3000U
#define RETRY_MS 15000U             /* After a look-up that was incomplete or not answered. */
#define REFUSED_MS (5U * 60 * 1000) /* After a refusal. */

static bool is_open(const struct wp_core *core, const struct wp_directory_rpc *rpc)
{
    return rpc->number && !rpc->answered && core->now_ms - rpc->asked_ms < WAIT_MS;
}

static void rpc_clear(struct wp_directory_rpc *rpc)
{
    wp_buffer_free(&rpc->payload);
    *rpc = (struct wp_directory_rpc){0};
}

static void rpc_send(
    struct wp_core *core, struct wp_directory_rpc *rpc, const char *method, const ProtobufCMessage *ask)
{
    rpc_clear(rpc);
    if (wp_core_fail(core, wp_pack(ask, &rpc->payload)) == WP_OK) {
        rpc->number = ++core->question_number;
        rpc->asked_ms = core->now_ms;
        struct wp_question question = {
            .number = rpc->number, .payload = rpc->payload.data, .payload_size = rpc->payload.size};
        (void)snprintf(question.method, sizeof question.method, "%s", method);
        wp_effect_ask(core, &question);
    }
}

static struct wp_directory_rpc *search_find(struct wp_core *core, uint64_t number)
{
    for (unsigned i = 0; number && i < WP_SEARCHES_MAX; i++) {
        if (core->directory.searches[i].number == number) {
            return &core->directory.searches[i];
        }
    }
    return NULL;
}

int wp_directory_call(struct wp_core *core, struct wp_request *request, const char *method,
    const ProtobufCMessage *ask, struct wp_slice *ret_payload)
{
    if (!request->waits && core->up) {
        struct wp_directory_rpc *next =
            &core->directory.searches[core->directory.search_count++ % WP_SEARCHES_MAX];
        rpc_send(core, next, method, ask);
        request->waits = next->number;
    }
    const struct wp_directory_rpc *rpc = search_find(core, request->waits);
    if (!rpc || !rpc->answered) {
        return rpc && is_open(core, rpc) ? WP_E_BUSY : WP_E_UNAVAILABLE;
    }
    *ret_payload = wp_slice(rpc->payload.data, rpc->payload.size);
    return rpc->error;
}

/* The cache has the name and telephone number of a team or a role under its address, but not a holder. */
static bool label_learn(struct wp_core *core, enum wp_address_kind kind, const Wp__DirectoryEntry *entry)
{
    char address[WP_ADDRESS_SIZE];
    Wp__DirectoryEntry label = WP__DIRECTORY_ENTRY__INIT;
    wp_address_format(kind, entry->id, address);
    label.id = address;
    label.name = entry->name;
    label.phone = entry->phone;
    return wp_name_learn(core, &label);
}

static json_t *role_json(struct wp_core *core, const Wp__DirectoryEntry *entry)
{
    char chat[WP_ADDRESS_SIZE];
    wp_address_format_chat(WP_ADDRESS_ROLE, entry->id, chat);
    bool held = wp_address_valid(entry->holder);
    return json_pack("{s:s, s:s, s:s*, s:s*, s:o*, s:o*, s:b, s:b}", "role", entry->id, "chat", chat, "name",
        entry->name[0] ? entry->name : NULL, "phone", entry->phone[0] ? entry->phone : NULL, "holder",
        held ? wp_person_json(core, entry->holder) : NULL, "until",
        entry->holder_until_ms ? json_integer((json_int_t)entry->holder_until_ms) : NULL, "mine",
        strcmp(entry->holder, core->identity.user) == 0, "eligible", entry->eligible);
}

json_t *wp_directory_role_json(struct wp_core *core, const Wp__DirectoryEntry *entry)
{
    json_t *role = wp_address_valid(entry->id) ? role_json(core, entry) : NULL;
    if (role && label_learn(core, WP_ADDRESS_ROLE, entry)) {
        wp_effect_tell(core, 0, json_pack("{s:s}", "event", "names"));
    }
    return role;
}

/* Merges a packed Directory into `result`, which validates its text, and updates the cache. Returns whether
 * every shard contributed. Resets the arena. */
static bool answer_merge(struct wp_core *core, struct wp_slice payload, struct wp_search_result *result)
{
    Wp__Directory *answer;
    wp_arena_reset(&core->arena);
    if (wp_schema_decode(&wp__directory__descriptor, payload, &core->arena, (ProtobufCMessage **)&answer)) {
        return false;
    }
    wp_search_merge(result, answer);
    bool changed = false;
    for (uint32_t i = 0; i < result->people.count; i++) {
        changed = wp_name_learn(core, result->people.best[i]) || changed;
    }
    for (uint32_t i = 0; i < result->roles.count; i++) {
        changed = label_learn(core, WP_ADDRESS_ROLE, result->roles.best[i]) || changed;
    }
    for (uint32_t i = 0; i < result->teams.count; i++) {
        changed = label_learn(core, WP_ADDRESS_TEAM, result->teams.best[i]) || changed;
    }
    if (changed) {
        wp_effect_tell(core, 0, json_pack("{s:s}", "event", "names"));
    }
    return !answer->partial;
}

/* Users that the cluster did not return are unknown to it or, if the answer is incomplete, go to the end of
 * the queue. */
static void look_up_settle(struct wp_core *core, bool complete)
{
    const struct wp_buffer *asked = &core->directory.look_up.payload;
    Wp__DirectoryAsk *ask;
    if (wp_schema_decode(&wp__directory_ask__descriptor, wp_slice(asked->data, asked->size), &core->arena,
            (ProtobufCMessage **)&ask)) {
        return;
    }
    for (size_t i = 0; i < ask->n_users; i++) {
        Wp__DirectoryEntry unknown = WP__DIRECTORY_ENTRY__INIT;
        unknown.id = ask->users[i];
        if (!json_object_get(core->directory.wanted, unknown.id)) {
            continue;
        }
        if (!complete) {
            json_object_del(core->directory.wanted, unknown.id);
            json_object_set_new(core->directory.wanted, unknown.id, json_true());
        } else if (wp_name_learn(core, &unknown)) {
            wp_effect_tell(core, 0, json_pack("{s:s}", "event", "names"));
        }
    }
}

static void look_up_answered(struct wp_core *core, const struct wp_connection_event *event)
{
    struct wp_search_result *result = event->error ? NULL : malloc(sizeof *result);
    if (result) {
        wp_search_result_init(result, WP_SEARCH_HITS_MAX);
        bool complete = answer_merge(core, event->answer.payload, result);
        look_up_settle(core, complete);
        core->directory.pause_ms = complete ? 0 : RETRY_MS;
    } else if (event->error && wp_error_class(event->error) != WP_CLASS_RETRY && event->error != WP_E_FULL) {
        core->directory.pause_ms = REFUSED_MS;
    }
    core->directory.look_up.answered = true;
    free(result);
}

bool wp_directory_answer(struct wp_core *core, const struct wp_connection_event *event)
{
    if (event->answer.number && event->answer.number == core->directory.look_up.number) {
        look_up_answered(core, event);
        return true;
    }
    struct wp_directory_rpc *rpc = search_find(core, event->answer.number);
    if (!rpc) {
        return false;
    }
    struct wp_slice payload = event->answer.payload;
    rpc->answered = true;
    rpc->payload.size = 0;
    rpc->error = event->error == WP_E_BUSY ? WP_E_UNAVAILABLE : event->error;
    if (payload.size > 0 && wp_buffer_append(&rpc->payload, payload.data, payload.size)) {
        rpc_clear(rpc);
    }
    return true;
}

void wp_directory_turn(struct wp_core *core)
{
    struct wp_directory *directory = &core->directory;
    if (!core->up || core->failed || json_object_size(directory->wanted) == 0 ||
        core->now_ms - directory->look_up.asked_ms < directory->pause_ms) {
        return;
    }
    char *users[WP_SEARCH_HITS_MAX];
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.users = users;
    ask.count = WP_SEARCH_HITS_MAX;
    for (void *at = json_object_iter(directory->wanted); at && ask.n_users < WP_SEARCH_HITS_MAX;
        at = json_object_iter_next(directory->wanted, at)) {
        users[ask.n_users++] = wp_lend_text(json_object_iter_key(at));
    }
    rpc_send(core, &directory->look_up, "directory", &ask.base);
    directory->pause_ms = RETRY_MS;
}

void wp_directory_down(struct wp_core *core)
{
    for (unsigned i = 0; i < WP_SEARCHES_MAX; i++) {
        rpc_clear(&core->directory.searches[i]);
    }
    rpc_clear(&core->directory.look_up);
    core->directory.pause_ms = 0;
}

static bool has_device(const Wp__HomeContact *contact)
{
    bool found = !contact->person && !contact->undecided; /* An integration's devices are not listed. */
    found = found || contact->mailbox_key.len > 0;
    for (size_t i = 0; i < contact->n_devices && !found; i++) {
        found = !contact->devices[i]->gone;
    }
    return found;
}

static void known_offer(const struct wp_core *core, const struct wp_search_query *query,
    Wp__DirectoryEntry entry, struct wp_search_result *result)
{
    struct wp_address address = wp_address_parse(entry.id);
    bool team = address.kind == WP_ADDRESS_TEAM;
    const json_t *profile = wp_name_peek(core, entry.id);
    if (wp_json_true(profile, "deactivated")) {
        return;
    }
    char **const fields[WP_PROFILE_FIELDS] = {&entry.name, &entry.title, &entry.department, &entry.phone};
    char folded[WP_PROFILE_FIELDS][WP_SEARCH_FOLDED_SIZE];
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        *fields[i] = wp_lend_text(wp_json_text(profile, wp_profile_fields[i]));
        wp_search_fold(*fields[i], folded[i]);
    }
    uint8_t order[WP_SEARCH_ORDER_SIZE];
    entry.id = wp_lend_text(address.name);
    entry.order = wp_lend_bytes(order, sizeof order);
    bool role = address.kind == WP_ADDRESS_ROLE;
    if ((role      ? query->roles
            : team ? query->teams
                   : query->people && strcmp(entry.id, core->identity.user) != 0) &&
        (role ? wp_search_match_role : wp_search_match)(
            query, entry.id, (const char *const[]){folded[0], folded[1], folded[2]}, order)) {
        wp_search_offer(role ? &result->roles : team ? &result->teams : &result->people, &entry);
    }
}

/* Reads a row of the contacts or the chats. Leaves the id empty if it is not to be listed. */
[[nodiscard]] static int known_read(
    struct wp_core *core, enum wp_table table, const struct wp_row *row, Wp__DirectoryEntry *entry)
{
    ProtobufCMessage *head;
    bool chats = table == WP_TABLE_CHATS;
    int error =
        wp_row_head(core, row, chats ? &wp__home_chat__descriptor : &wp__home_contact__descriptor, &head);
    if (error) {
        return error;
    }
    if (chats) {
        /* Those who wrote to this device are known, also if nothing was ever sent to them. */
        const char *address = wp_address_of_chat(((Wp__HomeChat *)head)->chat);
        Wp__HomeContact *contact;
        Wp__HomeMessage *last;
        struct wp_row last_row;
        if (wp_address_parse(address).kind == WP_ADDRESS_ROLE) {
            /* A mistyped role has no name. */
            entry->id = wp_lend_text(
                json_string_length(json_object_get(wp_name_peek(core, address), "name")) ? address : "");
        } else if (wp_contact_load(core, address, &contact) == WP_E_NOT_FOUND &&
                   wp_message_get(core, row->group, &last_row, &last) == WP_OK && !last->mine) {
            entry->id = wp_lend_text(address);
            entry->reachable = true;
        }
        return core->failed;
    }
    const Wp__HomeContact *contact = (const Wp__HomeContact *)head;
    /* A mistyped username leaves a contact that is neither a person nor known to the directory. */
    const json_t *name = json_object_get(wp_name_peek(core, contact->name), "name");
    if (wp_address_parse(contact->name).kind == WP_ADDRESS_TEAM || contact->person || contact->plain ||
        json_string_length(name) > 0) {
        entry->id = contact->name;
        entry->members = (uint32_t)contact->n_members;
        entry->reachable = has_device(contact);
    }
    return WP_OK;
}

[[nodiscard]] static int known_search(struct wp_core *core, enum wp_table table,
    const struct wp_search_query *query, struct wp_search_result *result)
{
    struct wp_scan scan = {.table = table};
    struct wp_row row;
    int error = WP_OK;
    while (!error && (error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        Wp__DirectoryEntry entry = WP__DIRECTORY_ENTRY__INIT;
        wp_arena_reset(&core->arena);
        error = known_read(core, table, &row, &entry);
        if (!error && entry.id[0] && !wp_group_id_of_chat(entry.id)) {
            known_offer(core, query, entry, result);
        }
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

static json_t *person_json(const Wp__DirectoryEntry *entry)
{
    return json_pack("{s:s, s:s*, s:s*, s:s*, s:s*, s:b, s:o*, s:o*}", "user", entry->id, "name",
        entry->name[0] ? entry->name : NULL, "title", entry->title[0] ? entry->title : NULL, "department",
        entry->department[0] ? entry->department : NULL, "phone", entry->phone[0] ? entry->phone : NULL,
        "reachable", entry->reachable, "off_duty", entry->off_duty ? json_true() : NULL, "signed_out",
        entry->signed_out ? json_true() : NULL);
}

[[nodiscard]] static int reply_fill(
    struct wp_core *core, json_t *out, struct wp_search_result *result, bool partial)
{
    Wp__Directory answer = wp_search_answer(result);
    json_t *people = json_array();
    json_t *teams = json_array();
    for (size_t i = 0; i < answer.n_people; i++) {
        json_t *person = person_json(answer.people[i]);
        json_object_set_new(
            person, "similar", wp_search_is_approximate(answer.people[i]) ? json_true() : NULL);
        json_array_append_new(people, person);
    }
    for (size_t i = 0; i < answer.n_teams; i++) {
        const Wp__DirectoryEntry *team = answer.teams[i];
        json_array_append_new(teams,
            json_pack("{s:s, s:s*, s:I, s:s*}", "team", team->id, "name", team->name[0] ? team->name : NULL,
                "members", (json_int_t)team->members, "phone", team->phone[0] ? team->phone : NULL));
    }
    json_t *roles = json_array();
    for (uint32_t i = 0; i < result->roles.count; i++) {
        json_array_append_new(roles, role_json(core, result->roles.best[i]));
    }
    json_t *reply = json_pack("{s:o, s:o, s:o, s:b, s:b}", "people", people, "teams", teams, "roles", roles,
        "more", answer.more, "partial", partial);
    return json_object_update_new(out, reply) ? WP_E_NOMEM : WP_OK;
}

/* `payload` is NULL if the cluster did not answer. */
[[nodiscard]] static int search_finish(
    struct wp_core *core, const Wp__DirectoryAsk *ask, const struct wp_slice *payload, json_t *out)
{
    struct wp_search_result *result = malloc(sizeof *result);
    if (!result) {
        return WP_E_NOMEM;
    }
    wp_search_result_init(result, ask->count);
    bool complete = payload && answer_merge(core, *payload, result);
    struct wp_search_query query;
    wp_search_query_parse(ask->text, &query);
    if (complete && query.empty && query.teams) {
        const Wp__Directory own = wp_search_answer(result);
        wp_own_teams_listed(core, &own);
    }
    query.teams = query.teams && !complete;
    query.roles = query.roles && !complete;
    int error = WP_OK;
    if (!complete || query.empty) {
        error = known_search(core, WP_TABLE_CONTACTS, &query, result);
        error = error ? error : known_search(core, WP_TABLE_CHATS, &query, result);
    }
    error = error ? error : reply_fill(core, out, result, !complete);
    free(result);
    return error;
}

int wp_directory_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *text = json_object_get(request->in, "text");
    json_int_t count = wp_json_number(request->in, "count");
    if (text && (!json_is_string(text) || json_string_length(text) > WP_PROFILE_TEXT_MAX)) {
        return WP_REFUSE(
            request, WP_E_INVALID, "the search text must be at most %u bytes", WP_PROFILE_TEXT_MAX);
    }
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.text = wp_lend_text(text ? json_string_value(text) : "");
    count = count < 1 ? COUNT_DEFAULT : count;
    ask.count = count > WP_SEARCH_HITS_MAX ? WP_SEARCH_HITS_MAX : (uint32_t)count;
    struct wp_slice payload;
    int error = wp_directory_call(core, request, "directory", &ask.base, &payload);
    return error == WP_E_BUSY ? error : search_finish(core, &ask, error ? NULL : &payload, request->out);
}
