/* A change takes up to three steps: the directory confirms the people to add, the cluster commits the change,
 * and the device fetches the group, so that the reply shows the result.
 *
 * A new group's name is stored before the cluster is asked, so a lost answer cannot lose it. */
#include "client/core/requests/group_requests.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/directory/directory.h"
#include "client/core/directory/group_sync.h"
#include "client/core/people/groups.h"
#include "client/core/state/questions.h"
#include "proto/search.h"

#define PATIENCE_MS 15000U

static_assert(sizeof((struct wp_request){0}.salt) == WP_GROUP_SALT_SIZE, "a request holds a group's salt");

static const char *const actions[] = {[WP_CHANGE(CREATE)] = "create",
    [WP_CHANGE(ADD)] = "add",
    [WP_CHANGE(REMOVE)] = "remove",
    [WP_CHANGE(LEAVE)] = "leave",
    [WP_CHANGE(OWNER)] = "owner"};

static const struct {
    int error;
    const char *text;
} refusals[] = {
    {WP_E_UNAVAILABLE, "groups can be changed only while this device is connected"},
    {WP_E_TIMEOUT, "the service did not confirm the change; check the group before you try again"},
    {WP_E_UNKNOWN_RECIPIENT, "you are not in this group"},
    {WP_E_DENIED, "only an owner of the group can do this"},
    {WP_E_TOO_LARGE, "the group would have more members than your organisation allows"},
    {WP_E_GROUP_LIMIT,
        "you have started as many groups as your organisation allows; leave one that is finished"},
    {WP_E_FULL, "the service has no room for this now; try again later"},
};

[[nodiscard]] static int refusal_explain(struct wp_request *request, int error)
{
    for (size_t i = 0; !request->text[0] && i < sizeof refusals / sizeof refusals[0]; i++) {
        if (refusals[i].error == error) {
            (void)WP_REFUSE(request, error, "%s", refusals[i].text);
        }
    }
    return error;
}

/* A string member without NUL, or "". */
static const char *text_of(const json_t *value)
{
    const char *text = json_string_value(value);
    return text && strlen(text) == json_string_length(value) ? text : "";
}

[[nodiscard]] static int users_read(struct wp_request *request, Wp__GroupAsk *ask)
{
    const json_t *users = json_object_get(request->in, "users");
    if (json_array_size(users) > WP_SEARCH_HITS_MAX) {
        return WP_REFUSE(request, WP_E_INVALID, "name at most 50 people at a time");
    }
    for (; ask->n_users < json_array_size(users); ask->n_users++) {
        ask->users[ask->n_users] = wp_lend_text(text_of(json_array_get(users, ask->n_users)));
        if (!wp_address_valid(ask->users[ask->n_users])) {
            return WP_REFUSE(
                request, WP_E_INVALID, "a member must be a username, which uses a-z, 0-9 and . _ -");
        }
    }
    return ask->n_users > 0 ? WP_OK : WP_REFUSE(request, WP_E_INVALID, "name at least one person");
}

[[nodiscard]] static int name_read(struct wp_core *core, struct wp_request *request, char **ret_name)
{
    char *name = wp_text_copy(core, text_of(json_object_get(request->in, "name")));
    if (name[0]) {
        wp_profile_text_tidy(name);
    }
    const char *problem = name[0] ? wp_profile_text_problem(name) : "is missing";
    if (problem) {
        return WP_REFUSE(request, WP_E_INVALID, "the group's name %s", problem);
    }
    *ret_name = name;
    return WP_OK;
}

/* Repeats an unanswered RPC until the request's time is up. WP_E_TIMEOUT: it may have taken effect. */
[[nodiscard]] static int rpc_call(struct wp_core *core, struct wp_request *request, const char *method,
    const ProtobufCMessage *ask, const ProtobufCMessageDescriptor *descriptor, ProtobufCMessage **ret_answer)
{
    struct wp_slice payload;
    int error = wp_directory_call(core, request, method, ask, &payload);
    bool unanswered =
        (error == WP_E_UNAVAILABLE || error == WP_E_TIMEOUT || error == WP_E_CLOSED) && request->waits;
    if (unanswered && core->now_ms >= request->until_ms) {
        return WP_E_TIMEOUT;
    }
    if (unanswered && !core->up) {
        return WP_E_BUSY;
    }
    if (unanswered) {
        request->waits = 0;
        error = wp_directory_call(core, request, method, ask, &payload);
    }
    return error ? error : wp_schema_decode(descriptor, payload, &core->arena, ret_answer);
}

/* The group's shard would find out only later that somebody does not exist. */
[[nodiscard]] static int people_check(
    struct wp_core *core, struct wp_request *request, const Wp__GroupAsk *ask)
{
    Wp__DirectoryAsk look_up = WP__DIRECTORY_ASK__INIT;
    Wp__Directory *found = NULL;
    look_up.users = ask->users;
    look_up.n_users = ask->n_users;
    look_up.count = WP_SEARCH_HITS_MAX;
    int error = rpc_call(
        core, request, "directory", &look_up.base, &wp__directory__descriptor, (ProtobufCMessage **)&found);
    for (size_t i = 0; !error && !found->partial && i < ask->n_users; i++) {
        size_t k = 0;
        while (k < found->n_people && strcmp(found->people[k]->id, ask->users[i]) != 0) {
            k++;
        }
        if (k == found->n_people || found->people[k]->deactivated) {
            return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT,
                "nothing was changed: \"%s\" is not in the staff directory", ask->users[i]);
        }
    }
    if (!error) {
        request->checked = true;
        request->waits = 0;
    }
    return error == WP_E_TIMEOUT ? WP_E_UNAVAILABLE : error;
}

/* The same name gets the same salt until its group is seen, so trying again cannot make a second group. */
[[nodiscard]] static int name_hold(struct wp_core *core, struct wp_request *request, char *text)
{
    const Wp__HomeGroup *held = wp_groups_find_pending(core, text);
    if (held) {
        memcpy(request->salt, held->name->salt.data, sizeof request->salt);
        return WP_OK;
    }
    Wp__HomeGroup pending = WP__HOME_GROUP__INIT;
    Wp__GroupName name = WP__GROUP_NAME__INIT;
    randombytes_buf(request->salt, sizeof request->salt);
    name.text = text;
    name.salt = wp_lend_bytes(request->salt, sizeof request->salt);
    name.creator = wp_lend_text(core->identity.user);
    pending.name = &name;
    pending.ask_ms = core->now_ms;
    return wp_groups_save(core, &pending);
}

[[nodiscard]] static int create_call(struct wp_core *core, struct wp_request *request, Wp__GroupAsk ask,
    char *name, ProtobufCMessage **ret_answer)
{
    uint8_t commitment[WP_GROUP_COMMITMENT_SIZE];
    int error = request->waits ? WP_OK : name_hold(core, request, name);
    wp_group_id_commit(name, request->salt, commitment);
    ask.commitment = wp_lend_bytes(commitment, sizeof commitment);
    error =
        error ? error : rpc_call(core, request, "group", &ask.base, &wp__team_ask__descriptor, ret_answer);
    bool refused = error && wp_error_class(error) == WP_CLASS_CALLER && error != WP_E_BUSY;
    const Wp__HomeGroup *pending = refused ? wp_groups_find_pending(core, name) : NULL;
    if (pending) {
        wp_groups_delete(core, pending);
    }
    return error;
}

[[nodiscard]] static int members_check(
    struct wp_core *core, struct wp_request *request, const Wp__GroupAsk *ask)
{
    const Wp__HomeGroup *group = wp_groups_find(core, ask->group);
    for (size_t i = 0; group && group->n_members > 0 && i < ask->n_users; i++) {
        if (!wp_groups_lists(group->members, group->n_members, ask->users[i])) {
            return WP_REFUSE(request, WP_E_UNKNOWN_RECIPIENT,
                "nothing was changed: \"%s\" is not in this group", ask->users[i]);
        }
    }
    if (ask->kind == WP_CHANGE(REMOVE) && wp_groups_lists(ask->users, ask->n_users, core->identity.user)) {
        return WP_REFUSE(request, WP_E_INVALID, "you cannot remove yourself; leave the group instead");
    }
    return WP_OK;
}

/* Leaving would overtake the message, which would then be refused. */
[[nodiscard]] static int queue_check(const struct wp_core *core, struct wp_request *request, const char *id)
{
    for (size_t i = 0; core->up && i < core->outgoing_count; i++) {
        if (core->outgoing[i].to_team && strcmp(core->outgoing[i].to, id) == 0) {
            return WP_REFUSE(
                request, WP_E_UNAVAILABLE, "your last message is still being sent; try again in a moment");
        }
    }
    return WP_OK;
}

/* What is checked once, before the change is sent. */
[[nodiscard]] static int change_check(
    struct wp_core *core, struct wp_request *request, const Wp__GroupAsk *ask)
{
    if (ask->kind == WP_CHANGE(CREATE) || ask->kind == WP_CHANGE(ADD)) {
        return people_check(core, request, ask);
    }
    request->checked = true;
    return ask->kind == WP_CHANGE(LEAVE) ? queue_check(core, request, ask->group)
                                         : members_check(core, request, ask);
}

/* On success the reply has "chat". */
[[nodiscard]] static int change_send(
    struct wp_core *core, struct wp_request *request, Wp__GroupChange__Kind kind, const char *id)
{
    char *users[WP_SEARCH_HITS_MAX];
    char *name = NULL;
    ProtobufCMessage *answer = NULL;
    Wp__GroupAsk ask = WP__GROUP_ASK__INIT;
    ask.kind = kind;
    ask.group = wp_lend_text(kind == WP_CHANGE(CREATE) ? "" : id);
    ask.users = users;
    ask.nonce = request->nonce;
    int error = kind == WP_CHANGE(CREATE) ? name_read(core, request, &name) : WP_OK;
    error = error || kind == WP_CHANGE(LEAVE) ? error : users_read(request, &ask);
    error = error || request->checked ? error : change_check(core, request, &ask);
    if (error) {
        return error;
    }
    if (kind == WP_CHANGE(LEAVE)) {
        (void)snprintf(core->groups.leaving, sizeof core->groups.leaving, "%s", id);
    }
    error = name ? create_call(core, request, ask, name, &answer)
                 : rpc_call(core, request, "group", &ask.base, &wp__team_ask__descriptor, &answer);
    if (kind == WP_CHANGE(LEAVE) && error != WP_E_BUSY) {
        core->groups.leaving[0] = 0;
    }
    id = error ? id : ((const Wp__TeamAsk *)answer)->team;
    if (!error && !wp_group_id_valid(id)) {
        return WP_E_MALFORMED;
    }
    /* An earlier try may have left the group, and emptied it. */
    if (kind == WP_CHANGE(LEAVE) &&
        (!error || (error == WP_E_UNKNOWN_RECIPIENT && wp_groups_find(core, id)))) {
        wp_groups_left(core, id);
        error = WP_OK;
    } else if (!error || (error == WP_E_UNKNOWN_RECIPIENT && !name)) {
        wp_groups_refresh(core, id);
    }
    return error                                                                ? error
           : json_object_set_new(request->out, "chat", json_sprintf("#%s", id)) ? WP_E_NOMEM
                                                                                : WP_OK;
}

[[nodiscard]] static int group_reply(struct wp_core *core, struct wp_request *request, const char *id)
{
    return json_object_set_new(request->out, "group", wp_groups_json(core, id, true)) ? WP_E_NOMEM : WP_OK;
}

int wp_groups_request_one(struct wp_core *core, struct wp_request *request)
{
    const char *action = text_of(json_object_get(request->in, "action"));
    const char *id = wp_address_skip_sigil(text_of(json_object_get(request->in, "group")), WP_ADDRESS_TEAM);
    size_t kind = 0;
    while (kind < sizeof actions / sizeof actions[0] && strcmp(actions[kind], action) != 0) {
        kind++;
    }
    bool shows = !json_object_get(request->in, "action");
    if (!shows && kind == sizeof actions / sizeof actions[0]) {
        return WP_REFUSE(request, WP_E_INVALID, "\"action\" must be create, add, remove, owner or leave");
    }
    if (kind != WP_CHANGE(CREATE) && !wp_group_id_valid(id)) {
        return WP_REFUSE(request, WP_E_INVALID, "\"group\" must be the id of a group");
    }
    if (shows) {
        return wp_groups_find(core, id)
                   ? group_reply(core, request, id)
                   : WP_REFUSE(request, WP_E_NOT_FOUND, "this device does not know that group");
    }
    if (!request->until_ms) {
        request->until_ms = core->now_ms + PATIENCE_MS;
        randombytes_buf(&request->nonce, sizeof request->nonce);
    }
    int error = json_object_get(request->out, "chat")
                    ? WP_OK
                    : change_send(core, request, (Wp__GroupChange__Kind)kind, id);
    if (error) {
        return refusal_explain(request, error);
    }
    id = wp_group_id_of_chat(text_of(json_object_get(request->out, "chat")));
    const Wp__HomeGroup *group = wp_groups_find(core, id);
    bool fetching = (group && group->outdated) || wp_question_open(core, "team", id);
    return fetching && core->up && core->now_ms < request->until_ms ? WP_E_BUSY
                                                                    : group_reply(core, request, id);
}

int wp_groups_request_all(struct wp_core *core, struct wp_request *request)
{
    json_t *list = json_array();
    struct wp_scan scan = wp_groups_scan(WP_GROUPS_ALL);
    for (const Wp__HomeGroup *group; (group = wp_groups_next(core, &scan)); wp_arena_reset(&core->arena)) {
        if (group->n_members > 0) {
            json_array_append_new(list, wp_groups_json(core, group->id, false));
        }
    }
    return json_object_set_new(request->out, "groups", list) ? WP_E_NOMEM : core->failed;
}
