/* The routes for on-call roles, each at the shard of the role's name. That shard cannot tell whether a user
 * exists, so the caller checks it. */
#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "proto/phone.h"
#include "router/admin/admin_state.h"
#include "router/admin/role_view.h"
#include "router/reactor/replicas/clock.h"

#define ACTION(name) WP__COMMAND_ROLE__ACTION__##name

struct reading {
    uint32_t shard;
    char role[WP_NAME_SIZE_MAX + 1]; /* Empty: all roles of the shard. */
    int error;
    json_t *found;
};

static void reading_free(struct admin_task *task)
{
    struct reading *reading = task->data;
    json_decref(reading->found);
    free(reading);
}

static json_t *summaries_pack(const struct wp_machine *machine, uint32_t shard, uint64_t now_ms)
{
    uint32_t count = 0;
    const struct wp_rota **rotas = wp_machine_roles(machine, &count);
    json_t *rows = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_array_append_new(rows, admin_role_summary(rotas[i], shard, now_ms));
    }
    free((void *)rotas);
    return json_pack("{s:o}", "roles", rows);
}

static void reading_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct reading *reading = task->data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, reading->shard);
    const struct wp_rota *rota = machine ? wp_machine_role(machine, reading->role) : NULL;
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, reading->shard))) {
        reading->error = WP_E_NOT_LEADER;
    } else if (!reading->role[0]) {
        reading->found = summaries_pack(machine, reading->shard, wp_reactor_time(reactor));
    } else if (rota) {
        reading->found = admin_role_details(rota, reading->shard, wp_reactor_time(reactor));
    } else {
        reading->error = WP_E_NOT_FOUND;
    }
    admin_job_finish(task);
}

static struct admin_answer role_missing(const char *role)
{
    return admin_refusal(WP_E_NOT_FOUND, "role \"%s\" not found; see wardpostctl role list", role);
}

static struct admin_answer roles_read(struct wp_admin *admin, uint32_t shard, const char *role)
{
    struct reading *reading = calloc(1, sizeof *reading);
    struct admin_task *task = reading ? admin_task_create(admin, reading_run, reading_free, reading) : NULL;
    if (!task) {
        free(reading);
        return admin_failure(WP_E_NOMEM);
    }
    reading->shard = shard;
    strncpy(reading->role, role, WP_NAME_SIZE_MAX);
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, shard));
    error = error ? error : reading->error;
    struct admin_answer answer = error == WP_E_NOT_LEADER  ? admin_not_leader(admin, shard)
                                 : error == WP_E_NOT_FOUND ? role_missing(role)
                                 : error                   ? admin_failure(error)
                                                           : admin_ok(200, reading->found);
    if (!error) {
        reading->found = NULL;
    }
    admin_task_release(task);
    return answer;
}

static struct admin_answer role_show(struct wp_admin *admin, const struct admin_request *request)
{
    return roles_read(admin, request->shard, request->name);
}

static struct admin_answer shard_list(struct wp_admin *admin, const struct admin_request *request)
{
    return roles_read(admin, request->shard, "");
}

static struct admin_answer roles_list(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    json_t *roles = json_array(), *missing = json_array();
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        struct admin_answer part = roles_read(admin, shard, "");
        if (part.status == 421) {
            char path[64];
            snprintf(path, sizeof path, "/v1/shards/%u/roles", shard);
            json_decref(part.body);
            part = (struct admin_answer){0};
            (void)admin_leader_ask(admin, shard, path, &part);
        }
        if (part.status != 200 || json_array_extend(roles, json_object_get(part.body, "roles"))) {
            json_array_append_new(missing, json_integer(shard));
        }
        json_decref(part.body);
    }
    return admin_ok(200, json_pack("{s:o, s:o}", "roles", roles, "missing_shards", missing));
}

/* What a change says when the shard, or the reading of its body, refuses it as invalid or as too large. */
struct limits {
    const char *rule;
    const char *things;
    unsigned count;
};

static struct admin_answer change_answer(const char *role, int error, struct limits limits)
{
    switch (error) {
    case WP_OK:
        return admin_ok(200, json_pack("{s:s}", "role", role));
    case WP_E_UNKNOWN_RECIPIENT:
        return role_missing(role);
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "role \"%s\" has no such override; see wardpostctl role show", role);
    case WP_E_EXISTS:
        return admin_refusal(error, "role \"%s\" already exists", role);
    case WP_E_INVALID:
        return admin_refusal(error, "nothing was changed: %s", limits.rule);
    case WP_E_FULL:
        return admin_refusal(error, "nothing was changed: the limit is %u %s", limits.count, limits.things);
    default:
        return admin_failure(error);
    }
}

static Wp__CommandRole command_of(const char *role, Wp__CommandRole__Action action)
{
    Wp__CommandRole command = WP__COMMAND_ROLE__INIT;
    command.action = action;
    command.role = wp_lend_text(role);
    return command;
}

/* An absent member is 0. Returns false for anything but a number from 0 to `max`. */
static bool number_read(const json_t *value, uint64_t max, uint64_t *ret_number)
{
    *ret_number = (uint64_t)json_integer_value(value);
    return (!value || json_is_null(value) || json_is_integer(value)) && *ret_number <= max;
}

static struct admin_answer fields_propose(
    struct wp_admin *admin, const struct admin_request *request, Wp__CommandRole command)
{
    static const struct {
        enum wp_profile_field field;
        enum wp_role_field bit;
    } texts[] = {{WP_PROFILE_NAME, WP_ROLE_NAME}, {WP_PROFILE_PHONE, WP_ROLE_PHONE}};
    struct wp_phone phone;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        const json_t *value = json_object_get(request->body, wp_profile_fields[texts[i].field]);
        const char *text = value ? json_string_value(value) : "";
        const char *problem = text ? wp_phone_field_read(texts[i].field, &text, &phone) : "is not a string";
        if (problem) {
            return admin_refusal(
                WP_E_INVALID, "nothing was changed: the %s %s", wp_profile_fields[texts[i].field], problem);
        }
        *(texts[i].bit == WP_ROLE_NAME ? &command.name : &command.phone) = wp_lend_text(text);
        command.fields |= value ? (uint32_t)texts[i].bit : 0;
    }
    const json_t *warn = json_object_get(request->body, "warn_hours");
    uint64_t hours;
    int error = number_read(warn, WP_ROLE_WARN_HOURS_MAX, &hours) ? WP_OK : WP_E_INVALID;
    command.warn_hours = (uint32_t)hours;
    command.fields |= warn ? WP_ROLE_WARN : 0;
    error = error ? error : admin_propose(admin, request->shard, WP_COMMAND_ROLE, &command.base);
    return change_answer(command.role, error,
        (struct limits){"\"warn_hours\" must be a number from 0 to 2160", "roles in a shard", WP_ROLES_MAX});
}

static struct admin_answer role_add(struct wp_admin *admin, const struct admin_request *request)
{
    const char *role = json_string_value(json_object_get(request->body, "role"));
    if (!role || !wp_address_valid(role)) {
        return admin_name_refusal("role", role ? role : "");
    }
    struct admin_answer answer = fields_propose(admin, request, command_of(role, ACTION(ADD)));
    answer.status = answer.status == 200 ? 201 : answer.status;
    return answer;
}

static struct admin_answer role_set(struct wp_admin *admin, const struct admin_request *request)
{
    return fields_propose(admin, request, command_of(request->name, ACTION(SET)));
}

static struct admin_answer role_remove(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandRole command = command_of(request->name, ACTION(REMOVE));
    return change_answer(request->name, admin_propose(admin, request->shard, WP_COMMAND_ROLE, &command.base),
        (struct limits){"", "", 0});
}

/* A row is an address, or an object with "user", "from_ms" and "until_ms". The entry borrows from it. */
static bool entry_read(const json_t *row, const json_t *delay, Wp__RoleEntry *ret_entry)
{
    uint64_t delay_s = 0;
    const char *address = json_string_value(json_is_object(row) ? json_object_get(row, "user") : row);
    wp__role_entry__init(ret_entry);
    ret_entry->address = wp_lend_text(address);
    bool valid = address && wp_address_well_formed(address) &&
                 number_read(json_object_get(row, "from_ms"), WP_ROLE_TIME_MAX_MS, &ret_entry->from_ms) &&
                 number_read(json_object_get(row, "until_ms"), WP_ROLE_TIME_MAX_MS, &ret_entry->until_ms) &&
                 number_read(delay, WP_ROLE_DELAY_MAX_S, &delay_s);
    ret_entry->delay_s = (uint32_t)delay_s;
    return valid;
}

static struct admin_answer entries_propose(struct wp_admin *admin, const struct admin_request *request,
    Wp__CommandRole command, const json_t *rows, struct limits limits)
{
    size_t count = json_array_size(rows);
    if (!json_is_array(rows) || count > limits.count) {
        return change_answer(request->name, json_is_array(rows) ? WP_E_FULL : WP_E_INVALID, limits);
    }
    const json_t *delays = json_object_get(request->body, "delays_s");
    Wp__RoleEntry *entries = calloc(count + 1, sizeof *entries);
    Wp__RoleEntry **list = (Wp__RoleEntry **)calloc(count + 1, sizeof(Wp__RoleEntry *));
    int error = !entries || !list                            ? WP_E_NOMEM
                : delays && json_array_size(delays) != count ? WP_E_INVALID
                                                             : WP_OK;
    for (size_t i = 0; i < count && !error; i++) {
        list[i] = &entries[i];
        error =
            entry_read(json_array_get(rows, i), json_array_get(delays, i), list[i]) ? WP_OK : WP_E_INVALID;
    }
    command.entries = list;
    command.n_entries = count;
    error = error ? error : admin_propose(admin, request->shard, WP_COMMAND_ROLE, &command.base);
    free((void *)list);
    free(entries);
    return change_answer(request->name, error, limits);
}

static struct admin_answer eligible_set(struct wp_admin *admin, const struct admin_request *request)
{
    return entries_propose(admin, request, command_of(request->name, ACTION(ELIGIBLE)),
        json_object_get(request->body, "users"),
        (struct limits){"\"users\" must be a list of usernames", "eligible people", WP_ROLE_ELIGIBLE_MAX});
}

static struct admin_answer steps_set(struct wp_admin *admin, const struct admin_request *request)
{
    return entries_propose(admin, request, command_of(request->name, ACTION(STEPS)),
        json_object_get(request->body, "to"),
        (struct limits){"each step must be another user, team or role, with a delay of at most 3600 seconds",
            "steps", WP_ROLE_STEPS_MAX});
}

static struct admin_answer shifts_replace(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandRole command = command_of(request->name, ACTION(SHIFTS));
    bool window =
        number_read(json_object_get(request->body, "from_ms"), WP_ROLE_TIME_MAX_MS, &command.from_ms) &&
        number_read(json_object_get(request->body, "until_ms"), WP_ROLE_TIME_MAX_MS, &command.until_ms);
    return entries_propose(admin, request, command, window ? json_object_get(request->body, "shifts") : NULL,
        (struct limits){
            "each of \"shifts\" needs a \"user\", and \"from_ms\" before \"until_ms\", both within "
            "those of the request",
            "shifts", WP_ROLE_SHIFTS_MAX});
}

static struct admin_answer override_add(struct wp_admin *admin, const struct admin_request *request)
{
    json_t *rows = json_pack("[o]", json_deep_copy(request->body));
    struct admin_answer answer =
        entries_propose(admin, request, command_of(request->name, ACTION(OVERRIDE_ADD)), rows,
            (struct limits){"an override needs a user, and an end that is after its start and in the future",
                "overrides", WP_ROLE_OVERRIDES_MAX});
    json_decref(rows);
    answer.status = answer.status == 200 ? 201 : answer.status;
    return answer;
}

static struct admin_answer override_remove(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__CommandRole command = command_of(request->name, ACTION(OVERRIDE_REMOVE));
    char *end;
    command.id = strtoull(request->parts[4], &end, 10);
    int error = *end ? WP_E_NOT_FOUND : admin_propose(admin, request->shard, WP_COMMAND_ROLE, &command.base);
    return change_answer(request->name, error, (struct limits){"", "", 0});
}

const struct admin_route admin_role_routes[] = {
    {"GET", "/v1/roles", WP_OPERATOR_VIEWER, {NULL}, roles_list, ADMIN_READ},
    {"GET", "/v1/shards/*/roles", WP_OPERATOR_VIEWER, {NULL}, shard_list, ADMIN_READ},
    {"GET", "/v1/roles/*", WP_OPERATOR_VIEWER, {NULL}, role_show, ADMIN_READ},
    {"POST", "/v1/roles", WP_OPERATOR_HELPDESK, {"role", "warn_hours"}, role_add, ADMIN_AUDIT_REQUIRED},
    {"DELETE", "/v1/roles/*", WP_OPERATOR_HELPDESK, {NULL}, role_remove, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/roles/*/profile", WP_OPERATOR_HELPDESK, {"warn_hours"}, role_set, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/roles/*/eligible", WP_OPERATOR_HELPDESK, {"users"}, eligible_set, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/roles/*/steps", WP_OPERATOR_HELPDESK, {"to", "delays_s"}, steps_set, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/roles/*/shifts", WP_OPERATOR_HELPDESK, {"from_ms", "until_ms", "shifts"}, shifts_replace,
        ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/roles/*/overrides", WP_OPERATOR_HELPDESK, {"user", "from_ms", "until_ms"}, override_add,
        ADMIN_AUDIT_REQUIRED},
    {"DELETE", "/v1/roles/*/overrides/*", WP_OPERATOR_HELPDESK, {NULL}, override_remove,
        ADMIN_AUDIT_REQUIRED},
    {0},
};
