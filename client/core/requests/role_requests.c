/* Who holds a role is never answered from a cache: an old answer would send somebody to the wrong person. */
#include "client/core/requests/role_requests.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/directory/directory.h"
#include "client/core/people/names.h"
#include "client/core/sending/held_parts.h"
#include "client/core/status/role_status.h"
#include "proto/search.h"

static const char *refusal_text(int error)
{
    switch (error) {
    case WP_E_UNAVAILABLE:
        return "the service did not answer; check who holds the role when this device is connected";
    case WP_E_UNKNOWN_RECIPIENT:
        return "there is no such role";
    case WP_E_DENIED:
        return "only its holder can hand a role over, and only an eligible person can take it or be given it";
    case WP_E_INVALID:
        return "the end must be in the future, and at most 7 days away";
    default:
        return "";
    }
}

[[nodiscard]] static int call(struct wp_core *core, struct wp_request *request, const char *method,
    const ProtobufCMessage *ask, const ProtobufCMessageDescriptor *type, ProtobufCMessage **ret_answer)
{
    struct wp_slice payload;
    int error = wp_directory_call(core, request, method, ask, &payload);
    error = error ? error : wp_schema_decode(type, payload, &core->arena, ret_answer);
    return error && error != WP_E_BUSY ? WP_REFUSE(request, error, "%s", refusal_text(error)) : error;
}

[[nodiscard]] static int role_ask_read(
    const struct wp_core *core, struct wp_request *request, Wp__RoleAsk *ask)
{
    const char *role = wp_json_string(request->in, "role");
    const json_t *holder = json_object_get(request->in, "holder");
    const json_t *take = json_object_get(request->in, "take");
    const json_t *until = json_object_get(request->in, "until");
    role = wp_address_skip_sigil(role ? role : "", WP_ADDRESS_ROLE);
    if (!wp_address_valid(role)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"role\" must name a role; names use a-z, 0-9 and . _ -");
    }
    if ((take && !json_is_boolean(take)) ||
        (holder && (take || !json_is_string(holder) || !wp_address_valid(json_string_value(holder))))) {
        return WP_REFUSE(request, WP_E_INVALID, "give either \"take\": true, or a username in \"holder\"");
    }
    ask->role = wp_lend_text(role);
    ask->holder = wp_lend_text(holder ? json_string_value(holder) : "");
    ask->holder = json_is_true(take) ? wp_lend_text(core->identity.user) : ask->holder;
    if (until && (json_integer_value(until) <= 0 || !ask->holder[0])) {
        return WP_REFUSE(
            request, WP_E_INVALID, "\"until\" must be a time in milliseconds, for a change of holder");
    }
    ask->until_ms = (uint64_t)json_integer_value(until);
    return WP_OK;
}

int wp_role_request(struct wp_core *core, struct wp_request *request)
{
    Wp__RoleAsk ask = WP__ROLE_ASK__INIT;
    Wp__RoleState *state = NULL;
    WP_TRY(role_ask_read(core, request, &ask));
    struct wp_role_change *change = &core->role_change;
    if (ask.holder[0] && !request->waits) {
        wp_address_format(WP_ADDRESS_ROLE, ask.role, change->role);
        change->is_taken = strcmp(ask.holder, core->identity.user) == 0;
        change->asked_ms = core->now_ms;
    }
    int error =
        call(core, request, "role", &ask.base, &wp__role_state__descriptor, (ProtobufCMessage **)&state);
    if (ask.holder[0] && error && error != WP_E_BUSY) {
        change->role[0] = '\0'; /* The user believes that nothing has changed. */
    }
    if (error) {
        return error;
    }
    json_t *role = state->role ? wp_directory_role_json(core, state->role) : NULL;
    if (!role) {
        return WP_E_MALFORMED;
    }
    json_t *candidates = json_array();
    for (size_t i = 0; i < state->n_eligible; i++) {
        if (wp_address_valid(state->eligible[i]) && strcmp(state->eligible[i], state->role->holder) != 0) {
            json_array_append_new(candidates, wp_person_json(core, state->eligible[i]));
        }
    }
    json_object_set_new(role, "candidates", candidates);
    if (wp_address_valid(state->next_holder)) {
        json_object_set_new(role, "next", wp_person_json(core, state->next_holder));
    }
    return json_object_update_new(request->out, role) ? WP_E_NOMEM : WP_OK;
}

int wp_roles_request(struct wp_core *core, struct wp_request *request)
{
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    Wp__Directory *found = NULL;
    ask.count = WP_SEARCH_HITS_MAX;
    char last[WP_ADDRESS_SIZE];
    const json_t *after = json_object_get(request->in, "after");
    if (after) {
        const char *role = json_string_value(after);
        if (!role || (role[0] && !wp_address_valid(role))) {
            return WP_REFUSE(request, WP_E_INVALID, "\"after\" must be a role, or empty");
        }
        ask.groups = true;
        wp_address_format(WP_ADDRESS_ROLE, role, last);
        ask.text = last;
    }
    int error =
        call(core, request, "directory", &ask.base, &wp__directory__descriptor, (ProtobufCMessage **)&found);
    if (error) {
        return error;
    }
    json_t *roles = json_array();
    for (size_t i = 0; i < found->n_roles; i++) {
        json_array_append_new(roles, wp_directory_role_json(core, found->roles[i]));
    }
    const char *next = NULL;
    if (ask.groups && found->more && found->n_roles > 0) {
        next = found->roles[found->n_roles - 1]->id;
    }
    bool partial = found->partial || (after && found->more && !next);
    json_t *reply = json_pack("{s:o, s:b, s:s*}", "roles", roles, "partial", partial, "next", next);
    return json_object_update_new(request->out, reply) ? WP_E_NOMEM : WP_OK;
}

/* NULL if there is none. */
static const char *warning_of(const Wp__DirectoryEntry *entry, bool partial)
{
    if (!entry && partial) {
        return "unknown";
    }
    if (!entry || !entry->reachable || entry->obstacle == WP__DIRECTORY_ENTRY__OBSTACLE__NO_DEVICE) {
        return "no-device";
    }
    if (entry->obstacle == WP__DIRECTORY_ENTRY__OBSTACLE__LOCKED) {
        return "locked";
    }
    return entry->obstacle ? "unreachable" : NULL;
}

/* NULL if it is empty or not fit to be shown. */
static const char *field_of(enum wp_profile_field field, const char *text)
{
    return text[0] && !wp_profile_field_problem(field, text) ? text : NULL;
}

static json_t *reach_json(const Wp__Directory *found, const char *user)
{
    const Wp__DirectoryEntry *entry = NULL;
    for (size_t i = 0; i < found->n_people; i++) {
        if (strcmp(found->people[i]->id, user) == 0) {
            entry = found->people[i];
        }
    }
    return json_pack("{s:s, s:s*, s:o*, s:o*, s:s*, s:s*}", "person", user, "warning",
        warning_of(entry, found->partial), "signed_out", entry && entry->signed_out ? json_true() : NULL,
        "off_duty", entry && entry->off_duty ? json_true() : NULL, "name",
        entry ? field_of(WP_PROFILE_NAME, entry->name) : NULL, "phone",
        entry ? field_of(WP_PROFILE_PHONE, entry->phone) : NULL);
}

int wp_reach_request(struct wp_core *core, struct wp_request *request)
{
    const json_t *listed = json_object_get(request->in, "users");
    char *users[WP_SEARCH_HITS_MAX];
    Wp__DirectoryAsk ask = WP__DIRECTORY_ASK__INIT;
    ask.users = users;
    ask.count = WP_SEARCH_HITS_MAX;
    while (ask.n_users < WP_SEARCH_HITS_MAX) {
        const char *user = json_string_value(json_array_get(listed, ask.n_users));
        if (!user || !wp_address_valid(user)) {
            break;
        }
        users[ask.n_users++] = wp_lend_text(user);
    }
    if (ask.n_users == 0 || ask.n_users != json_array_size(listed)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"users\" must list 1 to %u usernames", WP_SEARCH_HITS_MAX);
    }
    Wp__Directory *found = NULL;
    WP_TRY(
        call(core, request, "directory", &ask.base, &wp__directory__descriptor, (ProtobufCMessage **)&found));
    json_t *people = json_array();
    for (size_t i = 0; i < ask.n_users; i++) {
        json_array_append_new(people, reach_json(found, users[i]));
    }
    return json_object_set_new(request->out, "people", people) ? WP_E_NOMEM : WP_OK;
}

int wp_steps_request(struct wp_core *core, struct wp_request *request)
{
    const bool is_role = json_object_get(request->in, "role") != NULL;
    char address[WP_ADDRESS_SIZE];
    if (is_role) {
        Wp__RoleAsk role = WP__ROLE_ASK__INIT;
        WP_TRY(role_ask_read(core, request, &role));
        wp_address_format(WP_ADDRESS_ROLE, role.role, address);
    } else {
        wp_address_format(WP_ADDRESS_USER, core->identity.user, address);
    }
    Wp__PlanAsk ask = WP__PLAN_ASK__INIT;
    Wp__Plan *plan = NULL;
    ask.address = address;
    WP_TRY(call(core, request, "plan", &ask.base, &wp__plan__descriptor, (ProtobufCMessage **)&plan));
    json_t *steps = json_array();
    bool omits_last_resort = !is_role; /* It is not a user's own cover, and may be one of a role's steps. */
    for (size_t i = 0; i <= plan->n_next && !(i == plan->n_next && omits_last_resort); i++) {
        const char *step = i < plan->n_next ? plan->next[i] : plan->last_resort;
        omits_last_resort = omits_last_resort || strcmp(step, plan->last_resort) == 0;
        if (wp_address_well_formed(step) && strcmp(step, core->identity.user) != 0 &&
            strcmp(step, address) != 0) {
            json_array_append_new(steps, wp_peer_json(core, step));
        }
    }
    return json_object_set_new(request->out, "steps", steps) ? WP_E_NOMEM : WP_OK;
}

int wp_plan_request(struct wp_core *core, struct wp_request *request)
{
    const char *chat = wp_json_text(request->in, "chat");
    struct wp_address peer = wp_address_parse_chat(chat);
    if (peer.kind == WP_ADDRESS_NONE || !wp_address_valid(peer.name)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"chat\" must be @USER, #TEAM or %%ROLE");
    }
    if (!core->up) {
        return WP_REFUSE(request, WP_E_UNAVAILABLE, "this device is not connected");
    }
    if (!request->waits) {
        request->waits = request->nonce = core->now_ms;
    }
    struct wp_plan_walk walk = {
        .address = wp_address_of_chat(chat), .since_ms = request->waits, .began_ms = request->nonce};
    bool ready = wp_held_parts_walk(core, &walk);
    request->nonce = walk.began_ms;
    if (!ready) {
        return WP_E_BUSY;
    }
    json_t *people = json_array();
    for (uint32_t i = 0; i < walk.count; i++) {
        json_t *person = wp_person_json(core, walk.people[i]);
        json_object_set_new(person, "text", json_boolean(wp_held_parts_reach(core, walk.people[i])));
        json_array_append_new(people, person);
    }
    return json_object_set_new(request->out, "people", people) ? WP_E_NOMEM : WP_OK;
}
