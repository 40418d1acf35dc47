/* A queue of jobs for each sender. libuv's thread pool would let a few senders occupy all its threads, which
 * also look up the gateways' names.
 *
 * 1. A queue has waiting jobs only while one is running.
 * 2. A job's thread touches only that job and `finished`, and is joined before the job is done. */
#include "bridge/net/workers.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/assert.h"

struct job_queue {
    STAILQ_HEAD(, wp_bridge_job) jobs;
    struct wp_bridge_job *running;
    uv_async_t *wakeup;
    pthread_t thread;
    bool has_thread;
    atomic_bool finished;
};

struct wp_bridge_workers {
    uv_async_t wakeup; /* First, so that it leads back to the workers. */
    unsigned count;
    struct job_queue queues[];
};

static void *job_run(void *context)
{
    struct job_queue *queue = context;
    queue->running->run(queue->running);
    queue->finished = true;
    uv_async_send(queue->wakeup);
    return NULL;
}

static void next_start(struct job_queue *queue)
{
    if (queue->running || STAILQ_EMPTY(&queue->jobs)) {
        return;
    }
    queue->running = STAILQ_FIRST(&queue->jobs);
    STAILQ_REMOVE_HEAD(&queue->jobs, next);
    queue->has_thread = pthread_create(&queue->thread, NULL, job_run, queue) == 0;
    if (!queue->has_thread) {
        job_run(queue);
    }
}

static void running_finish(struct job_queue *queue)
{
    struct wp_bridge_job *job = queue->running;
    if (queue->has_thread) {
        pthread_join(queue->thread, NULL);
    }
    queue->running = NULL;
    queue->finished = false;
    next_start(queue);
    job->done(job);
}

static void on_wakeup(uv_async_t *wakeup)
{
    struct wp_bridge_workers *workers = (struct wp_bridge_workers *)wakeup;
    for (unsigned i = 0; i < workers->count; i++) {
        if (workers->queues[i].finished) {
            running_finish(&workers->queues[i]);
        }
    }
}

struct wp_bridge_workers *wp_bridge_workers_create(uv_loop_t *loop, unsigned sender_count)
{
    struct wp_bridge_workers *workers = calloc(1, sizeof *workers + sender_count * sizeof workers->queues[0]);
    if (!workers || uv_async_init(loop, &workers->wakeup, on_wakeup) != 0) {
        free(workers);
        return NULL;
    }
    workers->count = sender_count;
    for (unsigned i = 0; i < sender_count; i++) {
        STAILQ_INIT(&workers->queues[i].jobs);
        workers->queues[i].wakeup = &workers->wakeup;
    }
    return workers;
}

void wp_bridge_workers_add(struct wp_bridge_workers *workers, unsigned sender, struct wp_bridge_job *job)
{
    WP_ASSERT(sender < workers->count);
    STAILQ_INSERT_TAIL(&workers->queues[sender].jobs, job, next);
    next_start(&workers->queues[sender]);
}

static void on_closed(uv_handle_t *wakeup)
{
    free(wakeup);
}

void wp_bridge_workers_destroy(struct wp_bridge_workers **workers)
{
    struct wp_bridge_workers *taken = *workers;
    if (!taken) {
        return;
    }
    for (unsigned i = 0; i < taken->count; i++) {
        while (taken->queues[i].running) {
            running_finish(&taken->queues[i]);
        }
    }
    *workers = NULL;
    uv_close((uv_handle_t *)&taken->wakeup, on_closed);
}
