/* Jobs run beside the loop, and one sender's never wait for another's. */
#include <semaphore.h>

#include "bridge/net/workers.h"
#include "tests/support/test.h"

/* More than libuv's thread pool has threads. */
#define SLOW_SENDERS 6u

static sem_t gate;
static struct wp_bridge_job *finished[SLOW_SENDERS + 2];
static unsigned finished_count;

static void slow_run(struct wp_bridge_job *job)
{
    (void)job;
    sem_wait(&gate);
}

static void quick_run(struct wp_bridge_job *job)
{
    (void)job;
}

static void on_done(struct wp_bridge_job *job)
{
    finished[finished_count++] = job;
}

TEST(slow_jobs_delay_only_their_own_senders)
{
    struct wp_bridge_job slow[SLOW_SENDERS];
    struct wp_bridge_job behind = {.run = quick_run, .done = on_done}, other = behind;
    uv_loop_t loop;
    sem_init(&gate, 0, 0);
    uv_loop_init(&loop);
    struct wp_bridge_workers *workers = wp_bridge_workers_create(&loop, SLOW_SENDERS + 1);
    for (unsigned i = 0; i < SLOW_SENDERS; i++) {
        slow[i] = (struct wp_bridge_job){.run = slow_run, .done = on_done};
        wp_bridge_workers_add(workers, i, &slow[i]);
    }
    wp_bridge_workers_add(workers, 0, &behind);
    wp_bridge_workers_add(workers, SLOW_SENDERS, &other);
    while (finished_count == 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(finished_count, 1);
    assert_ptr_equal(finished[0], &other);

    /* A stop finishes every job, in its sender's order. */
    for (unsigned i = 0; i < SLOW_SENDERS; i++) {
        sem_post(&gate);
    }
    wp_bridge_workers_destroy(&workers);
    assert_int_equal(finished_count, SLOW_SENDERS + 2);
    assert_ptr_equal(finished[1], &slow[0]);
    assert_ptr_equal(finished[2], &behind);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}
