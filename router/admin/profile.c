/* Sets users' profiles, for one user or for many. */
#include <stdlib.h>

#include "base/error.h"
#include "proto/frame.h"
#include "proto/phone.h"
#include "router/admin/meta.h"

#define ROWS_MAX 1000U /* With the longest texts, one shard's command still fits into a log entry. */

/* The change borrows from `row` and `phone`. With `warnings`, a bad telephone number is reported there and
 * left out. Returns false with the refusal in *ret_answer. */
static bool change_read(const char *user, const json_t *row, struct wp_phone *phone, json_t *warnings,
    Wp__ProfileChange *ret_change, struct admin_answer *ret_answer)
{
    char **const fields[WP_PROFILE_FIELDS] = {
        &ret_change->name, &ret_change->title, &ret_change->department, &ret_change->phone};
    wp__profile_change__init(ret_change);
    ret_change->user = wp_lend_text(user);
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        const json_t *value = json_object_get(row, wp_profile_fields[i]);
        if (!value) {
            continue;
        }
        const char *text = json_string_value(value);
        const char *problem =
            text ? wp_phone_field_read((enum wp_profile_field)i, &text, phone) : "is not a string";
        if (problem && warnings && i == WP_PROFILE_PHONE) {
            json_array_append_new(warnings, json_pack("{s:s, s:s, s:s+}", "warning", "phone-ignored", "user",
                                                user, "text", "the phone ", problem));
            continue;
        }
        if (problem) {
            *ret_answer = admin_refusal(WP_E_INVALID, "nothing was changed: the %s of \"%s\" %s",
                wp_profile_fields[i], user, problem);
            return false;
        }
        *fields[i] = wp_lend_text(text);
        ret_change->fields |= 1U << i;
    }
    return true;
}

static struct admin_answer profile_set(struct wp_admin *admin, const struct admin_request *request)
{
    Wp__ProfileChange change;
    Wp__ProfileChange *changes[] = {&change};
    struct admin_answer answer;
    struct wp_phone phone;
    if (!change_read(request->name, request->body, &phone, NULL, &change, &answer)) {
        return answer;
    }
    Wp__CommandProfiles command = WP__COMMAND_PROFILES__INIT;
    command.changes = changes;
    command.n_changes = 1;
    int error = admin_propose(admin, request->shard, WP_COMMAND_PROFILES, &command.base);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(error, "user \"%s\" not found; add the user first", request->name);
    }
    return error ? admin_failure(error) : admin_ok(200, json_pack("{s:s}", "user", request->name));
}

struct profile_rows {
    Wp__ProfileChange changes[ROWS_MAX];
    struct wp_phone phones[ROWS_MAX];
    uint32_t shards[ROWS_MAX]; /* 0 once the change has been proposed. */
    Wp__ProfileChange *of_shard[ROWS_MAX];
};

/* Proposes one command for each shard that has rows. */
[[nodiscard]] static int rows_propose(struct wp_admin *admin, struct profile_rows *rows, size_t count)
{
    int error = WP_OK;
    for (size_t first = 0; first < count && !error; first++) {
        uint32_t shard = rows->shards[first];
        Wp__CommandProfiles command = WP__COMMAND_PROFILES__INIT;
        command.add = true;
        command.changes = rows->of_shard;
        for (size_t i = first; shard && i < count; i++) {
            if (rows->shards[i] == shard) {
                command.changes[command.n_changes++] = &rows->changes[i];
                rows->shards[i] = 0;
            }
        }
        error = shard ? admin_propose(admin, shard, WP_COMMAND_PROFILES, &command.base) : WP_OK;
    }
    return error;
}

static struct admin_answer rows_import(
    struct wp_admin *admin, const json_t *users, struct profile_rows *rows, json_t *warnings)
{
    size_t count = json_array_size(users);
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(users, i);
        const char *user = admin_body_name(row, "user");
        struct admin_answer refusal;
        if (!user) {
            return admin_refusal(WP_E_INVALID, "\"users\" entry %zu must have a valid \"user\"", i);
        }
        if (!change_read(user, row, &rows->phones[i], warnings, &rows->changes[i], &refusal)) {
            return refusal;
        }
        rows->shards[i] = wp_shard_of(admin->config.hash_key, admin->config.shard_count, user);
    }
    int error = rows_propose(admin, rows, count);
    if (error) {
        return admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:I, s:O*}", "users", (json_int_t)count, "warnings",
                             json_array_size(warnings) > 0 ? warnings : NULL));
}

static struct admin_answer profiles_import(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *users = json_object_get(request->body, "users");
    if (!json_is_array(users) || json_array_size(users) > ROWS_MAX) {
        return admin_refusal(
            WP_E_INVALID, "the body must be {\"users\": [...]} with at most %u entries", ROWS_MAX);
    }
    struct profile_rows *rows = malloc(sizeof *rows);
    json_t *warnings = json_array();
    struct admin_answer answer = rows ? rows_import(admin, users, rows, warnings) : admin_failure(WP_E_NOMEM);
    json_decref(warnings);
    free(rows);
    return answer;
}

const struct admin_route admin_profile_routes[] = {
    {"POST", "/v1/users/*/profile", WP_OPERATOR_HELPDESK, {NULL}, profile_set, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/profiles", WP_OPERATOR_HELPDESK, {"users"}, profiles_import, ADMIN_AUDIT_REQUIRED},
    {0},
};
