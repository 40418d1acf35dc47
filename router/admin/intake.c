/* Changes and lists aliases, and sets how long an integration may be silent. */
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "router/admin/admin_state.h"
#include "router/state/intake/intake.h"
#include "router/state/tables/keys.h"

#define CHANGES_MAX 1000U
#define PAGE_ROWS 2000U /* With the longest texts, the answer still fits into a frame between routers. */

struct changes {
    Wp__Alias rows[CHANGES_MAX];
    uint32_t shards[CHANGES_MAX]; /* 0 once the change has been proposed. */
    Wp__Alias *of_shard[CHANGES_MAX];
};

/* Proposes one command for each shard that has changes. WP_E_NOT_FOUND: there was nothing to remove. */
[[nodiscard]] static int changes_propose(struct wp_admin *admin, struct changes *changes, size_t count)
{
    int outcome = WP_E_NOT_FOUND;
    for (size_t first = 0; first < count; first++) {
        uint32_t shard = changes->shards[first];
        Wp__CommandAliases command = WP__COMMAND_ALIASES__INIT;
        command.changes = changes->of_shard;
        for (size_t i = first; shard && i < count; i++) {
            if (changes->shards[i] == shard) {
                command.changes[command.n_changes++] = &changes->rows[i];
                changes->shards[i] = 0;
            }
        }
        int error = shard ? admin_propose(admin, shard, WP_COMMAND_ALIASES, &command.base) : WP_E_NOT_FOUND;
        if (error && error != WP_E_NOT_FOUND) {
            return error;
        }
        outcome = error ? outcome : WP_OK;
    }
    return outcome;
}

static struct admin_answer changes_make(struct wp_admin *admin, const json_t *rows, struct changes *changes)
{
    size_t count = json_array_size(rows);
    WP_ASSERT(count > 0 && count <= CHANGES_MAX);
    for (size_t i = 0; i < count; i++) {
        const char *alias = json_string_value(json_object_get(json_array_get(rows, i), "alias"));
        const json_t *target = json_object_get(json_array_get(rows, i), "target");
        const char *problem = alias ? wp_alias_problem(alias) : "is missing";
        if (problem) {
            return admin_refusal(WP_E_INVALID, "nothing was changed: the alias of entry %zu %s", i, problem);
        }
        if (!json_is_null(target) &&
            !(json_is_string(target) && wp_address_well_formed(json_string_value(target)))) {
            return admin_refusal(WP_E_INVALID,
                "nothing was changed: the target of entry %zu must be a user, #team, %%role or null", i);
        }
        char canonical[WP_ALIAS_SIZE];
        (void)wp_alias_canonical(wp_text_slice(alias), canonical);
        wp__alias__init(&changes->rows[i]);
        changes->rows[i].alias = wp_lend_text(alias);
        changes->rows[i].target = wp_lend_text(json_is_null(target) ? "" : json_string_value(target));
        changes->shards[i] = wp_shard_of(admin->config.hash_key, admin->config.shard_count, canonical);
    }
    int error = changes_propose(admin, changes, count);
    if (error == WP_E_NOT_FOUND) {
        return admin_refusal(
            error, "alias \"%s\" not found; see wardpostctl alias list", changes->rows[0].alias);
    }
    if (error == WP_E_FULL) {
        return admin_refusal(error, "a shard would have more than %u aliases", WP_ALIASES_MAX);
    }
    return error ? admin_failure(error) : admin_ok(200, json_pack("{s:I}", "aliases", (json_int_t)count));
}

static struct admin_answer aliases_change(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *rows = json_object_get(request->body, "aliases");
    if (json_array_size(rows) == 0 || json_array_size(rows) > CHANGES_MAX) {
        return admin_refusal(
            WP_E_INVALID, "the body must be {\"aliases\": [...]} with 1 to %u entries", CHANGES_MAX);
    }
    struct changes *changes = calloc(1, sizeof *changes);
    struct admin_answer answer = changes ? changes_make(admin, rows, changes) : admin_failure(WP_E_NOMEM);
    free(changes);
    return answer;
}

[[nodiscard]] static int row_append(json_t *rows, struct wp_slice packed)
{
    Wp__Alias *alias = wp__alias__unpack(NULL, packed.size, packed.data);
    json_t *row = alias ? json_pack("{s:s, s:s, s:I}", "alias", alias->alias, "target", alias->target,
                              "named_ms", (json_int_t)alias->named_ms)
                        : NULL;
    wp__alias__free_unpacked(alias, NULL);
    return json_array_append_new(rows, row) ? WP_E_NOMEM : WP_OK;
}

/* The store has them in order, so a page costs the reactor nothing. `ret_next` stays empty after the last. */
[[nodiscard]] static int page_read(const struct wp_admin *admin, uint32_t shard, struct wp_slice first,
    json_t *rows, char ret_next[2 * WP_ALIAS_SIZE])
{
    struct wp_key head;
    struct wp_key from;
    struct wp_key to;
    wp_key_tag(&head, shard, WP_KEY_ALIAS);
    wp_key_name(&from, shard, WP_KEY_ALIAS, first);
    wp_key_tag(&to, shard, WP_KEY_ALIAS + 1);
    struct wp_state_iter *iter =
        wp_state_iter_create(admin->config.store, wp_key_slice(&from), wp_key_slice(&to));
    if (!iter) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (; !error && wp_state_iter_valid(iter) && json_array_size(rows) < PAGE_ROWS;
        wp_state_iter_next(iter)) {
        error = row_append(rows, wp_state_iter_value(iter));
    }
    if (!error && wp_state_iter_valid(iter)) {
        struct wp_slice key = wp_state_iter_key(iter);
        sodium_bin2hex(ret_next, (size_t)2 * WP_ALIAS_SIZE, key.data + head.size, key.size - head.size);
    }
    error = error ? error : wp_state_iter_error(iter);
    wp_state_iter_destroy(&iter);
    return error;
}

static struct admin_answer aliases_list(struct wp_admin *admin, const struct admin_request *request)
{
    const char *after = admin_argument(request, "after");
    uint8_t first[WP_ALIAS_SIZE_MAX] = {0};
    size_t size = 0;
    if (after && sodium_hex2bin(first, sizeof first, after, strlen(after), NULL, &size, NULL)) {
        return admin_refusal(WP_E_INVALID, "\"after\" must be the \"next\" of the previous page");
    }
    char next[2 * WP_ALIAS_SIZE] = "";
    int error = admin_call(admin, request->shard, admin_leading_check, next, 0);
    if (error == WP_E_NOT_LEADER) {
        return admin_not_leader(admin, request->shard);
    }
    json_t *rows = json_array();
    error = error ? error : page_read(admin, request->shard, wp_slice(first, size), rows, next);
    if (error) {
        json_decref(rows);
        return admin_failure(error);
    }
    return admin_ok(200, json_pack("{s:o, s:s?, s:i}", "aliases", rows, "next", next[0] ? next : NULL,
                             "shard_count", (int)admin->config.shard_count));
}

static struct admin_answer watch_set(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *limit = json_object_get(request->body, "silence_max_s");
    json_int_t limit_s = json_integer_value(limit);
    if (!json_is_integer(limit) || limit_s < 0 || limit_s > (json_int_t)WP_SILENCE_S_MAX) {
        return admin_refusal(WP_E_INVALID, "\"silence_max_s\" must be 0 (off) or up to 30 days in seconds");
    }
    Wp__CommandWatch command = WP__COMMAND_WATCH__INIT;
    command.user = wp_lend_text(request->name);
    command.silence_max_s = (uint32_t)limit_s;
    int error = admin_propose(admin, request->shard, WP_COMMAND_WATCH, &command.base);
    switch (error) {
    case WP_OK:
        return admin_ok(200, json_pack("{s:s, s:I}", "user", request->name, "silence_max_s", limit_s));
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "user \"%s\" not found; see wardpostctl user list", request->name);
    case WP_E_DENIED:
        return admin_refusal(error, "\"%s\" is a person; only an integration can be watched", request->name);
    default:
        return admin_failure(error);
    }
}

const struct admin_route admin_intake_routes[] = {
    {"POST", "/v1/aliases", WP_OPERATOR_HELPDESK, {"aliases"}, aliases_change, ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/shards/*/aliases", WP_OPERATOR_VIEWER, {NULL}, aliases_list, ADMIN_READ},
    {"POST", "/v1/users/*/watch", WP_OPERATOR_HELPDESK, {"silence_max_s"}, watch_set, ADMIN_AUDIT_REQUIRED},
    {0},
};
