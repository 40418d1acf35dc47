/* Collects the STATs of the live traces. The request's own thread fetches batches from every shard's leader,
 * so a reactor does only one batch in a turn. The GET between routers is closed to operators. */
#include "router/admin/stats.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/try.h"
#include "router/report/scan.h"
#include "router/state/records/epoch.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL

struct scan_job {
    uint32_t shard;
    struct wp_scan_cursor cursor;
    struct wp_buffer packed;
    int error;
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

[[nodiscard]] static int scan_here(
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

/* `out` is empty. */
[[nodiscard]] static int scan_at_leader(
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
    if (size == 0 || !wp_buffer_reserve(out, size) ||
        sodium_base642bin(out->data, size, json_string_value(text), size, NULL, &out->size, NULL, BASE64)) {
        error = WP_E_UNAVAILABLE;
    }
    json_decref(answer.body);
    return error;
}

/* Moves the cursor past the batch. WP_E_DENIED: the policy hides traces. */
[[nodiscard]] static int batch_add(
    struct admin_stats *all, const Wp__StatBatch *batch, struct wp_scan_cursor *cursor)
{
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
    all->is_in_use |= !batch->is_empty;
    all->began_ms = MIN(all->began_ms, batch->now_ms);
    all->now_ms = MAX(all->now_ms, batch->now_ms);
    if (batch->covered_from_ms > all->covered_from_ms) {
        all->covered_from_ms = batch->covered_from_ms;
        all->limit = batch->limit;
    }
    return wp_stat_set_add_batch(&all->set, batch);
}

[[nodiscard]] static int packed_add(
    struct admin_stats *all, const struct wp_buffer *packed, struct wp_scan_cursor *cursor)
{
    Wp__StatBatch *batch = wp__stat_batch__unpack(NULL, packed->size, packed->data);
    if (!batch) {
        return WP_E_MALFORMED;
    }
    int error = batch_add(all, batch, cursor);
    wp__stat_batch__free_unpacked(batch, NULL);
    return error;
}

[[nodiscard]] static int shard_collect(
    struct wp_admin *admin, uint32_t shard, uint64_t deadline_ms, struct admin_stats *all)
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
            error = packed_add(all, &packed, &cursor);
        }
        wp_buffer_free(&packed);
        WP_TRY(error);
    } while (cursor.number);
    return WP_OK;
}

int admin_stats_collect(struct wp_admin *admin, struct admin_stats *all, struct admin_answer *ret_refusal)
{
    uint64_t deadline_ms = wp_clock_boot_ms() + ADMIN_STATS_PATIENCE_MS;
    all->missing_shards = json_array();
    all->began_ms = UINT64_MAX;
    for (uint32_t shard = 1; shard <= admin->config.shard_count; shard++) {
        int error = shard_collect(admin, shard, deadline_ms, all);
        if (error == WP_E_DENIED) {
            *ret_refusal = admin_refusal(error, "there is no report while the policy trace_lanes is off");
            return error;
        }
        if (error && json_array_append_new(all->missing_shards, json_integer(shard))) {
            *ret_refusal = admin_failure(WP_E_NOMEM);
            return WP_E_NOMEM;
        }
    }
    if (!all->now_ms) {
        *ret_refusal = admin_refusal(WP_E_UNAVAILABLE, "no shard answered; see wardpostctl cluster status");
        return WP_E_UNAVAILABLE;
    }
    return WP_OK;
}

void admin_stats_free(struct admin_stats *all)
{
    wp_stat_set_free(&all->set);
    json_decref(all->missing_shards);
}

const struct admin_route admin_stats_routes[] = {
    {"GET", "/v1/shards/*/stats/*/*", WP_OPERATOR_VIEWER, {NULL}, batch_get, ADMIN_READ},
    {0},
};
