/* Teams, for the operator: made, changed and listed at the shard of the team's name. */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "proto/group_id.h"
#include "proto/phone.h"
#include "router/admin/page.h"
#include "router/state/paging/paging.h"

/* --- changes -----------------------------------------------------------------------------------------------
 */

static struct admin_answer change_answer(const char *team, uint32_t shard, int status, int error)
{
    switch (error) {
    case WP_OK:
        return admin_ok(status, json_pack("{s:s, s:i}", "team", team, "shard", (int)shard));
    case WP_E_EXISTS:
        return admin_refusal(error, "team \"%s\" already exists", team);
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "team \"%s\" not found", team);
    default:
        return admin_failure(error);
    }
}

static struct admin_answer team_add(struct wp_admin *admin, const struct admin_request *request)
{
    const char *team = json_string_value(json_object_get(request->body, "team"));
    if (!team || !wp_address_valid(team)) {
        return admin_name_refusal("team", team ? team : "");
    }
    if (wp_group_id_valid(team)) {
        return admin_refusal(WP_E_INVALID, "names of this form are reserved for groups; choose another");
    }
    Wp__CommandTeamAdd command = WP__COMMAND_TEAM_ADD__INIT;
    command.team = wp_lend_text(team);
    int error = admin_propose(admin, request->shard, WP_COMMAND_TEAM_ADD, &command.base);
    return error == WP_E_FULL
               ? admin_refusal(error, "the shard has the maximum number of teams (%u)", WP_TEAMS_MAX)
               : change_answer(team, request->shard, 201, error);
}

static struct admin_answer team_remove(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandTeamRemove command = WP__COMMAND_TEAM_REMOVE__INIT;
    command.team = wp_lend_text(request->name);
    int error = admin_propose(admin, request->shard, WP_COMMAND_TEAM_REMOVE, &command.base);
    return change_answer(request->name, request->shard, 200, error);
}

static struct admin_answer team_senders(struct wp_admin *admin, const struct admin_request *request)
{
    const char *senders = json_string_value(json_object_get(request->body, "senders"));
    Wp__CommandTeamSenders command = WP__COMMAND_TEAM_SENDERS__INIT;
    command.team = wp_lend_text(request->name);
    command.open = senders && strcmp(senders, "anyone") == 0;
    if (!command.open && (!senders || strcmp(senders, "members") != 0)) {
        return admin_refusal(WP_E_INVALID, "\"senders\" must be \"members\" or \"anyone\"");
    }
    int error = admin_propose(admin, request->shard, WP_COMMAND_TEAM_SENDERS, &command.base);
    return change_answer(request->name, request->shard, 200, error);
}

static struct admin_answer team_phone(struct wp_admin *admin, const struct admin_request *request)
{
    const char *phone = json_string_value(json_object_get(request->body, "phone"));
    struct wp_phone number;
    const char *problem = phone ? wp_phone_field_read(WP_PROFILE_PHONE, &phone, &number) : "is not a string";
    if (problem) {
        return admin_refusal(WP_E_INVALID, "\"phone\" %s", problem);
    }
    Wp__CommandTeamPhone command = WP__COMMAND_TEAM_PHONE__INIT;
    command.team = wp_lend_text(request->name);
    command.phone = wp_lend_text(phone);
    int error = admin_propose(admin, request->shard, WP_COMMAND_TEAM_PHONE, &command.base);
    return change_answer(request->name, request->shard, 200, error);
}

static struct admin_answer team_name(struct wp_admin *admin, const struct admin_request *request)
{
    const char *name = json_string_value(json_object_get(request->body, "name"));
    const char *problem = name ? wp_profile_text_problem(name) : "is not a string";
    if (problem) {
        return admin_refusal(WP_E_INVALID, "\"name\" %s", problem);
    }
    Wp__CommandTeamPhone command = WP__COMMAND_TEAM_PHONE__INIT;
    command.team = wp_lend_text(request->name);
    command.sets_name = true;
    command.name = wp_lend_text(name);
    int error = admin_propose(admin, request->shard, WP_COMMAND_TEAM_PHONE, &command.base);
    return change_answer(request->name, request->shard, 200, error);
}

/* Returns the command's result, WP_E_NOMEM, or WP_E_INVALID if `users` holds an invalid name. */
static int members_propose(
    struct wp_admin *admin, const struct admin_request *request, const json_t *users, bool add)
{
    size_t count = json_array_size(users);
    char **names = calloc(count + 1, sizeof(*names));
    int error = names ? WP_OK : WP_E_NOMEM;
    for (size_t i = 0; i < count && !error; i++) {
        names[i] = wp_lend_text(json_string_value(json_array_get(users, i)));
        error = names[i] && wp_address_valid(names[i]) ? WP_OK : WP_E_INVALID;
    }
    Wp__CommandTeamMemberAdd adding = WP__COMMAND_TEAM_MEMBER_ADD__INIT;
    Wp__CommandTeamMemberRemove removing = WP__COMMAND_TEAM_MEMBER_REMOVE__INIT;
    adding.team = removing.team = wp_lend_text(request->name);
    adding.synced = json_is_true(json_object_get(request->body, "synced"));
    adding.users = removing.users = names;
    adding.n_users = removing.n_users = count;
    if (!error) {
        error = add ? admin_propose(admin, request->shard, WP_COMMAND_TEAM_MEMBER_ADD, &adding.base)
                    : admin_propose(admin, request->shard, WP_COMMAND_TEAM_MEMBER_REMOVE, &removing.base);
    }
    free(names);
    return error;
}

static struct admin_answer members_change(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *add = json_object_get(request->body, "add");
    const json_t *remove = json_object_get(request->body, "remove");
    const json_t *users = add ? add : remove;
    if (!json_is_array(users) || (add && remove)) {
        return admin_refusal(WP_E_INVALID, "the body must be {\"add\": [NAME]} or {\"remove\": [NAME]}");
    }
    size_t count = json_array_size(users);
    int error = count > WP_TEAM_MEMBERS_MAX ? WP_E_TOO_LARGE : members_propose(admin, request, users, add);
    switch (error) {
    case WP_E_UNKNOWN_RECIPIENT:
        return count == 1 ? admin_refusal(WP_E_NOT_FOUND,
                                "nothing was changed: \"%s\" is not a member of team \"%s\"",
                                json_string_value(json_array_get(users, 0)), request->name)
                          : admin_refusal(WP_E_NOT_FOUND,
                                "nothing was changed: none of these users is a member of team \"%s\"",
                                request->name);
    case WP_E_FULL:
        return admin_refusal(
            error, "nothing was changed: a team can have at most %u members", WP_TEAM_MEMBERS_MAX);
    case WP_E_INVALID:
        return admin_refusal(
            error, "the member list contains an invalid username: use 1 to 64 characters from a-z 0-9 . _ -");
    case WP_E_TOO_LARGE:
        return admin_refusal(
            error, "nothing was changed: a request can list at most %u names", WP_TEAM_MEMBERS_MAX);
    default:
        return change_answer(request->name, request->shard, 200, error);
    }
}

/* --- all teams ---------------------------------------------------------------------------------------------
 */

/* Each reactor's rows and shards; joined by the HTTP thread. */
struct teams_data {
    struct admin_page page;
    struct {
        json_t *rows;
        json_t *shards;
        json_t *matches; /* for each of `shards` */
    } parts[64];
};

struct teams_walk {
    const struct wp_machine *machine;
    const struct admin_page *page;
    json_t *rows;
    uint32_t shard;
    uint32_t matches, taken; /* in this shard */
};

static void teams_free(struct admin_task *task)
{
    struct teams_data *data = task->data;
    for (size_t i = 0; i < sizeof(data->parts) / sizeof(*data->parts); i++) {
        json_decref(data->parts[i].rows);
        json_decref(data->parts[i].shards);
        json_decref(data->parts[i].matches);
    }
    free(data);
}

static void team_each(void *context, const struct wp_team_view *view)
{
    struct teams_walk *walk = context;
    if (!strcasestr(view->team, walk->page->search) && !strcasestr(view->name, walk->page->search)) {
        return;
    }
    walk->matches++;
    /* One more than asked for tells whether there are more. */
    if (strcmp(view->team, walk->page->after) <= 0 || walk->taken++ > walk->page->limit) {
        return;
    }
    char address[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_TEAM, view->team, address);
    const char *cover = wp_cover_in_effect(wp_machine_covers(walk->machine, address))->address;
    const char *former = wp_cover_former(wp_machine_covers(walk->machine, address));
    json_array_append_new(walk->rows,
        json_pack("{s:s, s:i, s:I, s:i, s:I, s:s, s:s?, s:s*, s:s?}", "team", view->team, "members",
            (int)view->members, "epoch", (json_int_t)view->epoch, "shard", (int)walk->shard, "created_ms",
            (json_int_t)view->created_ms, "senders", view->open ? "anyone" : "members", "cover",
            cover[0] ? cover : NULL, "former_cover", former[0] ? former : NULL, "name", view->name[0] ? view->name : NULL));
    json_object_set_new(json_array_get(walk->rows, json_array_size(walk->rows) - 1), "phone",
        view->phone[0] ? json_string(view->phone) : json_null());
    if (view->directory_key) {
        char key[WP_UUID_TEXT_SIZE];
        wp_uuid_format(view->directory_key, key);
        json_object_set_new(
            json_array_get(walk->rows, json_array_size(walk->rows) - 1), "directory_key", json_string(key));
    }
}

static void teams_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    struct teams_data *data = task->data;
    struct teams_walk walk = {.page = &data->page, .rows = json_array()};
    json_t *shards = json_array(), *matches = json_array();
    for (uint32_t s = wp_reactor_shard_first(reactor); s; s = wp_reactor_shard_next(reactor, s)) {
        if (!admin_page_covers(&data->page, reactor, s)) {
            continue;
        }
        walk.shard = s;
        walk.matches = walk.taken = 0;
        walk.machine = wp_reactor_machine(reactor, s);
        json_array_append_new(shards, json_integer((json_int_t)s));
        wp_machine_teams_each(wp_reactor_machine(reactor, s), team_each, &walk);
        json_array_append_new(matches, json_integer(walk.matches));
    }
    data->parts[reactor_index % 64].rows = walk.rows;
    data->parts[reactor_index % 64].shards = shards;
    data->parts[reactor_index % 64].matches = matches;
    admin_job_finish(task);
}

static int team_compare(const void *a, const void *b)
{
    return strcmp(json_string_value(json_object_get(*(json_t *const *)a, "team")),
        json_string_value(json_object_get(*(json_t *const *)b, "team")));
}

static struct admin_answer teams_pack(const struct wp_admin *admin, const struct teams_data *data)
{
    json_t *all = json_array(), *shards = json_array(), *matches = json_array();
    for (size_t i = 0; i < sizeof(data->parts) / sizeof(*data->parts); i++) {
        json_array_extend(all, data->parts[i].rows);
        json_array_extend(shards, data->parts[i].shards);
        json_array_extend(matches, data->parts[i].matches);
    }
    size_t count = json_array_size(all);
    json_t **sorted = calloc(count + 1, sizeof(*sorted)), *rows = sorted ? json_array() : NULL;
    for (size_t i = 0; sorted && i < count; i++) {
        sorted[i] = json_array_get(all, i);
    }
    if (sorted) {
        qsort(sorted, count, sizeof(*sorted), team_compare);
    }
    for (size_t i = 0; sorted && i < count && i < data->page.limit; i++) {
        json_array_append(rows, sorted[i]);
    }
    free(sorted);
    json_decref(all);
    return admin_ok(200, json_pack("{s:s, s:o, s:o, s:o, s:b}", "node", admin->config.node, "shards", shards,
                             "matches", matches, "teams", rows, "more", count > data->page.limit));
}

static struct admin_answer teams_list(struct wp_admin *admin, const struct admin_request *request)
{
    struct admin_page page;
    struct admin_answer answer;
    if (!admin_page_read(admin, request, UINT32_MAX, &page, &answer)) {
        return answer;
    }
    struct teams_data *data = calloc(1, sizeof(*data));
    struct admin_task *task = data ? admin_task_create(admin, teams_run, teams_free, data) : NULL;
    if (!task) {
        free(data);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    data->page = page;
    int error = admin_task_perform(task, admin_every_reactor(admin));
    answer = error ? admin_failure(error) : teams_pack(admin, data);
    admin_task_release(task);
    return answer;
}

/* --- members -----------------------------------------------------------------------------------------------
 */

struct members_data {
    char team[WP_NAME_SIZE_MAX + 1];
    uint32_t shard;
    bool any;
    int error;
    json_t *rows;
    json_t *synced; /* those of them that the team's directory group listed */
};

static void members_free(struct admin_task *task)
{
    struct members_data *data = task->data;
    json_decref(data->rows);
    json_decref(data->synced);
    free(data);
}

static void member_each(void *context, const char *user)
{
    json_array_append_new(context, json_string(user));
}

static void members_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct members_data *data = task->data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, data->shard);
    bool leading = machine && wp_group_leading(wp_reactor_group(reactor, data->shard));
    data->rows = json_array();
    data->error = !machine || (!leading && !data->any)
                      ? WP_E_NOT_LEADER
                      : wp_machine_members_each(machine, data->team, member_each, data->rows);
    data->synced = json_array();
    for (size_t i = 0; i < json_array_size(data->rows); i++) {
        if (wp_machine_member_synced(machine, data->team, json_string_value(json_array_get(data->rows, i)))) {
            json_array_append(data->synced, json_array_get(data->rows, i));
        }
    }
    admin_job_finish(task);
}

static struct admin_answer members_list(struct wp_admin *admin, const struct admin_request *request)
{
    const char *team = request->name;
    struct members_data *data = calloc(1, sizeof(*data));
    struct admin_task *task = data ? admin_task_create(admin, members_run, members_free, data) : NULL;
    if (!task) {
        free(data);
        return admin_refusal(WP_E_NOMEM, "out of memory");
    }
    strncpy(data->team, team, WP_NAME_SIZE_MAX);
    data->any = request->any;
    data->shard = request->shard;
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, data->shard));
    struct admin_answer answer =
        error                            ? admin_failure(error)
        : data->error == WP_E_NOT_LEADER ? admin_not_leader(admin, data->shard)
        : data->error                    ? admin_refusal(data->error, "team \"%s\" not found", team)
                      : admin_ok(200, json_pack("{s:s, s:i, s:O, s:O}", "team", team, "shard",
                                          (int)data->shard, "members", data->rows, "synced", data->synced));
    admin_task_release(task);
    return answer;
}

const struct admin_route admin_team_routes[] = {
    {"GET", "/v1/teams", WP_OPERATOR_VIEWER, {NULL}, teams_list, ADMIN_READ},
    {"POST", "/v1/teams", WP_OPERATOR_HELPDESK, {"team"}, team_add, ADMIN_AUDIT_REQUIRED},
    {"DELETE", "/v1/teams/*", WP_OPERATOR_HELPDESK, {NULL}, team_remove, ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/teams/*/members", WP_OPERATOR_VIEWER, {NULL}, members_list, ADMIN_READ},
    {"POST", "/v1/teams/*/members", WP_OPERATOR_HELPDESK, {"add", "remove"}, members_change,
        ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/teams/*/senders", WP_OPERATOR_HELPDESK, {"senders"}, team_senders, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/teams/*/phone", WP_OPERATOR_HELPDESK, {NULL}, team_phone, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/teams/*/name", WP_OPERATOR_HELPDESK, {NULL}, team_name, ADMIN_AUDIT_REQUIRED},
    {0},
};
