/* The console polls `cluster status`, so this reads one target, and not the list of all users. */
#include "ctl/cluster/fallback.h"

#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "proto/alias.h"

#define PATH_SIZE 160
#define TIMEOUT_MS 1000L

struct check {
    struct ctl_access *access;
    unsigned router;
    json_t *answer; /* Of the last request. */
};

[[nodiscard]] static int fetch(struct check *check, const char *path)
{
    struct ctl_access *access = check->access;
    json_decref(check->answer);
    check->answer = NULL;
    return wp_operator_call_router(access->op, check->router, TIMEOUT_MS, "GET", path, NULL, &check->answer,
        access->text, sizeof access->text);
}

/* Returns a new reference, or NULL. A page begins with the alias in `after`, if the shard has it. */
static json_t *fallback_find(struct check *check)
{
    for (json_int_t shard = 1, count = 1; shard <= count; shard++) {
        char path[PATH_SIZE];
        (void)snprintf(
            path, sizeof path, "/v1/shards/%lld/aliases?after=%02x", shard, (unsigned)WP_ALIAS_FALLBACK[0]);
        if (fetch(check, path)) {
            return NULL;
        }
        json_t *first = json_array_get(json_object_get(check->answer, "aliases"), 0);
        if (wp_json_is(first, "alias", WP_ALIAS_FALLBACK)) {
            return json_incref(first);
        }
        count = wp_json_number(check->answer, "shard_count");
    }
    return NULL;
}

/* The last answer must be the user's devices. */
static const char *user_fault(struct check *check, const char *name, json_int_t named_ms)
{
    if (json_object_get(check->answer, "left") || wp_json_is(check->answer, "state", "deactivated")) {
        return "has left";
    }
    char path[PATH_SIZE];
    (void)snprintf(
        path, sizeof path, "/v1/users?shard=%lld&search=%.64s", wp_json_number(check->answer, "shard"), name);
    if (fetch(check, path)) {
        return NULL;
    }
    const json_t *users = json_object_get(check->answer, "users");
    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);
        if (!wp_json_is(user, "user", name)) {
            continue;
        }
        if (json_object_get(user, "usable") && wp_json_number(user, "usable") == 0) {
            return "has no usable device";
        }
        if (wp_json_number(user, "created_ms") > named_ms) {
            return "is now somebody else's username";
        }
    }
    return NULL;
}

/* Returns NULL if no fault is known. A vacant role has its steps, and its own alarm. */
static const char *target_fault(struct check *check, const json_t *alias)
{
    static const char *const parts[] = {
        [WP_ADDRESS_USER] = "/devices", [WP_ADDRESS_TEAM] = "/members", [WP_ADDRESS_ROLE] = ""};
    const struct wp_address target = wp_address_parse(wp_json_text(alias, "target"));
    char path[PATH_SIZE];
    (void)snprintf(
        path, sizeof path, "/v1/%ss/%.64s%s", wp_address_noun(target.kind), target.name, parts[target.kind]);
    int error = fetch(check, path);
    if (error == WP_E_NOT_FOUND) {
        return "was removed";
    }
    if (error || target.kind == WP_ADDRESS_ROLE) {
        return NULL;
    }
    if (target.kind == WP_ADDRESS_USER) {
        return user_fault(check, target.name, wp_json_number(alias, "named_ms"));
    }
    return wp_json_count(check->answer, "members") ? NULL : "has no members";
}

void ctl_fallback_check(struct ctl_access *access, json_t *view)
{
    struct check check = {.access = access};
    for (unsigned i = 0; i < wp_operator_router_count(access->op); i++) {
        if (wp_json_is(view, "asked", wp_operator_router_name(access->op, i))) {
            check.router = i; /* It has just answered. */
        }
    }
    json_t *alias = fallback_find(&check);
    const char *fault = alias ? target_fault(&check, alias) : NULL;
    if (fault) {
        json_array_append_new(json_object_get(view, "warnings"),
            json_pack("{s:s, s:o}", "warning", "no-fallback", "text",
                json_sprintf("the fallback %s %s, so it cannot read pages for unknown recipients; use "
                             "wardpostctl alias add '*' TARGET",
                    wp_json_text(alias, "target"), fault)));
    }
    json_decref(alias);
    json_decref(check.answer);
}
