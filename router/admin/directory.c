/* The requests of `wardpostctl directory`: links to the staff directory, leavers, and how the last sync went.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/admin/helpdesk.h"
#include "router/admin/meta.h"

#define ROWS_MAX 1000U
#define GRACE_S_MAX (INT64_C(1) << 40)

struct change {
    Wp__DirectoryChange message;
    uint8_t key[WP_UUID_SIZE];
    uint32_t shard; /* 0 once it has been proposed. */
};

/* The change borrows `name`. Returns false if the key is neither a UUID nor empty. */
static bool change_read(
    Wp__DirectoryAction action, const char *name, const json_t *body, struct change *change)
{
    const char *key = json_string_value(json_object_get(body, "key"));
    wp__directory_change__init(&change->message);
    change->message.action = action;
    change->message.name = wp_lend_text(name);
    change->message.key = wp_lend_bytes(change->key, key && key[0] ? sizeof change->key : 0);
    return key && (!key[0] || wp_uuid_parse(wp_text_slice(key), change->key) == WP_OK);
}

static struct admin_answer change_refusal(int error, const char *name)
{
    switch (error) {
    case WP_E_INVALID:
        return admin_refusal(error, "the key must be a UUID, such as 6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e5f");
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "%s not found; add it first", name);
    case WP_E_DENIED:
        return admin_refusal(error, "%s is an integration, which cannot follow the directory", name);
    case WP_E_EXISTS:
    case WP_E_DEACTIVATED:
        return admin_refusal(
            error, "%s has changed since it was read, or this machine's clock is ahead; try again", name);
    default:
        return admin_failure(error);
    }
}

static struct admin_answer change_one(
    struct wp_admin *admin, const struct admin_request *request, Wp__DirectoryAction action)
{
    struct change change;
    json_int_t grace_s = json_integer_value(json_object_get(request->body, "grace_s"));
    if (!change_read(action, request->name, request->body, &change)) {
        return change_refusal(WP_E_INVALID, request->name);
    }
    if (action == WP__DIRECTORY_ACTION__USER_EXPIRE && (grace_s < 1 || grace_s > GRACE_S_MAX)) {
        return admin_refusal(WP_E_INVALID, "\"grace_s\" must be a positive number of seconds");
    }
    change.message.grace_ms = (uint64_t)grace_s * 1000;
    Wp__CommandDirectory command = WP__COMMAND_DIRECTORY__INIT;
    command.changes = (Wp__DirectoryChange *[]){&change.message};
    command.n_changes = 1;
    int error = admin_propose(admin, request->shard, WP_COMMAND_DIRECTORY, &command.base);
    return error ? change_refusal(error, request->name)
                 : admin_ok(200,
                       json_pack("{s:s, s:O}", action == WP__DIRECTORY_ACTION__TEAM_LINK ? "team" : "user",
                           request->name, "key", json_object_get(request->body, "key")));
}

static struct admin_answer user_relink(struct wp_admin *admin, const struct admin_request *request)
{
    return change_one(admin, request, WP__DIRECTORY_ACTION__USER_RELINK);
}

static struct admin_answer user_suspend(struct wp_admin *admin, const struct admin_request *request)
{
    return change_one(admin, request, WP__DIRECTORY_ACTION__USER_SUSPEND);
}

static struct admin_answer user_resume(struct wp_admin *admin, const struct admin_request *request)
{
    return change_one(admin, request, WP__DIRECTORY_ACTION__USER_RESUME);
}

static struct admin_answer user_expire(struct wp_admin *admin, const struct admin_request *request)
{
    return change_one(admin, request, WP__DIRECTORY_ACTION__USER_EXPIRE);
}

static struct admin_answer team_link(struct wp_admin *admin, const struct admin_request *request)
{
    return change_one(admin, request, WP__DIRECTORY_ACTION__TEAM_LINK);
}

struct links {
    struct change changes[ROWS_MAX];
    Wp__DirectoryChange *of_shard[ROWS_MAX];
};

/* Proposes one command for each shard that has rows. */
[[nodiscard]] static int links_propose(struct wp_admin *admin, const json_t *rows, struct links *links)
{
    size_t count = json_array_size(rows);
    WP_ASSERT(count <= ROWS_MAX);
    int error = WP_OK;
    for (size_t i = 0; i < count; i++) {
        const char *user = admin_body_name(json_array_get(rows, i), "user");
        struct change *change = &links->changes[i];
        if (!user || !change_read(WP__DIRECTORY_ACTION__USER_LINK, user, json_array_get(rows, i), change)) {
            return WP_E_INVALID;
        }
        change->shard = wp_shard_of(admin->config.hash_key, admin->config.shard_count, user);
    }
    for (size_t first = 0; first < count && !error; first++) {
        uint32_t shard = links->changes[first].shard;
        Wp__CommandDirectory command = WP__COMMAND_DIRECTORY__INIT;
        command.changes = links->of_shard;
        for (size_t i = first; shard && i < count; i++) {
            if (links->changes[i].shard == shard) {
                command.changes[command.n_changes++] = &links->changes[i].message;
                links->changes[i].shard = 0;
            }
        }
        error = shard ? admin_propose(admin, shard, WP_COMMAND_DIRECTORY, &command.base) : WP_OK;
    }
    return error;
}

static struct admin_answer users_link(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *rows = json_object_get(request->body, "users");
    struct links *links = malloc(sizeof *links);
    int error = !json_is_array(rows) || json_array_size(rows) > ROWS_MAX ? WP_E_INVALID
                : links                                                  ? links_propose(admin, rows, links)
                                                                         : WP_E_NOMEM;
    free(links);
    if (error == WP_E_INVALID) {
        return admin_refusal(error,
            "the body must be {\"users\": [{\"user\": NAME, \"key\": UUID}]} with at most %u entries",
            ROWS_MAX);
    }
    return error ? change_refusal(error, "one of these users")
                 : admin_ok(200, json_pack("{s:I}", "users", (json_int_t)json_array_size(rows)));
}

static struct admin_answer status_refusal(void)
{
    return admin_helpdesk_refusal(
        "record that a sync has succeeded or stopped, which ends its alarm", "alarms");
}

static struct admin_answer status_record(
    struct wp_admin *admin, const struct admin_request *request, const char *key)
{
    const char *result = admin_body_name(request->body, "result");
    json_int_t problems = json_integer_value(json_object_get(request->body, "problems"));
    bool ok = result && strcmp(result, "ok") == 0;
    bool failed = result && strcmp(result, "failed") == 0;
    if (problems < 0 || !(ok || failed || (result && strcmp(result, "stopped") == 0))) {
        return admin_refusal(
            WP_E_INVALID, "\"result\" must be ok, failed or stopped, and \"problems\" a count");
    }
    struct wp_roster *roster = NULL;
    int error = admin_roster_get(admin, &roster);
    if (error) {
        return admin_failure(error);
    }
    struct wp_sync_status status = wp_sync_status_read(roster, key);
    wp_roster_release(&roster);
    /* A refused report that would have raised the alarm, or started its timer, is recorded as a failure. */
    bool denied = !failed && admin_helpdesk_lacks(request, admin->config.helpdesk.alarms);
    if (failed || (denied && ok && (problems > 0 || !status.success_s))) {
        status.failed = true;
    } else if (denied) {
        return status_refusal();
    } else if (ok) {
        status =
            (struct wp_sync_status){.success_s = wp_clock_wall_ms() / 1000, .problems = (uint64_t)problems};
    } else {
        status = (struct wp_sync_status){0};
    }
    struct wp_roster_asked asked = {0};
    struct admin_answer refusal;
    (void)snprintf(asked.name, sizeof asked.name, "%s", key);
    wp_sync_status_format(&status, asked.value);
    if (admin_change_perform(admin, WP_META_POLICY, &asked, &refusal)) {
        return refusal;
    }
    return denied ? status_refusal() : admin_ok(200, json_object());
}

static struct admin_answer status_report(struct wp_admin *admin, const struct admin_request *request)
{
    return status_record(admin, request, WP_SYNC_STATUS_KEY);
}

static struct admin_answer schedules_report(struct wp_admin *admin, const struct admin_request *request)
{
    return status_record(admin, request, WP_SCHEDULES_STATUS_KEY);
}

const struct admin_route admin_directory_routes[] = {
    {"POST", "/v1/directory/links", WP_OPERATOR_HELPDESK, {"users"}, users_link, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/directory/status", WP_OPERATOR_HELPDESK, {"result", "problems"}, status_report,
        ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/schedules/status", WP_OPERATOR_HELPDESK, {"result"}, schedules_report,
        ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/users/*/directory", WP_OPERATOR_HELPDESK, {"key"}, user_relink, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/users/*/suspend", WP_OPERATOR_HELPDESK, {"key"}, user_suspend, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/users/*/resume", WP_OPERATOR_HELPDESK, {"key"}, user_resume, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/users/*/expire", WP_OPERATOR_HELPDESK, {"key", "grace_s"}, user_expire,
        ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/teams/*/directory", WP_OPERATOR_HELPDESK, {"key"}, team_link, ADMIN_AUDIT_REQUIRED},
    {0},
};
