/* The routes of the self-service page (ctl/console/self_service.c): finding a user by directory key, and
 * auditing a refusal. */
#include <stdio.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "router/admin/admin_state.h"
#include "router/state/reads/linked_users.h"

struct search {
    uint8_t key[WP_UUID_SIZE];
    struct wp_linked_users users;
};

[[nodiscard]] static int search_run(struct wp_reactor *reactor, uint32_t shard, void *data)
{
    struct search *search = data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, shard);
    if (!machine || !wp_group_leading(wp_reactor_group(reactor, shard))) {
        return WP_E_NOT_LEADER;
    }
    wp_machine_linked_users(machine, search->key, &search->users);
    return WP_OK;
}

static struct admin_answer shard_search(struct wp_admin *admin, uint32_t shard, const char *key)
{
    struct search search = {0};
    if (wp_uuid_parse(wp_text_slice(key), search.key)) {
        return admin_refusal(WP_E_INVALID, "a directory key must be a UUID");
    }
    int error = admin_call(admin, shard, search_run, &search, sizeof search);
    if (error == WP_E_NOT_LEADER) {
        return admin_not_leader(admin, shard);
    }
    if (error) {
        return admin_failure(error);
    }
    json_t *users = json_array();
    for (uint32_t i = 0; i < search.users.count; i++) {
        json_array_append_new(users, json_string(search.users.names[i]));
    }
    return admin_ok(200, json_pack("{s:o}", "users", users));
}

static struct admin_answer shard_users_get(struct wp_admin *admin, const struct admin_request *request)
{
    return shard_search(admin, request->shard, request->parts[4]);
}

static struct admin_answer leader_search(struct wp_admin *admin, uint32_t shard, const char *key)
{
    struct admin_answer answer = shard_search(admin, shard, key);
    if (answer.status != 421) {
        return answer;
    }
    json_decref(answer.body);
    char path[ADMIN_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/v1/shards/%u/linked/%s", shard, key);
    int error = admin_leader_ask(admin, shard, path, &answer);
    if (error) {
        return admin_failure(error);
    }
    return answer;
}

static struct admin_answer users_get(struct wp_admin *admin, const struct admin_request *request)
{
    json_t *users = json_array();
    json_t *missing = json_array();
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        struct admin_answer answer = leader_search(admin, shard, request->parts[3]);
        if (answer.status == 400) {
            json_decref(users);
            json_decref(missing);
            return answer;
        }
        if (answer.status != 200 || json_array_extend(users, json_object_get(answer.body, "users")) != 0) {
            json_array_append_new(missing, json_integer(shard));
        }
        json_decref(answer.body);
    }
    return admin_ok(200, json_pack("{s:o, s:o}", "users", users, "missing_shards", missing));
}

/* The audit record, which every POST gets, is the only effect. */
static struct admin_answer refusal_post(struct wp_admin *admin, const struct admin_request *request)
{
    (void)admin;
    if (!admin_body_name(request->body, "reason")) {
        return admin_refusal(WP_E_INVALID, "\"reason\" must be one word, such as \"left\"");
    }
    return admin_ok(200, json_object());
}

const struct admin_route admin_sign_in_routes[] = {
    {"GET", "/v1/sign-in/users/*", WP_OPERATOR_VIEWER, {NULL}, users_get, ADMIN_READ},
    {"GET", "/v1/shards/*/linked/*", WP_OPERATOR_VIEWER, {NULL}, shard_users_get, ADMIN_READ},
    {"POST", "/v1/sign-in/refusals", WP_OPERATOR_HELPDESK, {"reason", "user", "key"}, refusal_post,
        ADMIN_AUDIT_REQUIRED},
    {0},
};
