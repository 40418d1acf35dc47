/* The report of response times. The request's own thread fetches batches from every shard's leader and
 * computes the figures, so a reactor does only one batch in a turn. Like a search of the traces, the report
 * is an audited POST, and the GET between routers is closed to operators. */
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/try.h"
#include "router/admin/admin_state.h"
#include "router/report/figures.h"
#include "router/report/scan.h"
#include "router/state/epoch.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define PATIENCE_MS 30000U /* Shards that are not reached by then are reported as missing. */

struct scan_job {
    uint32_t shard;
    struct wp_scan_cursor cursor;
    struct wp_buffer packed;
    int error;
};

struct collection {
    struct wp_buffer batches, stats; /* Pointers. The batches own the summaries. */
    uint64_t covered_from_ms, now_ms;
    Wp__StatBatch__Limit limit;
};

static void scan_free(struct admin_task *task)
{
    struct scan_job *job = task->data;
    wp_buffer_free(&job->packed);
    free(job);
}

static void scan_run(struct admin_task *task, struct wp_reactor *reactor, uint32_t reactor_index)
{
    (void)reactor_index;
    struct scan_job *job = task->data;
    job->error = admin_leading_check(reactor, job->shard, NULL);
    if (!job->error) {
        const struct wp_machine *machine = wp_reactor_machine(reactor, job->shard);
        uint64_t wall_ms = wp_clock_wall_ms();
        job->error =
            wp_report_scan(machine, &job->cursor, MAX(wall_ms, wp_machine_time_ms(machine)), &job->packed);
    }
    admin_job_finish(task);
}

static int scan_here(
    struct wp_admin *admin, uint32_t shard, const struct wp_scan_cursor *cursor, struct wp_buffer *out)
{
    struct scan_job *job = calloc(1, sizeof *job);
    struct admin_task *task = job ? admin_task_create(admin, scan_run, scan_free, job) : NULL;
    if (!task) {
        free(job);
        return WP_E_NOMEM;
    }
    *job = (struct scan_job){.shard = shard, .cursor = *cursor};
    int error = admin_task_perform(task, UINT64_C(1) << admin_reactor_of(admin, shard));
    if (!error) {
        error = job->error;
    }
    if (!error) {
        error = wp_buffer_append(out, job->packed.data, job->packed.size);
    }
    admin_task_release(task);
    return error;
}

static struct admin_answer batch_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_scan_cursor cursor = {.number = strtoull(request->parts[4], NULL, 10)};
    if (!request->forwarded || wp_uuid_parse(wp_text_slice(request->parts[5]), cursor.id)) {
        return admin_refusal(WP_E_NOT_FOUND, "unknown route: use POST /v1/report");
    }
    struct wp_buffer packed = WP_BUFFER_INIT;
    if (scan_here(admin, request->shard, &cursor, &packed)) {
        return admin_not_leader(admin, request->shard);
    }
    size_t size = sodium_base64_encoded_len(packed.size, BASE64);
    char *text = malloc(size);
    json_t *body = NULL;
    if (text) {
        body = json_pack("{s:s}", "batch", sodium_bin2base64(text, size, packed.data, packed.size, BASE64));
    }
    free(text);
    wp_buffer_free(&packed);
    return admin_ok(200, body);
}

/* `out` is empty. WP_E_VERSION: the leader's release has no report. */
static int scan_at_leader(
    struct wp_admin *admin, uint32_t shard, const struct wp_scan_cursor *cursor, struct wp_buffer *out)
{
    char path[ADMIN_PATH_SIZE], id[WP_UUID_TEXT_SIZE];
    struct admin_answer answer = {0};
    wp_uuid_format(cursor->id, id);
    snprintf(path, sizeof path, "/v1/shards/%u/stats/%llu/%s", shard, (unsigned long long)cursor->number, id);
    WP_TRY(admin_leader_ask(admin, shard, path, &answer));
    const json_t *text = json_object_get(answer.body, "batch");
    size_t size = json_string_length(text);
    int error = WP_OK;
    if (answer.status == 404) {
        error = WP_E_VERSION;
    } else if (size == 0 || !wp_buffer_reserve(out, size) ||
               sodium_base642bin(
                   out->data, size, json_string_value(text), size, NULL, &out->size, NULL, BASE64)) {
        error = WP_E_UNAVAILABLE;
    }
    json_decref(answer.body);
    return error;
}

/* Moves the cursor past the batch. WP_E_DENIED: the policy hides traces. */
static int batch_add(struct collection *all, const struct wp_buffer *packed, struct wp_scan_cursor *cursor)
{
    Wp__StatBatch *batch = wp__stat_batch__unpack(NULL, packed->size, packed->data);
    if (!batch || wp_buffer_append(&all->batches, (void *)&batch, sizeof(void *))) {
        wp__stat_batch__free_unpacked(batch, NULL);
        return WP_E_NOMEM;
    }
    if ((unsigned)batch->limit >= WP__STAT_BATCH__LIMIT__OFF) {
        return WP_E_DENIED;
    }
    if (batch->next_number) {
        if (batch->next_number <= cursor->number || batch->next_id.len != WP_UUID_SIZE) {
            return WP_E_MALFORMED;
        }
        memcpy(cursor->id, batch->next_id.data, WP_UUID_SIZE);
    }
    cursor->number = batch->next_number;
    all->now_ms = MAX(all->now_ms, batch->now_ms);
    if (batch->covered_from_ms > all->covered_from_ms) {
        all->covered_from_ms = batch->covered_from_ms;
        all->limit = batch->limit;
    }
    for (size_t i = 0; i < batch->n_stats; i++) {
        const Wp__StatSummary *stat = batch->stats[i];
        if (!wp_address_valid(stat->sender) || !wp_address_well_formed(stat->address) ||
            (stat->meant_for[0] && !wp_address_well_formed(stat->meant_for))) {
            return WP_E_MALFORMED;
        }
        WP_TRY(wp_buffer_append(&all->stats, (void *)&batch->stats[i], sizeof(void *)));
    }
    return WP_OK;
}

static int shard_collect(struct wp_admin *admin, uint32_t shard, uint64_t deadline_ms, struct collection *all)
{
    struct wp_scan_cursor cursor = {0};
    do {
        if (wp_clock_boot_ms() > deadline_ms) {
            return WP_E_TIMEOUT;
        }
        struct wp_buffer packed = WP_BUFFER_INIT;
        int error = scan_here(admin, shard, &cursor, &packed);
        if (error == WP_E_NOT_LEADER) {
            error = scan_at_leader(admin, shard, &cursor, &packed);
        }
        if (!error) {
            error = batch_add(all, &packed, &cursor);
        }
        wp_buffer_free(&packed);
        WP_TRY(error);
    } while (cursor.number);
    return WP_OK;
}

static struct admin_answer report_make(
    struct wp_admin *admin, struct wp_report_query query, struct collection *all)
{
    static const char *const limits[] = {[WP__STAT_BATCH__LIMIT__AGE] = "age",
        [WP__STAT_BATCH__LIMIT__DROPPED] = "dropped",
        [WP__STAT_BATCH__LIMIT__EPOCH] = "restore"};
    uint64_t deadline_ms = wp_clock_boot_ms() + PATIENCE_MS;
    json_t *missing = json_array();
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        int error = shard_collect(admin, shard, deadline_ms, all);
        if (error == WP_E_DENIED) {
            json_decref(missing);
            return admin_refusal(error, "there is no report while the policy trace_lanes is off");
        }
        if (error == WP_E_VERSION) {
            json_decref(missing);
            return admin_refusal(WP_E_FEATURE_LEVEL,
                "the router that leads shard %u is too old for the report; upgrade all routers", shard);
        }
        if (error) {
            json_array_append_new(missing, json_integer(shard));
        }
    }
    if (!all->now_ms) {
        json_decref(missing);
        return admin_refusal(WP_E_UNAVAILABLE, "no shard answered; see wardpostctl cluster status");
    }
    if (!query.until_ms || query.until_ms > all->now_ms) {
        query.until_ms = MAX(all->now_ms + 1, query.since_ms);
    }
    /* A period as long as trace_keep_days has lost its first moments while the request was under way. */
    bool has_just_aged = all->limit == WP__STAT_BATCH__LIMIT__AGE && query.since_ms < all->covered_from_ms &&
                         all->covered_from_ms - query.since_ms <= PATIENCE_MS;
    if (!query.since_ms || has_just_aged) {
        query.since_ms = MIN(all->covered_from_ms, query.until_ms);
    }
    json_t *report = json_pack("{s:I, s:I, s:I, s:s, s:o}", "since_ms", (json_int_t)query.since_ms,
        "until_ms", (json_int_t)query.until_ms, "covered_from_ms", (json_int_t)all->covered_from_ms,
        "covered_limit", limits[all->limit], "missing_shards", missing);
    Wp__StatSummary **stats = (Wp__StatSummary **)(void *)all->stats.data;
    if (json_object_update_new(report, wp_report_figures(stats, all->stats.size / sizeof(void *), &query))) {
        json_decref(report);
        return admin_failure(WP_E_NOMEM);
    }
    return admin_ok(200, report);
}

static bool query_read(const json_t *body, struct wp_report_query *ret_query)
{
    static const char *const words[WP_REPORT_BY_COUNT] = {"recipient", "role", "team", "sender"};
    const char *word = words[0];
    json_int_t since = 0, until = 0;
    json_t *copy = body ? json_deep_copy(body) : json_object();
    int failed = json_unpack(copy, "{s?s, s?I, s?I!}", "by", &word, "since_ms", &since, "until_ms", &until);
    enum wp_report_by by = WP_REPORT_RECIPIENT;
    while (by < WP_REPORT_BY_COUNT && strcmp(word, words[by]) != 0) {
        by++;
    }
    json_decref(copy);
    *ret_query = (struct wp_report_query){(uint64_t)since, (uint64_t)until, by};
    return !failed && by < WP_REPORT_BY_COUNT && since >= 0 && (until == 0 || until > since);
}

static struct admin_answer report_post(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_report_query query;
    if (!query_read(request->body, &query)) {
        return admin_refusal(WP_E_INVALID, "the body may have \"by\" (recipient, role, team or sender), "
                                           "\"since_ms\" and a later \"until_ms\"");
    }
    struct collection all = {0};
    struct admin_answer answer = report_make(admin, query, &all);
    for (size_t i = 0; i < all.batches.size / sizeof(void *); i++) {
        wp__stat_batch__free_unpacked(((Wp__StatBatch **)(void *)all.batches.data)[i], NULL);
    }
    wp_buffer_free(&all.batches);
    wp_buffer_free(&all.stats);
    return answer;
}

const struct admin_route admin_report_routes[] = {
    {"POST", "/v1/report", WP_OPERATOR_HELPDESK, {"by", "since_ms", "until_ms"}, report_post,
        ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/shards/*/stats/*/*", WP_OPERATOR_VIEWER, {NULL}, batch_get, ADMIN_READ},
    {0},
};
