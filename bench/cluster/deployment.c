/* Access to a deployed cluster. No admin connection outlives its request, so the process can fork at any
 * time. */
#include "bench/cluster/deployment.h"

#include <stdarg.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/pki/authority.h"
#include "ctl/pki/way.h"

#define ATTEMPTS_MAX 5u
#define PAUSE_MS 1000u

int wp_deployment_fail(struct wp_deployment *deployment, int error, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    vsnprintf(deployment->text, sizeof deployment->text, format, values);
    va_end(values);
    return error;
}

int wp_deployment_call(struct wp_deployment *deployment, json_t *body, json_t **ret_answer,
    const char *method, const char *path_format, ...)
{
    char path[256];
    va_list values;
    va_start(values, path_format);
    vsnprintf(path, sizeof path, path_format, values);
    va_end(values);
    struct wp_operator *op = NULL;
    int error = wp_bench_site_operator(&deployment->site, &op);
    for (unsigned attempt = 1; op; attempt++) {
        error =
            wp_operator_call(op, method, path, body, ret_answer, deployment->text, sizeof deployment->text);
        if (attempt == ATTEMPTS_MAX || (error != WP_E_UNAVAILABLE && error != WP_E_NOT_LEADER)) {
            break;
        }
        wp_clock_sleep_ms(PAUSE_MS);
    }
    wp_operator_destroy(&op);
    json_decref(body);
    return error;
}

[[nodiscard]] static int authority_read(struct wp_deployment *deployment, const char *dir)
{
    struct ctl_authority authority;
    struct wp_enrol_link link = {0};
    int error = ctl_authority_load(dir, &authority, deployment->text, sizeof deployment->text);
    if (error) {
        return error;
    }
    memcpy(deployment->cluster_id, authority.cluster, sizeof deployment->cluster_id);
    ctl_authority_fini(&authority);
    error = ctl_way_load(dir, &link, deployment->text, sizeof deployment->text);
    for (unsigned i = 0; i < link.gateway_count && !error; i++) {
        if (wp_profile_gateway_add(&deployment->gateways, link.gateways[i]) != WP_OK) {
            error = wp_deployment_fail(
                deployment, WP_E_CONFIG, "the gateway \"%s\" is not HOST:PORT", link.gateways[i]);
        }
    }
    deployment->gateways.tls = deployment->gateways.tls_pinned = true;
    memcpy(deployment->gateways.tls_pin, link.tls_pin, sizeof link.tls_pin);
    return error;
}

[[nodiscard]] static int status_parse(struct wp_deployment *deployment, const json_t *status)
{
    const char *id = wp_json_string(status, "cluster_id");
    if (!id || strcmp(id, deployment->cluster_id) != 0) {
        return wp_deployment_fail(deployment, WP_E_CONFIG, "the CA in \"%s\" belongs to another cluster",
            deployment->site.authority_dir);
    }
    const json_t *row;
    size_t i;
    json_array_foreach(json_object_get(status, "nodes"), i, row)
    {
        deployment->routers += wp_json_true(row, "reachable");
    }
    json_array_foreach(json_object_get(status, "shards"), i, row)
    {
        deployment->shards += wp_json_number(row, "shard") > 0;
    }
    return WP_OK;
}

int wp_deployment_open(struct wp_deployment *deployment, const char *socket, const char *authority_dir)
{
    json_t *status = NULL;
    deployment->site = (struct wp_bench_site){.socket = socket,
        .authority_dir = authority_dir,
        .keys_dir = deployment->manifest.dir,
        .gateways = &deployment->gateways};
    WP_TRY(authority_read(deployment, authority_dir));
    int error = wp_deployment_call(deployment, NULL, &status, "GET", "/v1/cluster");
    if (!error) {
        error = status_parse(deployment, status);
    }
    json_decref(status);
    return error;
}

/* Deactivates the users that exist, and leaves the others in the array. */
[[nodiscard]] static int users_deactivate(struct wp_deployment *deployment, json_t *users)
{
    for (size_t left = json_array_size(users); left > 0; left--) {
        if (left % 100 == 0) {
            fprintf(stderr, "deactivating users: %-6zu\r", left);
        }
        int error = wp_deployment_call(deployment, json_object(), NULL, "POST", "/v1/users/%s/deactivate",
            json_string_value(json_array_get(users, left - 1)));
        if (!error) {
            json_array_remove(users, left - 1);
        } else if (error != WP_E_NOT_FOUND) {
            return error;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int users_list(const struct wp_manifest *manifest, json_t *users)
{
    const char *group;
    json_t *count;
    json_object_foreach(manifest->groups, group, count)
    {
        for (uint32_t i = 0; i < json_integer_value(count); i++) {
            char name[WP_NAME_SIZE_MAX + 1];
            wp_manifest_user(group, i, name);
            if (json_array_append_new(users, json_string(name)) != 0) {
                return WP_E_NOMEM;
            }
        }
    }
    return WP_OK;
}

int wp_deployment_vacate(struct wp_deployment *deployment)
{
    const json_t *team;
    size_t i, removed = 0;
    json_t *users = json_array();
    int error = users_list(&deployment->manifest, users);
    size_t total = json_array_size(users);
    /* The teams go first, because one that loses its last person raises an alarm. */
    json_array_foreach(deployment->manifest.teams, i, team)
    {
        error = error ? error
                      : wp_deployment_call(
                            deployment, NULL, NULL, "DELETE", "/v1/teams/%s", json_string_value(team));
        removed += !error;
        error = error == WP_E_NOT_FOUND ? WP_OK : error;
    }
    error = error ? error : users_deactivate(deployment, users);
    /* The router may still be creating users for the last request of an interrupted run. */
    for (size_t before = 0; !error && json_array_size(users) > 0 && json_array_size(users) != before;) {
        before = json_array_size(users);
        wp_clock_sleep_ms(PAUSE_MS);
        error = users_deactivate(deployment, users);
    }
    if (!error) {
        fprintf(stderr, "cleaned up %s (users deactivated: %zu, teams removed: %zu)\n",
            deployment->manifest.run, total - json_array_size(users), removed);
    }
    json_decref(users);
    return error;
}
