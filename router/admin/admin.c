/* Dispatches an admin request to its route. A request other than GET reaches its handler only through
 * answer_change, which audits it as its row describes; a request without a row is not performed. */
#include "router/admin/admin.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "router/admin/admin_state.h"
#include "router/admin/export.h"
#include "router/admin/helpdesk.h"
#include "router/admin/history.h"

extern const struct admin_route admin_directory_routes[], admin_intake_routes[], admin_role_routes[],
    admin_ring_routes[], admin_report_routes[], admin_stats_routes[], admin_archive_routes[],
    admin_sign_in_routes[], admin_upgrade_routes[];
extern const struct admin_route admin_audit_routes[], admin_cluster_routes[], admin_journal_routes[],
    admin_backup_routes[], admin_device_routes[], admin_digest_routes[], admin_node_routes[],
    admin_policy_routes[], admin_time_routes[], admin_profile_routes[], admin_read_routes[], admin_status_routes[],
    admin_team_routes[], admin_wipe_routes[], admin_write_routes[], admin_gateway_list_routes[],
    admin_cover_routes[], admin_message_routes[], admin_traffic_routes[], admin_withdraw_routes[];

static const struct admin_route *const route_tables[] = {admin_audit_routes, admin_journal_routes,
    admin_intake_routes, admin_stats_routes, admin_archive_routes,
    admin_cluster_routes, admin_backup_routes, admin_directory_routes, admin_device_routes,
    admin_digest_routes, admin_node_routes, admin_policy_routes, admin_time_routes, admin_profile_routes, admin_read_routes,
    admin_status_routes, admin_team_routes, admin_wipe_routes, admin_write_routes, admin_cover_routes,
    admin_message_routes, admin_role_routes, admin_gateway_list_routes, admin_traffic_routes,
    admin_withdraw_routes, admin_ring_routes, admin_report_routes, admin_sign_in_routes, admin_history_routes,
    admin_upgrade_routes};

int wp_admin_create(const struct wp_admin_config *config, struct wp_admin **ret_admin)
{
    struct wp_admin *admin = calloc(1, sizeof(*admin));
    struct wp_exports *exports = admin ? wp_exports_create(config->store) : NULL;
    if (!exports) {
        free(admin);
        return WP_E_NOMEM;
    }
    admin->config = *config;
    admin->look = wp_admin_look;
    pthread_mutex_init(&admin->heads_guard, NULL);
    pthread_mutex_init(&admin->alarms.guard, NULL);
    admin->exports = exports;
    admin->started_ms = wp_clock_boot_ms();
    *ret_admin = admin;
    return WP_OK;
}

void wp_admin_destroy(struct wp_admin **admin)
{
    if (*admin) {
        wp_exports_destroy(&(*admin)->exports);
    }
    free(*admin);
    *admin = NULL;
}

void wp_admin_tick(struct wp_admin *admin)
{
    wp_exports_expire(admin->exports, wp_clock_boot_ms());
}

/* Splits the path into `parts`, which stays empty for a path that is too long or has an empty segment. */
static void path_split(struct admin_request *request)
{
    const char *path = request->http->path;
    char *rest = request->path;
    size_t count = 0;
    if (path[0] != '/' || (size_t)snprintf(rest, ADMIN_PATH_SIZE, "%s", path + 1) >= ADMIN_PATH_SIZE) {
        return;
    }
    for (char *part; (part = strsep(&rest, "/"));) {
        if (count == ADMIN_PARTS_MAX || !part[0]) {
            return;
        }
        request->parts[count++] = part;
    }
    request->part_count = count;
    request->name = request->parts[2];
}

static void request_init(
    struct admin_request *request, const struct wp_management_request *http, const json_t *body)
{
    const char *replica = wp_management_argument(http, "replica");
    *request = (struct admin_request){.http = http, .body = body, .any = replica && !strcmp(replica, "any")};
    path_split(request);
    for (size_t i = 0; request->part_count && i < sizeof(route_tables) / sizeof(route_tables[0]); i++) {
        for (const struct admin_route *row = route_tables[i]; row->method; row++) {
            if (!strcmp(row->method, http->method) && !fnmatch(row->pattern, http->path, FNM_PATHNAME)) {
                request->route = row;
                return;
            }
        }
    }
}

/* Whether the path has at least `count` segments and lies below /v1/`collection`. */
static bool path_below(const struct admin_request *request, const char *collection, size_t count)
{
    return request->part_count >= count && !strcmp(request->parts[1], collection);
}

static struct admin_answer no_route(const struct wp_management_request *http)
{
    return admin_refusal(WP_E_NOT_FOUND, "unknown route: %s %.200s", http->method, http->path);
}

/* Validates the names in the path, checks the role and calls the handler. */
static struct admin_answer route(struct wp_admin *admin, struct admin_request *request)
{
    bool user = path_below(request, "users", 4);
    if ((user || path_below(request, "teams", 3)) && !wp_address_valid(request->name)) {
        return admin_name_refusal(user ? "user" : "team", request->name);
    }
    if (path_below(request, "roles", 3) && !wp_address_valid(request->name)) {
        return admin_name_refusal("role", request->name);
    }
    if (!request->route) {
        return no_route(request->http);
    }
    /* The router that forwards a request has checked the role. */
    if (!request->forwarded && request->http->role < request->route->role) {
        return admin_role_refusal(request->http, request->route->role);
    }
    request->device = user && !strcmp(request->parts[3], "devices") ? request->parts[4] : NULL;
    if (request->device && !wp_address_valid(request->device)) {
        return admin_name_refusal("device", request->device);
    }
    request->shard = admin_shard_asked(admin, request);
    if (path_below(request, "shards", 3) || path_below(request, "audit", 3)) {
        char *end;
        unsigned long shard = strtoul(request->name, &end, 10);
        if (*end || shard < 1 || shard > admin->config.shard_count) {
            return admin_refusal(WP_E_NOT_FOUND, "shard \"%.20s\" not found: shards are numbered 1 to %u",
                request->name, admin->config.shard_count);
        }
        request->shard = (uint32_t)shard;
    }
    struct admin_answer refusal;
    if (user && !admin_helpdesk_admit(admin, request, &refusal)) {
        return refusal;
    }
    return request->route->handler(admin, request);
}

static int body_append(const char *data, size_t size, void *context)
{
    return wp_buffer_append(context, data, size);
}

static const char *const forwarded_arguments[] = {"after", "limit", "search", "state", "shard"};

/* Between routers, the query arguments follow the path as "?" and a JSON object. */
static int leader_read(struct wp_admin *admin, const struct admin_request *request, uint32_t shard,
    struct admin_answer *ret_answer)
{
    char path[ADMIN_PATH_SIZE];
    json_t *arguments = json_object();
    for (size_t i = 0; i < sizeof(forwarded_arguments) / sizeof(forwarded_arguments[0]); i++) {
        json_object_set_new(
            arguments, forwarded_arguments[i], json_string(admin_argument(request, forwarded_arguments[i])));
    }
    char *query = json_object_size(arguments) ? json_dumps(arguments, JSON_COMPACT) : NULL;
    snprintf(path, sizeof(path), "%s%s%s", request->http->path, query ? "?" : "", query ? query : "");
    free(query);
    json_decref(arguments);
    return admin_leader_ask(admin, shard, path, ret_answer);
}

/* Whoever gets here may look. What another router must answer is asked of it; when that fails, this one says
 * who leads, or does by now. */
static struct admin_answer answer_read(struct wp_admin *admin, struct admin_request *request)
{
    struct admin_answer answer = route(admin, request), found;
    if (answer.status != 421 || json_is_null(json_object_get(answer.body, "leader"))) {
        return answer;
    }
    uint32_t shard = (uint32_t)json_integer_value(json_object_get(answer.body, "shard"));
    json_decref(answer.body);
    return leader_read(admin, request, shard, &found) ? route(admin, request) : found;
}

int wp_admin_look(struct wp_admin *admin, const char *path, struct wp_buffer *out)
{
    char bare[ADMIN_PATH_SIZE];
    size_t size = strcspn(path, "?");
    snprintf(bare, sizeof(bare), "%.*s", (int)size, path);
    json_t *arguments = path[size] ? json_loads(path + size + 1, 0, NULL) : NULL;
    const struct wp_management_request http = {
        .method = "GET", .path = bare, .actor = "", .role = WP_OPERATOR_VIEWER};
    struct admin_request request;
    request_init(&request, &http, NULL);
    request.forwarded = true;
    request.arguments = arguments;
    struct admin_answer answer =
        path[size] && !arguments ? admin_failure(WP_E_INVALID) : route(admin, &request);
    json_decref(arguments);
    if (answer.status == 421) {
        json_decref(answer.body);
        return WP_E_NOT_LEADER;
    }
    json_t *whole = json_pack("{s:i, s:o}", "status", answer.status, "body", answer.body);
    int error = !whole || json_dump_callback(whole, body_append, out, JSON_COMPACT) ? WP_E_NOMEM : WP_OK;
    json_decref(whole);
    return error;
}

/* Everything that an administrator changes or tries to change is told twice: in the log of this router and in
 * the audit chain. */
static struct admin_answer answer_change(struct wp_admin *admin, struct admin_request *request)
{
    const struct wp_management_request *http = request->http;
    struct admin_answer answer;
    if (!request->route) {
        return no_route(http);
    }
    if (admin_change_begin(admin, request, &answer) == WP_OK) {
        answer = route(admin, request);
        if (answer.status < 300) {
            admin_journal_wait(admin, request);
        }
        if (answer.status == 503) {
            admin_majority_explain(
                admin, admin_shard_asked(admin, request), "check whether the change was made", &answer);
        }
    }
    if (answer.status != 400) { /* who mistypes may have typed a secret */
        char path[ADMIN_PATH_SIZE];
        wp_log(WP_LOG_INFO, "admin_request", "actor=%s method=%s path=%s status=%d", http->actor,
            http->method, wp_log_quote(http->path, path, sizeof(path)), answer.status);
    }
    admin_record_outcome(admin, request, &answer);
    return answer;
}

int wp_admin_handle(void *context, const struct wp_management_request *request, struct wp_buffer *out)
{
    json_error_t problem;
    json_t *body = NULL;
    struct admin_answer answer;
    if (request->body.size > 0) {
        body = json_loadb((const char *)request->body.data, request->body.size, 0, &problem);
    }
    if (request->body.size > 0 && !json_is_object(body)) {
        answer = admin_refusal(
            WP_E_INVALID, "the body is not a JSON object (line %d: %.200s)", problem.line, problem.text);
    } else {
        struct admin_request parsed;
        bool read = !strcmp(request->method, "GET");
        request_init(&parsed, request, read ? NULL : body);
        answer = read ? answer_read(context, &parsed) : answer_change(context, &parsed);
    }
    json_decref(body);
    if (!answer.body || json_dump_callback(answer.body, body_append, out, JSON_COMPACT)) {
        answer.status = 503;
    }
    json_decref(answer.body);
    return answer.status;
}
