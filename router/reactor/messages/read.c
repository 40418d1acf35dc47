/* Catch-up reads: on libuv's worker threads. They touch neither the machine nor dispatch; the rows come back
 * to the reactor's thread. */
#include <stdlib.h>

#include "base/error.h"
#include "router/delivery/catch_up.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/turn.h"

#define READ_ARENA_BYTES (16u * 1024 * 1024)

struct read_job {
    uv_work_t work;
    struct shard *shard;
    struct wp_read_request request;
    struct wp_arena arena;
    struct wp_read_row *rows;
    uint32_t row_count;
    int error;
    struct wp_read_wanted wanted[]; /* of the request */
};

static void read_work(uv_work_t *work)
{
    struct read_job *job = work->data;
    job->rows = calloc(job->request.count, sizeof(*job->rows));
    job->error = job->rows ? wp_catch_up_read(job->shard->reactor->config.store, job->shard->number,
                                 &job->request, &job->arena, job->rows, &job->row_count)
                           : WP_E_NOMEM;
}

static void read_after(uv_work_t *work, int status)
{
    struct read_job *job = work->data;
    struct wp_reactor *reactor = job->shard->reactor;
    job->shard->reads--;
    int error = status ? WP_E_CLOSED : job->error;
    error = wp_dispatch_read_done(
        job->shard->dispatch, &job->request, error, job->rows, error ? 0 : job->row_count);
    if (error) {
        wp_reactor_fail(reactor, error, "reading messages");
    }
    wp_metric_add(WP_M_CATCH_UP_READS, 1);
    wp_arena_fini(&job->arena);
    free(job->rows);
    free(job);
    reactor->core->turn_worked = true;
    wp_reactor_settle(reactor);
}

int wp_shard_read(struct shard *shard, const struct wp_read_request *request)
{
    size_t wanted_size = request->count * sizeof(*request->wanted);
    struct read_job *job = calloc(1, sizeof(*job) + wanted_size);
    if (!job) {
        return WP_E_NOMEM;
    }
    job->work.data = job;
    job->shard = shard;
    job->request = *request;
    job->request.wanted = memcpy(job->wanted, request->wanted, wanted_size);
    wp_arena_init(&job->arena, READ_ARENA_BYTES);
    if (uv_queue_work(&shard->reactor->loop, &job->work, read_work, read_after)) {
        free(job);
        return WP_E_NOMEM;
    }
    shard->reads++;
    return WP_OK;
}
