/* Searches the message traces of all shards, and closes STAT messages. A search is a POST so that it is
 * audited. The GET by which one router asks another is not, and is therefore closed to operators. */
#include <stdlib.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "cluster/raft/group.h"
#include "proto/audit.h"
#include "proto/frame.h"
#include "proto/profile.h"
#include "router/admin/admin_state.h"
#include "router/admin/trace_query.h"

#define CLOSE_MAX 1000U /* In one request. A search returns no more. */

struct search {
    struct admin_trace_query query;
    uint32_t shard;
    json_t *found; /* NULL if this router does not lead the shard. */
};

static void search_free(struct admin_task *task)
{
    struct search *search = task->data;
    json_decref(search->found);
    free(search);
}

static void search_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct search *search = task->data;
    const struct wp_machine *machine = wp_reactor_machine(reactor, search->shard);
    if (machine && wp_group_leading(wp_reactor_group(reactor, search->shard))) {
        search->found = admin_trace_query_run(machine, &search->query);
    }
    admin_job_finish(task);
}

static json_t *search_here(struct wp_admin *admin, uint32_t shard, const struct admin_trace_query *query)
{
    struct search *search = calloc(1, sizeof *search);
    struct admin_task *task = search ? admin_task_create(admin, search_run, search_free, search) : NULL;
    if (!task) {
        free(search);
        return NULL;
    }
    search->query = *query;
    search->query.is_user_elsewhere = query->user[0] && admin_home_of(admin, query->user) != shard;
    search->shard = shard;
    json_t *found = NULL;
    if (admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, shard)) == WP_OK) {
        found = search->found;
        search->found = NULL;
    }
    admin_task_release(task);
    return found;
}

/* A valid query has no slash, and fits into a path. */
static json_t *search_at_leader(struct wp_admin *admin, uint32_t shard, const json_t *body)
{
    char path[ADMIN_PATH_SIZE], text[ADMIN_PATH_SIZE - 40] = "{}";
    struct admin_answer answer = {0};
    if (body) {
        json_dumpb(body, text, sizeof text - 1, JSON_COMPACT);
    }
    snprintf(path, sizeof path, "/v1/shards/%u/messages/%s", shard, text);
    if (admin_leader_ask(admin, shard, path, &answer) == WP_OK && answer.status == 200) {
        return answer.body;
    }
    json_decref(answer.body);
    return NULL;
}

static struct admin_answer shard_search(struct wp_admin *admin, const struct admin_request *request)
{
    struct admin_trace_query query;
    json_t *body = json_loads(request->parts[4], 0, NULL);
    bool valid = request->forwarded && body && !admin_trace_query_read(body, &query);
    json_decref(body);
    if (!valid) {
        return admin_refusal(WP_E_NOT_FOUND, "unknown route: use POST /v1/messages");
    }
    json_t *found = search_here(admin, request->shard, &query);
    return found ? admin_ok(200, found) : admin_not_leader(admin, request->shard);
}

struct place {
    json_int_t time_ms;
    size_t index;
};

static int place_compare(const void *a, const void *b)
{
    const struct place *x = a, *y = b;
    return x->time_ms != y->time_ms ? (x->time_ms < y->time_ms ? -1 : 1)
                                    : (x->index > y->index) - (x->index < y->index);
}

/* Takes `rows`, and returns the newest `limit` of them, oldest first. */
static json_t *by_time(json_t *rows, size_t limit)
{
    size_t count = json_array_size(rows);
    struct place *places = calloc(count + 1, sizeof *places);
    json_t *sorted = places ? json_array() : NULL;
    if (sorted) {
        for (size_t i = 0; i < count; i++) {
            places[i] = (struct place){wp_json_number(json_array_get(rows, i), "time_ms"), i};
        }
        qsort(places, count, sizeof *places, place_compare);
        for (size_t i = count > limit ? count - limit : 0; i < count; i++) {
            json_array_append(sorted, json_array_get(rows, places[i].index));
        }
    }
    free(places);
    json_decref(rows);
    return sorted;
}

/* The row for the same page as `row`, or NULL. */
static json_t *row_find(const json_t *rows, const json_t *row)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *other = json_array_get(rows, i);
        if (wp_json_is(other, "id", wp_json_text(row, "id")) &&
            wp_json_is(other, "sender", wp_json_text(row, "sender")) &&
            wp_json_is(other, "to", wp_json_text(row, "to"))) {
            return other;
        }
    }
    return NULL;
}

/* Completes the rows of a user's shard with what another shard knows as the home of pages (trace_query.c). */
static void home_rows_merge(json_t *messages, const json_t *home_rows, const char *user)
{
    for (size_t i = 0; i < json_array_size(home_rows); i++) {
        json_t *row = json_array_get(home_rows, i);
        json_t *own = row_find(messages, row);
        if (!own && wp_json_is(row, "meant_for", user)) {
            json_array_append(messages, row);
        } else if (own && wp_json_is(own, "state", wp_json_text(row, "state"))) {
            json_object_set(own, "state_text", json_object_get(row, "state_text"));
        }
    }
}

static struct admin_answer search_everywhere(struct wp_admin *admin, const json_t *body)
{
    struct admin_trace_query query;
    const char *problem = admin_trace_query_read(body, &query);
    if (problem) {
        return admin_refusal(WP_E_INVALID, "%s", problem);
    }
    uint32_t first = 1;
    if (query.user[0]) {
        first = admin_home_of(admin, query.user);
    }
    json_t *messages = json_array(), *steps = json_array(), *missing = json_array();
    bool more = false;
    for (uint32_t i = 0; i < admin->config.shard_count; i++) {
        uint32_t shard = (first - 1 + i) % admin->config.shard_count + 1;
        json_t *found = search_here(admin, shard, &query);
        found = found ? found : search_at_leader(admin, shard, body);
        if (!found) {
            json_array_append_new(missing, json_integer(shard));
        }
        if (query.user[0] && shard != first) {
            home_rows_merge(messages, json_object_get(found, "messages"), query.user);
        } else {
            json_array_extend(messages, json_object_get(found, "messages"));
        }
        json_array_extend(steps, json_object_get(found, "steps"));
        more = more || wp_json_true(found, "more") || json_array_size(messages) > query.limit;
        messages = by_time(messages, query.limit);
        json_decref(found);
    }
    return admin_ok(200, json_pack("{s:o, s:o, s:b, s:o}", "messages", messages, "steps",
                             by_time(steps, SIZE_MAX), "more", more, "missing_shards", missing));
}

static struct admin_answer message_search(struct wp_admin *admin, const struct admin_request *request)
{
    return search_everywhere(admin, request->body);
}

static const char *reason_of(const struct admin_request *request)
{
    return wp_json_string(request->body, "reason");
}

static const char *reason_problem(const struct admin_request *request)
{
    const char *reason = reason_of(request);
    if (!reason || !reason[strspn(reason, " ")]) {
        return "is missing";
    }
    return wp_profile_text_problem(reason);
}

/* A STAT at its home. */
struct closing_item {
    uint8_t id[WP_UUID_SIZE];
    uint32_t shard;
    int error;
};

/* One CLOSE for each item. All are proposed at once, so those of a shard share an entry of its log. */
struct closing {
    struct wp_answer answer; /* First, because the reactor passes it to the callback. */
    struct admin_task *task;
    char actor[WP_AUDIT_TEXT_MAX + 1], reason[WP_AUDIT_TEXT_MAX + 1];
    uint32_t
        open[64]; /* For each bit of a task: the unanswered items, and one while that reactor proposes. */
    uint32_t count;
    struct closing_item items[];
};

static void closing_free(struct admin_task *task)
{
    free(task->data);
}

static void closing_release(struct closing *closing, uint32_t reactor_index)
{
    if (--closing->open[reactor_index] == 0) {
        admin_job_finish(closing->task);
    }
}

static void closing_answered(struct wp_answer *answer, uint32_t item, int error)
{
    struct closing *closing = (struct closing *)answer;
    closing->items[item].error = error;
    closing_release(closing, admin_reactor_of(closing->task->admin, closing->items[item].shard));
}

static void closing_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    struct closing *closing = task->data;
    Wp__CommandClose command = WP__COMMAND_CLOSE__INIT;
    command.actor = closing->actor;
    command.reason = closing->reason;
    closing->open[reactor_index] = 1;
    for (uint32_t i = 0; i < closing->count; i++) {
        const struct closing_item *item = &closing->items[i];
        if (admin_reactor_of(task->admin, item->shard) != reactor_index) {
            continue;
        }
        command.id = wp_lend_bytes(item->id, WP_UUID_SIZE);
        closing->open[reactor_index]++;
        int error =
            wp_reactor_propose(reactor, item->shard, WP_COMMAND_CLOSE, &command.base, &closing->answer, i);
        if (error) {
            closing_answered(&closing->answer, i, error);
        }
    }
    closing_release(closing, reactor_index);
}

static bool item_read(const struct wp_admin *admin, const json_t *row, struct closing_item *ret_item)
{
    const char *id = wp_json_string(row, "id");
    const char *to = wp_json_string(row, "to");
    if (!id || !to || !wp_address_well_formed(to) || wp_uuid_parse(wp_text_slice(id), ret_item->id)) {
        return false;
    }
    ret_item->shard = admin_home_of(admin, to);
    return true;
}

/* Closes at most CLOSE_MAX rows of a search. With WP_OK, `ret_errors` has the result of each. WP_E_INVALID:
 * a row lacks its "id" or "to", and nothing was done. */
[[nodiscard]] static int rows_close(struct wp_admin *admin, const struct admin_request *request,
    const json_t *rows, int ret_errors[CLOSE_MAX])
{
    uint32_t count = (uint32_t)json_array_size(rows);
    if (count > CLOSE_MAX) {
        return WP_E_INVALID;
    }
    struct closing *closing = calloc(1, sizeof *closing + count * sizeof closing->items[0]);
    if (!closing) {
        return WP_E_NOMEM;
    }
    struct admin_task *task = admin_task_create(admin, closing_run, closing_free, closing);
    if (!task) {
        free(closing);
        return WP_E_NOMEM;
    }
    closing->answer.answered = closing_answered;
    closing->task = task;
    snprintf(closing->actor, sizeof closing->actor, "%s", request->http->actor);
    snprintf(closing->reason, sizeof closing->reason, "%s", reason_of(request));
    uint64_t reactors = 0;
    for (; closing->count < count; closing->count++) {
        struct closing_item *item = &closing->items[closing->count];
        if (!item_read(admin, json_array_get(rows, closing->count), item)) {
            admin_task_release(task);
            return WP_E_INVALID;
        }
        reactors |= UINT64_C(1) << admin_reactor_of(admin, item->shard);
    }
    int error = admin_task_perform(task, reactors);
    for (uint32_t i = 0; i < count && !error; i++) {
        ret_errors[i] = closing->items[i].error;
    }
    admin_task_release(task);
    return error;
}

/* Closes what the search for one id has found. A shard's failure is reported even if another has closed its
 * part. */
[[nodiscard]] static int found_close(
    struct wp_admin *admin, const struct admin_request *request, const json_t *found)
{
    const json_t *rows = json_object_get(found, "messages");
    int errors[CLOSE_MAX] = {0};
    WP_TRY(rows_close(admin, request, rows, errors));
    int result = WP_E_NOT_FOUND;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (errors[i] && errors[i] != WP_E_EXISTS && errors[i] != WP_E_NOT_FOUND) {
            return errors[i];
        }
        if (errors[i] == WP_OK || result == WP_E_NOT_FOUND) {
            result = errors[i];
        }
    }
    if (result && wp_json_count(found, "missing_shards")) {
        return WP_E_UNAVAILABLE;
    }
    return result;
}

static struct admin_answer message_close(struct wp_admin *admin, const struct admin_request *request)
{
    uint8_t id[WP_UUID_SIZE];
    const char *problem = reason_problem(request);
    if (wp_uuid_parse(wp_text_slice(request->name), id)) {
        return admin_refusal(WP_E_INVALID, ADMIN_TRACE_ID_PROBLEM);
    }
    if (problem) {
        return admin_refusal(WP_E_INVALID, "the reason %s", problem);
    }
    json_t *query = json_pack("{s:s}", "id", request->name);
    struct admin_answer found = query ? search_everywhere(admin, query) : admin_failure(WP_E_NOMEM);
    json_decref(query);
    if (found.status != 200) {
        return found;
    }
    int error = found_close(admin, request, found.body);
    json_decref(found.body);
    switch (error) {
    case WP_OK:
        return admin_ok(200, json_pack("{s:s, s:s}", "id", request->name, "state", "closed"));
    case WP_E_NOT_FOUND:
        return admin_refusal(error, "message %s not found; see wardpostctl message list", request->name);
    case WP_E_EXISTS:
        return admin_refusal(
            error, "message %s is not an open STAT; see wardpostctl message trace", request->name);
    default:
        return admin_failure(error);
    }
}

/* Each shard audits the messages that it closes, with the reason. */
static struct admin_answer messages_close(struct wp_admin *admin, const struct admin_request *request)
{
    const char *problem = reason_problem(request);
    if (problem) {
        return admin_refusal(WP_E_INVALID, "the reason %s", problem);
    }
    const json_t *rows = json_object_get(request->body, "messages");
    int errors[CLOSE_MAX] = {0};
    int error = WP_E_INVALID;
    if (json_is_array(rows)) {
        error = rows_close(admin, request, rows, errors);
    }
    if (error == WP_E_INVALID) {
        return admin_refusal(
            error, "\"messages\" must be a list of at most %u objects with \"id\" and \"to\"", CLOSE_MAX);
    }
    if (error) {
        return admin_failure(error);
    }
    json_t *results = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_array_append_new(results, json_string(wp_error_slug(errors[i])));
    }
    return admin_ok(200, json_pack("{s:o}", "results", results));
}

const struct admin_route admin_message_routes[] = {
    {"POST", "/v1/messages/close", WP_OPERATOR_HELPDESK, {NULL}, messages_close, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/messages/*/close", WP_OPERATOR_HELPDESK, {NULL}, message_close, ADMIN_AUDIT_REQUIRED},
    {"POST", "/v1/messages", WP_OPERATOR_HELPDESK,
        {"id", "user", "team", "to", "sender", "state", "since_ms", "until_ms"}, message_search,
        ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/shards/*/messages/*", WP_OPERATOR_VIEWER, {NULL}, shard_search, ADMIN_READ},
    {0},
};
